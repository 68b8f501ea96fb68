/**
 * Names the constraint that has refused an update. A commit has only the rejection, and a function
 * in `constraints` may choose any code. So the update runs again on the rows that the server had,
 * as far as the replica still knows them.
 */
import type { Execution } from '../../model/index.js';
import { withRows } from '../../model/rows/with-rows.js';
import { hasFields } from '../../model/values/stripped.js';
import { isWithheld } from '../../protocol/data/withheld.js';
import type { CommitEntry, Outcome, Value } from '../../protocol/index.js';
import type { FinalOutcome } from '../../replica/outcomes/conflict.js';
import type { InspectedState } from './inspected-state.js';

/** Returns undefined if no constraint was broken. */
export function constraintIn({ broken }: Execution): string | undefined {
  if (broken === undefined) return undefined;
  const { table, rejection: { code, detail } } = broken;
  return declaredBy(code, detail) ?? `constraints.${table}`;
}

/** Returns undefined unless the rejection itself names its constraint. */
export const constraintNamedBy = (outcome: FinalOutcome): string | undefined =>
  (outcome.kind === 'rejected' ? declaredBy(outcome.code, outcome.detail) : undefined);

/** Returns undefined if no constraint was broken, or if this replica cannot tell. */
export function constraintOfCommit(state: InspectedState, entry: CommitEntry): string | undefined {
  if (entry.outcome.kind === 'applied') return undefined;
  const named = constraintNamedBy(entry.outcome);
  if (named !== undefined) return named;
  const execution = runAgain(state, entry);
  // The server may have had another reason, such as a rule that only it knows.
  if (execution === undefined || !isSame(execution.outcome, entry.outcome)) return undefined;
  return constraintIn(execution);
}

function runAgain(
  { kept, layers, runner }: InspectedState, { csn, id, lamport, user, body }: CommitEntry,
): Execution | undefined {
  const { app } = runner;
  // The commits of other users, and those of updates over several spaces, lack their arguments.
  if (body === undefined || isWithheld(body)) return undefined;
  if (app.definitions.get(body.name)?.spaces) return undefined;
  const since = kept.since(csn - 1);
  if (since[0]?.entry.csn !== csn || since.some(({ before }) => !before)) return undefined;
  // The oldest version of a row comes last, so that it wins.
  const former = [...since].reverse().flatMap(({ entry: { effects }, before }) =>
    effects.map(({ table, key }, at) => ({ table, key, row: before?.[at] ?? null })));
  const entry = { update: { ...body, id, lamport }, user, refusal: undefined, parsed: undefined };
  return runner.run(entry, withRows(app, layers.base, former));
}

function isSame(again: Outcome, committed: Outcome): boolean {
  if (again.kind !== 'rejected') return again.kind === committed.kind;
  return committed.kind === 'rejected' && again.code === committed.code;
}

function declaredBy(code: string, detail: Value): string | undefined {
  if (!hasFields(detail) || typeof detail['table'] !== 'string') return undefined;
  const { table, index, field } = detail;
  switch (code) {
    case 'not-unique': return `unique ${table}.${String(index)}`;
    case 'reference-missing':
    case 'still-referenced': return `references ${table}.${String(field)}`;
    case 'key-in-use': return `insert into ${table}`;
    case 'check-failed': return `constraints.${table}`;
    default: return undefined;
  }
}
