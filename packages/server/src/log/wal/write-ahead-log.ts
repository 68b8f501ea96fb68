/**
 * The interface of the write-ahead log. Each node has one log for everything that must survive a
 * crash. So one sync can make records of several Paxos groups durable (Chang et al., "Bigtable",
 * OSDI'06 §6). For the log, a record is only bytes. The rules for every implementation are in
 * `testing/write-ahead-log-laws.ts`.
 */
import type { OxbowError } from '@oxbow/sdk/internal';

export interface WriteAheadLogEvents {
  /**
   * Called once, with all records from before the start that are still needed, in order. All of
   * them are on disk.
   */
  onRecovered(records: readonly WalRecord[]): void;
  /**
   * Records that were on disk cannot be read (`log-damaged`), or the log can no longer guarantee
   * anything (`log-failed`, `log-unreadable`, `disk-full`). No more events or callbacks follow.
   */
  onFatal(error: OxbowError): void;
  /**
   * Old files cannot be deleted, because this user of the log still needs records in them. Append
   * these records again, then trim the old ones. Called only if several groups share the log
   * (log-share.ts).
   */
  onRewrite?(): void;
}

export interface WalRecord {
  /**
   * Records are numbered from 1 without gaps, over the whole life of the log. Groups that share the
   * log are counted together.
   */
  readonly index: number;
  /**
   * These bytes are a part of a whole file in memory. If you keep them for long, copy them.
   * Otherwise the whole file stays in memory.
   */
  readonly payload: Uint8Array;
}

/**
 * Writes the bytes of a record directly into the log's memory, beginning at `offset`, so that they
 * are not copied twice.
 */
export type PayloadWriter = (target: Uint8Array, offset: number) => void;

export interface WriteAheadLog {
  start(events: WriteAheadLogEvents): void;
  /**
   * Calls `write` at once for exactly `payloadBytes` bytes, and returns the index of the record.
   * The record is written to disk only when somebody calls `flushed`. Errors: `log-full`,
   * `payload-too-large`.
   */
  append(payloadBytes: number, write: PayloadWriter): number;
  /**
   * Calls `done` when everything that was appended before is on disk: at once if it is already,
   * otherwise in a later turn. Callbacks come in the order of the calls.
   */
  flushed(done: () => void): void;
  /**
   * Allows the log to delete the records before `index`. They must not be needed any more, not even
   * after a restart. If something in them is still needed, append it again before this call.
   */
  trim(index: number): void;
  /**
   * Goes on in a new file, so that the present files can be deleted with everything in them.
   * `begun` is called when new records go to the new file. `done` is called when the old files are
   * deleted. That needs a call of `trim` for all of their records. After a stop, neither is called.
   */
  renew(begun: () => void, done: (error?: Error) => void): void;
  /** The bytes of appended records that are not on disk yet. */
  readonly inFlightBytes: number;
  /**
   * Writes everything to disk, and then a mark. With this mark, the next start can tell damaged
   * last records from half-written ones.
   */
  stop(done: () => void): void;
}
