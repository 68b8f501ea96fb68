/**
 * Finds lost writes in the commits of a space, without the product's code and without asking what
 * anybody knew. A save keeps all marks that its author saw (app.ts), so it never saw one that it
 * erases. Only a retry may do that to the mark of another user, because the user has chosen to.
 *
 * A product that refused every save would pass that. So no save may be refused either if the sheet
 * is still the one that its author saw.
 */
import { keyText, profileOf, updateKey, type CommitEntry } from '@oxbow/sdk/internal';
import { canonical, Violation, type Truth } from '../checks/checkers.js';
import type { Save, Sheet } from './app.js';

export const KEPT = 'a put erases no write that its author never saw';
export const STAMP_KEPT = 'a put erases no value that the server has written for a pending update';
export const UNDISTURBED = 'a put of a row that nobody has changed is applied';

/** True if the author of a save saw the stamped one as pending, and so without its stamp. */
function wasPendingFor({ id, of, body }: CommitEntry, stamper: CommitEntry | undefined, stamp: number): boolean {
  if (of !== undefined || body?.name !== 'saveSheet' || body.formerly !== undefined) return false;
  if (stamper?.id.replica !== id.replica || body.context.csn >= stamper.csn) return false;
  // reason: these are the arguments of `saveSheet`.
  return (body.args as Save | null)?.saw?.marks.includes(stamp) === true;
}

/** `truthOf` gives the commits of the other spaces, and `deeds` counts what the saves have met. */
export function checkSaves(
  truth: Truth, space: string, truthOf: (space: string) => Truth, deeds: Record<string, number>,
): void {
  const count = (deed: string): void => void (deeds[deed] = (deeds[deed] ?? 0) + 1);
  const sheets = new Map<string, Sheet>();
  /** The user whose change has brought each mark into its sheet. */
  const owners = new Map<number, string | null>();
  /** The devices of the marks that were made before a sign-in, which belong to their later user. */
  const guests = new Map<number, string>();
  /** The last commit of a stamped save, for each sheet. */
  const stampers = new Map<string, CommitEntry>();
  const isRetry = ({ of, body }: CommitEntry): boolean => (of === undefined ? body?.needs?.retries !== undefined
    : truthOf(of.space).histories.flatMap((history) => history.get(updateKey(of.id)) ?? []).some(isRetry));

  for (const entry of truth.entries) {
    const { csn, body, outcome, effects } = entry;
    if (outcome.kind === 'rejected' && outcome.code === 'changed-meanwhile') {
      count('refused saves');
      // reason: these are the arguments of `saveSheet`.
      const asked = body?.name === 'saveSheet' && !isRetry(entry) ? body.args as Save | null : null;
      if (asked && canonical(asked.saw) === canonical(sheets.get(keyText(asked.id)) ?? null)) {
        throw new Violation(UNDISTURBED, `${space} ${csn} is refused, although ${asked.id} is as its author saw it`);
      }
    }
    for (const { key, row } of effects.filter(({ table }) => table === 'sheet')) {
      // Only an operator deletes sheets.
      if (row === null) {
        sheets.delete(key);
        continue;
      }
      // reason: this is a row of that table.
      const sheet = row as unknown as Sheet;
      const before = sheets.get(key)?.marks ?? [];
      const stamp = sheets.get(key)?.stamp;
      if (stamp !== undefined && sheet.stamp === undefined && !isRetry(entry) && wasPendingFor(entry, stampers.get(key), stamp)) {
        throw new Violation(STAMP_KEPT, `${space} ${csn} erases the stamp ${stamp} in ${sheet.id}`);
      }
      if (sheet.stamp !== undefined) stampers.set(key, entry);
      sheets.set(key, sheet);
      const device = profileOf((entry.of ?? entry).id.replica);
      const erased = before.find((mark) =>
        !sheet.marks.includes(mark) && owners.get(mark) !== sheet.by && guests.get(mark) !== device);
      if (erased !== undefined && !isRetry(entry)) {
        throw new Violation(KEPT, `${space} ${csn} by ${sheet.by} erases the mark ${erased} of ${owners.get(erased)} in ${sheet.id}`);
      }
      for (const mark of sheet.marks.filter((one) => !before.includes(one))) {
        owners.set(mark, sheet.by);
        if (sheet.by === null) guests.set(mark, device);
      }
      if (sheet.wasSaved && before.length > 0) count(entry.of ? 'saves in another space' : 'saves');
    }
  }
}
