/**
 * Copies a guest's rows into an account that existed before. When you add a table to app.ts, copy
 * it here. This runs again if the page was closed halfway, so each step adds only what is missing.
 */
import { files } from '@oxbow/sdk/files';
import { openText, textOf } from '@oxbow/sdk/text';
import type { Space } from '../session.ts';

/** A guest's store is never deleted while it has rows in one of your other tables. */
export const COPIED_TABLES = ['job', 'description'];

export async function copyRows(from: Space, to: Space): Promise<void> {
  const jobs = from.query((tx) => tx.job.index('byRank').all());
  for (const { id, title, owner, attachment, isRemoved } of jobs) {
    if (isRemoved) continue;
    if (attachment) await files(to).add(await files(from).blob(attachment.file));

    const copy = to.query((tx) => tx.job.get(id));
    if (copy?.isRemoved) continue;
    if (!copy) to.mutate.add({ id, title });
    if (owner && !copy?.owner) to.mutate.take({ id });
    if (attachment && !copy?.attachment) to.mutate.attach({ id, attachment });
    copyDescription(from, to, id);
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
