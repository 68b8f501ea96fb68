/** What the code of transactions needs from the leader of its group. */
import type {
  CommitEntry, Effect, Execution, Reader, Shapes, SpaceId, UpdateId,
} from '@oxbow/sdk/internal';
import type { TransactionLimits } from './limits.js';
import type { Committed, Prepared, TransactionRecord } from './log-records.js';
import type { CommitMessage, Rejection, Visit } from './message.js';

export interface Surroundings {
  readonly limits: TransactionLimits;
  /** The version of the app. */
  readonly app: number;
  /** The tables and indexes of the app. */
  readonly tables: Shapes;
  /** Returns a random number, at least 0 and below 1. */
  readonly random: () => number;
  /** Sends a message to the leader of the group that has the space `to`. It may get lost. */
  readonly send: (to: SpaceId, message: CommitMessage) => void;
  /**
   * Returns a new timestamp for the log of this group. It is at least `least`. It is above all
   * timestamps that this function has returned, and above those of all commits and transaction
   * records that the log has got.
   */
  readonly timestamp: (least: number) => number;
  /**
   * True if commits of these spaces wait, because the log is full or the leader does not know the
   * time. Their log entries have no timestamps yet.
   */
  readonly isToPropose: (spaces: readonly SpaceId[]) => boolean;
  /** Writes a record to the log, after everything that was proposed before. */
  readonly propose: (record: TransactionRecord) => void;
  /**
   * Asks the log for a barrier. Calls `then` when this node was certainly the leader at the time of
   * this call. Otherwise never calls it.
   */
  readonly prove: (then: () => void) => void;
  /** Whether the space is in memory. It is while it is held, and when a message about it comes. */
  readonly isOpen: (space: SpaceId) => boolean;
  /** The present rows of an open space of this group, with commits that may not be chosen yet. */
  readonly rowsOf: (space: SpaceId) => Reader;
  /** Why the space rejects an update that writes these rows. Undefined: it accepts the update. */
  readonly whyNot: (
    space: SpaceId, effects: readonly Effect[], visit: Visit,
  ) => Rejection['why'] | undefined;
  /** What the next commit in this space writes if an update has these effects. */
  readonly completed: (
    space: SpaceId, effects: readonly Effect[], visit: Visit,
  ) => readonly Effect[];
  /** The number of the next commit in this space. */
  readonly nextCsn: (space: SpaceId) => number;
  /** Commits what a transaction of another group has written to a space of this one. */
  readonly commitPart: (prepared: Prepared, timestamp: number) => void;
  readonly meter?: TransactionMeter;
}

/** Hears what becomes of the two-phase commits that this leader coordinates. */
export interface TransactionMeter {
  /** `durationMs` includes all attempts. */
  committed(durationMs: number): void;
  repeated(): void;
  gaveUp(): void;
}

/** An update that was made in a space of this group, and needs spaces of other groups. */
export interface Call {
  readonly home: SpaceId;
  readonly id: UpdateId;
  /**
   * Runs the mutation on the present rows, and changes nothing. `rowsOf` returns the rows of spaces
   * in other groups. If `rejection` is set, the update is rejected for this reason.
   *
   * `opening`: spaces of this group are being opened. Try again later. Undefined: the update needs
   * no decision any more, for example because it was committed before.
   */
  run(
    rowsOf: (space: SpaceId) => Reader, rejection: Rejection | undefined,
  ): Ran | 'opening' | undefined;
  /** The update is committed, or needs no decision any more. */
  end(): void;
  /** The update was not committed. Its author keeps it, and sends it again later. */
  refuse(code: 'space-contended' | 'nodes-outdated'): void;
}

/** What the mutation did in one space. */
export type Part = Pick<Execution, 'effects' | 'reads'>;

export interface Ran {
  /** The number that the commit will get in the home. */
  readonly csn: number;
  /** The spaces of this group that the mutation has used, with the home. */
  readonly here: readonly SpaceId[];
  /** The spaces of other groups. */
  readonly elsewhere: ReadonlyMap<SpaceId, Part>;
  readonly visitTo?: (space: SpaceId) => Visit;
  /** Called once the run has had all its rows. Returns true if it must not be committed yet. */
  readonly putOff?: () => boolean;
  /** How long the mutation has run. Default: no time. */
  readonly tookMs?: number;
  /**
   * Commits the result in the spaces of this group. These commits and `record` must be in the same
   * entry of the log, and so must the borrowed spaces.
   */
  commit(record: Committed, borrowed: readonly Borrowed[]): void;
}

/** A space that its owner has lent to the home (lender.ts). */
export interface Borrowed {
  readonly space: SpaceId;
  readonly fence: string;
  /** Its commit, which still needs the timestamp of the transaction. Undefined: it has none. */
  readonly entry: CommitEntry | undefined;
}
