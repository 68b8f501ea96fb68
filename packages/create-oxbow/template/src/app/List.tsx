/** The main screen of a workspace. To make the app your own, begin with this file and app.ts. */
import { useLive } from '@oxbow/sdk/react';
import { useState } from 'react';
import { v4 as uuid } from 'uuid';
import { mutateOrThrow, useOpenId } from '../kit/forms.ts';
import { QuickAdd } from '../kit/QuickAdd.tsx';
import { Undo, type Undoable } from '../kit/Undo.tsx';
import { jobForm, shiftForm } from './forms.ts';
import { JobForm } from './JobForm.tsx';
import { JobRow } from './JobRow.tsx';
import type { ScreenProps } from './screen.ts';
import { ShiftForm } from './Shifts.tsx';

export function List(screen: ScreenProps) {
  const { team, isReadOnly } = screen;
  // The component renders again whenever the result changes, no matter who changed it.
  const allJobs = useLive(team, (tx) => tx.job.index('byRank').all());
  const jobs = allJobs.filter((job) => !job.isRemoved);
  const jobId = useOpenId(team, jobForm);
  const shiftId = useOpenId(team, shiftForm);
  const [last, setLast] = useState<Undoable>();

  function add(text: string) {
    // The page chooses the ID, so that later edits still find the job if adding it is retried.
    mutateOrThrow(team, 'add', { id: uuid(), title: text });
  }

  return (
    <>
      <h1>Who does what?</h1>
      <p className="hint">Each job has one owner, even if two people take it while offline.</p>
      <QuickAdd
        team={team}
        label="New job"
        placeholder="What needs doing?"
        isReadOnly={isReadOnly}
        onAdd={add}
      />
      {/* A form inside a row would disappear with its typing when a teammate removes that row. */}
      {jobId && <JobForm key={jobId} id={jobId} onSaved={setLast} {...screen} />}
      {shiftId && <ShiftForm key={shiftId} id={shiftId} {...screen} />}
      <ul aria-label="Jobs">
        {jobs.map((job, index) => (
          <JobRow key={job.id} job={job} above={jobs[index - 1]} onRemoved={setLast} {...screen} />
        ))}
      </ul>
      {last && !isReadOnly && <Undo {...last} onUndone={() => setLast(undefined)} />}
    </>
  );
}
