/** The timestamps of commits, and what a wrong date does to them, with a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it, vi } from 'vitest';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, type OxbowServer } from '@oxbow/server';
import { balanceOf, testApp as app } from '../../../packages/server/src/group/testing/test-app.js';

const DAY_MS = 24 * 3_600_000;
const YEARS_MS = 1_000 * DAY_MS;
/** The machine may be busy. */
const timeoutMs = 60_000;
const rightNow = Date.now;

let data = '';
let logged: string[] = [];
let node: OxbowServer | undefined;
let replica: Awaited<ReturnType<typeof connect>>;

beforeEach(() => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-timestamps-'));
  logged = [];
});
afterEach(async () => {
  vi.restoreAllMocks();
  await stop();
  rmSync(data, { recursive: true, force: true });
});

const connect = (url: string) =>
  openReplica({ app, dev: true, storage: memory(), sync: [server(url, { token: 'dev:ann' })] });
const setClock = (aheadMs: number) => vi.spyOn(Date, 'now').mockImplementation(() => rightNow() + aheadMs);

async function stop() {
  if (node === undefined) return;
  await replica.close({ discard: true });
  await node.close();
  node = undefined;
}

/** Stops the server if it runs, sets the clock, and starts it. */
async function start({ aheadMs = 0, resetTime = false } = {}) {
  await stop();
  setClock(aheadMs);
  node = createServer({
    app, data, port: 0, auth: { devAuth: true }, limits: { historyMs: 30 * DAY_MS }, resetTime,
    logger: { log: (_level, event) => void logged.push(event) },
  });
  replica = await connect((await node.listen()).url);
}

/** Gives Bob a coin. Returns the timestamp of that. */
async function give() {
  const receipt = (await replica.open('home/ann')).mutate.give({ to: 'home/bob', amount: 1 });
  await receipt.until('decided');
  return receipt.timestamp ?? NaN;
}

const coinsAt = (at: Date | number | 'now') =>
  replica.read(['home/bob'], (tx) => balanceOf(tx.in('home/bob')), { at, timeoutMs });

describe('a timestamp', () => {
  it('of a receipt names its commit exactly, also among commits of the same millisecond', async () => {
    await start();
    const home = await replica.open('home/ann');
    const receipts = [1, 2, 3, 4, 5].map(() => home.mutate.give({ to: 'home/bob', amount: 1 }));
    expect(receipts[0]?.timestamp).toBeUndefined();
    await Promise.all(receipts.map((receipt) => receipt.until('decided')));
    const timestamps = receipts.map(({ timestamp }) => timestamp ?? NaN);
    await start();
    const coins = await Promise.all(timestamps.map(coinsAt));
    expect(coins.map((count) => count - (coins[0] ?? 0))).toEqual([0, 1, 2, 3, 4]);
  });

  it('of `transact` names its commit, and does not change how the result compares', async () => {
    await start();
    await give();
    const done = await replica.transact(['home/ann', 'home/bob'], { id: 'look' }, (tx) => balanceOf(tx.in('home/bob')));
    await give();
    if (done.kind !== 'applied') throw new Error(done.kind);
    expect(done).toStrictEqual({ kind: 'applied', result: await coinsAt(done.timestamp ?? NaN) });
  });

  it('of a read shows the same rows again later', async () => {
    await start();
    await replica.open('home/bob');
    const committed = await give();
    const seen = await Promise.all([{}, { at: 'now' } as const, { at: new Date() }].map((options) =>
      replica.read(['home/bob'], (tx) => ({ coins: balanceOf(tx.in('home/bob')), at: tx.timestamp ?? NaN }), { ...options, timeoutMs })));
    await give();
    expect(seen[0]?.at).toBe(committed);
    for (const { coins, at } of seen) expect([coins, await coinsAt(at)]).toEqual([seen[0]?.coins, coins]);
  });
});

describe('a single server', () => {
  it('does not follow a clock that is years ahead for a moment, and warns', async () => {
    await start();
    const first = await give();
    setClock(YEARS_MS);
    const second = await give();
    setClock(0);
    expect(second - first).toBeLessThan(DAY_MS);
    // The commit may lie later in the present millisecond.
    await expect.poll(() => Date.now()).toBeGreaterThan(second);
    expect(await coinsAt(Date.now())).toBe(await coinsAt(first) + 1);
    expect(logged.filter((event) => event.startsWith('date-'))).toEqual(['date-wrong', 'date-right']);
  });

  it('keeps its past if it was started under a wrong date, and comes back by itself', async () => {
    await start();
    const first = await give();
    const coins = await coinsAt(first);
    await start({ aheadMs: YEARS_MS });
    await give();
    expect(await coinsAt(first)).toBe(coins);
    await start();
    expect(await coinsAt('now')).toBe(coins + 1);
    const third = await give();
    await give();
    expect(third - first).toBeLessThan(DAY_MS);
    expect([await coinsAt(first), await coinsAt(third), await coinsAt(Date.now())]).toEqual([coins, coins + 2, coins + 3]);
    expect(logged).toContain('time-reset');
  });

  it('does not go back to a date before its commits', async () => {
    await start();
    const first = await give();
    await start({ aheadMs: -YEARS_MS });
    const second = await give();
    await start();
    expect(second).toBeGreaterThan(first);
    expect(await coinsAt(second)).toBe(await coinsAt(first) + 1);
  });

  it('that has only known a wrong date refuses dates, until an operator resets its time', async () => {
    await start({ aheadMs: YEARS_MS });
    await give();
    await start();
    const coins = await coinsAt(await give());
    expect(await coinsAt('now')).toBe(coins);
    await expect(coinsAt(Date.now())).rejects.toMatchObject({ code: 'date-wrong' });
    await start({ resetTime: true });
    expect(await coinsAt('now')).toBe(coins);
    await start();
    await give();
    expect(await coinsAt(Date.now())).toBe(coins + 1);
  });
});
