import { createHash } from 'node:crypto';
import { expect, test } from 'vitest';
import { SEED } from '../../../../../test/chance.js';
import { mutate, seededChance } from '../testing/mutate.js';
import {
  chunkCount, fileIdOf, fileIdsIn, hashOfChunk, hashOfList, isFileId, pieceBytes, sizeOfFile,
} from './file-id.js';
import { filesUrlOf, fileTarget, OCTET_STREAM, safeType } from './routes.js';
import { readTicket } from './ticket.js';

const sha256 = (bytes: Uint8Array | string): Buffer => createHash('sha256').update(bytes).digest();
const list = sha256('abc');
const id = fileIdOf(3, sha256(list));

test('the id of a file has its size and the hash of its list', () => {
  expect(id).toBe('oxfile:3:4f8b42c22dd3729b519ba6f68d2da7cc5b2d606d05daed5ad5128cc03e6c6358');
  expect([hashOfList(id), hashOfChunk(list, 0)]).toEqual([sha256(list), list].map((hash) => hash.toString('hex')));
  expect([chunkCount(id, 2), chunkCount(id, 3)]).toEqual([2, 1]);
  expect((['list', 0, 1] as const).map((piece) => pieceBytes(id, piece, 2))).toEqual([64, 2, 1]);
});

test('an id is found in any text, and all that is found is an id', () => {
  const random = seededChance(SEED);
  for (let run = 0; run < 2_000; run++) {
    const found = fileIdsIn(`${mutate(random, id)}${id}${mutate(random, id)}`);
    expect(found).toContain(id);
    expect(found.every((one) => isFileId(one) && Number.isSafeInteger(sizeOfFile(one)))).toBe(true);
  }
  expect([` ${id}`, `${id}0`, id.toUpperCase(), id.replace(':3', ':03'), 3].filter(isFileId)).toEqual([]);
});

test.each([
  ['ws://host:1/sync', 'http://host:1/sync/files/'],
  ['wss://host/app/sync/?room=1', 'https://host/app/sync/files/'],
  ['https://host/sync', 'https://host/sync/files/'],
])('the files of %s lie below %s', (link, files) => {
  expect(filesUrlOf(link)).toBe(files);
});

test('a name with half of a surrogate pair still gives an address', () => {
  expect(fileTarget({ id, grant: 'g', signature: 's', name: 'a\ud800😀' })).toMatch(/name=a_%F0%9F%98%80$/);
});

test.each([
  undefined, 'text/html', 'image/svg+xml', 'application/xhtml+xml', 'text/xml', 'image/png, text/html',
  'image/png\nx', 'text/html; image/png',
])('the type %j is not safe', (type) => {
  expect(safeType(type)).toBe(OCTET_STREAM);
});

test.each([
  'image/heic', 'image/heif', 'video/quicktime', 'video/3gpp', 'audio/x-m4a', 'audio/aac', 'audio/amr', 'audio/wav',
])('the type %s, which phones record, is kept', (type) => {
  expect(safeType(type)).toBe(type);
});

test('other answers are no tickets', () => {
  expect([undefined, null, 7, { rows: [] }].flatMap((past) => readTicket(past) ?? [])).toEqual([]);
});
