/** The members of a site. These rows are the rights: changing them needs no new token. */
import { useLive, useSpace } from '@oxbow/sdk/react';
import type { SubmitEvent } from 'react';
import { organisationSpace, siteSpace } from '../../model/spaces.js';
import { role as roles, type MySite } from '../../model/tables.js';
import { useDevice } from '../session/device.js';
import { Links } from './Links.js';
import { Refusals } from './Refusals.js';

export function useIsManager(site: MySite): boolean {
  const { replica, account: { user } } = useDevice();
  const space = useSpace(replica, siteSpace(site.id));
  return useLive(space, (tx) => tx.member.get(user)?.role === 'manager', [user]);
}

export function Members({ site }: { site: MySite }) {
  const { replica, account } = useDevice();
  const space = useSpace(replica, siteSpace(site.id));
  const organisation = useSpace(replica, organisationSpace(site.organisation));
  const members = useLive(space, (tx) => tx.member.all(), []);
  const staff = useLive(organisation, (tx) => tx.staff.all(), []);
  const isManager = useIsManager(site);
  const others = staff.filter(({ user }) => !members.some((member) => member.user === user));

  function invite(event: SubmitEvent<HTMLFormElement>) {
    event.preventDefault();
    const form = new FormData(event.currentTarget);
    const guest = others.find(({ user }) => user === form.get('user'));
    if (guest === undefined) return;
    space.mutate.invite({ site: site.id, ...guest, role: roles.parse(form.get('role')) });
  }

  return (
    <>
      <Refusals of={space} />
      <details className="card">
        <summary>Members ({members.length})</summary>
        <ul className="rows">
          {members.map(({ user, name, role }) => (
            <li key={user}>
              <div>
                <span><strong>{name}</strong><small>Role: {role}</small></span>
                {isManager && user !== account.user && (
                  <button
                    aria-label={`Remove ${name}`}
                    onClick={() => space.mutate.remove({ site: site.id, user })}
                  >
                    Remove
                  </button>
                )}
              </div>
            </li>
          ))}
        </ul>
        {isManager && others.length > 0 && (
          <form className="form" onSubmit={invite}>
            <label>
              Colleague
              <select name="user">
                {others.map(({ user, name }) => <option key={user} value={user}>{name}</option>)}
              </select>
            </label>
            <label>
              Role
              <select name="role" defaultValue="inspector">
                {roles.options.map((role) => <option key={role}>{role}</option>)}
              </select>
            </label>
            <button className="primary">Invite</button>
          </form>
        )}
        {isManager && <Links space={space} />}
      </details>
    </>
  );
}
