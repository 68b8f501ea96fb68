/** Chooses, founds and joins workspaces. The user's home space lists them. */
import { useLive, useRight, useSpace } from '@oxbow/sdk/react';
import { acceptInvitation, foundWorkspace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { Suspense, useState } from 'react';
import { teamSpace } from './base.ts';
import { Conflicts } from './Frame.tsx';
import { List } from './List.tsx';
import { Members } from './Members.tsx';
import { useHash, type Session, type Space, type User } from './session.ts';

export type ScreenProps = { team: Space; user: User; nameOf: (user: string) => string };
const show = (workspace: string) => location.replace(`#workspace=${workspace}`);

export function Workspaces(session: Session) {
  const { home, user } = session;
  const all = useLive(home, (tx) => tx.workspace.all())
    .toSorted((a, b) => a.name.localeCompare(b.name));
  const [chosen, code] = [useHash('workspace'), useHash('invitation')];
  const id = chosen === 'new' ? undefined : (all.find(({ id }) => id === chosen) ?? all[0])?.id;
  const found = (form: FormData) =>
    show(foundWorkspace(home, { name: String(form.get('name')), memberName: user.name }).id);
  if (code !== null) return <Invitation key={code} {...session} code={code} />;
  return (
    <>
      {all.length > 0 && (
        <select aria-label="Workspace" value={id ?? 'new'} onChange={({ target }) => show(target.value)}>
          {all.map(({ id, name }) => <option key={id} value={id}>{name}</option>)}
          <option value="new">New workspace…</option>
        </select>
      )}
      <Conflicts of={home} />
      {id !== undefined ? <Suspense key={id}><Workspace {...session} id={id} /></Suspense> : (
        <form action={found} className="card">
          <h1>A new workspace</h1>
          <p className="hint">Only the people whom you invite can see it. To join another one, open its link.</p>
          <label className="field">Its name <input name="name" required pattern=".*\S.*" maxLength={100} /></label>
          <button className="primary">Create</button>
        </form>
      )}
    </>
  );
}

function Workspace({ replica, user, id }: Session & { id: string }) {
  const [people, team] = [useSpace(replica, workspaceSpace(id)), useSpace(replica, teamSpace(id))];
  const members = useLive(people, (tx) => tx.member.all());
  const nameOf = (user: string) => members.find((one) => one.user === user)?.name ?? 'A former member';
  return (
    <>
      <Conflicts of={team} />
      <fieldset disabled={useRight(team) === 'r'}><List team={team} user={user} nameOf={nameOf} /></fieldset>
      <Members people={people} user={user} />
      <Conflicts of={people} />
    </>
  );
}

function Invitation({ home, user, code }: Session & { code: string }) {
  const [problem, setProblem] = useState('');
  async function join() {
    const { id, receipt } = acceptInvitation(home, { code, memberName: user.name });
    if (!home.health.online) setProblem('You will join as soon as you are online.');
    if ((await receipt.until('committed')).kind === 'applied') return show(id);
    for (const conflict of home.conflicts) if (conflict.name === 'acceptInvitation') conflict.dismiss();
    setProblem('This link was used or revoked, or has expired. Ask for a new one.');
  }
  return (
    <div className="card">
      <h1>You are invited</h1>
      <p className="hint">Join the workspace as {user.name}, or <a href="#">go back</a>.</p>
      {problem && <p role="alert">{problem}</p>}
      <button className="primary" onClick={() => join().catch(({ message }) => setProblem(message))}>Join</button>
    </div>
  );
}
