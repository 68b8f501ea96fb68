/**
 * An app whose code is as slow as the test asks. The environment variable
 * `APP_VERSION` chooses between two versions, of which the second has a slow migration.
 */
import { readFileSync } from 'node:fs';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';

interface Item { readonly id: number; readonly version: number }

/** The processor time of this thread. Only Linux has this file. */
const usedMs = (): number => Number(readFileSync('/proc/thread-self/schedstat', 'latin1').split(' ')[0]) / 1e6;

function work(ms: number): void {
  for (const fromMs = usedMs(); usedMs() - fromMs < ms;);
}

/** The system adds to the processor time in steps of up to 4 ms. */
const slowly = (item: Item): Item => (work(item.id % 10 === 0 ? 20 : 0), { ...item, version: item.version + 1 });

export const appOf = (version: number) => defineApp({
  name: 'slow', version, minVersion: 1,
  tables: { item: table<Item>()({ key: 'id', ...(version > 1 && { migrate: { 2: slowly } }) }) },
  mutations: {
    fill: mutation({
      args: unchecked<number>(),
      apply: (tx, count) => { for (let id = 0; id < count; id++) tx.item.put({ id, version }, { overwrite: true }); },
    }),
    /** Blocks the server for this many milliseconds, as a synchronous request would. */
    block: mutation({
      args: unchecked<number>(),
      apply: () => undefined,
      server: { after: (_tx, ms) => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms) },
    }),
    /** Takes this much processor time on the server, and writes to each of the spaces. */
    plan: mutation({
      args: unchecked<{ readonly ms: number; readonly spaces: readonly string[] }>(),
      spaces: ({ spaces }) => spaces,
      apply: (tx, { spaces }) => { for (const space of spaces) tx.in(space).item.put({ id: -1, version }, { overwrite: true }); },
      server: { after: (_tx, { ms }) => work(ms) },
    }),
  },
});

export default appOf(Number(process.env['APP_VERSION'] ?? 1));
