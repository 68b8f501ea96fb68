/** The members of a workspace. The server enforces the roles; the page only hides buttons. */
import { useLive } from '@oxbow/sdk/react';
import { createInvitation, mustManage } from '@oxbow/sdk/workspaces';
import { useState } from 'react';
import { ROLES } from './base.ts';
import type { Space, User } from './session.ts';

type Role = keyof typeof ROLES;
const roles = Object.keys(ROLES).map((role) => <option key={role}>{role}</option>);

export function Members({ people, user: me }: { people: Space; user: User }) {
  const members = useLive(people, (tx) => tx.member.all());
  const invitations = useLive(people, (tx) => tx.invitation.all());
  const isAdmin = useLive(people, (tx) => mustManage(ROLES, tx, me.id) === true);
  const [code, setCode] = useState('');
  const { setRole, removeMember, revokeInvitation } = people.mutate;
  // reason: each select offers only the roles.
  const asRole = (value: unknown) => value as Role;
  return (
    <section>
      <h2>Members</h2>
      <ul aria-label="Members">
        {members.map(({ user, name, role }) => (
          <li key={user}>
            <span>{name}</span>
            {!isAdmin || user === me.id ? <b className="tag">{role}</b> : <>
              <select aria-label={`Role of ${name}`} value={role}
                onChange={({ target }) => setRole({ user, role: asRole(target.value) })}>
                {roles}
              </select>
              <button aria-label={`Remove ${name}`} onClick={() => removeMember({ user })}>×</button>
            </>}
          </li>
        ))}
        {isAdmin && invitations.map(({ id, role, endsAt }) => (
          <li key={id}>
            <span className="hint">A link for one {role}, until {new Date(endsAt).toLocaleDateString()}</span>
            <button onClick={() => revokeInvitation({ id })}>Revoke</button>
          </li>
        ))}
      </ul>
      {isAdmin && (
        <form className="row" action={(form) => setCode(createInvitation(people, asRole(form.get('role'))).code)}>
          <select name="role" aria-label="Role of the guest" defaultValue="member">{roles}</select>
          <button>Invite</button>
        </form>
      )}
      {isAdmin && code !== '' && (
        <label className="field hint">
          This link lets one person join. To try it yourself, open it in a private window.
          <input key={code} readOnly autoFocus value={`${location.origin}/#invitation=${code}`}
            onFocus={({ target }) => target.select()} />
        </label>
      )}
    </section>
  );
}
