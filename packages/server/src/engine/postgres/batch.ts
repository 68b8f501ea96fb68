/** Turns commits into the records of one statement, and reads a ledger from such records. */
import {
  appliedEntry, invariant, storedEntry,
  type AppliedEntry, type CommitEntry, type LedgerLine, type SpaceId,
} from '@oxbow/sdk/internal';
import { ANY_USER, deletionBy, erasureEntry, type Erasure } from '../../space/store/erasure.js';
import { SERVER_REPLICA } from '../../space/running/migrate.js';
import type { SpaceEntries } from '../../space/store/state-store.js';
import { ifReadable } from '../../space/store/stored-commits.js';
import type { Batch, CommitRecord, FormerRecord, RowRecord } from './database.js';

export const EMPTY_BATCH: Batch = { commits: [], rows: [], former: [] };

/** The commits of each space must be in order, and have timestamps. */
export function batchOf(spaces: readonly SpaceEntries[], keepsPast: boolean): Batch {
  const commits: CommitRecord[] = [];
  const former: FormerRecord[] = [];
  // A statement may change a row only once.
  const rows = new Map<string, RowRecord>();
  for (const { space, entries } of spaces) {
    for (const committed of entries) {
      const entry = appliedEntry(committed);
      const untilUs = entry.timestampUs;
      invariant(untilUs !== undefined, 'a commit has its timestamp when it is proposed');
      commits.push(recordOf(space, entry, untilUs));
      for (const { table, key, text } of entry.rows) {
        const name = `${space}\n${table}\n${key}`;
        if (keepsPast) former.push({ space, table, key, untilUs, value: rows.get(name)?.value });
        rows.set(name, { space, table, key, value: text });
      }
    }
  }
  return { commits, former, rows: [...rows.values()] };
}

const recordOf = (
  space: SpaceId, { csn, ledgerLine, text }: AppliedEntry, timestampUs: number,
): CommitRecord => ({
  space, csn, timestampUs, replica: ledgerLine.replica, line: JSON.stringify(ledgerLine),
  entry: text,
});

/** The kept commits of a space, and the last line of the ledger for each replica. */
export interface SpaceLog {
  readonly commits: readonly Omit<CommitRecord, 'space'>[];
  /** The line of each replica in the ledger. Undefined: it cannot be decoded. */
  readonly ledger: readonly (LedgerLine | undefined)[];
}

/** `trimmed` was read after the commits, so its lines may be those of some of the commits. */
export function spaceLogOf(
  commits: SpaceLog['commits'], trimmed: readonly Pick<CommitRecord, 'replica' | 'line'>[],
): SpaceLog {
  const lines = new Map([...trimmed, ...commits].map(({ replica, line }) => [replica, line]));
  return { commits, ledger: [...lines.values()].map(readLine) };
}

const readLine = (text: string): LedgerLine | undefined =>
  // reason: only nodes write these lines.
  ifReadable(() => JSON.parse(text) as LedgerLine);

/**
 * What the newest commit says about its space. If its text is damaged, the columns beside it stand
 * in, so that the space can still be listed, backed up and deleted.
 */
export function headOf(
  { csn, timestampUs, entry }: Pick<CommitRecord, 'csn' | 'timestampUs' | 'entry'>,
): Pick<CommitEntry, 'csn' | 'at' | 'lamport'> {
  const { at = Math.floor(timestampUs / 1_000), lamport = 0 } =
    ifReadable(() => storedEntry(entry)) ?? {};
  return { csn, at, lamport };
}

/** Nothing is written for a space without commits. */
export function erasureBatch(
  erasure: Erasure, { commits, ledger }: SpaceLog, timestampUs: number,
): Batch {
  const { space, what } = erasure;
  const last = commits.at(-1);
  if (last === undefined) return EMPTY_BATCH;
  const own = ledger.find((line) => line?.replica === SERVER_REPLICA);
  const entry = erasureEntry(erasure, headOf(last), own);
  const deleted = what === 'space' ? deletionBy(erasure, entry) : undefined;
  const commit = recordOf(space, appliedEntry(entry), timestampUs);
  return { ...EMPTY_BATCH, commits: [commit], erasure: { space, what, deleted } };
}

/** What a line of the ledger becomes when its space is deleted. */
export function withoutUser(text: string): string {
  const line = readLine(text);
  // A damaged line may name its user, too. It must stay unreadable, or updates could run twice.
  if (line === undefined) return '';
  return line.replica === SERVER_REPLICA ? text : JSON.stringify({ ...line, user: ANY_USER });
}
