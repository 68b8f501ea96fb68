/**
 * Copies a guest's rows into an account that existed before. When you add a table to app.ts, copy
 * it here. This runs again if the page was closed halfway, so each step adds only what is missing.
 */
import { files } from '@oxbow/sdk/files';
import { openText, textOf } from '@oxbow/sdk/text';
import type { Space } from './screen.ts';

/** A guest's store is never deleted while it has rows in one of your other tables. */
export const COPIED_TABLES = ['job', 'shift', 'description'];

/** `userOf` turns the guest's ID into the account's. Use it for each field that names a user. */
export async function copyRows(from: Space, to: Space, userOf: (id: string) => string) {
  const jobs = from.query((tx) => tx.job.index('byRank').all());
  for (const { id, title, due, helper, owner, attachment, isDone, isRemoved } of jobs) {
    if (isRemoved) continue;
    if (attachment) await files(to).add(await files(from).blob(attachment.file));

    const copy = to.query((tx) => tx.job.get(id));
    if (copy?.isRemoved || copy?.isDone) continue;
    if (!copy) to.mutate.add({ id, title });
    if (due && !copy?.due) to.mutate.edit({ id, from: { due: null }, to: { due } });
    if (helper && !copy?.helper) {
      const edit = { from: { helper: null }, to: { helper: userOf(helper) } };
      to.mutate.edit({ id, ...edit });
    }
    if (owner && !copy?.owner) to.mutate.take({ id });
    if (attachment && !copy?.attachment) to.mutate.attach({ id, attachment });
    for (const shift of from.query((tx) => tx.shift.index('byJob').get(id).all())) {
      if (!to.query((tx) => tx.shift.has(shift.id))) to.mutate.addShift(shift);
    }
    copyDescription(from, to, id);
    // This locks the job, so it comes last.
    if (isDone) to.mutate.setDone({ id, isDone });
  }
}

/** A long text takes several updates, so the account may have only its beginning. */
function copyDescription(from: Space, to: Space, id: string): void {
  const whole = from.query((tx) => textOf(tx.description, id)) ?? '';
  const copied = to.query((tx) => textOf(tx.description, id)) ?? '';
  if (whole === copied || !whole.startsWith(copied)) return;
  const text = openText(to, 'describe', id);
  text.splice(copied.length, 0, whole.slice(copied.length));
  text.flush();
  text.close();
}
