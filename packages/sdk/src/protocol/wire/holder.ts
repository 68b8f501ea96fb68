/**
 * The interface between an exchange (exchange.ts) and the data of a space. The side that has the
 * data is called the holder: a client's replica, or a server. The exchange asks for data and passes
 * on what arrives. The holder decides what it accepts.
 */
import type { ReplicaId, SpaceId, Summary, UpdateId } from '../data/ids.js';
import type { CommitEntry, LedgerLine, Mark, Update } from '../data/update.js';
import type { LastCommits, PageRow, RecoveryInfo } from './message.js';

/**
 * All committed rows as they were at `csn`. They do not change any more, and are cut into pages by
 * the rule in page.ts.
 */
export interface BaseSnapshot {
  readonly history: string;
  readonly csn: number;
  readonly at: number;
  readonly lamport: number;
  /** The csn at which the space was last deleted, if it ever was. */
  readonly deletedCsn?: number | undefined;
  readonly ledger: readonly LedgerLine[];
  /**
   * The rows include the outcome of each update that was committed after this csn; see `Transfer`.
   */
  readonly outcomesSince?: number | undefined;
  /** The commit with which an operator has last erased the earlier ones. */
  readonly erasedCsn?: number | undefined;
  /** The last of these commits that a device could bring back in a recovery. Default: `csn`. */
  readonly returningCsn?: number | undefined;
  /** The timestamp of the last commit. A recovery places the work that follows it by this time. */
  readonly timestampUs?: number | undefined;
  /** The pages, sorted by table and key. Each page is created on demand. */
  pages(): Iterator<SnapshotPage>;
}
export interface SnapshotPage {
  readonly table: string;
  readonly hash: string;
  readonly rows: readonly PageRow[];
}

/**
 * What the holder says to data that has arrived. `gap`: something before it is missing, and the
 * exchange asks the other side again. `refused`: the other side is told the code and the message,
 * and perhaps how long to wait before it tries again.
 */
export type Reception =
  | { readonly kind: 'ok' }
  | { readonly kind: 'gap' }
  | {
      readonly kind: 'refused'; readonly code: string; readonly message: string;
      readonly retryMs?: number | undefined;
    };

export interface TentativeRun {
  readonly updates: readonly Update[];
  readonly cursor: number;
}

/** A link to a server, as the updates of one space see it. */
export interface Sending {
  /** True if the server has got that update of another space, or will get it before the next. */
  hasSent(space: SpaceId, id: UpdateId): boolean;
  /** True if this server takes that update of a peer from us. Undefined: it takes none. */
  carries?(space: SpaceId, id: UpdateId): boolean;
}

/**
 * Holds back updates that must not go to the server yet (delayed-updates.ts). Call `changed` of the
 * exchange when they may be free.
 */
export interface Delays {
  /** The form in which an update that need not wait is sent. */
  toSend: (update: Update) => Update;
  /** Returns true if the update must wait. It is then kept here. */
  keep(update: Update): boolean;
  /** A kept update that need not wait any more. It stays here until `remove` is called. */
  free(): Update | undefined;
  /** Removes an update that `free` has returned. Returns false if it was not kept. */
  remove(update: Update): boolean;
}

