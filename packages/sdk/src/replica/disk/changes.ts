/**
 * How an open space reports what must be stored, and what it gets back from disk at the next start
 * (`StoredReplicaSpace`). A space is a part of the data that is synchronised as a whole. It decides
 * what must be stored, but not how. It reports each change in the order in which it happened, and
 * layout.ts turns all changes of a turn into one atomic write.
 *
 * An *update* is one call of a mutation. The server gives each update its final place in the order,
 * which is its *commit*. `csn` is the number of a commit in its space. *Own* updates were made in
 * this browser or program.
 */
import type {
  BaseSnapshot, CommitEntry, LedgerLine, OxbowError, ReplicaId, Update, UpdateId, VersionVector,
} from '../../protocol/index.js';
import type { TextPage } from './text-page.js';
import type { PageEnd } from './page-ends.js';
import type { ConflictRecord } from '../outcomes/conflict.js';
import type { UndoRecord } from '../outcomes/undo.js';
import type { UnreadCommits } from './stored-commits.js';

/** An update that is not committed yet, as it is stored. */
export interface StoredUpdate {
  readonly update: Update;
}

/** The main record of a space. It is written again with almost every change, so it is small. */
export interface SpaceHead {
  /**
   * The id of the sequence of commits. A server that is restored from a backup begins a new one.
   * Empty, with `csn` 0, until the first committed data has arrived.
   */
  readonly history: string;
  readonly csn: number;
  /** When the commit with the number `csn` was made, in ms since 1970. */
  readonly at: number;
  /** The highest Lamport counter among the commits up to `csn`. */
  readonly lamport: number;
  /**
   * The replica id of this browser or program. Own updates that are not committed have this id, or
   * the id of a single tab that is derived from it (tab-ids.ts).
   */
  readonly replica: ReplicaId;
  /**
   * Set while own updates must not be sent, and says why. It is stored, because the next start
   * might not notice the reason again.
   */
  readonly lost?: IdentityLoss;
  /** Earlier values of `replica`, the newest last. At most `limits.formerIdsMax`. */
  readonly former?: readonly ReplicaId[];
  /**
   * For each replica id that was used here before: its updates up to this number were given new
   * ids.
   */
  readonly anew?: VersionVector;
  /** The entries of `OwnIds.moved`, until the next reissue. */
  readonly moved?: readonly (readonly [key: string, id: UpdateId])[];
  /** The commits just before the recent log that no device would bring back in a recovery. */
  readonly unreturning?: readonly [after: number, through: number];
  /** The `timestampUs` of the last full download, whose commits are not in the recent log. */
  readonly baseUs?: number;
}

/**
 * A space calls these methods when something must be stored. All calls of one turn belong in one
 * atomic write. The rows and values that are passed are never changed in place, so they may be
 * turned into text later in the same turn.
 */
export interface ReplicaChanges {
  updateAdded(stored: StoredUpdate): void;
  /**
   * The stored update can be deleted. It has its final outcome, or it got a new id, or it was
   * dropped because the server was restored and has other commits now.
   */
  updateRemoved(id: UpdateId): void;
  /**
   * The server has committed these updates. The entries are in csn order, without gaps. They join
   * the list of recent commits, and are stored beside the pages with the committed rows.
   */
  entriesCommitted(entries: readonly CommitEntry[]): void;
  /**
   * The list of recent commits no longer contains the entries up to this csn. They can be deleted
   * from disk as soon as the stored pages contain their changes. `older`: all own commits up to
   * this csn that must stay (`RecentLog.older`).
   */
  entriesTrimmed(throughCsn: number, older: readonly CommitEntry[]): void;
  /**
   * A server has sent all committed rows at once. They replace the stored rows, and the list of
   * recent commits is empty now.
   */
  baseReplaced(snapshot: BaseSnapshot): void;
  /**
   * An own update was not applied as the user had asked. Store this record, or replace the former
   * one.
   */
  conflictPut(record: ConflictRecord): void;
  conflictRemoved(id: UpdateId): void;
  /** An own update was committed. Store how to undo it. */
  undoPut(record: UndoRecord): void;
  undoRemoved(id: UpdateId): void;
  /**
   * See `SpaceState.recoverableCommits`. Delete the commits of `former`, and store those of
   * `entries`.
   */
  recoverableCommitsReplaced(former: readonly CommitEntry[], entries: readonly CommitEntry[]): void;
  headChanged(head: SpaceHead): void;
}

export interface StoredTable {
  readonly table: string;
  /** In key order. */
  readonly pages: readonly TextPage[];
}

/** What the disk has of a space. The rows are those after the commit `head.csn`. */
export interface StoredReplicaSpace {
  readonly head: SpaceHead;
  /** Each table once, with its rows in key order. */
  readonly tables: readonly StoredTable[];
  /** For each replica, the number of its last committed update. */
  readonly ledger: readonly LedgerLine[];
  /** The most recent commits, in csn order without gaps, up to `head.csn`. May be empty. */
  readonly entries: readonly CommitEntry[];
  /** The recent commits before `entries`, if any. Pages or folds have their rows already. */
  readonly folded?: UnreadCommits | undefined;
  /** The own commits before those, without effects (`RecentLog.older`). */
  readonly older?: UnreadCommits;
  /** In any order. */
  readonly updates: readonly StoredUpdate[];
  readonly conflicts: readonly ConflictRecord[];
  readonly undos: readonly UndoRecord[];
  /** See `SpaceState.recoverableCommits`. In csn order. */
  readonly recoverableCommits?: UnreadCommits;
  /**
   * The number of the last own update under the id `head.replica`, as far as known. The next update
   * gets a higher number, even if that one is gone.
   */
  readonly issued: number;
  /**
   * The same for the other tabs of this browser. Each tab has a number and counts its
   * own updates.
   */
  readonly issuedBySeat?: Readonly<Record<number, number>> | undefined;
  /** The last update of each earlier web page (page-ends.ts). */
  readonly pageEnds?: readonly PageEnd[];
}

/** Why own updates cannot be sent under the present replica id. */
export type IdentityLoss =
  /**
   * Another program has sent updates under our id. It may be this one, before its store was
   * restored from a backup.
   */
  | 'cloned'
  /** The server was restored from a backup, and may lack own updates that were committed before. */
  | 'history-changed'
  /**
   * Records on our disk are damaged. Own updates may be missing here that the server knows. Their
   * numbers must not be used again.
   */
  | 'damaged'
  /**
   * The committed rows on our disk are damaged, and a server sends them again. Until they are here,
   * we do not know which own updates were committed.
   */
  | 'base-lost';

/**
 * What a space needs of the code that has opened it: the state machine of the replica, or a test.
 * None of these functions is called while a mutation or a query runs. A space may already report
 * changes while it is being opened.
 */
export interface SpaceOwner {
  readonly changes: ReplicaChanges;
  /**
   * When the code that runs now has finished, call `notify`, then save and send what is new.
   * `isPatient`: no listener waits, so this may be delayed until the present write to disk is done.
   */
  endTurnSoon(isPatient?: boolean): void;
  /**
   * Own updates can no longer be sent under the present replica id. The space holds them back until
   * `reissue` is called with a new id. Do that only when it is known which of them the server has
   * committed: a committed update that gets a new id is done twice. This function is called after
   * the message that showed the problem was handled.
   */
  identityLost(loss: IdentityLoss): void;
  /** A listener threw, or another problem occurred that no call has caused. */
  report(error: OxbowError): void;
}
