/** The form that edits a job. It stays open, with its typing, even if the job is removed. */
import { useLive } from '@oxbow/sdk/react';
import { Fields } from './app.ts';
import { listLink, useDraft } from './frame/draft.ts';
import { Clash, Field, Form } from './frame/Form.tsx';
import { mutateOrThrow } from './frame/reasons.ts';
import type { Undoable } from './frame/Undo.tsx';
import type { ScreenProps } from './screen.ts';

interface JobFormProps extends ScreenProps {
  id: string;
  onSaved: (change: Undoable) => void;
}

export function JobForm({ team, members, nameOf, id, onSaved }: JobFormProps) {
  const job = useLive(team, (tx) => tx.job.get(id), [id]);
  const draft = useDraft(team, { id, row: job, schema: Fields });
  const { title, due, helper } = draft.values;

  function save() {
    const edit = draft.toEdit();
    if (job?.isRemoved) mutateOrThrow(team, 'restore', { id });
    if (edit) {
      const receipt = mutateOrThrow(team, 'edit', { id, ...edit });
      onSaved({ receipt, text: `You edited “${title}”.` });
    }
    draft.close();
  }

  return (
    <section className="card editor" aria-label="Edit the job">
      {(!job || job.isRemoved) && <p role="alert">This job is no longer in the list.</p>}
      <Form button={job?.isRemoved ? 'Restore and save' : 'Save'} onSubmit={save}>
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
      </Form>
      <a className="link" href={listLink(team)}>
        Cancel
      </a>
    </section>
  );
}
