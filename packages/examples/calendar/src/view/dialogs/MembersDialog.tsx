/** Lets an administrator appoint other administrators, remove people, and let them back in. */
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { ID_CHARS, namerOf } from '../../namesakes.js';
import { searchForm } from '../../search-form.js';
import type { Session } from '../../session/session.js';
import type { Member, Role } from '../../shapes.js';
import { Dialog } from '../basics/Dialog.js';

interface MemberItemProps {
  readonly session: Session;
  readonly member: Member & { readonly name: string };
  /** True until the server has confirmed the role. */
  readonly isWaiting: boolean;
  onRole(role: Role): void;
}

/** With more members than this, the user can search for one. */
const SHORT_LIST = 8;

const ROLES = { admin: 'Administrator', member: 'Member', removed: 'Removed' } as const;

function MemberItem({ session, member, isWaiting, onRole }: MemberItemProps) {
  const { id, name, email, role } = member;
  const [isAsking, ask] = useState(false);
  const button = (text: string, testId: string, onClick: () => void, className?: string) => (
    <button type="button" {...{ className, onClick }} aria-label={`${text}: ${name}`} data-testid={testId}>
      {text}
    </button>
  );
  const remove = (): void => {
    ask(false);
    onRole('removed');
  };
  return (
    <li data-testid="member" data-email={email} data-role={role} data-waiting={isWaiting}>
      <div className="grow">
        <strong dir="auto">{name}</strong>
        <p className="hint">
          {ROLES[role]}{id === session.me && ' (you)'} · {email} · ID {id.slice(0, ID_CHARS)}
        </p>
        {isWaiting && <p className="hint is-taken">This takes effect when the server has it.</p>}
      </div>
      {isAsking && (
        <div className="row question" role="group">
          <p className="problem" role="alert">
            {name} will lose access on all devices, and their subscriptions will end. Their bookings
            stay.
          </p>
          <button type="button" autoFocus onClick={() => ask(false)}>Keep</button>
          {button('Remove', 'confirm-remove', remove, 'danger')}
        </div>
      )}
      {!isAsking && id !== session.me && (
        <div className="row">
          {role === 'member' && button('Make administrator', 'make-admin', () => onRole('admin'))}
          {role === 'admin' && button('Make member', 'make-member', () => onRole('member'))}
          {role === 'removed'
            ? button('Let back in', 'readmit', () => onRole('member'))
            : button('Remove', 'remove-member', () => ask(true), 'danger')}
        </div>
      )}
    </li>
  );
}

export interface MembersDialogProps {
  readonly session: Session;
  onClose(): void;
}

export function MembersDialog({ session, onClose }: MembersDialogProps) {
  const { team } = session;
  const members = useLive(team, (tx) => {
    const nameOf = namerOf(tx);
    return tx.member.all().map((member) => ({ ...member, name: nameOf(member.id) }))
      .sort((a, b) => a.name.localeCompare(b.name));
  }, []);
  const confirmed = useLive(team, (tx) => tx.member.all(), [], { view: 'committed' });
  const [problem, setProblem] = useState<string>();
  const [typed, setTyped] = useState('');
  const wanted = searchForm(typed.trim());
  const shown = members.filter(({ id, name, email }) =>
    searchForm(`${name}\n${email}`).includes(wanted)
    || (wanted.length >= ID_CHARS && searchForm(id).startsWith(wanted)));
  return (
    <Dialog title="Members" testId="members-dialog" onClose={onClose} onSubmit={onClose}>
      <p className="hint">
        People appear here after their first sign-in. Administrators manage rooms and members, and
        can change every booking.
      </p>
      {members.length > SHORT_LIST && (
        <input
          data-first
          type="text"
          inputMode="search"
          value={typed}
          placeholder="Find a name or an address"
          aria-label="Find a name or an address"
          data-testid="find-member"
          onChange={(e) => setTyped(e.target.value)}
          // Enter in this field would close the dialog.
          onKeyDown={(e) => e.key === 'Enter' && e.preventDefault()}
        />
      )}
      {shown.length === 0 && <p className="hint" role="status">Nobody has that name or address.</p>}
      <ul className="entries">
        {shown.map((member) => (
          <MemberItem
            key={member.id}
            {...{ session, member }}
            isWaiting={!confirmed.some(({ id, role }) => id === member.id && role === member.role)}
            onRole={(role) => setProblem(session.setRole(member.id, role).reason)}
          />
        ))}
      </ul>
      <footer className="dialog-foot">
        <p role="alert" className="problem">{problem}</p>
        <span className="grow" />
        <button type="submit" data-first>Close</button>
      </footer>
    </Dialog>
  );
}
