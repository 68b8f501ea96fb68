import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { PassThrough, Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { gunzipSync, gzipSync } from 'node:zlib';
import { afterEach, beforeEach, expect, test } from 'vitest';
import { restoreData } from './backup-data.js';
import { saveBackup, verifyBackup } from './backup-file.js';

const RELEASED = join(import.meta.dirname, '../../../../test/product/released/a0870e5/node.backup');
const PLAIN = fs.readFileSync(RELEASED);
const COMPRESSED = gzipSync(PLAIN);

let folder = '';
beforeEach(() => {
  folder = fs.mkdtempSync(join(tmpdir(), 'oxbow-backup-'));
});
afterEach(() => fs.rmSync(folder, { recursive: true, force: true }));

function inPieces(bytes: Buffer, size = 1_000): Readable {
  const count = Math.ceil(bytes.length / size);
  return Readable.from(Array.from({ length: count }, (_, at) => bytes.subarray(at * size, (at + 1) * size)));
}

test('a backup is compressed if its name or the flag says so, and then is the plain file in gzip', async () => {
  const saved = async (to: string, isCompressed?: boolean): Promise<[string, Buffer]> => {
    const { path } = await saveBackup(inPieces(PLAIN), join(folder, to), 'own.backup', { isCompressed });
    return [path.slice(folder.length + 1), fs.readFileSync(path)];
  };
  expect(await saved('a.backup')).toEqual(['a.backup', PLAIN]);
  const compressed = [await saved('a.backup.gz'), await saved('b.backup', true), await saved('.', true)];
  expect(compressed.map(([name, bytes]) => [name, gunzipSync(bytes)]))
    .toEqual(['a.backup.gz', 'b.backup', 'own.backup.gz'].map((name) => [name, PLAIN]));
});

test('a backup is read by its content, whatever its name and the sizes of its pieces are', async () => {
  const report = await verifyBackup(RELEASED);
  for (const [name, bytes] of [['a.backup', COMPRESSED], ['b.gz', PLAIN]] as const) {
    fs.writeFileSync(join(folder, name), bytes);
    expect(await restoreData(join(folder, name), join(folder, `${name}-data`))).toEqual(report);
    expect(await verifyBackup({ name, bytes: inPieces(bytes, 1) })).toEqual(report);
  }
});

test('a compressed backup that is cut or damaged anywhere is refused, and nothing is restored', async () => {
  const check = (bytes: Buffer) => verifyBackup({ name: 'x.gz', bytes: inPieces(bytes) });
  // The first ten bytes have a date and the like, which no checksum covers.
  const places = Array.from({ length: 60 }, (_, n) => (n < 12 ? COMPRESSED.length - 1 - n : 10 + n * 7_919 % (COMPRESSED.length - 30)));
  for (const at of places) {
    await expect(check(COMPRESSED.subarray(0, at)), `cut at ${at}`).rejects.toMatchObject({
      code: 'bad-snapshot', message: "Cannot use the backup 'x.gz': its end is missing. Use another backup.",
    });
    const damaged = Buffer.from(COMPRESSED);
    damaged.writeUInt8(damaged.readUInt8(at) ^ 1, at);
    await expect(check(damaged), `damaged at ${at}`).rejects.toMatchObject({ code: 'bad-snapshot' });
  }
  const data = join(folder, 'data');
  await expect(restoreData({ name: 'x.gz', bytes: inPieces(COMPRESSED.subarray(0, -4)) }, data))
    .rejects.toMatchObject({ code: 'bad-snapshot' });
  expect(fs.existsSync(join(data, 'state'))).toBe(false);
});

test('a pipe gets the same bytes as a file, but never the last line of a bad backup', async () => {
  const piped = new PassThrough();
  const [bytes, { report }] = await Promise.all([buffer(piped), saveBackup(inPieces(PLAIN), piped, '')]);
  expect([bytes, report]).toEqual([PLAIN, await verifyBackup(RELEASED)]);

  const received: Buffer[] = [];
  const cut = new PassThrough().on('data', (piece: Buffer) => received.push(piece));
  const wrong = Buffer.concat([PLAIN.subarray(0, -5), Buffer.from('xx"}\n')]);
  await expect(saveBackup(inPieces(wrong), cut, '')).rejects.toMatchObject({ code: 'backup-failed' });
  expect(Buffer.concat(received).includes('"digest"')).toBe(false);
});

test('the progress of a file is told while it is written, and while it is read back', async () => {
  const told = new Map<string, unknown>();
  const { path } = await saveBackup(inPieces(PLAIN), join(folder, 'a.gz'), '', {
    progress: (step, bytes, total) => told.set(step, [bytes, total]),
  });
  const { size } = fs.statSync(path);
  expect([...told]).toEqual([['writing', [PLAIN.length, undefined]], ['reading', [size, size]]]);
});
