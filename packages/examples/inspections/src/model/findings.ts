/** The search in the notes. An open month answers on the device, and all others on the server. */
import { query } from '@oxbow/sdk/queries';
import * as z from 'zod';
import type { Inspection, Tables } from './tables.js';

export const TYPED_CHARS_MAX = 100;
const SHOWN_MAX = 50;

export interface Finding {
  readonly id: string;
  readonly note: string;
  readonly inspection: Inspection;
}

const newest = (found: readonly Finding[]): Finding[] =>
  found.toSorted((a, b) => b.inspection.due.localeCompare(a.inspection.due)).slice(0, SHOWN_MAX);

export const findings = query<Tables>()({
  args: z.object({ text: z.string().max(TYPED_CHARS_MAX) }),
  run: (tx, { text }) => newest(tx.answer.index('byWord').search(text).all().flatMap((answer) => {
    const { id, note, isOk } = answer;
    const inspection = note === '' || isOk ? undefined : tx.inspection.get(answer.inspection);
    return inspection === undefined ? [] : [{ id, note, inspection }];
  })),
  reduce: (a, b) => newest([...a, ...b]),
});
