/** An app for tests. Its mutations depend on the state in every possible way, and can conflict. */
import { defineApp, mutation, reject, table, unchecked, words } from '../../model/index.js';

export interface Item {
  readonly id: string;
  readonly shelf: string;
  readonly rank: number;
  readonly by?: string | null;
}
export interface Counter {
  readonly id: string;
  readonly value: number;
}

const tables = {
  item: table<Item>()({
    key: 'id',
    indexes: {
      byShelf: ['shelf', 'rank'], byRank: ['rank'], byWord: [words('shelf', 'id', 'by'), 'rank'],
    },
  }),
  counter: table<Counter>()({ key: 'id' }),
};

/** How many items fit on a shelf. */
export const ROOM = 2;

const declared = mutation<typeof tables>();

const mutations = {
  /** Reads no rows. */
  put: declared({
    args: unchecked<{ id: string; shelf: string; rank: number }>(),
    apply: (tx, a) => tx.item.put({ ...a, by: tx.user }),
  }),
  /** Reads a key and writes it. */
  remove: declared({
    args: unchecked<{ id: string }>(),
    apply: (tx, a) => tx.item.delete(a.id),
  }),
  /** Reads a range, and has alternatives and a merge procedure. */
  place: declared({
    args: unchecked<{ id: string; shelf: string; rank: number; orElse: string[]; insist: boolean }>(),
    check: (tx, a) => tx.item.index('byShelf').get(a.shelf).count() < ROOM,
    apply: (tx, a) => tx.item.put({ id: a.id, shelf: a.shelf, rank: a.rank }),
    alternatives: (a) => a.orElse.map((shelf) => ({ ...a, shelf })),
    merge: (tx, a) => {
      if (!a.insist) return reject('full', { shelf: a.shelf });
      const value = (tx.counter.get(a.shelf)?.value ?? 0) + 1;
      tx.counter.put({ id: a.shelf, value });
      return undefined;
    },
  }),
  /** Reads a key and writes it. */
  move: declared({
    args: unchecked<{ id: string; shelf: string }>(),
    apply: (tx, a) => {
      if (!tx.item.has(a.id)) return reject('gone');
      tx.item.update(a.id, { shelf: a.shelf });
      return undefined;
    },
  }),
  bump: declared({
    args: unchecked<{ id: string }>(),
    apply: (tx, a) => tx.counter.put({ id: a.id, value: (tx.counter.get(a.id)?.value ?? 0) + 1 }),
  }),
  /** Writes as many rows as the range contains. */
  sweep: declared({
    args: unchecked<{ shelf: string }>(),
    apply: (tx, a) => {
      for (const { id } of tx.item.index('byShelf').get(a.shelf).all()) tx.item.delete(id);
    },
  }),
  /** Reads a range in reverse and stops early. What it finds decides which row it writes. */
  demote: declared({
    args: unchecked<{ below: number; word?: string }>(),
    apply: (tx, a) => {
      const lower = a.word === undefined
        ? tx.item.index('byRank').before([a.below])
        : tx.item.index('byWord').before([a.word, a.below]);
      const top = lower.reverse().first();
      if (top === undefined) return reject('none');
      tx.item.update(top.id, { rank: top.rank - 1 });
      return undefined;
    },
  }),
  /** Throws if the counter is odd. */
  fuss: declared({
    args: unchecked<{ id: string }>(),
    apply: (tx, a) => {
      tx.counter.put({ id: 'fuss', value: 1 });
      if ((tx.counter.get(a.id)?.value ?? 0) % 2 === 1) throw new Error('odd');
    },
  }),
  /** Generates the key of its row. */
  draw: declared({
    args: unchecked<{ shelf: string }>(),
    apply: (tx, a) => tx.item.put({
      id: tx.id().slice(0, 2), shelf: a.shelf, rank: Math.floor(tx.random() * 5), by: tx.user,
    }),
  }),
};

export const shelfApp = defineApp({ name: 'shelf', version: 1, tables, mutations });

const { put, remove, place, move, demote, fuss, draw } = mutations;
/** The same app before `bump` and `sweep` were added. */
export const oldShelfApp = defineApp({
  name: 'shelf', version: 1, tables,
  mutations: { put, remove, place, move, demote, fuss, draw },
});
