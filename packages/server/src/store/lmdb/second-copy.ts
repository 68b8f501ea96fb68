/**
 * Finds out whether a second copy of `lmdb` has broken our reads. Its native library copies values
 * into one buffer per thread. If the process loads that library again under another path, as with
 * hard links from a pnpm store, the new copy replaces the buffer. Our copy goes on reading the old
 * one, so every record of a healthy file fails its checksum.
 */
import type { RootDatabase } from 'lmdb';
import { OxbowError } from '@oxbow/sdk/internal';
import { checkReadingWith } from '../records/store-records.js';

type Database = RootDatabase<string, Buffer>;

/** The files that this thread has opened, each with the key of a short record that it has. */
const files = new Map<Database, Buffer>();

const isOpen = (database: Database): boolean => Reflect.get(database, 'status') === 'open';

/** From now on, nothing is declared damaged unless the record with this key can still be read. */
export function watchReading(database: Database, key: Buffer): void {
  for (const other of files.keys()) if (!isOpen(other)) files.delete(other);
  files.set(database, key);
  checkReadingWith(readingFault);
}

function readingFault(): OxbowError | undefined {
  const isBroken = [...files].some(([database, key]) => isOpen(database) && isStale(database, key));
  if (!isBroken) return undefined;
  return new OxbowError(
    'store-failed',
    "Cannot read the state store, because this process has loaded a second copy of the package 'lmdb'. " +
      'This is no fault of the data or the disk, so delete nothing. Find the copies with `npm ls lmdb` or ' +
      '`pnpm why lmdb`, keep only one or move the other to another process, and start again.',
  );
}

/** Changes a byte in the buffer, and looks whether the next read overwrites it. */
function isStale(database: Database, key: Buffer): boolean {
  try {
    const bytes = database.getBinaryFast(key);
    // Any other buffer is a part of the mapped file.
    if (bytes === undefined || Reflect.get(bytes, 'isGlobal') !== true) return false;
    const mark = ~(bytes[0] ?? 0) & 0xff;
    bytes[0] = mark;
    return database.getBinaryFast(key)?.[0] === mark;
  } catch {
    // LMDB itself refuses the file, and the caller is about to report that.
    return false;
  }
}
