import { expect, it } from 'vitest';
import {
  defineApp, keyText, observe, table, Tables, words, type Effect, type ReadTx,
} from '@oxbow/sdk/internal';
import { spaceOf } from '../testing/test-server.js';
import { ReadSets } from './read-sets.js';

const app = defineApp({
  name: 'test', version: 1, mutations: {},
  tables: {
    item: table<{ id: number; shelf: number; text: string }>()({ key: 'id', indexes: { byShelf: ['shelf'], byWord: [words('text')] } }),
  },
});
const QUERIES: readonly ((tx: ReadTx<typeof app>) => unknown)[] = [
  (tx) => tx.item.get(3), (tx) => tx.item.scan().from([5]).limit(2).all(), (tx) => tx.item.index('byShelf').get(2).all(),
  (tx) => tx.item.index('byShelf').reverse().limit(1).all(), (tx) => tx.item.index('byWord').search('w1 w2').all(),
  (tx) => Array.from({ length: 300 }, (_, id) => tx.item.get(id)),
];

it('marks each query whose result a random commit changes, and spares most of the others', () => {
  let seed = 1;
  const below = (bound: number): number => ((seed = (Math.imul(seed, 1_664_525) + 1_013_904_223) >>> 0) >>> 8) % bound;
  const [space, rows, reads] = [spaceOf('shop'), new Tables(app), new ReadSets(app)];
  const queries = QUERIES.map((fn) => {
    const run = () => observe(app, rows, fn as never);
    const query = { space, run, isMarked: true, shown: '', outdated: () => void (query.isMarked = true) };
    return query;
  });
  let spared = 0;
  for (let round = 0; round < 500; round++) {
    for (const query of queries) {
      const observed = query.run();
      const result = JSON.stringify(observed.ok ? [observed.result] : 'failed');
      if (query.isMarked) reads.note(query, observed.reads);
      else expect(result).toBe(query.shown);
      spared += Number(!query.isMarked);
      [query.shown, query.isMarked] = [result, false];
    }
    for (let commits = round % 50 === 0 ? 300 : 1 + below(2); commits > 0; commits--) {
      const id = below(20);
      const row = below(4) === 0 ? null : { id, shelf: below(6), text: `w${below(4)} w${below(4)}` };
      const effects: Effect[] = [{ table: 'item', key: keyText(id), row }];
      reads.changing(space, effects, rows);
      rows.apply(effects);
    }
    reads.compare();
  }
  expect(spared).toBeGreaterThan(1_200);
});
