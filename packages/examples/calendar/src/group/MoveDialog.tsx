/**
 * Moves the calendar to a server. The primary exports it, an operator imports the file, and then
 * each device is given the server's address.
 */
import { useState } from 'react';
import { Dialog } from '../view/basics/Dialog.js';
import { download } from '../view/download.js';
import { Foot } from './Foot.js';
import { remember } from './known.js';
import { isImported } from './open.js';
import type { PanelProps } from './panels.js';
import { useAction } from './useAction.js';

const isAddress = (url: string): boolean => /^wss?:\/\//.test(url) && URL.canParse(url);

export function MoveDialog({ title, session, group, state, onClose }: PanelProps) {
  const { space, me } = session;
  const [address, setAddress] = useState('');
  const action = useAction();
  const isPrimary = state.role === 'primary';
  const file = `${space}.jsonl`;
  const save = (): void => action.run(async () => download(file, 'application/jsonl', await group.export()));
  const move = (): void => action.run(async () => {
    const servers = address.split(',').map((url) => url.trim());
    const known = { space, title, me, servers };
    if (!servers.every(isAddress)) return 'Enter the server’s address, such as wss://sync.example/sync.';
    if (isPrimary && !state.isExported) return 'Export the calendar first.';
    if (!await isImported(known, servers)) return 'This server does not have the calendar yet. Import the file there first.';
    await session.close();
    remember(known);
    return location.reload();
  });
  return (
    <Dialog title="Move to a server" testId="move-dialog" onClose={onClose} onSubmit={move}>
      <p>With a server, bookings become final at any time, wherever people are.</p>
      <ol className="steps moving">
        <li>
          {isPrimary ? 'Export the calendar.' : `${state.primary ?? ''} exports the calendar.`}{' '}
          From then on, new bookings wait for the server.
          {isPrimary && (
            <div className="row">
              <button type="button" disabled={action.isBusy} onClick={save} data-testid="move-export">
                {state.isExported ? 'Save the file again' : 'Export'}
              </button>
              {state.isExported && (
                <button type="button" disabled={action.isBusy} onClick={() => action.run(() => group.resume())} data-testid="move-resume">
                  Continue without a server
                </button>
              )}
            </div>
          )}
        </li>
        <li>
          The person who runs the server imports the file:
          <code>oxbow space import {file} --url … --admin-token-file …</code>
        </li>
        <li>
          <label className="field">
            Each member enters the server’s address
            <input
              value={address}
              onChange={(e) => setAddress(e.target.value)}
              placeholder="wss://sync.example/sync"
              inputMode="url"
              autoCapitalize="none"
              data-testid="move-address"
            />
          </label>
        </li>
      </ol>
      <Foot action={action}>
        <button type="submit" className="primary" disabled={action.isBusy} data-testid="group-confirm">Use this server</button>
      </Foot>
    </Dialog>
  );
}
