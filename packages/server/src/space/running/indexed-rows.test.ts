import * as fc from 'fast-check';
import { ALL, defineApp, keyText, table, Tables, words } from '@oxbow/sdk/internal';
import { expect, test } from 'vitest';
import { AppCode } from './app-code.js';
import { IndexedRows, tablesWithoutIndexes } from './indexed-rows.js';

const app = defineApp({
  name: 'notes', version: 1, mutations: {},
  tables: { note: table<{ id: number; text: string }>()({ key: 'id', indexes: { byText: ['text'], byWord: [words('text')] } }) },
});
const call = { what: 'report', space: 'a' as never } as const;
const effect = fc.record({ id: fc.nat(20), text: fc.option(fc.constantFrom('a', 'b', 'a b', 'c a', '')) })
  .map(({ id, text }) => ({ table: 'note', key: keyText(id), row: text === null ? null : { id, text } }));

test('an index that is built in parts, between writes, has what one that is built at once has', async () => {
  let parts = 0;
  await fc.assert(fc.property(fc.array(effect, { size: 'medium' }), fc.array(effect), fc.constantFrom('byText', 'byWord'), (first, later, index) => {
    const code = new AppCode({ limitMs: 1, indexUnits: 1, elapsedMs: () => 0, stopped: () => undefined });
    const [plain, whole] = [tablesWithoutIndexes(), new Tables(app)];
    const rows = new IndexedRows(app, plain, code);
    const read = () => [...rows.scan('note', index, ALL, false)];
    for (const tables of [plain, rows, whole]) tables.apply(first);
    for (const one of later) {
      const ran = code.attempt(call, read);
      if (ran.kind === 'indexing') parts += 1;
      else expect(ran).toEqual({ kind: 'done', result: [...whole.scan('note', index, ALL, false)] });
      for (const tables of [plain, rows, whole]) tables.apply([one]);
    }
    expect(code.run(call, read)).toEqual({ kind: 'done', result: [...whole.scan('note', index, ALL, false)] });
  }));
  expect(parts).toBeGreaterThan(0);
});

test('a run that catches the error of a missing index does not count', () => {
  const code = new AppCode({ limitMs: 1, indexUnits: 1, elapsedMs: () => 0, stopped: () => undefined });
  const plain = tablesWithoutIndexes();
  plain.apply([1, 2, 3].map((id) => ({ table: 'note', key: keyText(id), row: { id, text: 'a' } })));
  const rows = new IndexedRows(app, plain, code);
  const count = (): number => {
    try {
      return [...rows.scan('note', 'byText', ALL, false)].length;
    } catch {
      return 0;
    }
  };
  expect(code.run(call, count)).toEqual({ kind: 'done', result: 3 });
});

test('long texts are split in turns of their own, and a writer in every turn does not starve a search', () => {
  const code = new AppCode();
  const plain = tablesWithoutIndexes();
  const rows = new IndexedRows(app, plain, code);
  const search = () => code.attempt(call, () => [...rows.scan('note', 'byWord', ALL, false)].length);
  expect(search()).toEqual({ kind: 'done', result: 0 });
  let written = 0;
  let ran;
  do {
    const row = { id: written++, text: 'word'.padEnd(100_000) };
    for (const tables of [plain, rows]) tables.apply([{ table: 'note', key: keyText(row.id), row }]);
    ran = search();
  } while (ran.kind === 'indexing' && written < 20);
  expect(written).toBeGreaterThan(1);
  expect(ran).toEqual({ kind: 'done', result: written });
});
