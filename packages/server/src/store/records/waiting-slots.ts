/** Which log entries a state store writes next. Each entry has a number, its slot. */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { StorePlace } from '../../space/store/state-store.js';
import { metaKey } from './store-keys.js';
import { sealBytes } from './store-records.js';

/** A log entry as bytes. */
export interface EncodedSlot {
  readonly slot: number;
  /** For `readPayload`. An entry of a real log has one, or none if it changes nothing. */
  readonly payloads: readonly Uint8Array[];
  /** See `LoggedSlot`. */
  readonly timestampUs: number;
}

/** A log entry that is not in a transaction yet. */
export interface WaitingSlot extends EncodedSlot {
  readonly spaces: readonly SpaceId[];
  /** The number of its commits. */
  readonly entries: number;
  /** See `isWrittenAlone`. */
  readonly isAlone: boolean;
  readonly done: (error?: Error) => void;
}

/** Something that the store does between two transactions. */
export interface StoreTask {
  /** The task runs when the log entry with this slot is in the file. */
  readonly after: number;
  /** Runs while the store writes nothing else. Never throws. */
  readonly run: () => Promise<void> | void;
}

export const ENTRIES_PER_TRANSACTION_MAX = 20_000;
/** The payloads of a transaction are copied for the thread that writes them. */
const BYTES_PER_TRANSACTION_MAX = 64 * 1024 * 1024;

/** The number of commits in these slots. */
export const entriesIn = (group: readonly WaitingSlot[]): number =>
  group.reduce((sum, { entries }) => sum + entries, 0);

/** What the groups have put into a transaction so far. */
export interface Filling {
  entries: number;
  bytes: number;
}

/**
 * Removes the slots of the next transaction from the list, and adds them to `filling`. None of them
 * is above `last`.
 */
export function takeNext(waiting: WaitingSlot[], last: number, filling: Filling): WaitingSlot[] {
  let count = 0;
  for (const { slot, payloads, entries, isAlone } of waiting) {
    const isFull = filling.entries >= ENTRIES_PER_TRANSACTION_MAX ||
      filling.bytes >= BYTES_PER_TRANSACTION_MAX;
    if (slot > last || isFull || (isAlone && count > 0)) break;
    count += 1;
    filling.entries += entries;
    for (const { length } of payloads) filling.bytes += length;
    if (isAlone) break;
  }
  return waiting.splice(0, count);
}

/** The last timestamp in the log up to these slots. `before`: the store without them. */
export const timestampOf = (group: readonly EncodedSlot[], before: StorePlace): number =>
  group.reduce((last, { timestampUs }) => timestampUs || last, before.timestampUs ?? 0);

/** Stores the last timestamp if it has changed. */
export function putTimestamp(
  timestampUs: number, before: StorePlace, put: (key: Buffer, value: Buffer) => void,
): void {
  if (timestampUs === (before.timestampUs ?? 0)) return;
  const key = metaKey('timestamp');
  put(key, sealBytes(key, String(timestampUs)));
}
