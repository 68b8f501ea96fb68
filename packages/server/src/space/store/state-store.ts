/**
 * The interface of the database on disk in which a server keeps the rows of all spaces. The server
 * first writes changes to its log, and then applies them here. Each `apply` is one transaction,
 * which also stores the slot that was reached, that is, the position in the log. So after a crash,
 * the server knows which log entries to apply again. (etcd v3.5 stored the position separately, and
 * lost writes.)
 */
import type {
  CommitEntry, Effect, KeyText, LedgerLine, Row, SpaceAndCsn, SpaceId,
} from '@oxbow/sdk/internal';
import type { TransactionRecord } from '../../transactions/log-records.js';
import type { Deletion, Erasure } from './erasure.js';
import type { ImportHead, StateExport, StateImport } from '../../snapshots/state-transfer.js';

export interface SpaceHead {
  readonly csn: number;
  /** The time of the last commit, in milliseconds since 1970. */
  readonly at: number;
  /** A Lamport counter. No client's update has been committed with a higher one. */
  readonly lamport: number;
}

/** A commit, or its text if nobody has needed to decode it. */
export type KeptCommit = CommitEntry | string;

export interface StoredSpace<Commit extends KeptCommit = KeptCommit> {
  readonly head: SpaceHead;
  /** Undefined if the data of the space was never deleted. */
  readonly deleted?: Deletion | undefined;
  readonly rows: readonly { readonly table: string; readonly key: KeyText; readonly row: Row }[];
  readonly ledger: readonly LedgerLine[];
  /**
   * The newest commits in order, without gaps. The last one has the number `head.csn`, and is
   * decoded. Of the others, only ordinary ones (stored-commits.ts) may be texts.
   */
  readonly entries: readonly Commit[];
  /** The total length of `entries` as text. */
  readonly entriesChars?: number;
  /** Set if the commit before `entries` is stored, but cannot be decoded. */
  readonly unreadableCsn?: number;
}

/** The kept commits of a space make a long log if they have more characters than this. */
export const SHORT_LOG_CHARS_MAX = 256 * 1024;

/** The place of one load among those that a node runs at once (host/loop/load-queue.ts). */
export interface LoadPermit {
  /** Calls `read` when the node has memory for a long log. */
  whenLogFits(read: () => void): void;
  /** Gives that memory back early, because the log was short or could not be read. */
  releaseLog(): void;
  /** Lets another load begin. If this one goes on, it waits for nothing any more. */
  release(): void;
}

/** For the node's own loads and those of commands, which are few. */
export const UNQUEUED: LoadPermit = {
  whenLogFits: (read) => read(), releaseLog: () => undefined, release: () => undefined,
};

export interface StorePlace {
  readonly appliedSlot: number;
  /**
   * The id of the cluster to which the data belongs. Before `bind` is called, it is an id of this
   * database.
   */
  readonly history: string;
  /**
   * False if the data does not belong to a cluster yet, so that a new cluster can start with it.
   * Once it belongs to a cluster, no other cluster can use it.
   */
  readonly isBound: boolean;
  /**
   * If the data was copied from another server, this says where the log continues after it. It is
   * undefined if this server's own log has all records.
   */
  readonly base: string | undefined;
  /** See `LoggedSlot`. Undefined: the log had no timestamps. */
  readonly timestampUs?: number | undefined;
}

/** A question for rows of a space as they were at a moment in the past. */
export interface PastAsk {
  readonly space: SpaceId;
  /** The moment, in microseconds since 1970. */
  readonly atUs: number;
  /** `PastFound.next` of the page before. Undefined: begin with the first row. */
  readonly after: string | undefined;
  /**
   * True if the store is known to have every commit of the space up to this moment. Then it can
   * answer before it has written the newest commits.
   */
  readonly isSettled: boolean;
}

export type PastFound =
  /** A page of rows. No row is null. `next` is missing if these were the last ones. */
  | { readonly kind: 'rows'; readonly rows: readonly Effect[]; readonly next?: string }
  /**
   * The past of the space is known only from this time on, in microseconds since 1970. Infinity:
   * from the next commit on.
   */
  | { readonly kind: 'missing'; readonly sinceUs: number }
  /** This server does not keep the past. */
  | { readonly kind: 'off' };

/** The names with from ≤ name < to. */
export interface NameRange {
  readonly from: string;
  readonly to: string;
}

/** A question for the spaces that have data. */
export interface NamesAsk {
  /** In order, and without overlaps. */
  readonly ranges: readonly NameRange[];
  /** How many spaces the store may look at, deleted ones included. */
  readonly max: number;
  /** True: the answer has `heads` instead of `names`. */
  readonly wantsHeads?: boolean | undefined;
}