/** The part of a holder that an exchange needs to send. */
export interface HolderSource {
  /**
   * True if the other side must take over this holder's history, because it can reach the server
   * only through this holder. By default only a server decides the history.
   */
  readonly decidesHistory?: boolean;
  /** The form of a commit for a receiver that has its update already. Default: `bareEntry`. */
  shortened?(entry: CommitEntry): CommitEntry;
  summary(): Summary;
  /**
   * The number of the last update of that replica that has a final outcome; 0 if the replica is
   * unknown.
   */
  settledSeq(replica: string): number;
  /**
   * The newest update of that replica that this holder knows, with or without an outcome. Undefined
   * if the holder does not record it.
   */
  newestOf?(replica: ReplicaId): Mark | undefined;
  /**
   * The highest update number of that replica that this holder has, even if the update may not be
   * sent on yet.
   */
  heldSeq?(replica: ReplicaId): number;
  /**
   * The commits after `csn` in order, at most `maxEntries`; `trimmed` if some of them are no longer
   * kept.
   */
  entriesAfter(csn: number, maxEntries: number): readonly CommitEntry[] | 'trimmed';
  /**
   * Tentative updates that may be sent now. Begin with cursor 0, and pass the returned cursor to
   * get the next ones. Each update comes after everything that its author had seen.
   *
   * An update that may be sent only later must come after every cursor that was returned before. So
   * a cursor counts arrivals, and not positions in the order of the updates: an update of another
   * replica can arrive late and belong before others.
   */
  tentativeAfter(cursor: number, maxUpdates: number): TentativeRun;
  /** Whether this side should send this update to a server. Default: every update. */
  isToBring?(update: Update): boolean;
  /** Finds updates that the server must not get yet. Default: no update has to wait. */
  delays?(link: Sending): Delays | undefined;
  /**
   * All committed rows for a full transfer. Undefined if they cannot be read now; the exchange
   * tries again later. `theirHistory` is the history of the receiver. It is empty if the receiver
   * has no data. `begunCsn`: see `Open.begunCsn`.
   */
  snapshot(theirHistory?: string, begunCsn?: number): BaseSnapshot | undefined;
  /** The receiver has confirmed that it has all that was sent. */
  delivered?(): void;
}

/** The part of a holder that an exchange needs to receive. */
export interface HolderSink {
  /** See `Open.keepsOrder`. Default: false. */
  readonly keepsOrder?: boolean;
  /** See `Open.right`. Only a server has it. */
  readonly right?: 'r' | 'rw';
  /** See `Open.recovery`. */
  readonly recovery?: RecoveryInfo | undefined;
  /** See `Open.last`. */
  lastCommits?(): LastCommits | undefined;
  /**
   * True if we have another commit with the number of this one. Only a holder that also gets
   * commits from other devices has this method.
   */
  contradicts?(entry: CommitEntry): boolean;
  /**
   * Takes updates in order: each is the next one of its replica, and everything that its author had
   * seen is here already. After `ok` the summary includes the updates.
   */
  receiveUpdates(updates: readonly Update[]): Reception;
  /**
   * Takes commits. The exchange has dropped those that are known, so these follow the summary's csn
   * without a gap. After `ok` the summary includes them.
   */
  receiveCommits(history: string, entries: readonly CommitEntry[]): Reception;
  /** Hashes of the pages of rows that are here already, so that they need not be sent. */
  havePages(): readonly string[];
  /**
   * Takes all committed rows after a full transfer. They include the rows of pages that were not
   * sent because `havePages` named them.
   */
  receiveBase(base: ReceivedBase): Reception;
  /** The rows of the page with this hash, if `havePages` named it. */
  pageByHash(hash: string): readonly PageRow[] | undefined;
  /** Called after each page of a full transfer, with all of its pages so far. */
  pageArrived?(pages: readonly SnapshotPage[]): void;
  /** Called with what the other side says that it has, in its `open` or `opened`. */
  learned?(told: Told): void;
  /**
   * Called when an update arrives whose number is known here already. Refuses the update if it is
   * not the one that is known under this number.
   */
  receiveAgain?(update: Update): Reception;
}
export interface Told {
  readonly summary: Summary;
  /** The number of our last update whose outcome is final at the other side; 0 if unknown. */
  readonly settledSeq: number;
  /** The newest of our own updates that the other side knows. */
  readonly newest?: Mark | undefined;
}
export interface ReceivedBase extends Omit<BaseSnapshot, 'pages'> {
  readonly pages: readonly SnapshotPage[];
}

export type Holder = HolderSource & HolderSink;
