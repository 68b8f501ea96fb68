/** The main screen of a workspace. To make the app your own, change this file and app.ts. */
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { v4 as uuid } from 'uuid';
import { Details } from './Details.tsx';
import { openForm } from './frame/draft.ts';
import { Form } from './frame/Form.tsx';
import { useHash } from './frame/hash.ts';
import { mutateOrThrow } from './frame/reasons.ts';
import { Undo, type Undoable } from './frame/Undo.tsx';
import { JobForm } from './JobForm.tsx';
import type { ScreenProps } from './screen.ts';

export function List(screen: ScreenProps) {
  const { team, user, nameOf } = screen;
  // The component renders again whenever the result changes, no matter who changed it.
  const allJobs = useLive(team, (tx) => tx.job.index('byRank').all());
  const jobs = allJobs.filter((job) => !job.isRemoved);
  const editId = useHash('edit');
  const [last, setLast] = useState<Undoable>();

  function add(form: FormData) {
    // The page chooses the ID, so that later edits still find the job if adding it is retried.
    mutateOrThrow(team, 'add', { id: uuid(), title: String(form.get('title')) });
  }

  function remove(id: string, title: string) {
    const receipt = team.mutate.remove({ id });
    setLast({ receipt, text: `You removed “${title}”.` });
  }

  function moveUp(id: string, index: number) {
    const above = jobs[index - 1];
    if (above !== undefined) team.mutate.move({ id, before: above.id });
  }

  return (
    <>
      <h1>Who does what?</h1>
      <p className="hint">Each job has one owner, even if two people take it while offline.</p>
      <Form button="Add" onSubmit={add} isInline>
        <input
          name="title"
          aria-label="New job"
          placeholder="What needs doing?"
          autoComplete="off"
          required
          pattern=".*\S.*"
          maxLength={100}
        />
      </Form>
      {editId && <JobForm key={editId} id={editId} onSaved={setLast} {...screen} />}
      <ul aria-label="Jobs">
        {jobs.map((job, index) => {
          const { id, title, owner, due, helper, isDone } = job;
          return (
            <li key={id} className={isDone ? 'done' : ''}>
              <Details team={team} job={job} />
              {due && <small>by {due}</small>}
              {helper && <small>with {nameOf(helper)}</small>}
              {owner !== null && <b className="tag">{nameOf(owner)}</b>}
              <button onClick={() => team.mutate.setDone({ id, isDone: !isDone })}>
                {isDone ? 'Reopen' : 'Done'}
              </button>
              {!isDone && (
                <>
                  {owner === null && <button onClick={() => team.mutate.take({ id })}>Take</button>}
                  {owner === user.id && (
                    <button onClick={() => team.mutate.giveBack({ id })}>Give back</button>
                  )}
                  <button onClick={() => openForm(team, id)}>Edit</button>
                  <button
                    aria-label={`Move ${title} up`}
                    disabled={index === 0}
                    onClick={() => moveUp(id, index)}
                  >
                    ↑
                  </button>
                  <button aria-label={`Remove ${title}`} onClick={() => remove(id, title)}>
                    ×
                  </button>
                </>
              )}
            </li>
          );
        })}
      </ul>
      {last && <Undo {...last} onUndone={() => setLast(undefined)} />}
    </>
  );
}
