/**
 * Writes log entries of one or several groups to a state file, in one transaction: decodes their
 * payloads, builds the records, and commits them.
 *
 * It remembers nothing between two calls, and its input and result are plain data. So it can run in
 * any thread (state-thread.ts).
 */
import { invariant, type SpaceId } from '@oxbow/sdk/internal';
import { readPayload } from '../../space/store/slot-payload.js';
import type { SpaceEntries, StorePlace } from '../../space/store/state-store.js';
import { FormerRows, type PastProgress, type TimedSlot } from '../records/former-rows.js';
import { inSlices } from '../records/pace.js';
import type { PutRecord } from '../records/store-records.js';
import { numbersOf, writeRun, type RecentBounds } from '../records/store-writes.js';
import { putTimestamp, timestampOf, type EncodedSlot } from '../records/waiting-slots.js';
import { formerIn, GroupPart } from './group-part.js';
import {
  metaRecord, placeIn, writeRecords, type Database, type KeyedRecord,
} from './lmdb-environment.js';

/** The log entries of one group, and what its store knows of the state before them. */
export interface GroupCommits {
  /** See `GroupPart.store`. */
  readonly store: number;
  readonly appliedSlot: number;
  readonly slots: readonly EncodedSlot[];
  readonly spaceCount: number;
  /** The spaces of these entries that are certainly new. See `OpenPart.spaces`. */
  readonly unknown: ReadonlySet<SpaceId>;
  readonly past: PastProgress;
}

export interface CommitTransaction {
  readonly groups: readonly GroupCommits[];
  readonly bounds: RecentBounds;
  /** True while the file is rewritten. The copy must then learn which records have changed. */
  readonly needsKeys: boolean;
}

export interface GroupWritten {
  readonly place: StorePlace;
  readonly created: readonly SpaceId[];
  readonly past: PastProgress;
}

export interface TransactionWritten {
  /** In the order of `CommitTransaction.groups`. */
  readonly groups: readonly GroupWritten[];
  /** The keys that were written or deleted, as Latin-1. Empty unless `needsKeys`. */
  readonly keys: readonly string[];
}

const utf8 = {
  decode: ({ buffer, byteOffset, byteLength }: Uint8Array): string =>
    Buffer.from(buffer, byteOffset, byteLength).toString(),
};

/** Resolves when the transaction is on disk. Pass its errors to `storeError`. */
export async function writeTransaction(
  database: Database, { groups, bounds, needsKeys }: CommitTransaction,
): Promise<TransactionWritten> {
  // Collect all records before the first write, so that an exception leaves no half-written
  // transaction.
  const records: KeyedRecord[] = [];
  const written: GroupWritten[] = [];
  for (const group of groups) {
    const part = new GroupPart(database, group.store);
    const put: PutRecord = (key, value) => records.push([part.key(key), value]);
    written.push(await inSlices(recordsOf(group, part, bounds, put)));
  }
  await writeRecords(database, records);
  return { groups: written, keys: needsKeys ? records.map(([key]) => key.toString('latin1')) : [] };
}

function* recordsOf(
  group: GroupCommits, part: GroupPart, bounds: RecentBounds, put: PutRecord,
): Generator<undefined, GroupWritten> {
  const { spaceCount, unknown } = group;
  const before = placeIn(part);
  invariant(before.appliedSlot === group.appliedSlot, 'the file is where its store has left it');
  const slots: TimedSlot[] = [];
  const batches: SpaceEntries[] = [];
  let { appliedSlot } = before;
  for (const { slot, payloads, timestampUs } of group.slots) {
    invariant(slot > appliedSlot, 'slots are applied in order');
    appliedSlot = slot;
    const ofSlot = payloads.flatMap((payload) => readPayload(payload, utf8));
    slots.push({ slot, timestampUs, batches: ofSlot });
    for (const batch of ofSlot) batches.push(batch);
    yield;
  }
  const former = formerIn(part, spaceCount, (space) => !unknown.has(space));
  const created = yield* writeRun({ batches, spaces: spaceCount }, former, bounds, put);
  put(...metaRecord('applied', String(appliedSlot)));
  const timestampUs = timestampOf(group.slots, before);
  putTimestamp(timestampUs, before, put);
  const past = FormerRows.at(group.past);
  yield* past.write({ slots, numberOf: numbersOf(former, created, spaceCount) }, former, put);
  return { created, place: { ...before, appliedSlot, timestampUs }, past: past.progress };
}
