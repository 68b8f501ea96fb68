/**
 * A replica accepts an update while it is offline only if the server will accept it, too. So both
 * must have the same limits for the amount of data in one update.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { afterAll, beforeAll, expect, it } from 'vitest';

interface Series {
  readonly id: string;
  readonly values: readonly unknown[];
}
type Kind = 'dates' | 'numbers' | 'text';

const VALUES: Readonly<Record<Kind, (i: number) => unknown>> = {
  dates: (i) => new Date(i),
  numbers: (i) => 1 / (i + 3),
  text: () => 'x'.repeat(100),
};

const app = defineApp({
  name: 'series', version: 1,
  tables: { series: table<Series>()({ key: 'id' }) },
  mutations: {
    fill: mutation({
      args: unchecked<{ readonly id: string; readonly kind: Kind; readonly count: number }>(),
      apply: (tx, { id, kind, count }) =>
        tx.series.put({ id, values: Array.from({ length: count }, (_, i) => VALUES[kind](i)) }, { overwrite: true }),
    }),
    name: mutation({
      args: unchecked<{ readonly rows: number }>(),
      apply: (tx, { rows }) => {
        for (let i = 0; i < rows; i++) tx.series.delete(`${i}-${'k'.repeat(390)}`);
      },
    }),
  },
});

const data = mkdtempSync(join(tmpdir(), 'oxbow-large-'));
const node = createServer({
  app, data, port: 0, auth: { devAuth: true }, logger: { log: () => undefined },
});
let url = '';
beforeAll(async () => {
  ({ url } = await node.listen());
});
afterAll(async () => {
  await node.close();
  rmSync(data, { recursive: true });
});

const REFUSED = { kind: 'rejected', code: 'limit-exceeded', detail: { message: expect.stringContaining('too large') } };
const APPLIED = { kind: 'applied' };

it.each([
  ['dates', 30_000, APPLIED], ['dates', 90_000, REFUSED],
  ['numbers', 100_000, APPLIED], ['numbers', 170_000, REFUSED],
  ['text', 10_000, APPLIED],
] as const)('replica and server accept equally big rows: %s, %i', async (kind, count, expected) => {
  const replica = await openReplica({
    app, storage: memory(), offline: true, sync: [server(url, { token: 'dev:ann' })],
  });
  const space = await replica.open('space');
  const receipt = space.mutate.fill({ id: `${kind}-${count}`, kind, count });
  expect(receipt.outcome).toEqual(expected);
  replica.goOnline();
  await receipt.until('decided');
  expect(receipt.outcome).toEqual(expected);
  await replica.close({ discard: true });
});

it('replica and server refuse to delete rows if their keys are too long in total', async () => {
  const replica = await openReplica({
    app, storage: memory(), offline: true, sync: [server(url, { token: 'dev:ann' })],
  });
  const space = await replica.open('space');
  const receipt = space.mutate.name({ rows: 9_000 });
  expect(receipt.outcome).toEqual(REFUSED);
  replica.goOnline();
  await receipt.until('decided');
  expect(receipt.outcome).toEqual(REFUSED);
  await replica.close({ discard: true });
});
