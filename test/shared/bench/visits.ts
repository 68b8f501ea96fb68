/**
 * Measures how much memory a replica keeps after it has visited 1,000 spaces. A visit opens a
 * space, watches its rows, writes one more, and closes the space. The store is a file, so that the
 * rows on disk do not count.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { file, memory, openReplica, server, tabs, type Replica } from '@oxbow/sdk/node';
import { INSPECTION, type Inspection } from '../../../packages/sdk/src/api/inspection.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { app } from './bench-app.js';
import { withServer, type OwnServer } from './own-server.js';

const SPACES = 1_000;
/** These visits come before the first measurement, and let the engine compile the code. */
const WARM_UP = 50;
const AT_ONCE = 25;
/** With these, all spaces together have 20 MB of text. */
const ROWS = 10;
const ROW_CHARS = 2_000;
const GROWTH_MB_MAX = 5;

type Visitor = Replica<typeof app>;

export const measureVisits = (): Promise<Record<string, number>> =>
  withServer(new URL('bench-app.ts', import.meta.url), measure);

async function measure({ url, folder }: OwnServer): Promise<Record<string, number>> {
  const link = () => server(url, { token: 'dev:ann' });
  const author = await openReplica({ app, storage: memory(), sync: [link()], dev: false });
  await eachSpace(0, WARM_UP + SPACES, (name) => fill(author, name));
  await author.close({ discard: true });

  const metrics: Record<string, number> = {};
  for (const way of ['closed', 'forgotten', 'second_tab'] as const) {
    const alone = file(join(folder, way), { durability: 'relaxed' });
    // Only the first tab opens the store, so a file can stand in for IndexedDB.
    const open = alone.open.bind(alone);
    const storage = { open, share: open, sharedName: way };
    const browser = new MemoryTabs();
    const tab = () => openReplica({
      app, storage, dev: false,
      sync: way === 'second_tab' ? [link(), tabs({ driver: browser.tab(setImmediate) })] : [link()],
    });
    const first = await tab();
    const visitor = way === 'second_tab' ? await tab() : first;
    const replicas = [...new Set([visitor, first])];
    const visitAll = (from: number, count: number) => eachSpace(from, count, async (name) => {
      await visit(visitor, name, way);
      if (way === 'forgotten') await visitor.forget(name);
    });
    await visitAll(0, WARM_UP);
    const before = await settledMb(replicas);
    await visitAll(WARM_UP, SPACES);
    metrics[`${way}.growth_mb`] = await settledMb(replicas) - before;
    for (const replica of replicas) await replica.close({ discard: true });
  }
  if (Math.max(...Object.values(metrics)) > GROWTH_MB_MAX) {
    throw new Error(`a replica grew by more than ${GROWTH_MB_MAX} MB: ${JSON.stringify(metrics)}`);
  }
  return metrics;
}

async function eachSpace(
  from: number, count: number, task: (name: string) => Promise<void>,
): Promise<void> {
  for (let first = from; first < from + count; first += AT_ONCE) {
    await Promise.all(Array.from({ length: AT_ONCE }, (_, i) => task(`site/${first + i}`)));
  }
}

async function fill(author: Visitor, name: string): Promise<void> {
  const space = await author.open(name);
  await Promise.all(Array.from({ length: ROWS }, (_, i) =>
    space.mutate.put({ id: `${i}`, v: 'x'.repeat(ROW_CHARS) }).until('decided')));
  space.close();
}

async function visit(visitor: Visitor, name: string, id: string): Promise<void> {
  const space = await visitor.open(name, { wait: false });
  const items = space.live((tx) => tx.item.all());
  items.subscribe(() => undefined);
  await space.mutate.put({ id, v: '' }).until('decided');
  if (items.get().length <= ROWS) throw new Error(`the rows of '${name}' have not arrived`);
  space.close();
}

/** The memory of this process in MB, once all spaces have left it. */
async function settledMb(replicas: readonly Visitor[]): Promise<number> {
  // reason: the type of this field is hidden from apps.
  const machines = replicas.map((replica) => (replica[INSPECTION] as Inspection).host.machine);
  for (let waits = 0; machines.some(({ spaces }) => spaces.size > 0); waits++) {
    if (waits > 300) throw new Error('closed spaces stay in memory');
    await sleep(100);
  }
  if (gc === undefined) throw new Error('run this with --expose-gc');
  for (let i = 0; i < 3; i++) {
    await sleep(100);
    gc();
  }
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 1e6;
}
