/**
 * `npm run bench -- queue`: what a commit costs a device that returns with a short or a very long
 * queue of pending updates. It measures the processor time of the main thread.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { memory, openReplica, server, type Receipt } from '@oxbow/sdk/node';
import { withServer } from './own-server.js';
import { heapBytes, startClock } from './processor-time.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

/** The second app has mutations over several spaces, so other code rebases its updates. */
const APPS = { plain: 'bench-app.ts', joint: 'several-spaces-app.ts' };
const SHORT = 5_000;
const SAMPLES = 7;
/** The first commits also pay for the connection. */
const SKIPPED = 300;
const COMMITS_PER_SAMPLE = 4_000;

export async function measureQueue({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const figures: Figures = {};
  const [samples, long] = isQuick ? [1, 20_000] : [SAMPLES, 200_000];
  for (const [name, file] of Object.entries(APPS)) {
    const module = new URL(file, import.meta.url);
    const { app } = await import(module.href);
    await withServer(module, async ({ url }) => {
      // The first run only warms up the compiler.
      await drain(app, url, SHORT, 1);
      const short: number[] = [];
      while (short.length < samples) short.push(...await drain(app, url, SHORT, 1));
      figures[`${name}.short_us`] = median(short);
      figures[`${name}.long_us`] = median(await drain(app, url, long, samples));
    });
  }
  return figures;
}

/** Returns the time for one commit in each sample, in µs. */
async function drain(app: AppDefinition, url: string, pending: number, samples: number): Promise<number[]> {
  const replica = await openReplica({ app, storage: memory(), dev: false, sync: [server(url, { token: 'dev:ann' })] });
  const space = await replica.open(crypto.randomUUID());
  await space.read(() => undefined, { timeoutMs: 60_000 });
  replica.goOffline();
  const { put }: { put(item: object): Receipt } = Object(space.mutate);
  for (let at = 1; at < pending; at++) put({ id: `task-${at}`, v: 'new', others: [] });
  await put({ id: 'last', v: 'new', others: [] }).until('saved');
  heapBytes();

  const commit = async (count: number): Promise<number> => {
    const before = space.health.pending;
    while (space.health.pending > Math.max(0, before - count)) await sleep(5);
    return before - space.health.pending;
  };
  replica.goOnline();
  await commit(SKIPPED);
  const times: number[] = [];
  while (times.length < samples) {
    const used = startClock(process.pid);
    const commits = await commit(COMMITS_PER_SAMPLE);
    times.push(used().mainUs / commits);
  }
  replica.goOffline();
  await replica.close({ discard: true });
  return times;
}
