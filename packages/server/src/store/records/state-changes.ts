/**
 * Summarises several commits of a space, so that the store writes a row once, however many commits
 * changed it. What remains is the last version of each row, the commits themselves, and the ledger.
 * The ledger says for each replica which of its updates was executed last, so that none is executed
 * twice.
 */
import {
  appliedEntry, invariant, type AppliedEntry, type AppliedRow, type KeyText, type LedgerLine,
  type SpaceId,
} from '@oxbow/sdk/internal';
import type { SpaceEntries, SpaceHead } from '../../space/store/state-store.js';

export interface SpaceChanges {
  readonly space: SpaceId;
  /** Table → key → the row after the last commit. */
  readonly rows: ReadonlyMap<string, ReadonlyMap<KeyText, AppliedRow>>;
  readonly ledger: ReadonlyMap<string, LedgerLine>;
  /** The commits, without gaps. The first one follows the last commit that the store has. */
  readonly entries: readonly RecentEntry[];
  /** The last commit. Its Lamport counter may be lower than that of an earlier commit. */
  readonly head: SpaceHead;
}

export interface RecentEntry {
  readonly csn: number;
  readonly text: string;
}

interface Growing extends SpaceChanges {
  readonly rows: Map<string, Map<KeyText, AppliedRow>>;
  readonly ledger: Map<string, LedgerLine>;
  readonly entries: RecentEntry[];
  head: SpaceHead;
}

/** How many commits are read before other work gets its turn. */
const AT_ONCE = 16;

/**
 * The commits of each space must be in the order of their csn. Errors: `bad-message` if a commit is
 * decoded only here and is invalid, and `invariant`. Never `bad-value`, because the commits were
 * encoded before.
 */
export function* gatherChanges(
  batches: Iterable<SpaceEntries>,
): Generator<undefined, SpaceChanges[]> {
  const changes = new Map<SpaceId, Growing>();
  let count = 0;
  for (const batch of batches) {
    for (const committed of batch.entries) {
      count += 1;
      if (count % AT_ONCE === 0) yield;
      const entry = appliedEntry(committed);
      const { csn, at, lamport } = entry;
      let growing = changes.get(batch.space);
      if (growing === undefined) {
        growing = {
          space: batch.space,
          rows: new Map(),
          ledger: new Map(),
          entries: [],
          head: { csn, at, lamport },
        };
        changes.set(batch.space, growing);
      } else {
        invariant(csn === growing.head.csn + 1, 'entries of a space are applied without holes');
      }
      add(growing, entry);
    }
  }
  return [...changes.values()];
}

function add(changes: Growing, entry: AppliedEntry): void {
  const { csn, at, lamport, ledgerLine, text } = entry;
  changes.head = { csn, at, lamport };
  changes.entries.push({ csn, text });
  changes.ledger.set(ledgerLine.replica, ledgerLine);
  for (const row of entry.rows) {
    let rows = changes.rows.get(row.table);
    if (rows === undefined) changes.rows.set(row.table, (rows = new Map()));
    rows.set(row.key, row);
  }
}
