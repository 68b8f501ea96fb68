/** The main screen of a workspace. To make the app your own, change this file and app.ts. */
import type { Receipt } from '@oxbow/sdk';
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { v4 as uuid } from 'uuid';
import { Details } from './Details.tsx';
import type { ScreenProps } from './screen.ts';

export function List({ team, user, nameOf }: ScreenProps) {
  // The component renders again whenever the result changes, no matter who changed it.
  const allJobs = useLive(team, (tx) => tx.job.index('byRank').all());
  const jobs = allJobs.filter((job) => !job.isRemoved);
  const [removal, setRemoval] = useState<{ id: string; receipt: Receipt }>();
  const lastRemoved = allJobs.find((job) => job.isRemoved && job.id === removal?.id);

  function add(form: FormData) {
    // The page chooses the ID, so that later edits still find the job if adding it is retried.
    team.mutate.add({ id: uuid(), title: String(form.get('title')) });
  }

  function remove(id: string) {
    setRemoval({ id, receipt: team.mutate.remove({ id }) });
  }

  function undoRemoval() {
    removal?.receipt.undo();
    setRemoval(undefined);
  }

  function moveUp(id: string, index: number) {
    const above = jobs[index - 1];
    if (above !== undefined) team.mutate.move({ id, before: above.id });
  }

  return (
    <>
      <h1>Who does what?</h1>
      <p className="hint">Each job has one owner, even if two people take it while offline.</p>
      <form action={add} className="row">
        <input
          name="title"
          aria-label="New job"
          placeholder="What needs doing?"
          autoComplete="off"
          required
          pattern=".*\S.*"
          maxLength={100}
        />
        <button className="primary">Add</button>
      </form>
      <ul aria-label="Jobs">
        {jobs.map((job, index) => {
          const { id, title, owner } = job;
          return (
            <li key={id}>
              <Details team={team} job={job} />
              {owner === null && <button onClick={() => team.mutate.take({ id })}>Take</button>}
              {owner !== null && <b className="tag">{nameOf(owner)}</b>}
              {owner === user.id && (
                <button onClick={() => team.mutate.giveBack({ id })}>Give back</button>
              )}
              <button
                aria-label={`Move ${title} up`}
                disabled={index === 0}
                onClick={() => moveUp(id, index)}
              >
                ↑
              </button>
              <button aria-label={`Remove ${title}`} onClick={() => remove(id)}>
                ×
              </button>
            </li>
          );
        })}
      </ul>
      {lastRemoved && (
        <p className="row hint">
          <span>You removed “{lastRemoved.title}”.</span>
          <button onClick={undoRemoval}>Undo</button>
        </p>
      )}
    </>
  );
}
