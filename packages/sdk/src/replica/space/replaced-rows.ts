/**
 * Writes into a new update which rows its blind puts (model/rows/blind-puts.ts) have replaced on
 * its author's screen. `context.csn` alone would not tell the server what the author saw: the
 * server forgets old commits, a reissue renews the number, and a pending `put` hides the commits
 * that arrive beneath it.
 */
import { isBuiltIn } from '../../model/define/form.js';
import type { Execution } from '../../model/index.js';
import { hasHash, rowHash } from '../../model/rows/row-hash.js';
import { earlierValuesMax, replacedMax, seenWritersMax } from '../../protocol/data/limits.js';
import type { ReplacedRow } from '../../protocol/data/update.js';
import { updateKey } from '../../protocol/index.js';
import type { Effect, ReplicaId, Row, SpaceId, Update } from '../../protocol/index.js';
import {
  fieldOf, fieldsOfBoth, hashOfField, hashOfRemoval, lastSeenCsn, nameOfUpdate, quickHash,
} from '../../protocol/wire/replaced-rows.js';
import type { Layers } from '../log/layers.js';
import type { LogEntry } from '../log/log.js';
import type { Overlay } from '../log/overlay.js';
import type { TentativeRow } from '../log/version.js';

interface Place {
  readonly space: SpaceId;
  readonly overlay: Overlay;
  /** The last commit that the author has of that space. */
  readonly csn: number;
}

/** Call it before the update's rows are laid on top. */
export function noteReplacedRows(
  home: SpaceId, layers: Layers, entry: LogEntry, run: Execution,
): void {
  const { update } = entry;
  if ((run.blindPuts ?? run.parts) === undefined || isBuiltIn(update.name)) return;
  const replaced: ReplacedRow[] = [];
  const add = (space: SpaceId, overlay?: Overlay, puts: readonly Effect[] = []): void => {
    if (overlay === undefined) return;
    const place = { space, overlay, csn: lastSeenCsn(update, space, space === home) };
    for (const put of puts) {
      const row = replaced.length < replacedMax && replacedBy(update, put, place);
      if (row) replaced.push(row);
    }
  };
  add(home, layers.overlay, run.blindPuts);
  for (const [space, { blindPuts }] of run.parts ?? []) {
    add(space, layers.neighbours?.layersOf(space)?.overlay, blindPuts);
  }
  if (replaced.length > 0) entry.update = { ...update, context: { ...update.context, replaced } };
}

function replacedBy(update: Update, put: Effect, place: Place): ReplacedRow | undefined {
  const { space, overlay } = place;
  const row = overlay.top.row(put.table, put.key);
  if (row === undefined) return undefined;
  const name = rowHash(space, put.table, put.key);
  let { csn } = place;
  const seen: number[] = [];
  const writers: ReplicaId[] = [];
  const above: Update[] = [];
  const written = overlay.written(put.table, put.key);
  let summary: ReplacedRow | undefined;
  let below = written?.below(Infinity);
  for (; below; below = written?.below(below.entry.rank)) {
    const { own, isPart, firstId, update: earlier } = below.entry;
    if (!own && !isPart && !writers.includes(firstId.replica)) {
      writers.push(firstId.replica);
      // A later update whose author lacked this one may be a put, and may then have hidden it.
      const { replica, seq } = earlier.id;
      const isShown = above.every(({ context }) => (context.vector[replica] ?? 0) >= seq);
      if (isShown) seen.push(nameOfUpdate(firstId, earlier.at));
    }
    above.push(earlier);
    // An earlier blind put has summed up what lies beneath it, which keeps a long chain linear.
    summary = earlier.context.replaced?.find(([named]) => named === name);
    // Otherwise the retries of a chain of rejected puts could keep each other from ever applying.
    if (update.context.overwrites !== true) {
      csn = Math.min(csn, summary?.[2] ?? csn, lastSeenCsn(earlier, space, !isPart));
    }
    if (summary === undefined) continue;
    seen.push(...summary[3] ?? []);
    break;
  }
  const hash = quickHash(row);
  const named = seen.slice(0, seenWritersMax);
  if (written?.entry === undefined || !mayMeetOtherValues(update, written)) {
    return named.length > 0 ? [name, hash, csn, named] : [name, hash, csn];
  }
  const next = put.row ?? row;
  const shown = hashesOf(row, next);
  for (const field of Object.keys(row)) {
    if (fieldOf(next, field) === undefined) shown.push(hashOfRemoval(field));
  }
  // If a pending update is rejected, the server still has values that its author saw before.
  const rowBelow = (rank: number): Row | undefined => overlay.rowBelow(put.table, put.key, rank);
  const last = below?.entry === written.entry ? [] : hashesOf(rowBelow(written.entry.rank), row);
  let older = summary?.[4]?.concat(summary[5] ?? []);
  if (older === undefined) {
    // The commits that have arrived beneath a pending put were never shown.
    const lowest = rowBelow(below?.entry.rank ?? -Infinity);
    older = summary === undefined || summary[1] === quickHash(lowest) ? hashesOf(lowest, row) : [];
  }
  const earlier: number[] = [];
  for (const one of last.concat(older)) {
    const isNew = !hasHash(shown, one) && !earlier.includes(one);
    if (isNew && earlier.length < earlierValuesMax) earlier.push(one);
  }
  return [name, hash, csn, named, shown, earlier];
}

/**
 * A retry replaces the row on purpose. So does an undo, as far as the values come from the update
 * that it undoes or from later ones.
 */
function mayMeetOtherValues({ context, needs }: Update, written: TentativeRow): boolean {
  if (context.overwrites === true) return false;
  if (needs?.undoes === undefined) return true;
  const undone = updateKey(needs.undoes);
  return written.versions.findIndex(({ entry }) => updateKey(entry.update.id) === undone) > 0;
}

/** The hashes of the fields of `row`, including those that only `next` has. */
const hashesOf = (row: Row | undefined, next: Row): number[] =>
  (row === undefined ? [] : fieldsOfBoth(row, next).map((name) => hashOfField(row, name)));
