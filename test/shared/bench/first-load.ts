/**
 * What the fallback to HTTP costs a new device that loads a space. On a good network, each batch
 * costs a round trip. On a weak one that allows sockets, HTTP must not get in their way, so the
 * client is compared with one whose fallback is turned off.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { Nodes } from '../../servers/cluster/nodes.js';
import { BadLink, type LinkQuality } from '../stage/bad-link.js';
import { WebProxy } from '../stage/web-proxy.js';
import { app } from './bench-app.js';
import { bundle } from './bundle.js';
import { newItem } from './items.js';
import { scratch } from './own-server.js';
import { median } from './statistics.js';

type Figures = Record<string, number>;

const SPACE = 'items';
const ROWS_IN_UPDATE = 500;
const GOOD: LinkQuality = { roundTripMs: 50, bytesPerSecond: 5_000_000 };
const WEAK: Record<string, LinkQuality> = {
  breaking: { roundTripMs: 600, bytesPerSecond: 25_000, cutEveryMs: 10_000 },
  // A socket takes longer to open here than the client waits before it tries HTTP.
  late: { roundTripMs: 2_000, bytesPerSecond: 25_000 },
  both: { roundTripMs: 2_000, bytesPerSecond: 25_000, cutEveryMs: 20_000 },
};

export async function measureFirstLoad({ isQuick }: { readonly isQuick: boolean }): Promise<Figures> {
  const rows = isQuick ? ROWS_IN_UPDATE : 5_000;
  const rounds = isQuick ? 1 : 3;
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'first-load-'));
  const nodes = await Nodes.start({ folder, app: await bundle('bench-app.ts', scratch), count: 1, isAlone: true });
  const samples = new Map<string, number[]>();
  function note(name: string, figures: Figures): void {
    for (const [figure, value] of Object.entries(figures)) {
      samples.set(`${name}.${figure}`, [...samples.get(`${name}.${figure}`) ?? [], value]);
    }
  }
  try {
    const url = nodes.url(0);
    await fill(url, rows);
    for (let round = 0; round < rounds; round++) {
      for (const way of ['websocket', 'http', 'small'] as const) note(way, await loadOnGoodNetwork(url, way, rows));
    }
    // These loads mostly wait for their networks, so they can run at the same time.
    const loads: Promise<void>[] = [];
    for (let round = 0; round < rounds; round++) {
      for (const [network, quality] of Object.entries(WEAK)) {
        for (const way of ['fallback', 'socket'] as const) {
          loads.push(load(url, quality, rows, way === 'socket').then((figures) => note(`${network}.${way}`, figures)));
        }
      }
      await sleep(2_000);
    }
    await Promise.all(loads);
    return Object.fromEntries([...samples].map(([name, values]) => [name, median(values)]));
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

function device(url: string, websocketOnly = false) {
  const sync = [server(url, { token: 'dev:ann', websocketOnly })];
  return openReplica({ app, user: 'ann', storage: memory(), sync, dev: false });
}

async function fill(url: string, rows: number): Promise<void> {
  const replica = await device(url);
  try {
    const space = await replica.open(SPACE);
    for (let count = 0; count < rows; count += ROWS_IN_UPDATE) {
      await space.mutate.putAll({ items: Array.from({ length: ROWS_IN_UPDATE }, newItem) }).until('committed');
    }
  } finally {
    await replica.close({ discard: true });
  }
}

/** `small` is HTTP with batches that stay at their first size. */
async function loadOnGoodNetwork(url: string, way: 'websocket' | 'http' | 'small', rows: number): Promise<Figures> {
  const proxy = await WebProxy.to(Number(new URL(url).port));
  if (way === 'websocket') proxy.sockets = 'passed';
  if (way === 'small') proxy.rewrite = (address) => address.replace(/(batch=\d+)-\d+/, `$1-${32 * 1024}`);
  try {
    const figures = await load(proxy.url, GOOD, rows);
    return { ...figures, polls: proxy.requests.filter((address) => address.includes('step=down')).length };
  } finally {
    await proxy.close();
  }
}

async function load(url: string, quality: LinkQuality, rows: number, websocketOnly = false): Promise<Figures> {
  const link = await BadLink.to(url, quality);
  const startMs = performance.now();
  const replica = await device(link.url, websocketOnly);
  try {
    const count = (await replica.open(SPACE, { wait: false })).live((tx) => tx.item.scan().count());
    await new Promise<void>((resolve) => {
      count.subscribe(() => {
        if (count.get() === rows) resolve();
      });
    });
    return { s: (performance.now() - startMs) / 1_000, kb: link.bytes.down / 1_000 };
  } finally {
    await replica.close({ discard: true });
    await link.close();
  }
}
