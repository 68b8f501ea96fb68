/**
 * A process that writes pairs of records without end and prints the number of each completed write.
 * A test kills it (storage-file.long.test.ts). If it cannot open the store or write, it prints the
 * reason and ends.
 */
import { file } from '../storage/storage-file.js';
import type { Store } from '../storage/storage.js';
import { put } from '../laws/storage-laws.js';

/**
 * The arguments are the path of the store, and the length up to which each record is filled with
 * blanks.
 */
const [, , path = '', blanks = '0'] = process.argv;

file(path).open((opened) => {
  if (opened.ok) writeOn(opened.value, 0);
  else process.stdout.write(`${opened.error.code}\n`);
});

function writeOn(store: Store, n: number): void {
  const key = String(n).padStart(9, '0');
  store.write([put('meta', key, String(n)), put('updates', key, String(n).padEnd(Number(blanks)))], (written) => {
    if (!written.ok) return void process.stdout.write(`${written.error.code}: ${written.error.message}\n`);
    process.stdout.write(`${n}\n`);
    writeOn(store, n + 1);
  });
}
