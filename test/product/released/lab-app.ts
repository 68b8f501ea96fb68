/**
 * The seventh app with which released builds have written data. It has a table that is large enough
 * to be paged, which came with version 0.6, and a journal that shows in which order and how often
 * its updates have run. Never change it, because that data must still fit.
 */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

export interface Sample {
  readonly id: number;
  readonly shelf: number;
  readonly takenAt: Date;
  readonly text: string;
}

export const sampleOf = (id: number): Sample =>
  ({ id, shelf: id % 7, takenAt: new Date(Date.UTC(2026, 0, 1, -id)), text: `🧪 ${id} ${'clear water '.repeat(700)}` });

export const lab = defineApp({
  name: 'lab',
  version: 1,
  tables: {
    sample: table<Sample>()({ key: 'id', indexes: { byShelf: ['shelf'] } }),
    line: table<{ readonly number: number; readonly text: string }>()({ key: 'number' }),
  },
  mutations: {
    take: mutation({
      args: unchecked<{ readonly from: number; readonly count: number }>(),
      apply(tx, { from, count }) {
        for (let id = from; id < from + count; id++) tx.sample.put(sampleOf(id));
      },
    }),
    discard: mutation({ args: unchecked<number>(), apply: (tx, id) => tx.sample.delete(id) }),
    note: mutation({
      args: unchecked<string>(),
      apply: (tx, text) => tx.line.put({ number: tx.line.all().length, text }),
    }),
    announce: mutation({
      args: unchecked<string>(),
      spaces: () => ['board'],
      apply(tx, text) {
        for (const { line } of [tx, tx.in('board')]) line.put({ number: line.all().length, text });
      },
    }),
  },
});
