/**
 * Keeps an edit off a row that has taken the key of one which a restore has lost. Nothing in the
 * edit says who had inserted its row, so the rule doesn't ask: an update from an earlier history
 * changes only rows that were there when the two histories parted, or that its device has made
 * before it, or that a lost insert has made again. If the commits no longer tell, it is rejected.
 * See docs/internals/inserted-rows.md.
 *
 * The same commits tell whether the retry of a lost update changes work that was done after it.
 */
import {
  hasHash, isRecoveringHistory, profileOf, rowHash, rowsReferredToBy, wasCommitted,
  type AppDefinition, type CommitEntry, type Effect, type Reader, type ReadSet, type ReplicaId,
  type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import type { EditedRows } from '../../transactions/message.js';
import { importMarkOf, isImportOfGroup } from '../store/import-mark.js';
import { begunMs, followsRestore, hasUndone } from '../ledger/history-ids.js';
import type { LastWriters } from '../ledger/last-writers.js';
import { isOfApp, isOfDevice, type Commits, type Write } from '../ledger/writes.js';
import { lostCommitOf } from './retry-notes.js';
import type { RowWriters } from './row-writers.js';

/** Each device that returns asks about one date, with all of its updates. */
const DATES_MAX = 256;

interface LostRowsParts {
  readonly space: SpaceId;
  readonly history: string;
  readonly rows: Pick<Reader, 'row'>;
  readonly commits: Commits;
  readonly lastWriters: LastWriters;
  readonly rowWriters: () => RowWriters;
}

/** What a run has done in one space. */
export interface Edits {
  readonly effects?: readonly Effect[];
  readonly reads?: ReadSet | undefined;
}

type Dated = Pick<CommitEntry, 'csn' | 'at'>;

interface SinceParting {
  /** The last commit whose rows the author had too. */
  readonly partedCsn: number;
  /** The author's device, and whether any other one has written after that commit. */
  readonly profile: ReplicaId;
  readonly haveOthersWritten: boolean;
}

/**
 * The rows that a run changes or refers to in one space, and which its author may have seen as
 * committed ones. Undefined if the update names no history for that space, or if it has no such
 * rows and doesn't retry a lost commit.
 */
export function editedRowsOf(
  update: Update, { home, space }: Record<'home' | 'space', SpaceId>, run: Edits,
  app: AppDefinition,
): EditedRows | undefined {
  const { effects = [], reads } = run;
  const { histories, dates, spaces, was } = update.context;
  const history = histories?.[space];
  const retries = lostCommitOf(update, home);
  // A retry has no date for a space of which its device has no commit.
  const at = dates?.[space] ?? retries?.at;
  // `Review` compares a commit that returns.
  if (history === undefined || at === undefined || wasCommitted(was)) return undefined;
  const pending = [...update.inserts ?? [], ...update.edits?.map(({ row }) => row) ?? []];
  const wasRead = ({ table, key }: Pick<Effect, 'table' | 'key'>): boolean =>
    reads?.keys.get(table)?.has(key) === true;
  // A `put` that hasn't read its row means whichever row has the key.
  const edited = effects.filter((one) => isOfApp(one) && (one.row === null || wasRead(one)));
  // Only a new reference is looked up.
  const referredTo = rowsReferredToBy(effects, app).filter(wasRead);
  const rows = [...edited, ...referredTo].filter(({ table, key }) =>
    pending.length === 0 || !hasHash(pending, rowHash(space, table, key)));
  if (rows.length === 0 && retries === undefined) return undefined;
  return {
    history, at, csn: spaces?.[space] ?? 0, replica: update.id.replica, madeAt: update.at, retries,
    rows: rows.map(({ table, key }) => ({ table, key })),
  };
}

export class LostRows {
  readonly #parts: LostRowsParts;
  /** A long queue pushes these commits out of the log. */
  readonly #lastShared = new Map<string, Dated>();

  constructor(parts: LostRowsParts) {
    this.#parts = parts;
  }

  /** True for nearly every update, whose rows then needn't be listed for `takenIn`. */
  isOfThisHistory({ context }: Update): boolean {
    return context.histories?.[this.#parts.space] === this.#parts.history;
  }

  /** The table of a row whose key may belong to another row than the one that the author saw. */
  takenIn(seen: EditedRows | undefined): string | undefined {
    const { history, rows, rowWriters } = this.#parts;
    if (seen === undefined || seen.history === history) return undefined;
    // In a recovery the lost inserts return, and `Review` reports a change of newer work.
    if (isRecoveringHistory(history) && !hasUndone(history, seen.history)) return undefined;
    const imported = importMarkOf(rows);
    // The devices of a group, whose history has no time, also bring what its export lacks.
    if (isImportOfGroup(imported) && begunMs(seen.history) === undefined) return undefined;
    const shared = this.#lastSharedWith(seen);
    const isNothingLost = shared.at === seen.at && shared.csn >= seen.csn;
    if (isNothingLost) return undefined;
    const { partedCsn, profile, haveOthersWritten } = this.#sinceParting(seen);
    return seen.rows.find((row) => {
      if (rows.row(row.table, row.key) === undefined) return false;
      const { birth, knownAfter } = rowWriters().birthOf(row);
      if (knownAfter > partedCsn && haveOthersWritten) return true;
      if (birth === undefined || birth.csn <= partedCsn) return false;
      // Only its home knows whether such a retry has got other keys, and then lists it.
      if (birth.retries !== undefined && birth.retries.home !== this.#parts.space) {
        return birth.retries.at > (seen.retries?.at ?? seen.at);
      }
      const mayBeSeen = birth.retries !== undefined || isOfDevice(profile, birth);
      return !mayBeSeen || (birth.shownAt ?? Infinity) > seen.madeAt;
    })?.table;
  }

  /** True if these effects of a lost commit's retry may replace what a later update has written. */
  replacesNewerWork(seen: EditedRows | undefined, effects: readonly Effect[]): boolean {
    if (seen?.retries === undefined) return false;
    const { home, at } = seen.retries;
    const { partedCsn, profile, haveOthersWritten } = this.#sinceParting(seen);
    const isNewer = (write: Write): boolean => {
      if (write.retries?.at !== at) return (write.retries?.at ?? Infinity) > at;
      // Within one millisecond, only the order in a device's list of conflicts is known.
      return write.retries.home !== home || !isOfDevice(profile, write);
    };
    return effects.filter(isOfApp).some((row) =>
      this.#parts.rowWriters().after(partedCsn, row)?.some(isNewer) ?? haveOthersWritten);
  }

  #sinceParting(seen: EditedRows): SinceParting {
    const { rows, lastWriters } = this.#parts;
    // Imported rows stand for those of the earlier history, as the rows of a backup do.
    const partedCsn = Math.max(this.#lastSharedWith(seen).csn, importMarkOf(rows)?.endCsn ?? 0);
    const profile = profileOf(seen.replica);
    const haveOthersWritten =
      lastWriters.list.some((write) => write.csn > partedCsn && !isOfDevice(profile, write));
    return { partedCsn, profile, haveOthersWritten };
  }

  /** The last commit that the author's history had too. Its `csn` is 0 if none is kept. */
  #lastSharedWith({ history, at: seenAt }: EditedRows): Dated {
    const key = `${history} ${seenAt}`;
    const known = this.#lastShared.get(key);
    if (known !== undefined) return known;
    // The clock of a restored server may be behind, but then its history has begun early too.
    const oursBegan = begunMs(this.#parts.history) ?? Infinity;
    // Older commits may come from a newer backup than the one with which the author's began.
    const theirsBegan = followsRestore(history) ? begunMs(history) ?? 0 : 0;
    const { csn = 0, at = 0 } = this.#parts.commits.after(0).findLast((entry) =>
      entry.at >= theirsBegan && entry.at <= seenAt && entry.at < oursBegan) ?? {};
    if (this.#lastShared.size === DATES_MAX) this.#lastShared.clear();
    this.#lastShared.set(key, { csn, at });
    return { csn, at };
  }
}
