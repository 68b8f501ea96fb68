import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { GroupPart, NO_PREFIX } from './group-part.js';
import { openDatabase, writeRecords } from './lmdb-environment.js';

test.each([NO_PREFIX, 7])('the bytes of store %i are the records of its snapshot, whatever their size and whoever reads in between', async (store) => {
  const path = mkdtempSync(join(tmpdir(), 'oxbow-bytes-'));
  const database = openDatabase(path);
  onTestFinished(async () => {
    await database.close();
    rmSync(path, { recursive: true });
  });
  const part = new GroupPart(database, store);
  const records = [5, 0, 3_000, 20_000, 70_000, 1_500_000, 9].map((chars, at) => [`b${at}`, 'é'.repeat(chars)] as const);
  const write = (all: readonly (readonly [string, string])[]) =>
    writeRecords(database, part.keyed(all.map(([key, value]) => [Buffer.from(key), Buffer.from(value)])));
  await write([['a', 'before'], ...records, ['c', 'after']]);
  const transaction = database.useReadTransaction();
  await write([['b0', 'later'], ['b9', 'later']]);

  const read: [string, string][] = [];
  for (const { key, keyFrom, keyTo, value, valueBytes } of part.viewOf(transaction).rangeOfBytes?.(Buffer.from('b'), Buffer.from('c')) ?? []) {
    read.push([Buffer.from(key.subarray(keyFrom, keyTo)).toString(), Buffer.from(value.buffer, value.byteOffset, valueBytes).toString()]);
    expect(part.get(Buffer.from('a'))).toBe('before');
  }
  transaction.done();
  expect(read).toEqual(records);
});
