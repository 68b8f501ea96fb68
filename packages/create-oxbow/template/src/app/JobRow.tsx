/** One job in the list. It has a button for the next step, and the rest is behind "More". */
import { useState } from 'react';
import { v4 as uuid } from 'uuid';
import { openForm } from '../kit/forms.ts';
import type { Undoable } from '../kit/Undo.tsx';
import type { Job } from './app.ts';
import { Details } from './Details.tsx';
import { jobForm, shiftForm } from './forms.ts';
import type { ScreenProps } from './screen.ts';
import { Shifts } from './Shifts.tsx';

interface JobRowProps extends ScreenProps {
  job: Job;
  above: Job | undefined;
  onRemoved: (change: Undoable) => void;
}

export function JobRow({ job, above, onRemoved, ...screen }: JobRowProps) {
  const { team, user, nameOf, isAdmin, isReadOnly } = screen;
  const { id, title, owner, due, helper, isDone } = job;
  const [isMoreOpen, setMoreOpen] = useState(false);
  const canChange = !isReadOnly && !isDone;

  const take = () => team.mutate.take({ id });
  const toggleDone = () => team.mutate.setDone({ id, isDone: !isDone });

  function remove() {
    const receipt = team.mutate.remove({ id });
    onRemoved({ receipt, text: `You removed “${title}”.` });
  }

  return (
    <li className={isDone ? 'item done' : 'item'}>
      <Details team={team} job={job} canChange={canChange} />
      <div className="actions">
        {canChange && (
          <button onClick={owner ? toggleDone : take}>{owner ? 'Done' : 'Take'}</button>
        )}
        {isDone && !isReadOnly && <button onClick={toggleDone}>Reopen</button>}
        {canChange && (
          <button
            className="quiet"
            aria-label="More"
            aria-expanded={isMoreOpen}
            onClick={() => setMoreOpen(!isMoreOpen)}
          >
            •••
          </button>
        )}
      </div>
      {canChange && isMoreOpen && (
        <div className="more" onClick={() => setMoreOpen(false)}>
          <button onClick={() => openForm(team, jobForm, id)}>Edit</button>
          <button onClick={() => openForm(team, shiftForm, uuid(), { job: id })}>New shift</button>
          {owner === null && <button onClick={toggleDone}>Done</button>}
          {owner === user.id && (
            <button onClick={() => team.mutate.giveBack({ id })}>Give back</button>
          )}
          {isAdmin && owner !== null && owner !== user.id && (
            <button onClick={() => team.mutate.free({ id, owner })}>Free the job</button>
          )}
          {above && (
            <button onClick={() => team.mutate.move({ id, before: above.id })}>Move up</button>
          )}
          <button className="danger" onClick={remove}>
            Remove
          </button>
        </div>
      )}
      <div className="facts">
        {owner !== null && <b className="tag">{nameOf(owner)}</b>}
        {due && <small>by {due}</small>}
        {helper && <small>with {nameOf(helper)}</small>}
      </div>
      <Shifts job={job} {...screen} />
    </li>
  );
}
