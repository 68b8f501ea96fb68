/**
 * Measures the former values of rows (former-rows.ts) in all groups of some files. No file stores
 * a running total.
 */
import { Pace } from '../records/pace.js';
import { FORMER } from '../records/store-keys.js';
import { GroupPart, groupsIn, NO_PREFIX } from './group-part.js';
import type { FileOfStore } from './lmdb-store.js';

const RECORDS_AT_ONCE = 256;

/**
 * Returns the bytes of their keys and values. It holds no snapshot, which would keep LMDB from
 * using free pages again. Errors: those of `FileOfStore.database`.
 */
export async function pastBytesIn(files: readonly FileOfStore[]): Promise<number> {
  const parts = files.flatMap((file) => {
    const stores = file.hasPrefixes ? [...groupsIn(file.database).values()] : [NO_PREFIX];
    return stores.map((store) => ({ file, store }));
  });
  const pace = Pace.calm();
  let bytes = 0;
  for (const { file, store } of parts) {
    for (let start: Buffer | undefined = FORMER.start; start !== undefined;) {
      const some = measureSome(new GroupPart(file.database, store), start);
      bytes += some.bytes;
      start = some.next;
      await pace.maybeRest();
    }
  }
  return bytes;
}

function measureSome(part: GroupPart, start: Buffer): { bytes: number; next: Buffer | undefined } {
  let [bytes, records] = [0, 0];
  for (const { key, value } of part.range({ start, end: FORMER.end })) {
    if (records === RECORDS_AT_ONCE) return { bytes, next: Buffer.from(key) };
    records += 1;
    bytes += key.length + Buffer.byteLength(value);
  }
  return { bytes, next: undefined };
}
