/** A cluster with partitions whose machines all had a wrong date, and the operator's way back. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, expect, test, vi } from 'vitest';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { createServer, type OxbowServer } from '@oxbow/server';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import { balanceOf, testApp as app } from '../../../packages/server/src/group/testing/test-app.js';
import { freePorts } from '../../shared/bench/free-ports.js';

const DAY_MS = 24 * 3_600_000;
const NAMES = ['a', 'b', 'c'];
const HOMES = ['home/ann', 'home/bob'];
const SECRET = 's'.repeat(32);
const rightNow = Date.now;

let folder = '';
let names = NAMES;
const ports = await freePorts(NAMES.length);
const logged = new Set<string>();
let nodes: OxbowServer[] = [];
let replica: Replica<typeof app> | undefined;

afterEach(async () => {
  vi.restoreAllMocks();
  await stop();
  logged.clear();
  rmSync(folder, { recursive: true, force: true });
});

async function stop() {
  await replica?.close({ discard: true });
  await Promise.all(nodes.splice(0).map((node) => node.close()));
}

async function start({ aheadMs = 0, resetTime = false } = {}) {
  await stop();
  vi.spyOn(Date, 'now').mockImplementation(() => rightNow() + aheadMs);
  const list = names.map((name, i) => `${name}=127.0.0.1:${ports[i]}`).join(',');
  nodes = names.map((node) => createServer({
    app, data: join(folder, node), port: 0, auth: { devAuth: true }, resetTime,
    limits: { historyMs: DAY_MS }, logger: { log: (_level, event) => void logged.add(event) },
    cluster: { node, nodes: list, secret: SECRET, partitions: {} },
  }));
  const urls = await Promise.all(nodes.map(async (node) => (await node.listen()).url));
  const opened = await openReplica({ app, storage: memory(), sync: [server(urls, { token: 'dev:ann' })] });
  replica = opened;
  return {
    /** Whether each node leads its share, so that no group is going to be split. */
    async isAtRest() {
      const headers = { authorization: `Bearer ${adminTokenOf(SECRET)}` };
      const answer = await fetch(new URL('/cluster/status', urls[0]?.replace('ws:', 'http:')), { headers });
      const moves = (await answer.json() as ClusterStatus).partitions?.moves;
      return moves?.isAtRest === true && moves.nodes.filter(({ leads }) => leads > 0).length === names.length;
    },
    /** Gives Bob a coin. Returns the timestamp of that. */
    async give() {
      const receipt = (await opened.open('home/ann')).mutate.give({ to: 'home/bob', amount: 1 });
      await receipt.until('decided');
      return receipt.timestamp ?? NaN;
    },
    givenAt: (at: number | 'now') => opened.read(HOMES, (tx) =>
      (balanceOf(tx.in('home/bob')) - balanceOf(tx.in('home/ann'))) / 2, { at, timeoutMs: 30_000 }),
  };
}

test.each([1, 3])('a cluster of %i that started under a wrong date keeps its past, and comes back with `--reset-time`', async (count) => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-wrong-date-'));
  names = NAMES.slice(0, count);
  const founded = await start();
  // A group that is made after the return to the right date has the past only since that return.
  await expect.poll(founded.isAtRest, { timeout: 120_000 }).toBe(true);
  const first = await founded.give();
  await (await start({ aheadMs: 1_000 * DAY_MS })).give();

  const ahead = await start();
  expect([await ahead.givenAt(first), await ahead.givenAt('now')]).toEqual([1, 2]);
  await expect(ahead.givenAt(Date.now())).rejects.toMatchObject({ code: 'date-wrong' });
  await expect.poll(() => logged).toContain('date-wrong');

  expect(await (await start({ resetTime: true })).givenAt('now')).toBe(2);

  const back = await start();
  const [third, fourth] = [await back.give(), await back.give()];
  expect(Math.abs(fourth - Date.now())).toBeLessThan(DAY_MS);
  expect(await Promise.all([first, third, fourth].map(back.givenAt))).toEqual([1, 3, 4]);
}, 300_000);
