/** The reader of `oxbow space import`, with files that were saved anew, cut, damaged or made up. */
import { Readable } from 'node:stream';
import { gzipSync } from 'node:zlib';
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import * as fc from 'fast-check';
import { beforeAll, expect, it } from 'vitest';
import { withCount } from '../../../packages/server/src/cli/import/counted-lines.js';
import { readExport } from '../../../packages/server/src/cli/import/export-file.js';
import { MistakeList } from '../../../packages/server/src/cli/import/mistake-list.js';
import { Scratch } from '../../../packages/server/src/cli/import/scratch.js';
import { LINE_CHARS_MAX, textLines } from '../../../packages/server/src/cli/import/text-lines.js';
import { PageSite } from '../../../packages/server/src/in-page/testing/page-site.js';
import { readExportLine } from '../../../packages/server/src/space/import/export-lines.js';
import { effectOfPlain } from '../../../packages/server/src/space/import/plain-rows.js';
import { rowLine } from '../../../packages/server/src/space/import/row-line.js';
import { runs } from '../../chance.js';
import { tripApp } from './trip-app.js';

const PLAIN = '{"table":"room","row":{"id":"ä😀"}}\n{"table":"room","row":{"id":"b"}}\n';
let ofGroup = '';

beforeAll(async () => {
  const group = await new PageSite(tripApp()).start('group');
  const ann = await group.device('ann');
  for (const space of ['a', 'b']) {
    await (await ann.open(space)).mutate.book({ id: 'ä😀', guest: new Date(5) }).until('decided');
  }
  ofGroup = await group.export();
  await group.end();
});

function read(file: string | Buffer, chunkBytes = 64 * 1024) {
  const bytes = Buffer.from(file);
  const chunks = Array.from({ length: Math.ceil(bytes.length / chunkBytes) }, (_, at) =>
    bytes.subarray(at * chunkBytes, (at + 1) * chunkBytes));
  return spacesIn(chunks);
}

/** Leaves out where the lines are, which depends on how the file was saved. */
async function spacesIn(chunks: Iterable<Buffer>) {
  const scratch = new Scratch();
  const mistakes = new MistakeList();
  try {
    const file = await readExport(textLines(chunks), { space: 'plain' as SpaceId, scratch, mistakes });
    const spaces = [...file.spaces];
    mistakes.mustBeEmpty();
    return spaces.map((space) => ({ ...space, firstLine: 0, extent: [] }));
  } finally {
    scratch.close();
  }
}

const refused = (error: unknown): undefined => {
  if (!(error instanceof OxbowError) || error.code !== 'import-invalid') throw error;
  return undefined;
};

it('a file means the same after editors and shells have saved it, however it is cut into chunks', async () => {
  for (const text of [PLAIN, ofGroup]) {
    const crlf = text.replaceAll('\n', '\r\n');
    const saved = [
      `\ufeff${crlf}`, text.replaceAll('\n', '\r'), text.trimEnd(), `\n ${text.replaceAll('\n', ' \n\n')}`,
      Buffer.from(`\ufeff${crlf}`, 'utf16le'), Buffer.from(text, 'utf16le').swap16(), text.replaceAll('":', '": '),
    ];
    const expected = await read(text);
    expect(expected[0]?.rows).toBeGreaterThan(0);
    for (const file of saved) for (const size of [5, 1_000]) expect(await read(file, size)).toEqual(expected);
  }
});

it.each([1, 1_000])('an export that was written in chunks of %i is refused if it has lost any line', async (size) => {
  const chunks = PLAIN.repeat(2).match(new RegExp(`.{1,${size}}`, 'gsu')) ?? [];
  const text = (await Readable.from(withCount(Readable.from(chunks))).toArray()).join('');
  const lines = text.trimEnd().split('\n');
  expect(await read(lines.toReversed().join('\n'))).toMatchObject([{ rows: 4, origin: 'exported' }]);
  expect(await read(text + PLAIN + text)).toMatchObject([{ rows: 10, origin: 'mixed' }]);
  for (const lost of lines.keys()) {
    await expect(read(lines.toSpliced(lost, 1).join('\n'))).rejects.toThrow(lost === 3 ? 'cut off' : 'only 3 of its 4 lines');
  }
});

