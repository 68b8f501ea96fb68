/** The screen that an invitation link opens. */
import { OxbowError } from '@oxbow/sdk';
import { useHealth } from '@oxbow/sdk/react';
import { acceptInvitation } from '@oxbow/sdk/workspaces';
import type { Session } from '../account/session.ts';
import { Card, Form } from '../kit/Form.tsx';
import { navigate } from '../kit/hash.ts';

export function Invitation({ session, code }: { session: Session; code: string }) {
  const { home, user } = session;
  const { online } = useHealth(home);

  function accept() {
    try {
      return acceptInvitation(home, { code, memberName: user.name });
    } catch (cause) {
      if (!(cause instanceof OxbowError) || cause.code !== 'bad-argument') throw cause;
      throw new Error('This link is incomplete. Copy the whole link.', { cause });
    }
  }

  async function join() {
    const { id, receipt } = accept();
    // Only the server can read the invitation, so here we have to wait for its answer.
    const outcome = await receipt.until('decided');
    if (outcome.kind === 'applied') {
      navigate({ workspace: id });
      return;
    }
    // The form explains the rejection, so don't also show it as a notice.
    for (const conflict of home.conflicts) {
      if (conflict.name === 'acceptInvitation') conflict.dismiss();
    }
    // The server cannot tell an invitation that is gone from one that has not arrived yet.
    throw new Error(
      'This invitation is not active. If it was made offline, try again once its sender is ' +
        'online. Otherwise it was used or revoked, or has expired, so ask for a new one.',
    );
  }

  return (
    <Card title="You are invited" hint={`Join the workspace as ${user.name}.`}>
      {!online && (
        <p className="hint">You are offline. Joining will finish once you are back online.</p>
      )}
      <Form button="Join" onSubmit={join} />
      <a className="link" href="#">
        Go back
      </a>
    </Card>
  );
}
