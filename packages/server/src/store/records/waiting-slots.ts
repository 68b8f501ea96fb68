/** Which log entries a state store writes next. Each entry has a number, its slot. */
import {
  isWrittenAlone, type SpaceEntries, type StorePlace,
} from '../../space/state-store.js';
import { metaKey } from './store-keys.js';
import { sealBytes } from './store-records.js';

/** A log entry that is not in a transaction yet. */
export interface WaitingSlot {
  readonly slot: number;
  readonly batches: readonly SpaceEntries[];
  readonly done: (error?: Error) => void;
  /** See `StateStore.apply`. */
  readonly timestampUs: number;
}

/** Something that the store does between two transactions. */
export interface StoreTask {
  /** The task runs when the log entry with this slot is in the file. */
  readonly after: number;
  /** Runs while the store writes nothing else. Never throws. */
  readonly run: () => Promise<void> | void;
}

export const ENTRIES_PER_TRANSACTION_MAX = 20_000;

/** The number of commits in these slots. */
export const entriesIn = (group: readonly WaitingSlot[]): number => group
  .flatMap(({ batches }) => batches).reduce((sum, { entries }) => sum + entries.length, 0);

/** Removes the slots of the next transaction from the list. None of them is above `last`. */
export function takeNext(waiting: WaitingSlot[], last: number): WaitingSlot[] {
  let entries = 0;
  let count = 0;
  for (const { slot, batches } of waiting) {
    if (slot > last || entries >= ENTRIES_PER_TRANSACTION_MAX) break;
    const isAlone = isWrittenAlone(batches);
    if (isAlone && count > 0) break;
    count += 1;
    if (isAlone) break;
    for (const batch of batches) entries += batch.entries.length;
  }
  return waiting.splice(0, count);
}

/** The last timestamp in the log up to these slots. `before`: the store without them. */
export const timestampOf = (group: readonly WaitingSlot[], before: StorePlace): number =>
  group.reduce((last, { timestampUs }) => timestampUs || last, before.timestampUs ?? 0);

/** Stores the last timestamp if it has changed. */
export function putTimestamp(
  timestampUs: number, before: StorePlace, put: (key: Buffer, value: Buffer) => void,
): void {
  if (timestampUs === (before.timestampUs ?? 0)) return;
  const key = metaKey('timestamp');
  put(key, sealBytes(key, String(timestampUs)));
}
