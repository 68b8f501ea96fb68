/**
 * Measures the time from a write to the handler of a feed, and to a watch of etcd, each on three
 * nodes. Then a single server lists the heads of many spaces, and a new feed begins to read them.
 */
import { spawnSync } from 'node:child_process';
import { Agent, request, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { setTimeout as sleep } from 'node:timers/promises';
import { feed } from '@oxbow/sdk/backend';
import type { Replica } from '@oxbow/sdk/node';
import { INSIDES } from '../../../../packages/sdk/src/api/insides.js';
import { HeadWatch } from '../../../../packages/sdk/src/features/heads/head-watch.js';
import { EtcdCluster } from '../etcd.js';
import { median, quantile } from '../statistics.js';
import { TEXT, type default as app } from './app.js';
import { scratch, withNodes } from './served.js';

type Figures = Record<string, number>;
type Connect = () => Promise<Replica<typeof app>>;

const SPACES_PER_UPDATE = 25;
const WRITERS = 4;

export async function measureFeed({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const ms = isQuick ? 500 : 2_500;
  const hasEtcd = spawnSync('etcd', ['--version']).status === 0;
  return {
    ...await withNodes(3, (connect) => oxbowDelays(connect, ms)),
    ...(hasEtcd && await etcdDelays(ms)),
    ...await withNodes(1, (connect) => manySpaces(connect, isQuick ? 2_000 : 100_000, ms)),
  };
}

/** One write at a time. The first half of the time warms up. */
async function delays(name: string, ms: number, writeAndHear: () => Promise<unknown>): Promise<Figures> {
  const from = performance.now() + ms;
  const all: number[] = [];
  for (let began = performance.now(); began < from + ms; began = performance.now()) {
    await writeAndHear();
    if (began >= from) all.push(performance.now() - began);
  }
  return { [`${name}.delay_p50_ms`]: median(all), [`${name}.delay_p99_ms`]: quantile(all, 0.99) };
}

async function oxbowDelays(connect: Connect, ms: number): Promise<Figures> {
  const { mutate } = await (await connect()).open('team/1');
  const end = new AbortController();
  let heard = (): void => undefined;
  const running = feed(await connect(), { name: 'bench', spaces: 'team/*', signal: end.signal }, () => heard());
  let count = 0;
  const writeAndHear = (): Promise<void> => new Promise((resolve) => {
    heard = resolve;
    mutate.note({ text: `${++count} ${TEXT}`, copies: [] });
  });
  await writeAndHear();
  const figures = await delays('oxbow', ms, writeAndHear);
  end.abort();
  await running;
  return figures;
}

async function etcdDelays(ms: number): Promise<Figures> {
  const cluster = await EtcdCluster.start(scratch);
  const agent = new Agent({ keepAlive: true });
  try {
    const url = cluster.url(await cluster.leader());
    const post = (path: string, body: object): Promise<IncomingMessage> => new Promise((resolve, reject) => {
      request(`${url}/v3/${path}`, { method: 'POST', agent }, resolve).on('error', reject).end(JSON.stringify(body));
    });
    const watch = await post('watch', { create_request: { key: btoa('team/'), range_end: btoa('team0') } });
    const lines = createInterface(watch);
    const events = lines[Symbol.asyncIterator]();
    await events.next();
    const figures = await delays('etcd', ms, () => {
      void post('kv/put', { key: btoa('team/1'), value: btoa(TEXT) }).then((answer) => answer.resume());
      return events.next();
    });
    lines.close();
    watch.destroy();
    // The answer to the last write may still be on its way.
    await sleep(100);
    return figures;
  } finally {
    agent.destroy();
    await cluster.stop();
  }
}

async function manySpaces(connect: Connect, count: number, ms: number): Promise<Figures> {
  let made = 0;
  await Promise.all(Array.from({ length: WRITERS }, async (_, writer) => {
    const { mutate } = await (await connect()).open(`writer/${writer}`);
    while (made < count) {
      const copies = Array.from({ length: SPACES_PER_UPDATE }, () => `team/${made++}`);
      await mutate.note({ text: 'x', copies }).until('decided');
    }
  }));
  const replica = await connect();
  await replica.spaces('team/*');
  const { page, clock } = replica[INSIDES];
  const began = performance.now();
  const listed = await new Promise<number>((resolve) => {
    const watch = new HeadWatch({ host: () => page.present, clock }, 'team/*', {
      listed: () => {
        watch.stop();
        resolve(watch.heads.size);
      },
    });
  });
  const listMs = performance.now() - began;
  if (listed !== count) throw new Error(`${listed} of ${count} heads were listed`);

  const end = new AbortController();
  let [read, firstAt, lastAt] = [0, Infinity, 0];
  await feed(replica, { name: 'bench', spaces: 'team/*', signal: end.signal }, () => {
    lastAt = performance.now();
    firstAt = Math.min(firstAt, lastAt);
    if (++read === count || lastAt > firstAt + ms) end.abort();
  });
  return { list_ms: listMs, spaces_per_s: 1_000 * read / (lastAt - firstAt) };
}
