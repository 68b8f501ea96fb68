/** Invitation links: a manager makes one, and a colleague opens it. */
import type { Space } from '@oxbow/sdk';
import { useLive } from '@oxbow/sdk/react';
import { acceptInvitation, createInvitation } from '@oxbow/sdk/workspaces';
import { useState } from 'react';
import type { Inspections } from '../../model/app.js';
import { joinLink, siteLink } from '../../model/links.js';
import { useDevice } from '../session/device.js';

export function Links({ space }: { space: Space<Inspections> }) {
  const [link, setLink] = useState<string>();
  const open = useLive(space, (tx) => tx.invitation.all(), []);
  const make = () =>
    setLink(new URL(joinLink(createInvitation(space, 'inspector').code), location.href).href);
  function revoke() {
    for (const { id } of open) space.mutate.revokeInvitation({ id });
    setLink(undefined);
  }
  return (
    <div className="form">
      {link !== undefined && (
        <label>
          One colleague can join with this link, within a week
          <input readOnly value={link} onFocus={({ target }) => target.select()} />
        </label>
      )}
      <button onClick={make}>Make a link for an inspector</button>
      {open.length > 0 && <button onClick={revoke}>Revoke open links ({open.length})</button>}
    </div>
  );
}

export function Join({ code }: { code: string }) {
  const { home, account, month } = useDevice();
  const [state, setState] = useState('You are invited to a site.');
  async function join() {
    const { id, receipt } = acceptInvitation(home, { code, memberName: account.name });
    setState('Waiting for the server …');
    const { kind } = await receipt.until('decided');
    if (kind === 'applied') location.hash = siteLink(id, month);
    else setState('This link is used, revoked or too old. Ask for a new one.');
  }
  return (
    <>
      <h1>Invitation</h1>
      <p role="status">{state}</p>
      <button
        className="primary" onClick={() => join().catch((error: Error) => setState(error.message))}
      >
        Join
      </button>
    </>
  );
}
