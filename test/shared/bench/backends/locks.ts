/**
 * Measures how long a lock is free between two holders, on three nodes of Oxbow and of etcd. Each
 * waiter queues again after its turn. Those of Oxbow first share one replica, as the waiters of one
 * process should, and then have one each.
 */
import { spawnSync } from 'node:child_process';
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { lead } from '@oxbow/sdk/backend';
import { EtcdCluster } from '../etcd.js';
import { median, quantile } from '../statistics.js';
import { scratch, withNodes } from './served.js';

const WAITERS = 50;
/** So long that all waiters have dealt with one hand-over before the next. */
const HOLD_MS = 30;

/** Waits for the lock, calls `held`, and releases the lock. */
type Waiter = (held: () => Promise<void>) => Promise<void>;

export async function measureLocks({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  const ms = isQuick ? 1_500 : 4_000;
  const oxbow = await withNodes(3, async (connect) => {
    const one = await (await connect()).open('shared-locks');
    const shared = await handOver('shared', ms, new Array<Waiter>(WAITERS).fill((held) => lead(one, 'bench', {}, held)));
    const spaces = await Promise.all(Array.from({ length: WAITERS }, async () => (await connect()).open('locks')));
    await Promise.all(spaces.map((space) => space.read(() => undefined, { timeoutMs: 30_000 })));
    return { ...shared, ...await handOver('oxbow', ms, spaces.map((space) => (held) => lead(space, 'bench', {}, held))) };
  });
  if (spawnSync('etcd', ['--version']).status !== 0) return oxbow;
  const cluster = await EtcdCluster.start(scratch);
  try {
    const url = cluster.url(await cluster.leader());
    const waiters = await Promise.all(Array.from({ length: WAITERS }, () => etcdWaiter(url)));
    return { ...oxbow, ...await handOver('etcd', ms, waiters) };
  } finally {
    await cluster.stop();
  }
}

async function handOver(name: string, ms: number, waiters: readonly Waiter[]): Promise<Record<string, number>> {
  // Servers are slower when they have just started.
  await gapsOf(waiters, ms, 0);
  const since = performance.now();
  const perS = (await gapsOf(waiters, ms, 0)).length / (performance.now() - since) * 1_000;
  const gaps = await gapsOf(waiters, ms, HOLD_MS);
  return {
    [`${name}.hand_over_p50_ms`]: median(gaps), [`${name}.hand_over_p90_ms`]: quantile(gaps, 0.9),
    [`${name}.hand_overs_per_s`]: perS,
  };
}

/** The times from each release to the next holder. After `ms`, the queue only empties. */
async function gapsOf(waiters: readonly Waiter[], ms: number, holdMs: number): Promise<number[]> {
  const until = performance.now() + ms;
  const gaps: number[] = [];
  let releasedAt: number | undefined;
  const held = async (): Promise<void> => {
    const now = performance.now();
    const isMeasured = holdMs === 0 || now < until;
    if (isMeasured && releasedAt !== undefined) gaps.push(now - releasedAt);
    if (isMeasured && holdMs > 0) await sleep(holdMs);
    releasedAt = performance.now();
  };
  await Promise.all(waiters.map(async (waiter) => {
    while (performance.now() < until) await waiter(held);
  }));
  return gaps;
}

/** Uses etcd's own lock service, through its gateway for JSON. */
async function etcdWaiter(url: string): Promise<Waiter> {
  const agent = new Agent({ keepAlive: true });
  const call = (path: string, body: object): Promise<Record<string, string>> => new Promise((resolve, reject) => {
    request(`${url}/v3/${path}`, { method: 'POST', agent }, (response) => {
      if (response.statusCode !== 200) reject(new Error(`etcd answers ${response.statusCode} to ${path}`));
      // reason: these answers are objects, and the fields in use are texts.
      json(response).then((answer) => resolve(answer as Record<string, string>), reject);
    }).on('error', reject).end(JSON.stringify(body));
  });
  const { ID: lease } = await call('lease/grant', { TTL: 600 });
  return async (held) => {
    const { key } = await call('lock/lock', { name: btoa('bench'), lease });
    await held();
    await call('lock/unlock', { key });
  };
}