export interface NamesFound {
  /** In order. A deleted space is left out until it has rows again. */
  readonly names: readonly SpaceId[];
  /** In order, with deleted spaces. */
  readonly heads?: readonly SpaceAndCsn[] | undefined;
  /** The store has not looked at this name and later ones. Undefined: it has looked at all. */
  readonly until?: string | undefined;
}

/** Makes the answer from the first spaces in the ranges: up to one more than `max`. */
export const namesFound = (
  spaces: readonly { readonly space: SpaceId; readonly isPresent: boolean }[], max: number,
): NamesFound => ({
  names: spaces.slice(0, max).filter(({ isPresent }) => isPresent).map(({ space }) => space),
  until: spaces[max]?.space,
});

/** Like `namesFound`. `csn` is 0 if the store has no commit of the space. */
export const headsFound = (
  spaces: readonly { space: SpaceId; csn: number; at?: number | null | undefined }[], max: number,
): NamesFound => ({
  names: [],
  heads: spaces.slice(0, max).filter(({ csn }) => csn > 0)
    .map(({ space, csn, at }) => (typeof at === 'number' ? [space, csn, at] : [space, csn])),
  until: spaces[max]?.space,
});

/** A question for one table of a space. The store does not load the other tables. */
export interface TableAsk {
  readonly space: SpaceId;
  readonly table: string;
  /** Default: all rows. */
  readonly key?: KeyText;
}

/** A request to delete old commits. The store does a part of the work, and says where to go on. */
export interface ExpiryAsk {
  /** Commits from before this time have expired. It is in milliseconds since 1970. */
  readonly beforeMs: number;
  /** A space is listed as `uncovered` only if commits of this total length have had to stay. */
  readonly uncoveredCharsMin: number;
  /** `Expired.next` of the previous answer. By default, the store begins with its first space. */
  readonly from?: SpaceId | undefined;
}

export interface Expired {
  /** How many commits were deleted. */
  readonly commits: number;
  /** These spaces have expired commits whose outcomes the leader must first write to rows. */
  readonly uncovered: readonly SpaceId[];
  /** Undefined if the store has looked at all spaces. */
  readonly next?: SpaceId | undefined;
}

/** What the log knows of a slot, besides its batches. */
export interface LoggedSlot {
  /** In microseconds since 1970. 0 or undefined: the entry has none. The highest one is stored. */
  readonly timestampUs?: number | undefined;
  /**
   * The batches as they are in the log. With it, a store that needs bytes does not encode them
   * again. The caller must not change it afterwards.
   */
  readonly payload?: Uint8Array | undefined;
}

/** What a group needs of a database. Every engine has one. */
export interface GroupStore {
  /**
   * Calls `done` when the database is open, with the slot that it has reached, or 0 if it is empty.
   * If there is an error, ignore `at`.
   *
   * After a crash, checking the whole database may take long. Then `foreseen` is called first, with
   * the slot that it has if it is undamaged. All other calls wait until the check has ended.
   */
  opened(
    done: (at: StorePlace, error?: Error) => void, foreseen?: (at: StorePlace) => void,
  ): void;
  /**
   * Call this when the server has joined a cluster. From then on the data belongs to this cluster.
   * Errors: `store-foreign` if it belongs to another one.
   */
  bind(cluster: string, done: (error?: Error) => void): void;
  /**
   * Reads a space. The result includes all earlier calls of `apply`. Errors: `SpaceTooLarge` if the
   * rows take more memory than `bytesMax`; then not all of them are read. By default there is no
   * limit. `store-damaged` if the disk returns other data than were written.
   */
  load(
    space: SpaceId, done: (stored: StoredSpace | undefined, error?: Error) => void,
    bytesMax?: number, permit?: LoadPermit,
  ): void;
  /**
   * Deletes all but this many of the newest commits of a space, because an older one cannot be
   * decoded. A store with checksums finds such damage itself, and does not have this method.
   */
  dropCommits?(space: SpaceId, kept: number): void;
  /**
   * A store without this method limits commits only by their number and size. The answer includes
   * all earlier calls of `apply`. Errors: `store-damaged`, `store-closed`.
   */
  expireCommits?(ask: ExpiryAsk, done: (expired?: Expired, error?: Error) => void): void;
  /** Tells a store that does not count rows the present `keptFactorOf` of an open space. */
  scaleCommits?(space: SpaceId, factor: number): void;
  /**
   * Reads the transactions of all spaces that are not settled (transactions/unsettled.ts). Usually
   * there are none. The result includes all earlier calls of `apply`. Errors: `store-damaged`.
   */
  unsettled(done: (records: readonly TransactionRecord[] | undefined, error?: Error) => void): void;
  /**
   * Applies the commits of one or more slots of the log, in order. Afterwards the database has
   * reached `slot`. Calls `done` when everything is on disk. Nothing is changed for slots that are
   * already included in a copy from another server.
   */
  apply(
    slot: number, batches: readonly SpaceEntries[], done: (error?: Error) => void,
    logged?: LoggedSlot,
  ): void;
  /**
   * Reads some rows of a space as they were at a moment in the past. Unless the question is
   * settled, the answer includes all earlier calls of `apply`. Errors: `store-damaged`,
   * `store-closed`.
   */
  readPast(ask: PastAsk, done: (found: PastFound | undefined, error?: Error) => void): void;
  /** The answer includes all earlier calls of `apply`. Errors: `store-damaged`, `store-closed`. */
  readNames(ask: NamesAsk, done: (found: NamesFound | undefined, error?: Error) => void): void;
  /**
   * Closes the database. `isWhole` is stored with the data. True means that it includes all commits
   * that the log knows as confirmed. Undefined leaves the value as it was when the database was
   * opened. False also cancels the check after a crash.
   */
  close(done: () => void, isWhole?: boolean): void;
}

