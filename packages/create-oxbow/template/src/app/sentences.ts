/**
 * Says each mutation of app.ts in a user's words, for the notices about changes that were refused
 * or can't be sent. Include all that the user has typed, because this may be the only copy.
 */
import type { MutationName, ReadTx } from '@oxbow/sdk';
import type { Sentences } from '@oxbow/sdk/forms';
import type app from './app.ts';
import type { base } from './base.ts';

type OwnMutation = Exclude<MutationName<typeof app>, keyof typeof base.mutations>;

/** The name behind an ID in a sentence. Members are found without this. */
export function nameOf(tx: ReadTx<typeof app>, id: string) {
  return tx.job.get(tx.shift.get(id)?.job ?? id)?.title;
}

const job = (name?: string | null) => (name ? `“${name}”` : 'a job');
const person = (name?: string) => name ?? 'somebody';

export const SENTENCES: Sentences<typeof app, OwnMutation> = {
  add: ({ title }) => `Add ${job(title)}.`,
  edit: ({ id, from, to }, nameOf) => editInWords(from.title ?? nameOf(id), to, nameOf),
  setDone: ({ id, isDone }, nameOf) => `${isDone ? 'Finish' : 'Reopen'} ${job(nameOf(id))}.`,
  take: ({ id }, nameOf) => `Take ${job(nameOf(id))}.`,
  giveBack: ({ id }, nameOf) => `Give ${job(nameOf(id))} back.`,
  free: ({ id, owner }, nameOf) => `Take ${job(nameOf(id))} away from ${person(nameOf(owner))}.`,
  remove: ({ id }, nameOf) => `Remove ${job(nameOf(id))}.`,
  restore: ({ id }, nameOf) => `Bring ${job(nameOf(id))} back.`,
  move: ({ id, before }, nameOf) => `Move ${job(nameOf(id))} above ${job(nameOf(before))}.`,
  addShift: (shift, nameOf) => shiftInWords(nameOf(shift.job), shift),
  deleteShift: ({ id }, nameOf) => `Delete a shift of ${job(nameOf(id))}.`,
  describe: ({ text }, nameOf) => `Change the description of ${job(nameOf(text))}.`,
  attach: ({ id, attachment }, nameOf) =>
    attachment
      ? `Attach a file to ${job(nameOf(id))}.`
      : `Remove the file from ${job(nameOf(id))}.`,
};

export function editInWords(
  name: string | undefined,
  { title, due, helper }: Partial<Record<'title' | 'due' | 'helper', string | null | undefined>>,
  nameOf: (id: string) => string | undefined,
): string {
  const parts = [
    title !== undefined && `Rename ${job(name)} to “${title ?? ''}”.`,
    due && `Have ${job(name)} done by ${due}.`,
    due === null && `Remove the date from ${job(name)}.`,
    helper && `Let ${person(nameOf(helper))} help with ${job(name)}.`,
    helper === null && `Let nobody help with ${job(name)}.`,
  ];
  return parts.filter(Boolean).join(' ');
}

export function shiftInWords(
  name: string | undefined,
  { hours, days }: { hours?: number | null; days?: readonly string[] | null },
): string {
  const length = hours ? ` of ${hours} h` : '';
  const when = days?.length ? ` on ${days.join(', ')}` : '';
  return `Add a shift${length}${when} to ${job(name)}.`;
}
