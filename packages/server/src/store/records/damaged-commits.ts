/**
 * Saves a space of which only old commits are damaged. Its rows do not depend on these commits,
 * which are kept for clients that were away. So they can be deleted early, and such clients get all
 * rows instead. The newest commit must stay, because every reader of a state expects one.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { csnOf, spaceKey, spanOf } from './store-keys.js';
import {
  isSound, mustReadRightly, readSpaceRecord, sealBytes, SEAL_CHARS, type PutRecord,
  type RecordView,
} from './store-records.js';

/**
 * Deletes the commits of the space up to the last one that is damaged or missing. Returns false,
 * and writes nothing, if all commits are whole or the newest one is not. Errors: `store-damaged`,
 * `store-failed`.
 */
export function dropDamagedCommits(view: RecordView, space: SpaceId, put: PutRecord): boolean {
  const recordKey = spaceKey(space);
  const stored = view.get(recordKey);
  if (stored === undefined) return false;
  const record = readSpaceRecord(recordKey, stored);
  const { start, end } = spanOf('entry', record.number);
  const commits = Array.from(view.range(start, end), ({ key, value }) => ({
    key: Buffer.from(key),
    chars: value.length - SEAL_CHARS,
    csn: isSound(key, Buffer.from(value)) ? csnOf(key) : undefined,
  }));
  const lengths = new Map(commits.map(({ csn, chars }) => [csn, chars]));
  let [first, chars] = [record.csn + 1, 0];
  while (first > record.first && lengths.has(first - 1)) {
    first -= 1;
    chars += lengths.get(first) ?? 0;
  }
  const dropped = commits.filter(({ csn }) => csn === undefined || csn < first);
  if (first > record.csn || (first === record.first && dropped.length === 0)) return false;
  mustReadRightly();
  for (const { key } of dropped) put(key, null);
  put(recordKey, sealBytes(recordKey, JSON.stringify({ ...record, first, chars })));
  return true;
}
