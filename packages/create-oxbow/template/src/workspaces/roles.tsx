/** The server enforces the roles. The page only hides what would be rejected. */
import { useLive } from '@oxbow/sdk/react';
import type { ComponentProps } from 'react';
import type { Space, User } from '../account/session.ts';
import { ROLES, type Role } from '../app/base.ts';

/** `isOnlyAdmin` means that the user can neither leave nor step down. */
export function useStanding(people: Space, user: User) {
  const members = useLive(people, (tx) => tx.member.all());
  const admins = members.filter(({ role }) => ROLES[role] === 'manage');
  const isAdmin = admins.some((admin) => admin.user === user.id);
  return { isAdmin, isOnlyAdmin: isAdmin && admins.length === 1 };
}

type RoleSelectProps = ComponentProps<'select'> & { value: Role; onChoose: (role: Role) => void };

export function RoleSelect({ onChoose, ...select }: RoleSelectProps) {
  return (
    // reason: the options are the keys of ROLES.
    <select {...select} onChange={({ target }) => onChoose(target.value as Role)}>
      {Object.keys(ROLES).map((role) => (
        <option key={role}>{role}</option>
      ))}
    </select>
  );
}
