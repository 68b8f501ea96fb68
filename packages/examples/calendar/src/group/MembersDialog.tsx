/** Lists the members with their roles, and leads to all that this device may do in the group. */
import { Dialog } from '../view/basics/Dialog.js';
import { useNearby } from '../view/status/hooks.js';
import { Foot } from './Foot.js';
import type { PanelProps } from './panels.js';
import { useAction } from './useAction.js';

export function MembersDialog({ session, group, state, open, onClose }: PanelProps) {
  const { role, primary, deputy, members } = state;
  const connected = useNearby(session);
  const action = useAction();
  const isPrimary = role === 'primary';
  const factsOf = (user: string): string => [
    user === primary && 'confirms the bookings',
    user === deputy && 'can step in',
    user === session.me ? 'you' : connected.includes(user) && 'connected',
  ].filter(Boolean).join(', ');
  return (
    <Dialog title="People and devices" testId="members-dialog" onClose={onClose} onSubmit={onClose}>
      <p className="hint">
        One device <strong>confirms</strong> the bookings while its page is open. Until then they
        are striped, and may still be moved or refused. One other person can <strong>step
        in</strong> if that device is lost. Their device keeps the calendar’s key permanently, so
        choose someone you trust.
      </p>
      <ul className="members">
        {members.map(({ user }) => (
          <li key={user} data-testid="member" data-user={user}>
            <span className="grow"><strong>{user}</strong> <span className="hint">{factsOf(user)}</span></span>
            {isPrimary && user !== deputy && user !== primary && (
              <button
                type="button"
                disabled={action.isBusy}
                onClick={() => action.run(() => group.nameDeputy(user))}
                aria-label={`Allow to step in: ${user}`}
                data-testid="name-deputy"
              >
                Allow to step in
              </button>
            )}
            {isPrimary && user !== primary && (
              <button type="button" className="danger" onClick={() => open({ remove: user })} aria-label={`Remove ${user}`} data-testid="remove-member">
                Remove
              </button>
            )}
          </li>
        ))}
      </ul>
      <div className="row">
        <button type="button" onClick={() => open('move')} data-testid="group-move">Move to a server</button>
        <button type="button" className="danger" onClick={() => open('clear')} data-testid="group-clear">
          Delete from this device
        </button>
      </div>
      <Foot action={action}>
        {role === 'deputy' && (
          <button type="button" onClick={() => open('take-over')} data-testid="group-take-over">Step in</button>
        )}
        {isPrimary && (
          <button type="button" className="primary" onClick={() => open('invite')} data-testid="group-invite" data-first>
            Invite a person
          </button>
        )}
      </Foot>
    </Dialog>
  );
}
