/**
 * Measures how long a lock is free between two holders, on three nodes of Oxbow and of etcd. Each
 * waiter has its own connection, releases the lock at once, and queues again.
 */
import { spawnSync } from 'node:child_process';
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { lead } from '@oxbow/sdk/backend';
import { EtcdCluster } from '../etcd.js';
import { median, quantile } from '../statistics.js';
import { scratch, withNodes } from './served.js';

const WAITERS = 50;

/** Waits for the lock, calls `held`, and releases the lock. */
type Waiter = (held: () => void) => Promise<void>;

export async function measureLocks({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  const ms = isQuick ? 3_000 : 7_000;
  const oxbow = await withNodes(3, async (connect) => {
    const spaces = await Promise.all(Array.from({ length: WAITERS }, async () => (await connect()).open('locks')));
    await Promise.all(spaces.map((space) => space.read(() => undefined, { timeoutMs: 30_000 })));
    return handOver('oxbow', ms, spaces.map((space) => (held) => lead(space, 'bench', {}, held)));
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

/** The first half of the time warms the servers up. It begins when all are connected. */
async function handOver(name: string, ms: number, waiters: readonly Waiter[]): Promise<Record<string, number>> {
  const from = performance.now() + ms;
  const gaps: number[] = [];
  let last = performance.now();
  const held = (): void => {
    const now = performance.now();
    if (now >= from && now < from + ms) gaps.push(now - last);
    last = now;
  };
  await Promise.all(waiters.map(async (waiter) => {
    while (performance.now() < from + ms) await waiter(held);
  }));
  return { [`${name}.hand_over_p50_ms`]: median(gaps), [`${name}.hand_over_p99_ms`]: quantile(gaps, 0.99) };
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
    held();
    await call('lock/unlock', { key });
  };
}
