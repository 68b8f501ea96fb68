/**
 * Checks what a store deletes when commits expire. The other checks notice a lost outcome or first
 * id only if a device happens to need it later, so this one looks at the disk at once.
 */
import { isDeepStrictEqual } from 'node:util';
import { OUTCOME_TABLE, OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import { ended, type MemoryDisk, type MemoryRecords } from '../../../../packages/server/src/drivers/testing/memory-disk.js';
import type { StoredSpace } from '../../../../packages/server/src/space/store/state-store.js';
import { spaceOf, SPACES } from '../../../../packages/server/src/store/records/store-keys.js';
import { decodeKept } from '../../../../packages/server/src/space/store/stored-commits.js';
import { loadSpace } from '../../../../packages/server/src/store/records/store-load.js';
import { Violation } from './checkers.js';

/** Also lets the commits of small spaces expire, because simulated spaces have few. */
export function checkExpiryOn(disk: MemoryDisk): MemoryDisk {
  const expire = disk.expireCommits.bind(disk);
  disk.expireCommits = (ask) => {
    const records = disk.records.copy();
    const expired = expire({ ...ask, uncoveredCharsMin: 1 });
    for (const { key, value } of disk.records.range(SPACES.start, SPACES.end)) {
      if (value === records.get(key)) continue;
      const space = spaceOf(key) as SpaceId;
      const before = unlessDamaged(records, space);
      if (before !== undefined) checkSpace(space, before, unlessDamaged(disk.records, space), ask.beforeMs);
    }
    return expired;
  };
  return disk;
}

function checkSpace(space: SpaceId, before: StoredSpace, after: StoredSpace | undefined, beforeMs: number): void {
  const [oldest] = after?.entries.slice(0, 1).map(decodeKept) ?? [];
  if (oldest === undefined) throw new Violation('a space stays readable when its commits expire', space);
  const rows = before.rows.filter(({ table }) => table === OUTCOME_TABLE).map(({ row }) => row);
  const through = Number(rows.find((row) => 'through' in row)?.['through'] ?? 0);
  for (const { csn, body } of before.entries.map(decodeKept).filter((entry) => entry.csn < oldest.csn)) {
    if (oldest.at >= beforeMs) throw new Violation('the kept commits reach back to the time of expiry', `${space} ${csn}`);
    const first = body?.formerly;
    if (csn > through || (first !== undefined && !rows.some((row) => isDeepStrictEqual(row['first'], first)))) {
      throw new Violation('an expired commit has left its outcome and its first id in the rows', `${space} ${csn}`);
    }
  }
}

function unlessDamaged(records: MemoryRecords, space: SpaceId): StoredSpace | undefined {
  try {
    return ended(loadSpace(records, space));
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'store-damaged') return undefined;
    throw error;
  }
}