/**
 * A database of which each node has a copy. The embedded engine sends, compares and purges these
 * copies. An engine whose nodes share one database needs none of that.
 */
export interface StateStore extends GroupStore {
  /** True if the store keeps the past of its rows. Then copies for it should contain the past. */
  readonly keepsPast?: boolean;
  /**
   * The answer includes all earlier calls of `apply`. Unlike `load`, this does not notice if damage
   * hides a row. Errors: `store-damaged`, `store-closed`.
   */
  readTable(ask: TableAsk, done: (rows?: readonly Row[], error?: Error) => void): void;
  /**
   * Reads all rows of a space as bytes, which do not burden the garbage collector as the objects of
   * `load` do. The answer includes all earlier calls of `apply`. Errors: as for `readTable`.
   */
  readRowBatches(
    space: SpaceId, done: (batches?: readonly RowBatch[], error?: Error) => void,
  ): void;
  /** Finds the spaces that have rows in this table. Errors: as for `readTable`. */
  spacesWith(table: string, done: (spaces?: readonly SpaceId[], error?: Error) => void): void;
  /**
   * Takes a snapshot that includes all earlier calls of `apply`. `withPast`: it also has the past
   * of the rows. Default: false.
   */
  exportState(
    done: (snapshot: StateExport | undefined, error?: Error) => void, withPast?: boolean,
  ): void;
  /**
   * Takes a snapshot at exactly this slot, even if later slots are written in the same transaction.
   * Call it before any later `apply`, as soon as the slot is known. Errors: `slot-passed` if the
   * database has already reached a later slot.
   */
  exportAt(slot: number, done: (snapshot: StateExport | undefined, error?: Error) => void): void;
  /**
   * Begins to receive a copy of another server's data. The present data stays as it is until the
   * copy is complete. An earlier import that is not complete is cancelled. Errors:
   * `snapshot-outdated` (the present data is newer), `store-foreign`.
   */
  importState(
    head: ImportHead, done: (taking: StateImport | undefined, error?: Error) => void,
  ): void;
  /**
   * Removes deleted data from the disk completely, then calls `done`. The database file is written
   * anew. The database can be used meanwhile.
   */
  purge(done: (error?: Error) => void): void;
}

export interface SpaceEntries {
  readonly space: SpaceId;
  readonly entries: readonly CommitEntry[];
  /**
   * What the log says in the same slot about transactions over several groups. `prepared` and
   * `dropped` belong to the space that is held, `committed` and `delivered` to the home.
   */
  readonly records?: readonly TransactionRecord[];
  /**
   * If this is set, data of the space is deleted, and `entries` is empty. Nothing else is in the
   * same slot of the log.
   */
  readonly erasure?: Erasure;
  /**
   * If this is true, another group has the space now, and the copy here is deleted. `entries` is
   * empty. Every batch in the same slot of the log says the same.
   */
  readonly isMoved?: true;
  /**
   * Set if another node owns the space, and has lent it: the fence under which it may be written
   * (transactions/lender.ts). `entries` is empty if the space was only read.
   */
  readonly loan?: string;
}

/** Some rows of one table. `json` is the UTF-8 of a text for `decodeStoredRows`. */
export interface RowBatch {
  readonly table: string;
  readonly json: Uint8Array;
}

/** True if a store must write this slot of the log in a transaction of its own. */
export const isWrittenAlone = ([first]: readonly SpaceEntries[]): boolean =>
  first?.erasure !== undefined || first?.isMoved === true;

/**
 * Thrown by `load` if the rows take more memory than allowed. `bytes` is the memory that they take,
 * as `rowBytes` counts it.
 */
export class SpaceTooLarge extends Error {
  readonly bytes: number;

  constructor(space: SpaceId, bytes: number) {
    super(`The rows of '${space}' take ${bytes} bytes of memory.`);
    this.bytes = bytes;
  }
}
