/**
 * What a replica asks the outside world to do, such as a write to disk or a connection. The code in
 * this folder decides everything, but does no I/O itself. The host (host/replica-host.ts) does what
 * is asked here, and reports the result by calling a method of `ReplicaMachine`. So the simulation
 * can run the same code with a simulated disk and network, and repeat every run exactly.
 */
import type { OxbowError, SpaceId, UpdateId } from '../../protocol/index.js';

/** The number of a connection (a link). It is never used twice in one run of a replica. */
export type LinkId = number;

/**
 * The number of a request to the host. The host's answer contains it. An answer that is no longer
 * expected is ignored.
 */
export type Token = number;

/**
 * One operation of a write to disk. The storage drivers define the same type
 * (drivers/storage/storage.ts), but this folder must not import drivers.
 */
export type PersistOp =
  | {
      readonly kind: 'put';
      readonly collection: 'meta' | 'updates' | 'entries' | 'pages';
      readonly key: string;
      readonly value: string;
    }
  | {
      readonly kind: 'delete';
      readonly collection: 'meta' | 'updates' | 'entries' | 'pages';
      readonly key: string;
    };

/** Makes the operations of a write only when its turn has come, because that takes time too. */
export type WriteAhead = () => readonly PersistOp[];

/** Changes that belong together: either all of them are on disk, or none. */
export interface Change {
  readonly ops: readonly PersistOp[];
  /** Writes that must be on disk before `ops`, and mean nothing without them. */
  readonly ahead?: WriteAhead[];
  /** Set if the change can wait for room on the disk. Returns what to write in its place. */
  readonly postpone?: () => readonly PersistOp[];
  /** Called when this change is on disk, after the `saved` functions of earlier changes. */
  readonly saved: (() => void) | undefined;
}

export interface ReplicaOutputs {
  /**
   * Ask the app for a token, with which the user signs in at the server. The host answers with
   * `tokenFor` or `tokenFailed`, and passes `ask`.
   */
  askToken(transport: number, ask: Token): void;
  /**
   * Try to connect once. `address`: for transports that have several (`Transport.addresses`). The
   * host answers with `linkOpened`, then `frame` for each message, and `linkClosed` at the end.
   */
  connect(transport: number, link: LinkId, address: string | undefined): void;
  send(link: LinkId, frame: string): void;
  /**
   * Close the connection, or stop trying to connect. Messages that were passed to `send` before are
   * still sent. The host does not answer. `isSilent`: one side has waited in vain for the other.
   */
  cut(link: LinkId, reason: string, isSilent?: boolean): void;
  /**
   * Write all these operations to disk, or none of them. The host answers with `persisted` or
   * `persistFailed`, and passes `token`. Only one write is under way at a time.
   */
  persist(ops: readonly PersistOp[], token: Token): void;
  /**
   * Call `tick` at this time or later, in ms since the replica started. Only the latest `wakeAt`
   * counts.
   */
  wakeAt(atMs: number): void;
  /**
   * Call `endTurn` as soon as the code that runs now has finished. All changes until then share one
   * write, one round of sending and one call of each listener.
   */
  endTurnSoon(): void;
  /**
   * Note outside the database whether updates of this space that were made here still wait for
   * their commit. If the browser deletes the database, the app can then tell the user what was
   * lost.
   */
  unsettled(space: SpaceId, hasUnsettled: boolean): void;
  /** Note the same for conflicts, which may hold the only copy of the user's work. */
  conflicted(space: SpaceId, hasConflicts: boolean): void;
  /** These own updates are on disk, one for each tab. Note that outside the database, too. */
  saved(space: SpaceId, newest: readonly UpdateId[]): void;
  /**
   * Tell the developer of a problem that was dealt with, and that no call of the app has caused.
   */
  report(error: OxbowError): void;
}