it.each([
  ['is empty', () => '\n', 'is empty'],
  ['is cut within a line', () => PLAIN.slice(0, -5), 'Line 2 is not JSON'],
  ['has CRLF and a bad line', () => `${PLAIN}x`.replaceAll('\n', '\r\n'), 'Line 3 is not JSON'],
  ['lacks its end', () => ofGroup.replace(/.*\n$/, ''), 'its last line is missing'],
  ['was edited', () => ofGroup.replace('"ann"', '"bob"'), 'checksum'],
  ['was joined with another', () => PLAIN + ofGroup, 'Line 3 does not belong there'],
  ['lacks its first line', () => ofGroup.replace(/.*\n/, ''), 'Line 1 does not belong there'],
  ['is of a newer format', () => ofGroup.replace('"format":1', '"format":2'), 'newer version'],
  ['was saved as Latin-1', () => Buffer.from(PLAIN, 'latin1'), 'not UTF-8'],
  ['was indented', () => JSON.stringify({ table: 'room', row: {} }, undefined, 2), 'on one line'],
  ['is compressed', () => gzipSync(PLAIN), 'Unpack it'],
  ['is nested without end', () => `{"table":"room","row":{"a":${'['.repeat(9_999)}${']'.repeat(9_999)}}}`, 'too deeply'],
  ['names a prototype', () => '{"table":"room","row":{},"types":[[["__proto__","x"],"undefined"]]}', '`types`'],
])('a file that %s is refused with the cause', async (_, file, message) => {
  await expect(read(file(), 36)).rejects.toMatchObject({ code: 'import-invalid', message: expect.stringContaining(message) });
});

it('a date that was edited may have any zone, but must have one, and must exist', () => {
  const lineWith = (at: string) =>
    readExportLine(JSON.stringify({ table: 'room', row: { at }, types: [[['at'], 'Date']] }), 1);
  expect(lineWith('1970-01-01 05:30:01+05:30')).toMatchObject({ row: { at: new Date(1_000) } });
  for (const at of ['1970-01-01T00:00:00', '1970-02-30T00:00:00Z']) expect(() => lineWith(at)).toThrow('`types`');
});

it('a line without end is refused before it fills the memory', async () => {
  function* endless(): Generator<Buffer> {
    for (;;) yield Buffer.alloc(LINE_CHARS_MAX / 2, 'x');
  }
  await expect(spacesIn(endless())).rejects.toThrow('longer than any row');
});

it('the file of a group with any bytes cut out or changed is refused, or means the same', async () => {
  const expected = await read(ofGroup);
  const bytes = Buffer.from(ofGroup);
  await fc.assert(fc.asyncProperty(
    fc.nat(bytes.length), fc.oneof(fc.nat(3), fc.nat(bytes.length)), fc.uint8Array({ maxLength: 2 }),
    async (at, cut, put) => {
      const found = await read(Buffer.concat([bytes.subarray(0, at), put, bytes.subarray(at + cut)])).catch(refused);
      expect(found ?? expected).toEqual(expected);
    }), { numRuns: runs(100) });
});

it('any row comes back from its line, and any other JSON is a row or is refused', async () => {
  const key = fc.constantFrom('a', 'b', '0', 'a.b', 'length');
  const value = fc.anything({ key, maxDepth: 2, maxKeys: 3, withBigInt: true, withSet: true, withMap: true, values: [
    fc.double(), fc.string(), fc.constantFrom(undefined, null, new Date(5), new Date(5).toISOString()),
  ] });
  await fc.assert(fc.property(fc.dictionary(key, value, { noNullPrototype: true }), (row) => {
    expect(readExportLine(rowLine('room', row as never), 1)).toEqual(expect.objectContaining({ row }));
  }), { numRuns: runs(60) });
  const path = fc.array(fc.constantFrom('days', 'from', 'length', 'constructor', 0, 1), { maxLength: 3 });
  const types = fc.array(fc.tuple(path, fc.constantFrom('Date', 'Set', 'Map', 'bigint', 'undefined', 'NaN', '-0')), { maxLength: 2 });
  const row = fc.dictionary(fc.constantFrom('id', 'days', 'from', 'beds', 'cents'), fc.jsonValue({ maxDepth: 2 }));
  await fc.assert(fc.property(fc.record({ row, types }, { requiredKeys: ['row'] }), fc.boolean(), (line, isUnchecked) => {
    try {
      const item = readExportLine(JSON.stringify({ table: 'stay', ...line }), 1);
      if (item.kind === 'row') effectOfPlain(item, 1, SHAPE, { isUnchecked, origin: 'written' });
    } catch (error) {
      refused(error);
    }
  }), { numRuns: runs(100) });
});

it('lines that are sorted on disk come back in order, however many runs they fill', async () => {
  const line = fc.oneof(fc.string({ unit: 'grapheme' }), fc.constant('ä😀'.repeat(20_000)));
  await fc.assert(fc.property(fc.array(line, { maxLength: 40, size: 'max' }), fc.integer({ min: 1, max: 50 }), (lines, runChars) => {
    const scratch = new Scratch();
    const sorter = scratch.sorter({ runChars, runsMerged: 3 });
    for (const one of lines) sorter.add(one);
    expect([...sorter.sorted()]).toEqual(lines.toSorted());
    scratch.close();
  }), { numRuns: runs(50) });
});

const SHAPE = tripApp().shapes.get('stay');
