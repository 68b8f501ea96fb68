/**
 * Decides whether a blind put (the SDK's blind-puts.ts) would erase a write that its author never
 * saw. There are two ways to prove that it doesn't, and without either the update is rejected:
 *
 * - The row is the one that the author saw. That holds however old the update is, and whatever has
 *   happened to its id or to the history. But it fails once `server.after`, a migration, another
 *   tab or the rejection of an earlier update has made the row differ.
 * - Only the author's device has written the row since then. The commits show that while they are
 *   kept, and afterwards it is known only if no other device has written to the space. The put has
 *   kept what the server has written for that device's pending updates (unseen-values.ts).
 *
 * If the commits are gone, it is also enough that each field which the put changes is as shown.
 */
import {
  CHANGED_MEANWHILE, invariant, isBuiltIn, lastSeenCsn, limits, profileOf, quickHash, rowHash,
  sameValue, wasCommitted, type BlindPut, type CommitEntry, type Effect, type Reader,
  type ReplicaId, type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import type { Sight, Visit } from '../../transactions/message.js';
import type { Author } from '../ledger/author.js';
import { LastWriters, type StoredWriters } from '../ledger/last-writers.js';
import type { Ledger } from '../ledger/ledger.js';
import type { Repeats } from '../ledger/repeats.js';
import { asClaimed } from '../ledger/unproved-ids.js';
import { isOfDevice, type Commits, type Write } from '../ledger/writes.js';
import { historyKnownBy } from '../store/erasure.js';
import { LostRows } from './lost-rows.js';
import { RowWriters } from './row-writers.js';
import { replacesOnlyShown } from './unseen-values.js';

export const ERASES_UNSEEN = {
  code: CHANGED_MEANWHILE,
  detail: { message: 'Somebody else may have changed this since you saw it. Look at it again, and retry to replace it.' },
};

/** The index of the rows is dropped if nobody has needed it for so many commits. */
const IDLE_COMMITS_MAX = 4_096;

interface UnseenWritesParts {
  readonly space: SpaceId;
  readonly history: string;
  readonly rows: Pick<Reader, 'row'>;
  readonly commits: Commits;
  readonly stored: StoredWriters | undefined;
  readonly ledger: Pick<Ledger, 'newestOf'>;
  readonly repeats: Pick<Repeats, 'reissuedOutcomes'>;
}

/** False for calls and `transact`, which work on the newest rows, and for Oxbow's own mutations. */
export const mayEraseUnseen = ({ name }: Update, { call }: Author): boolean =>
  call === undefined && !isBuiltIn(name);

/** A commit that returns after a restore was judged before, and `Review` compares it. */
const wasJudged = ({ context }: Update): boolean => wasCommitted(context.was);

export class UnseenWrites {
  readonly lastWriters: LastWriters;
  readonly lostRows: LostRows;
  readonly #parts: UnseenWritesParts;
  #rowWriters: RowWriters | undefined;

  constructor(parts: UnseenWritesParts) {
    this.#parts = parts;
    this.lastWriters = new LastWriters(parts.commits, parts.stored);
    this.lostRows = new LostRows({
      ...parts, lastWriters: this.lastWriters,
      rowWriters: () => (this.#rowWriters ??= new RowWriters(parts.space, parts.commits, 0)),
    });
  }

  /** Call it for each executed commit. */
  note(entry: CommitEntry): void {
    this.lastWriters.note(entry);
    const lastCsn = this.#rowWriters?.lastCsn ?? entry.csn;
    if (entry.csn - lastCsn > IDLE_COMMITS_MAX) this.#rowWriters = undefined;
  }

  /** True if these blind puts of an update of this space would erase an unseen write here. */
  areErasedBy(update: Update, puts: readonly BlindPut[] | undefined): boolean {
    if (puts === undefined || wasJudged(update)) return false;
    return this.#erases(this.#sightOf(update, this.#parts.space), puts);
  }

  /** Adds what another space needs in order to judge the blind puts of an update of this one. */
  withSight(visit: Visit, space: SpaceId, update: Update, puts?: readonly BlindPut[]): Visit {
    if (puts === undefined || wasJudged(update)) return visit;
    const { overwrites, spaces = {} } = update.context;
    if (overwrites === true && !Object.hasOwn(spaces, space)) return visit;
    const keys = puts.map(({ table, key, rewritten }) => ({ table, key, rewritten }));
    return { ...visit, sight: { ...this.#sightOf(update, space), puts: keys } };
  }

  /** True if an update of another space would erase an unseen write here. */
  areErasedByPart(effects: readonly Effect[], sight: Sight | undefined): boolean {
    if (sight === undefined) return false;
    const blind = new Map(sight.puts.map((put) => [`${put.table} ${put.key}`, put]));
    return this.#erases(sight, effects.flatMap(({ table, key, row }) => {
      const put = blind.get(`${table} ${key}`);
      return put === undefined ? [] : { ...put, row };
    }));
  }

  #sightOf(update: Update, space: SpaceId): Omit<Sight, 'puts'> {
    const { id, context, context: { replaced } } = update;
    let csn = replaced?.length === 0 ? 0 : lastSeenCsn(update, space, space === this.#parts.space);
    if (replaced !== undefined) for (const row of replaced) csn = Math.min(csn, row[2]);
    return {
      replica: id.replica, formerReplica: this.#formerReplicaOf(update),
      history: historyKnownBy(context, space), csn, replaced,
    };
  }

  /** The first id's replica, if all its commits are the author's own and none is of a copy. */
  #formerReplicaOf(update: Update): ReplicaId | undefined {
    const { formerly } = asClaimed(update);
    if (formerly === undefined) return undefined;
    const { ledger, repeats } = this.#parts;
    const last = ledger.newestOf(formerly.replica);
    if (last === undefined || last.seq >= formerly.seq) return undefined;
    const id = { replica: formerly.replica, seq: last.seq };
    const isCopied =
      repeats.reissuedOutcomes(id).length > repeats.reissuedOutcomes(id, last.madeAt).length;
    return isCopied ? undefined : formerly.replica;
  }

  #erases(sight: Omit<Sight, 'puts'>, puts: readonly BlindPut[]): boolean {
    const { space, history, rows, commits } = this.#parts;
    // After a restore, the same numbers belong to other commits.
    const isSameHistory = (sight.history ?? history) === history;
    if (isSameHistory && sight.csn >= commits.headCsn()) return false;
    const { replaced = [] } = sight;
    return puts.some((put) => {
      invariant(put.row !== null, 'a deletion is no put');
      const present = rows.row(put.table, put.key);
      const name = replaced.length > 0 ? rowHash(space, put.table, put.key) : undefined;
      const seen = replaced.find(([named]) => named === name);
      if (present === undefined) {
        // A full list may have had no room for a row that the author saw.
        if (seen === undefined && replaced.length < limits.replacedMax) return false;
      } else if (seen?.[1] === quickHash(present) || sameValue(put.row, present)) return false;
      const csn = isSameHistory ? seen?.[2] ?? sight.csn : 0;
      const profile = profileOf(sight.replica);
      const isUnseen = (write: Write): boolean => write.csn > csn && !isOfDevice(profile, write)
        && (write.replica === undefined || write.replica !== sight.formerReplica)
        && (write.name === undefined || seen?.[3]?.includes(write.name) !== true);
      if (!this.lastWriters.list.some(isUnseen)) return false;
      this.#rowWriters ??= new RowWriters(this.#parts.space, commits, csn);
      const writes = this.#rowWriters.after(csn, put);
      if (writes !== undefined) return writes.some(isUnseen);
      if (present === undefined) return seen !== undefined;
      return seen === undefined || !replacesOnlyShown(put, present, seen);
    });
  }
}
