/**
 * Records in a new update which rows it has inserted, and which rows of pending inserts it edits
 * (model/run/inserted-rows.ts). An update may be signed, so this is done once, after its first run.
 */
import { compareTexts, type Execution } from '../../model/index.js';
import { hasHash, rowHash } from '../../model/rows/row-hash.js';
import { forEachUsedRow } from '../../model/run/inserted-rows.js';
import type { KeyText, SpaceId, Update } from '../../protocol/index.js';
import type { Layers } from '../log/layers.js';
import type { LogEntry } from '../log/log.js';
import type { TentativeRow } from '../log/version.js';

/**
 * Returns the same update if there is nothing to record. The retry of a lost commit keeps what it
 * has taken over from that commit.
 */
export function withEditedRows(
  update: Update, run: Execution, { space, layers }: { space: SpaceId; layers: Layers },
): Update {
  const { outcome, inserted } = run;
  // An update that isn't applied yet may insert its rows in a rebase.
  const inserts = update.inserts ?? inserted ?? (outcome.kind === 'applied' ? undefined : []);
  const edits = [...update.edits ?? []];
  const meet = (of: SpaceId, table: string, key: KeyText, isReference?: true): void => {
    const there = of === space ? layers : layers.neighbours?.layersOf(of);
    const written = there?.overlay.written(table, key);
    if (written === undefined) return;
    const row = rowHash(of, table, key);
    if (hasHash(inserted, row)) return;
    for (const { firstId, home = of, update: insert } of insertersOf(written, row)) {
      const { replica, seq } = firstId;
      const needsProof = !hasHash(insert.inserts, row);
      const edit = { replica, seq, at: insert.at, space: home, row, needsProof };
      edits.push(isReference ? { ...edit, isReference } : edit);
    }
  };
  forEachUsedRow(run, space, layers.runner.app, meet);
  if (edits.length === 0) return inserts ? { ...update, inserts } : update;
  if (edits.length > 1) edits.sort((a, b) => compareTexts(a.replica, b.replica));
  // A list that grew has reserved room for many more elements.
  return { ...update, inserts, edits: edits.slice() };
}

/**
 * The last pending update that has inserted the row. If that is an undo, it only brings the row
 * back, so the one that made the row counts too. A row can have thousands of versions, so it
 * remembers the answer of a long search, and the next one ends where that began.
 */
function insertersOf(written: TentativeRow, row: number): readonly LogEntry[] {
  const { known } = written;
  const found: LogEntry[] = [];
  let steps = 0;
  for (let at = written.entry; at !== undefined; at = written.below(at.rank)?.entry) {
    steps += 1;
    if (at === known?.upTo) {
      found.push(...known.inserters);
      break;
    }
    // The server makes no correction for an update of an older version.
    if (!at.update.inserts || !hasHash(at.execution.inserted, row)) continue;
    found.push(at);
    if (!at.update.needs?.undoes) break;
  }
  // Of several undos, only the last one counts.
  if (found.length > 2) found.splice(1, found.length - 2);
  if (found[1]?.update.needs?.undoes) found.pop();
  if (steps > 2) written.known = { upTo: written.entry, inserters: found };
  return found;
}
