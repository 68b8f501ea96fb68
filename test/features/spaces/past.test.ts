/** `replica.read` with `at`, when the server is started again with other options or another app. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished } from 'vitest';
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, type OxbowServer } from '@oxbow/server';
import { balanceOf, testApp as app } from '../../../packages/server/src/group/testing/test-app.js';

const HOMES = ['home/ann', 'home/bob'];
const DAY_MS = 24 * 3_600_000;
/** The machine may be busy. */
const timeoutMs = 60_000;

let data = '';
let node: OxbowServer | undefined;
beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-past-'));
});
afterEach(async () => {
  await node?.close();
  rmSync(data, { recursive: true, force: true });
});

async function serve(historyMs: number) {
  await node?.close();
  node = createServer({ app, data, port: 0, auth: { devAuth: true }, limits: { historyMs } });
  const { url } = await node.listen();
  return openReplica({ app, dev: true, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
}

type Replica = Awaited<ReturnType<typeof serve>>;
const moneyAt = (replica: Replica, at: Date | number) =>
  replica.read(HOMES, (tx) => HOMES.map((home) => balanceOf(tx.in(home))), { at, timeoutMs });

describe('the past of several spaces', () => {
  it('cannot be read if the server does not keep it, or before it was kept', async () => {
    const first = await serve(0);
    await (await first.open('home/ann')).mutate.give({ to: 'home/bob', amount: 1 }).until('decided');
    await expect(moneyAt(first, Date.now())).rejects.toMatchObject({ code: 'history-off' });
    await expect(moneyAt(first, NaN)).rejects.toMatchObject({ code: 'bad-moment' });
    await first.close({ discard: true });
    const second = await serve(DAY_MS);
    await expect(moneyAt(second, Date.now() - DAY_MS / 2)).rejects.toMatchObject({ code: 'history-missing' });
    await second.close({ discard: true });
  });
});

describe('the past of an app that has migrated its rows', () => {
  interface Priced { readonly id: string; readonly euros?: number; readonly cents?: number }
  const inCents = ({ euros = 0, ...row }: Priced): Priced => ({ ...row, cents: euros * 100 });
  const same = (row: Priced): Priced => row;
  type Steps = Record<number, (row: Priced) => Priced>;

  const shop = (version: number, price: Steps = {}, fee: Steps = {}) => defineApp({
    name: 'shop', version, accept: { 3: ['step-removed:price:2'] },
    tables: { price: table<Priced>()({ key: 'id', migrate: price }), fee: table<Priced>()({ key: 'id', migrate: fee }) },
    mutations: {
      put: mutation({ args: unchecked<Priced>(), apply: (tx, row) => void [tx.price.put(row, { overwrite: true }), tx.fee.put(row, { overwrite: true })] }),
    },
  });

  /** Starts the server and a client with this version, and writes a row. */
  async function release(version: ReturnType<typeof shop>, row: Priced) {
    await node?.close();
    node = createServer({ app: version, data, port: 0, auth: { devAuth: true }, limits: { historyMs: DAY_MS } });
    const { url } = await node.listen();
    const replica = await openReplica({ app: version, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
    onTestFinished(() => replica.close({ discard: true }));
    await (await replica.open('shop')).mutate.put(row).until('decided');
    const at = Date.now();
    await sleep(5);
    const read = (name: 'price' | 'fee', then: number) =>
      replica.read(['shop'], (tx) => tx.in('shop')[name].all().find(({ id }) => id === 'tea'), { at: then, timeoutMs });
    return { at, read, close: () => replica.close({ discard: true }) };
  }

  it('is shown in the present form, and a table whose step was dropped cannot be read', async () => {
    const first = await release(shop(1), { id: 'tea', euros: 3 });
    await first.close();
    const second = await release(shop(2, { 2: inCents }, { 2: inCents }), { id: 'jam', cents: 250 });
    expect(await second.read('price', first.at)).toEqual({ id: 'tea', cents: 300 });
    await second.close();
    // Later steps and the steps of other tables do not hide that one is gone.
    const { read } = await release(shop(3, { 3: same }, { 2: inCents }), { id: 'egg', cents: 20 });
    await expect(read('price', first.at)).rejects.toMatchObject({
      code: 'bad-migration', message: expect.stringContaining('step to version 2 is gone') as string,
    });
    expect(await read('fee', first.at)).toEqual({ id: 'tea', cents: 300 });
    expect(await read('price', second.at)).toEqual({ id: 'tea', cents: 300 });
  });
});
