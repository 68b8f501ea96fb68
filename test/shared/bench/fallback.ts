/**
 * Compares a link over HTTP with a WebSocket: how long a write takes, and what it costs the server.
 * The two take turns in short rounds, so that a busy moment of the machine meets both.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { memory, openReplica } from '@oxbow/sdk/node';
import { WebSocket } from 'ws';
import { zlibReader } from '../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { httpLinks } from '../../../packages/sdk/src/drivers/transport/transport-http.js';
import { socketTransport } from '../../../packages/sdk/src/drivers/transport/transport-websocket.js';
import { Nodes } from '../../servers/cluster/nodes.js';
import { app } from './bench-app.js';
import { bundle } from './bundle.js';
import { newItem } from './items.js';
import { scratch } from './own-server.js';
import { startClock } from './processor-time.js';
import { median } from './statistics.js';

const VIAS = ['websocket', 'http'] as const;
const WRITES = 200;
const FIGURES = ['commit_ms', 'reader_ms', 'main_us'] as const;

export async function measureFallback({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const folder = mkdtempSync(join(scratch, 'fallback-'));
  const nodes = await Nodes.start({ folder, app: await bundle('bench-app.ts', scratch), count: 1, isAlone: true });
  const [warmUps, rounds] = isQuick ? [0, 1] : [10, 15];
  const samples = new Map<string, number[]>();
  try {
    for (let round = -warmUps; round < rounds; round++) {
      for (const via of VIAS) {
        const figures = await measureRound(nodes, via, `${via}${round}`);
        for (const name of round < 0 ? [] : FIGURES) {
          samples.set(`${via}.${name}`, [...samples.get(`${via}.${name}`) ?? [], figures[name]]);
        }
      }
    }
    return Object.fromEntries([...samples].map(([name, values]) => [name, median(values)]));
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}

/** Without a proxy, which would add its own time, a socket is kept from opening. */
function device(url: string, via: typeof VIAS[number], user: string) {
  const open = (to: string, protocol: string): WebSocket => {
    if (via === 'http') throw new Error('This network has no WebSockets.');
    return new WebSocket(to, protocol);
  };
  const transport = socketTransport(url, { token: `dev:${user}`, loadHttp: async () => httpLinks }, open, zlibReader);
  return openReplica({ app, user, storage: memory(), sync: [transport], dev: false });
}

/** One device writes a row at a time, and waits until another one shows it. */
async function measureRound(nodes: Nodes, via: typeof VIAS[number], name: string): Promise<Record<typeof FIGURES[number], number>> {
  const writer = await device(nodes.url(0), via, 'writer');
  const reader = await device(nodes.url(0), via, 'reader');
  try {
    const space = await writer.open(name);
    const count = (await reader.open(name)).live((tx) => tx.item.all().length);
    const write = async (): Promise<readonly [number, number]> => {
      const startMs = performance.now();
      const sinceStart = (): number => performance.now() - startMs;
      const before = count.get();
      const shown = new Promise<void>((resolve) => {
        const stop = count.subscribe(() => {
          if (count.get() === before) return;
          stop();
          resolve();
        });
      });
      return Promise.all([space.mutate.put(newItem()).until('decided').then(sinceStart), shown.then(sinceStart)]);
    };
    await write();
    const clock = startClock(nodes.pid(0) ?? 0);
    const times = [];
    for (let at = 0; at < WRITES; at++) times.push(await write());
    const { mainUs } = clock();
    if ([writer, reader].some(({ health }) => health.links[0]?.via !== via)) throw new Error(`A device does not use ${via}.`);
    return {
      commit_ms: median(times.map(([ms]) => ms)), reader_ms: median(times.map(([, ms]) => ms)), main_us: mainUs / WRITES,
    };
  } finally {
    await Promise.all([writer, reader].map((one) => one.close({ discard: true })));
  }
}
