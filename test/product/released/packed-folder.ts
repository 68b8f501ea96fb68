/**
 * Packs a folder into one small file. The log of a new server takes 32 MiB on disk, but nearly all
 * of that are zeros. So zeros at the end of a file are not stored, only their number.
 */
import { mkdirSync, readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import { dirname, join, relative } from 'node:path';
import { gunzipSync, gzipSync } from 'node:zlib';

interface PackedFile {
  readonly path: string;
  readonly bytes: number;
  /** The content of the file, without the zeros at its end. */
  readonly base64: string;
}

/** Leaves out the lock files of LMDB, which only a running process needs. */
export function packFolder(folder: string, into: string): void {
  const files = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile() && !/(^lock\.mdb|-lock)$/.test(entry.name))
    .map((entry) => join(entry.parentPath, entry.name))
    .sort();
  const packed = files.map((path): PackedFile => {
    const contents = readFileSync(path);
    const end = contents.findLastIndex((byte) => byte !== 0) + 1;
    const base64 = contents.subarray(0, end).toString('base64');
    return { path: relative(folder, path), bytes: contents.length, base64 };
  });
  writeFileSync(into, gzipSync(JSON.stringify(packed), { level: 9 }));
}

export function unpackFolder(packed: string, into: string): void {
  // reason: `packFolder` has written the file in this form.
  const files = JSON.parse(gunzipSync(readFileSync(packed)).toString()) as PackedFile[];
  for (const { path, bytes, base64 } of files) {
    const file = join(into, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, Buffer.from(base64, 'base64'));
    truncateSync(file, bytes);
  }
}
