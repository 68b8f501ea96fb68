/** The form that edits a job. It stays open, with its typing, even if the job is removed. */
import { Clash, Editor } from '../kit/Editor.tsx';
import { Field } from '../kit/Form.tsx';
import { mutateOrThrow, saveOrThrow, useForm } from '../kit/forms.ts';
import type { Undoable } from '../kit/Undo.tsx';
import { jobForm } from './forms.ts';
import type { ScreenProps } from './screen.ts';
import { editInWords } from './sentences.ts';

interface JobFormProps extends ScreenProps {
  id: string;
  onSaved: (change: Undoable) => void;
}

export function JobForm({ team, members, nameOf, isReadOnly, id, onSaved }: JobFormProps) {
  const draft = useForm(team, jobForm, id, {
    inWords: (typed, job) => editInWords(job?.title, typed, nameOf),
  });
  const { title, due, helper } = draft.values;
  const job = draft.row;

  function save() {
    const isReady = draft.clashes.length === 0 && draft.problems.length === 0;
    if (job?.isRemoved && isReady) mutateOrThrow(team, 'restore', { id });
    const receipt = saveOrThrow(draft);
    if (receipt) onSaved({ receipt, text: `You edited “${title}”.` });
  }

  return (
    <Editor
      team={team}
      title="Edit the job"
      button={job?.isRemoved ? 'Restore and save' : 'Save'}
      isReadOnly={isReadOnly}
      onSubmit={save}
    >
      {(!job || job.isRemoved) && <p role="alert">This job is no longer in the list.</p>}
      <Field
        label="Title"
        autoFocus
        maxLength={100}
        value={title ?? ''}
        onChange={({ target }) => draft.set('title', target.value)}
      />
      <Clash draft={draft} field="title" now={job?.title} />
      <Field
        label="Due"
        type="date"
        required={false}
        value={due ?? ''}
        onChange={({ target }) => draft.set('due', target.value || null)}
      />
      <Clash draft={draft} field="due" now={job?.due} />
      <label className="field">
        Helper
        <select
          value={helper ?? ''}
          onChange={({ target }) => draft.set('helper', target.value || null)}
        >
          <option value="">Nobody</option>
          {helper && !members.some(({ user }) => user === helper) && (
            <option value={helper}>{nameOf(helper)}</option>
          )}
          {members.map(({ user, name }) => (
            <option key={user} value={user}>
              {name}
            </option>
          ))}
        </select>
      </label>
      <Clash draft={draft} field="helper" now={job?.helper && nameOf(job.helper)} />
    </Editor>
  );
}
