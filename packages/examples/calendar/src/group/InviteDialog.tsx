/** On the primary: asks who is invited, and then shows the code for their device. */
import { useState } from 'react';
import type { Exchange } from '../session/nearby.js';
import { isSameName, nameOfInput } from '../starter.js';
import { Dialog } from '../view/basics/Dialog.js';
import { NearbyDialog, type Wording } from '../view/nearby/NearbyDialog.js';
import { NAME_RULE } from '../view/pages.js';
import { inviting } from './exchanges.js';
import { Foot } from './Foot.js';
import type { PanelProps } from './panels.js';
import { useAction } from './useAction.js';

const wordingFor = (user: string): Wording => ({
  title: `Invite ${user}`,
  steps: [
    `Show this code only to ${user}. It works for one device and expires in 15 minutes.`,
    `${user} scans it with the camera, and then shows an answer.`,
  ],
  met: () => `${user} has joined the calendar.`,
});

export function InviteDialog({ session, group, state, onClose }: PanelProps) {
  const [name, setName] = useState('');
  const [invited, invite] = useState<{ readonly nearby: Exchange; readonly wording: Wording }>();
  const action = useAction();
  if (invited !== undefined) {
    return <NearbyDialog {...{ ...invited, onClose }} space={session.space} scanned={undefined} />;
  }
  const typed = nameOfInput(name);
  const member = state.members.find(({ user }) => isSameName(user, typed ?? ''))?.user;
  const submit = (): void => action.run(async () => {
    const user = member ?? typed;
    if (user === undefined) return NAME_RULE;
    return invite({ nearby: inviting(group, user), wording: wordingFor(user) });
  });
  return (
    <Dialog title="Invite a person" small testId="invite-dialog" onClose={onClose} onSubmit={submit}>
      <label className="field">
        Their name, as the others will see it
        <input value={name} onChange={(e) => setName(e.target.value)} maxLength={60} autoComplete="off" data-testid="invite-name" data-first />
      </label>
      <p className="hint" role="status">
        {member === undefined
          ? 'They need their device with them, on the same network as this one.'
          : `${member} is already a member, so this adds another device for them.`}
      </p>
      <Foot action={action}>
        <button type="submit" className="primary" data-testid="group-confirm">Show the code</button>
      </Foot>
    </Dialog>
  );
}
