/**
 * What a group's state machine asks its host to do. The state machine does no I/O itself:
 * host/loop/group-host.ts carries out each request, and passes the result back as a later input. So
 * a test can simulate a server with its disk and its clients, and repeat a run exactly.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { ConnectionOutputs, Counter } from '../../clients/outputs.js';
import type { NamesAsk, NamesFound, PastAsk, SpaceEntries } from '../../space/store/state-store.js';
import type { TransactionMessage } from '../../transactions/message.js';

/** Metrics of which all values are counted, not only the last one. */
export type Histogram =
  /**
   * How long it took from the arrival of the first update in a log entry until the entry was on the
   * disks of a majority, in milliseconds.
   */
  | 'commit_ms'
  /** The number of commits in one log entry. */
  | 'slot_entries'
  /** See `TransactionMeter.committed`. */
  | 'two_phase_ms';

/** See `Fences`. The answers come through `heardOfLoans`. */
export interface FenceOutputs {
  make(borrower: string): void;
  delete(fence: string): void;
  written(space: SpaceId, chars: number): void;
}

export interface GroupOutputs extends ConnectionOutputs {
  /**
   * Reads a space from the database, after everything that was passed to `apply` before. The answer
   * is `spaceLoaded`, `spaceTooLarge` if the rows take more memory than `bytesMax`, or
   * `spaceLoadFailed`.
   */
  loadSpace(space: SpaceId, bytesMax: number): void;
  /** See `GroupStore.dropCommits`. */
  dropCommits?(space: SpaceId, kept: number): void;
  /** See `GroupStore.scaleCommits`. */
  scaleCommits?(space: SpaceId, factor: number): void;
  /**
   * Reads from the database which transactions over several groups are not settled, after
   * everything that was passed to `apply` before. The answer is `unsettledLoaded`.
   */
  loadUnsettled(leadership: string): void;
  /**
   * Reads rows as they were at a moment in the past from the database. The answer is `pastRead`
   * with the same tag.
   */
  readPast(tag: number, ask: PastAsk): void;
  /**
   * Reads heads from the database, after everything that was passed to `apply` before. `done` is
   * called in a later input, with undefined if the database cannot answer now.
   */
  readHeads(ask: NamesAsk, done: (found: NamesFound | undefined) => void): void;
  /**
   * Passes an entry to the replicated log. The answer is `chosen` with the same tag, or
   * `proposalRefused`. It comes after the present input. The limits for entries that are not
   * answered yet are `slotsInFlightMax` and `bytesInFlightMax`.
   */
  propose(payload: Uint8Array, tag: number, batches: readonly SpaceEntries[]): void;
  /**
   * Asks the log up to which entry a server must have applied it, so that a read there includes
   * everything that was acknowledged until now. The answer is `barrierDone` with the same tag.
   * `byQuorum`: see `CommitLog.barrier`.
   */
  barrier(tag: number, byQuorum: boolean): void;
  /**
   * Sends a message to the leader of the group that has the space `to`. That leader gets it through
   * `heardOf`. It may get lost; then this server sends it again.
   */
  sayToSpace(to: SpaceId, message: TransactionMessage): void;
  /** Set if all groups share one database, and so lend their spaces (transactions/lender.ts). */
  readonly fences?: FenceOutputs | undefined;
  /**
   * The answer to `erase`: the request to delete data is in the log, at `slot`. `slot` is undefined
   * if this server is no longer the leader, and does not know whether the data will be deleted.
   */
  erased(tag: number, slot: number | undefined): void;
  /**
   * Passes committed log entries to the database, in order. The answer is `applied`. One answer may
   * be for several entries. `payload`: the same batches, as they are in the log.
   */
  apply(slot: number, batches: readonly SpaceEntries[], payload?: Uint8Array): void;
  /**
   * Tells the log that the database has everything up to `slot` on disk, so that these entries may
   * be deleted.
   */
  trim(slot: number): void;
  /**
   * Asks the host to call `tick` at this time (in milliseconds since 1970) or a little later. This
   * replaces the time of the last call. Undefined means that no call is needed.
   */
  wakeAt(atMs: number | undefined): void;
  /**
   * Asks the host to call `endTurn` when it has passed in everything that has already arrived. All
   * updates that come until then share one log entry.
   */
  endTurnSoon(): void;
  /** Counts a commit that rejects its update. */
  rejected?(code: string): void;
  /**
   * The answer to `drain`: all accepted updates are in the database, and were sent to clients. The
   * server may stop.
   */
  drained(): void;
  count(counter: Counter, by: number): void;
  observe(histogram: Histogram, value: number): void;
}
