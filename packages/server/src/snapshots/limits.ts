/**
 * Limits for copying all data of one server to another, and for comparing it. The data is sent in
 * chunks. `checkTransferLimits` makes sure that the limits fit together.
 */
import { invariant } from '@oxbow/sdk/internal';

export interface TransferLimits {
  /** The approximate size of a chunk. A row that is larger is sent as a chunk of its own. */
  readonly chunkBytes: number;
  /** The receiver refuses chunks that are larger than this. */
  readonly chunkBytesMax: number;
  /** How many chunks may be sent before the receiver has written them to disk. */
  readonly chunksInFlightMax: number;
  /** How many servers may copy data from one server at once. Others must wait. */
  readonly fetchersMax: number;
  /**
   * The sender takes a snapshot of its data. This is how long it keeps the snapshot while nobody
   * reads it, so that the receiver can continue after a lost connection.
   */
  readonly holdMs: number;
  /**
   * When the receiver has all data, it reads it back to check it. The sender waits for this as long
   * as it takes at this speed, plus `holdMs`. After that, it assumes that the receiver hangs.
   */
  readonly checkedBytesPerMsMin: number;
  /**
   * Each side sends a message at least this often, so that the other side knows that it is alive.
   */
  readonly aliveMs: number;
  /** If no message has come for this long, the connection counts as lost. */
  readonly silentMs: number;
  /**
   * How long the receiver waits for a new connection before it gives up. If it has received nothing
   * yet, it waits only for `retryMs`.
   */
  readonly resumeMs: number;
  /**
   * How often the receiver tries again after lost connections, damaged chunks, or refusals because
   * the sender is busy.
   */
  readonly retriesMax: number;
  readonly retryMs: number;
  /** The longest text that says where the log continues after the copied data. */
  readonly baseCharsMax: number;
  readonly cursorBytesMax: number;
}

const KI = 1024;
const MI = 1024 * KI;

export const transferLimits: TransferLimits = {
  chunkBytes: 256 * KI,
  chunkBytesMax: 14 * MI,
  chunksInFlightMax: 8,
  fetchersMax: 4,
  holdMs: 60_000,
  // A tenth of the speed that was measured on one busy processor core.
  checkedBytesPerMsMin: 7 * KI,
  aliveMs: 2_000,
  silentMs: 15_000,
  resumeMs: 30_000,
  retriesMax: 10,
  retryMs: 1_000,
  baseCharsMax: 60 * KI,
  cursorBytesMax: 2 * KI,
};

/** Throws `invariant` if some limits contradict each other. */
export function checkTransferLimits(limits: TransferLimits): void {
  invariant(limits.chunkBytesMax >= limits.chunkBytes, 'the receiver accepts a chunk of the usual size');
  invariant(limits.chunksInFlightMax >= 2, 'one chunk can be read while another is written');
  invariant(limits.silentMs >= 3 * limits.aliveMs, 'a single lost message does not count as a lost connection');
  invariant(limits.holdMs >= limits.resumeMs, 'a snapshot is held as long as the receiver may continue');
  invariant(limits.checkedBytesPerMsMin > 0, 'a check of the copy ends some time');
}

checkTransferLimits(transferLimits);

export interface CheckLimits {
  /** How long a new leader waits before it first compares the data of all servers. */
  readonly firstMs: number;
  readonly everyMs: number;
  /** How long the leader waits for the checksums of the other servers. */
  readonly answerMs: number;
}

export const checkLimits: CheckLimits = {
  firstMs: 60_000,
  everyMs: 10 * 60_000,
  answerMs: 5 * 60_000,
};

invariant(checkLimits.answerMs < checkLimits.everyMs, 'a comparison ends before the next begins');
