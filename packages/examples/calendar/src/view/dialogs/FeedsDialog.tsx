/** Makes and revokes the secret addresses to which the calendar of a phone can subscribe. */
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { feedPath } from '../../addresses.js';
import type { Session } from '../../session/session.js';
import { Dialog } from '../basics/Dialog.js';
import { useRooms } from '../status/hooks.js';

interface FeedItemProps {
  readonly name: string;
  readonly address: string;
  /** Set until the server has confirmed that the address was made, or revoked. */
  readonly waitsFor: 'adding' | 'revoking' | undefined;
  onRevoke(): void;
}

const WAITING = {
  adding: 'The address will appear when the server has it.',
  revoking: 'The address keeps working until this device reaches the server.',
} as const;

function FeedItem({ name, address, waitsFor, onRevoke }: FeedItemProps) {
  const [said, say] = useState('');
  const copy = (): void => void navigator.clipboard.writeText(address)
    .then(() => say('Copied.'), () => say('Select the address and copy it yourself.'));
  return (
    <li data-testid="feed" data-name={name}>
      <strong className="grow" dir="auto">{name}</strong>
      {waitsFor !== undefined && <p className="hint is-taken address">{WAITING[waitsFor]}</p>}
      {waitsFor === undefined && (
        <div className="row address">
          <input
            readOnly
            value={address}
            aria-label={`Address of ${name}`}
            onFocus={({ target }) => target.select()}
            data-testid="feed-address"
          />
          <a href={address.replace(/^https?:/, 'webcal:')}>Open in app</a>
          <span className="grow" />
          <button type="button" onClick={copy} aria-label={`Copy: ${name}`}>Copy</button>
          <button type="button" className="danger" onClick={onRevoke} aria-label={`Revoke: ${name}`} data-testid="revoke-feed">
            Revoke
          </button>
          <span className="hint address" role="status">{said}</span>
        </div>
      )}
    </li>
  );
}

export function FeedsDialog({ session, onClose }: { readonly session: Session; onClose(): void }) {
  const rooms = useRooms(session);
  const wanted = useLive(session.own, (tx) => tx.feed.all(), []);
  const confirmed = useLive(session.own, (tx) => tx.feed.all(), [], { view: 'committed' });
  const [room, setRoom] = useState('');
  const [problem, setProblem] = useState<string>();
  const feeds = new Map([...confirmed, ...wanted].map((feed) => [feed.id, feed]));
  const nameOf = (id: string | undefined): string =>
    (id === undefined ? 'My meetings' : rooms.find((each) => each.id === id)?.name ?? 'Removed room');
  const waitOf = (id: string): FeedItemProps['waitsFor'] => {
    if (!wanted.some((feed) => feed.id === id)) return 'revoking';
    return confirmed.some((feed) => feed.id === id) ? undefined : 'adding';
  };
  const add = (): void => setProblem(session.addFeed(room || undefined).reason);
  return (
    <Dialog title="Subscribe from another calendar" testId="feeds-dialog" onClose={onClose} onSubmit={add}>
      <p className="hint">
        Add an address to the calendar on your phone, or to Outlook or Google Calendar, to see the
        bookings there. Anybody who has the address can read them, until you revoke it.
      </p>
      <label className="field">
        What to show
        <select value={room} onChange={(e) => setRoom(e.target.value)} data-testid="feed-room" data-first>
          <option value="">My meetings, with reminders</option>
          {rooms.map(({ id, name }) => <option key={id} value={id}>{name}</option>)}
        </select>
      </label>
      <div className="row">
        <button type="submit" className="primary" data-testid="add-feed">Make an address</button>
        <p role="alert" className="problem">{problem}</p>
      </div>
      {feeds.size > 0 && (
        <ul className="entries">
          {[...feeds.values()].map(({ id, room: shown }) => (
            <FeedItem
              key={id}
              name={nameOf(shown)}
              address={location.origin + feedPath(session.me, id)}
              waitsFor={waitOf(id)}
              onRevoke={() => setProblem(session.removeFeed(id).reason)}
            />
          ))}
        </ul>
      )}
    </Dialog>
  );
}
