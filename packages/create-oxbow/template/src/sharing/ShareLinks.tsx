/** Lets an admin make and revoke the links through which anybody can read the workspace. */
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { v4 as uuid } from 'uuid';
import type { Space, User } from '../account/session.ts';
import { ROLES } from '../app/base.ts';
import { Form } from '../kit/Form.tsx';
import { mutateOrThrow } from '../kit/forms.ts';

export function ShareLinks({ people, user }: { people: Space; user: User }) {
  const members = useLive(people, (tx) => tx.member.all());
  const admins = members.filter(({ role }) => ROLES[role] === 'manage');
  const links = useLive(people, (tx) => tx.shareLink.all());
  const synced = useLive(people, (tx) => tx.shareLink.all(), [], { view: 'committed' });
  const [made, setMade] = useState<{ id: string; url: string }>();
  if (!admins.some((admin) => admin.user === user.id)) return null;

  async function make() {
    // The first screen does not need the hash function, so it loads now.
    const { visitorId } = await import('./code.ts');
    const secret = uuid();
    const id = visitorId(secret);
    mutateOrThrow(people, 'createShareLink', { id });
    const workspace = people.id.slice(1, -1);
    setMade({ id, url: `${location.origin}/#link=${workspace}.${secret}` });
  }

  const has = (list: typeof links, id: string) => list.some((link) => link.id === id);
  return (
    <section>
      <h2>Share</h2>
      <p className="hint">
        Anybody who has a link can read this workspace, its recent history and its members’ names.
      </p>
      <ul aria-label="Links">
        {links.map(({ id, by, at }) => {
          const admin = admins.find((admin) => admin.user === by);
          return (
            <li key={id}>
              <span className="hint">
                Link of {new Date(at).toLocaleString()}
                {admin ? `, made by ${admin.name}.` : '. It is off, because its maker is no admin.'}
                {!has(synced, id) && ' It will work once it has synced.'}
              </span>
              <button onClick={() => people.mutate.revokeShareLink({ id })}>Revoke</button>
            </li>
          );
        })}
      </ul>
      {synced.some(({ id }) => !has(links, id)) && (
        <p className="hint">A link that you have revoked works until this device has synced.</p>
      )}
      <Form button="Make a link" onSubmit={make} />
      {made && has(links, made.id) && (
        <label className="field hint">
          Copy the link now, because it is shown only once.
          <input
            key={made.id}
            value={made.url}
            readOnly
            autoFocus
            onFocus={({ target }) => target.select()}
          />
        </label>
      )}
    </section>
  );
}
