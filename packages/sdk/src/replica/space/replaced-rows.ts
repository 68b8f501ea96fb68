/**
 * Writes into a new update which rows its blind puts (model/rows/blind-puts.ts) have replaced on
 * its author's screen. `context.csn` alone would not tell the server what the author saw: the
 * server forgets old commits, a reissue renews the number, and a pending `put` hides the commits
 * that arrive beneath it.
 */
import { isBuiltIn } from '../../model/define/form.js';
import type { Execution } from '../../model/index.js';
import { rowHash } from '../../model/rows/row-hash.js';
import { replacedMax, seenWritersMax } from '../../protocol/data/limits.js';
import type { ReplacedRow } from '../../protocol/data/update.js';
import type { Effect, ReplicaId, SpaceId, Update } from '../../protocol/index.js';
import { lastSeenCsn, nameOfUpdate, quickHash } from '../../protocol/wire/replaced-rows.js';
import type { Layers } from '../log/layers.js';
import type { LogEntry } from '../log/log.js';
import type { Overlay } from '../log/overlay.js';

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
  const written = overlay.written(put.table, put.key);
  for (let below = written?.below(Infinity); below; below = written?.below(below.entry.rank)) {
    const { own, isPart, firstId, update: earlier } = below.entry;
    if (!own && !isPart && !writers.includes(firstId.replica)) {
      writers.push(firstId.replica);
      seen.push(nameOfUpdate(firstId, earlier.at));
    }
    // An earlier blind put has summed up what lies beneath it, which keeps a long chain linear.
    const summary = earlier.context.replaced?.find(([named]) => named === name);
    // Otherwise the retries of a chain of rejected puts could keep each other from ever applying.
    if (update.context.overwrites !== true) {
      csn = Math.min(csn, summary?.[2] ?? csn, lastSeenCsn(earlier, space, !isPart));
    }
    if (summary === undefined) continue;
    seen.push(...summary.slice(3));
    break;
  }
  return [name, quickHash(row), csn, ...seen.slice(0, seenWritersMax)];
}
