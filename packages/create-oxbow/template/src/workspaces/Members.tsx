/** The members of a workspace, and its invitation links. */
import { useLive } from '@oxbow/sdk/react';
import { createInvitation, type MemberRow } from '@oxbow/sdk/workspaces';
import { useState } from 'react';
import type { Space, User } from '../account/session.ts';
import type { Role } from '../app/base.ts';
import { RoleSelect, useStanding } from './roles.tsx';

export function Members({ people, user }: { people: Space; user: User }) {
  const members = useLive(people, (tx) => tx.member.all());
  const { isAdmin } = useStanding(people, user);
  return (
    <section>
      <h2>Members</h2>
      <ul aria-label="Members">
        {members.map((member) => (
          <li key={member.user}>
            <span>{member.name}</span>
            <Membership people={people} user={user} member={member} />
          </li>
        ))}
      </ul>
      {isAdmin && <Invitations people={people} />}
    </section>
  );
}

interface MembershipProps {
  people: Space;
  user: User;
  member: MemberRow<Role>;
}

/** Shows a member's role, and lets admins change it. */
function Membership({ people, user, member }: MembershipProps) {
  const { isAdmin, isOnlyAdmin } = useStanding(people, user);
  const isMe = member.user === user.id;
  if (!isAdmin || (isMe && isOnlyAdmin)) return <b className="tag">{member.role}</b>;

  function choose(role: Role) {
    if (isMe) people.mutate.stepDown({ role });
    else people.mutate.setRole({ user: member.user, role });
  }

  function remove() {
    if (confirm(`Remove ${member.name}? They will need a new link to return.`)) {
      people.mutate.removeMember({ user: member.user });
    }
  }

  return (
    <>
      <RoleSelect aria-label={`Role of ${member.name}`} value={member.role} onChoose={choose} />
      {!isMe && (
        <button aria-label={`Remove ${member.name}`} onClick={remove}>
          ×
        </button>
      )}
    </>
  );
}

function Invitations({ people }: { people: Space }) {
  const invitations = useLive(people, (tx) => tx.invitation.all());
  const synced = useLive(people, (tx) => tx.invitation.all(), [], { view: 'committed' });
  const [guestRole, setGuestRole] = useState<Role>('member');
  const [made, setMade] = useState<{ id: string; link: string }>();

  function invite() {
    const { id, code } = createInvitation(people, guestRole);
    setMade({ id, link: `${location.origin}/#invitation=${code}` });
  }

  return (
    <>
      <ul aria-label="Invitations">
        {invitations.map(({ id, role, endsAt }) => (
          <li key={id}>
            <span className="hint">
              Invitation for one {role}, valid until {new Date(endsAt).toLocaleDateString()}
              {!synced.some((other) => other.id === id) && '. It will work once it has synced.'}
            </span>
            <button onClick={() => people.mutate.revokeInvitation({ id })}>Revoke</button>
          </li>
        ))}
      </ul>
      <div className="row">
        <RoleSelect aria-label="Role of the guest" value={guestRole} onChoose={setGuestRole} />
        <button onClick={invite}>Invite</button>
      </div>
      {made && invitations.some(({ id }) => id === made.id) && (
        <label className="field hint">
          This link lets one person join. To try it yourself, open it in a private window.
          <input
            key={made.id}
            value={made.link}
            readOnly
            autoFocus
            onFocus={({ target }) => target.select()}
          />
        </label>
      )}
    </>
  );
}
