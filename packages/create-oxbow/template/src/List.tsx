/** The screen of a workspace. To make the app your own, change this file and app.ts. */
import { useLive } from '@oxbow/sdk/react';
import { Details } from './Details.tsx';
import type { ScreenProps } from './Workspaces.tsx';

export function List({ team, user, nameOf }: ScreenProps) {
  // The hook renders again after each change, by this user or by another.
  const jobs = useLive(team, (tx) => tx.job.index('byRank').all());
  const add = (form: FormData) => void team.mutate.add({ id: crypto.randomUUID(), title: String(form.get('title')) });
  return (
    <>
      <h1>Who does what?</h1>
      <p className="hint">Each job has one owner, even if two people take it while offline.</p>
      <form action={add} className="row">
        <input name="title" aria-label="New job" placeholder="What needs doing?" autoComplete="off"
          required pattern=".*\S.*" maxLength={100} />
        <button className="primary">Add</button>
      </form>
      <ul aria-label="Jobs">
        {jobs.map(({ id, title, owner, attachment }, at) => (
          <li key={id}>
            <Details team={team} id={id} title={title} attachment={attachment} />
            {owner !== null && <b className="tag">{nameOf(owner)}</b>}
            {owner === null && <button onClick={() => team.mutate.take({ id })}>Take</button>}
            {owner === user.id &&
              <button onClick={() => team.mutate.giveBack({ id })}>Give back</button>}
            <button aria-label={`Move ${title} up`} disabled={at === 0}
              onClick={() => team.mutate.move({ id, before: jobs[at - 1]?.id ?? id })}>↑</button>
            <button aria-label={`Remove ${title}`} onClick={() => team.mutate.remove({ id })}>×</button>
          </li>
        ))}
      </ul>
    </>
  );
}
