/**
 * A snapshot of a state as a backup reads it: one kind of record at a time, as often as needed.
 * Snapshots of LMDB and of PostgreSQL both take this form, so one piece of code takes them back to
 * a moment (past-state.ts) and makes a backup of them (merged-state.ts).
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { StateChunk, StateExport } from '../snapshots/state-transfer.js';
import { timelineIn } from '../store/records/former-rows.js';
import type { PastTimeline } from '../store/records/past-timeline.js';
import { decodeRecords, type TravellingRecord } from '../store/records/state-chunks.js';
import {
  isOfKind, keyBefore, metaKey, spaceKey, spaceNumberOf, spanOf, startOf, type SpaceRecordKind,
} from '../store/records/store-keys.js';
import { readSpaceRecord } from '../store/records/store-records.js';
import { readChunk } from './backup-file.js';

export type Snapshot = Pick<StateExport, 'head' | 'read' | 'close'>;

export type RecordPages = AsyncIterable<readonly TravellingRecord[]>;

export interface StateRecords {
  /** False: `count` in the records of spaces is not right. `sum` never has to be. */
  readonly isCounted: boolean;
  /** In key order. Errors: `store-damaged`. */
  records(kind: SpaceRecordKind): RecordPages;
  /** What the former values cover. Undefined: the snapshot has no past. */
  timeline(): Promise<PastTimeline | undefined>;
}

/** `only`: leave out all other spaces. */
export function recordsIn(snapshot: Snapshot, only?: SpaceId): StateRecords {
  return {
    isCounted: true,
    records: (kind) => (only === undefined
      ? pagesOf(snapshot, startOf(kind), (key) => isOfKind(key, kind))
      : pagesOfSpace(snapshot, only, kind)),
    timeline: async () => timelineIn(await valueOf(snapshot, metaKey('past')), snapshot.head.slot),
  };
}

async function* pagesOfSpace(
  snapshot: Snapshot, space: SpaceId, kind: SpaceRecordKind,
): RecordPages {
  const key = spaceKey(space);
  const value = await valueOf(snapshot, key);
  if (value === undefined) return;
  if (kind === 'space') return yield [{ key, value: Buffer.from(value) }];
  const { number } = readSpaceRecord(key, value);
  yield* pagesOf(
    snapshot, keyBefore(spanOf(kind, number).start),
    (found) => isOfKind(found, kind) && spaceNumberOf(found) === number);
}

/** The records after the key `after`, up to the first one that is not wanted. */
async function* pagesOf(
  snapshot: Snapshot, after: Buffer, isWanted: (key: Buffer) => boolean,
): RecordPages {
  for (let cursor: Uint8Array | undefined = after; cursor !== undefined;) {
    const chunk: StateChunk = await readChunk(snapshot, cursor);
    const records = decodeRecords(chunk.bytes, undefined);
    const wanted = records.filter(({ key }) => isWanted(key));
    if (wanted.length > 0) yield wanted;
    if (wanted.length < records.length) return;
    cursor = chunk.next;
  }
}

/** The value of the record with this key. */
export async function valueOf(snapshot: Snapshot, key: Buffer): Promise<string | undefined> {
  const { bytes } = await readChunk(snapshot, keyBefore(key), 1);
  const [first] = decodeRecords(bytes, undefined);
  return first?.key.equals(key) === true ? first.value.toString() : undefined;
}
