import { createHmac } from 'node:crypto';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  fileIdOf, fileTarget, isFileId, isSpaceId, signableFile, type SpaceId,
} from '@oxbow/sdk/internal';
import { runs, SEED } from '../../../../test/chance.js';
import { mutate, randomFrame, seededChance } from '../../../sdk/src/protocol/testing/mutate.js';
import type { Grant } from '../space/file-requests.js';
import { spaceKey, spaceOfKey } from './chunk-store.js';
import { readRange, readTarget } from './requests.js';
import { Tickets } from './tickets.js';

const RUNS = { numRuns: runs(500) };
const id = fileIdOf(5, new Uint8Array(32));
const hmac = (key: string, text: string): string => createHmac('sha256', key).update(text).digest('hex');

test('the address of a file is read as it was written, whatever its texts contain', async () => {
  const text = fc.string({ unit: fc.oneof(fc.constantFrom(...'&=?/%+#'), fc.string({ unit: 'grapheme' })) });
  await fc.assert(fc.property(fc.record({
    id: fc.constant(id), piece: fc.oneof(fc.constantFrom('list' as const, undefined), fc.nat()),
    grant: text, signature: text, type: fc.option(text, { nil: undefined }), name: text,
  }), (request) => void expect(readTarget(fileTarget(request))).toEqual(request)), RUNS);
});

test('a damaged address is refused, or it still has the file and the grant that were signed', () => {
  const tickets = new Tickets(() => ['secret'], 'app', hmac);
  const granted: Grant = { space: 'team' as SpaceId, user: 'ann', right: 'r', endsAt: 1_000, csn: 3 };
  const { grant, key } = tickets.issue(granted, 0);
  const valid = fileTarget({ id, piece: 0, grant, signature: hmac(key, signableFile('GET', id)), name: 'a photo' });
  const random = seededChance(SEED);
  let admitted = 0;
  for (let run = 0; run < 5_000; run++) {
    const request = readTarget(run % 5 === 0 ? randomFrame(random) : mutate(random, valid));
    if (request === undefined) continue;
    expect(isFileId(request.id)).toBe(true);
    expect(tickets.grantOf('POST', request)).toBeUndefined();
    const found = tickets.grantOf('GET', request);
    if (found === undefined) continue;
    expect([found, request.id]).toEqual([granted, id]);
    admitted += 1;
  }
  expect(admitted).toBeGreaterThan(0);
});

test('the ticket of one app opens nothing in another with the same secret', () => {
  const { grant, key } = new Tickets(() => ['secret'], 'one', hmac)
    .issue({ space: 'team' as SpaceId, user: null, right: 'r', endsAt: 1, csn: 0 }, 0);
  const request = { id, grant, signature: hmac(key, signableFile('GET', id)) };
  expect(new Tickets(() => ['secret'], 'other', hmac).grantOf('GET', request)).toBeUndefined();
});

test.each([
  ['bytes=0-0', { from: 0, to: 1 }], ['bytes=5-', { from: 5, to: 10 }], ['bytes=-3', { from: 7, to: 10 }],
  ['bytes=-30', { from: 0, to: 10 }], ['Bytes=8-30', { from: 8, to: 10 }], ['bytes=10-', 'unsatisfiable'],
  ['bytes=-0', 'unsatisfiable'], ['bytes=5-4', undefined], ['bytes=0-1,4-5', undefined],
  ['bytes=-', undefined], ['rows=0-1', undefined],
])("the range '%s' of ten bytes is %o", (header, range) => {
  expect(readRange(header, 10)).toEqual(range);
});

test('no header gives a range outside the file', () => {
  const random = seededChance(SEED + 1);
  for (let run = 0; run < 5_000; run++) {
    const size = run % 200;
    const range = readRange(mutate(random, run % 2 === 0 ? 'bytes=12-130' : 'bytes=-45'), size);
    if (typeof range !== 'object') continue;
    expect(Number.isInteger(range.from) && range.from >= 0 && range.from < range.to && range.to <= size).toBe(true);
  }
});

test('the folder of a space has a safe name, from which the space can be read', async () => {
  expect(spaceKey('foobar' as SpaceId), 'RFC 4648').toBe('mzxw6ytboi');
  await fc.assert(fc.property(fc.stringMatching(/^[!-~]{1,128}$/, { size: 'max' }).filter(isSpaceId), (space) => {
    expect(spaceKey(space)).toMatch(/^[a-z2-7]{2,205}$/);
    expect(spaceOfKey(spaceKey(space))).toBe(space);
  }), RUNS);
  expect(['', 'lost+found', 'MZXW6YTBOI', 'mzxw6ytboj', '..'].flatMap((name) => spaceOfKey(name) ?? [])).toEqual([]);
});
