/** A job's shifts, which are the rows of a second table, and the form that creates one. */
import { useLive } from '@oxbow/sdk/react';
import { Choices, Editor, NumberField } from '../kit/Editor.tsx';
import { saveOrThrow, useForm } from '../kit/forms.ts';
import { useHash } from '../kit/hash.ts';
import { DAYS, type Job } from './app.ts';
import { shiftForm } from './forms.ts';
import type { ScreenProps } from './screen.ts';
import { shiftInWords } from './sentences.ts';

export function Shifts({ team, isAdmin, job }: ScreenProps & { job: Job }) {
  const shifts = useLive(team, (tx) => tx.shift.index('byJob').get(job.id).all(), [job.id]);

  function remove(id: string) {
    if (confirm('Delete this shift? This cannot be undone.')) team.mutate.deleteShift({ id });
  }

  return shifts.map(({ id, hours, days }) => (
    <div key={id} className="facts">
      <small>
        {hours} h on {days.join(', ')}
      </small>
      {isAdmin && !job.isDone && (
        <button className="quiet" aria-label="Delete the shift" onClick={() => remove(id)}>
          ×
        </button>
      )}
    </div>
  ));
}

export function ShiftForm({ team, isReadOnly, id }: ScreenProps & { id: string }) {
  const jobId = useHash('job') ?? '';
  const jobTitle = useLive(team, (tx) => tx.job.get(jobId)?.title, [jobId]);
  // There is no row with this ID yet, so the form starts with `initial`, and saving creates it.
  const draft = useForm(team, shiftForm, id, {
    initial: { job: jobId, days: [] },
    inWords: (typed) => shiftInWords(jobTitle, typed),
  });
  const { values } = draft;
  const job = useLive(team, (tx) => tx.job.get(values.job ?? ''), [values.job]);

  return (
    <Editor
      team={team}
      title={job ? `A new shift for “${job.title}”` : 'A new shift'}
      button="Save"
      isReadOnly={isReadOnly}
      onSubmit={() => saveOrThrow(draft)}
    >
      <NumberField
        label="Hours"
        autoFocus
        min={0.5}
        max={24}
        step={0.5}
        value={values.hours}
        onValue={(hours) => draft.set('hours', hours)}
      />
      <Choices
        label="Days"
        options={DAYS}
        value={values.days}
        onValue={(days) => draft.set('days', days)}
      />
    </Editor>
  );
}
