/**
 * Measures how long a device needs to settle the transfers between two spaces that it made offline.
 * Transfers that change direction each time are compared with transfers in one direction. The line
 * to the server has a round trip of 100 ms.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import type { Transport } from '../../../packages/sdk/src/drivers/transport/transport.js';
import { freePorts } from './free-ports.js';
import { app } from './several-spaces-app.js';
import { median } from './statistics.js';

const scratch = fileURLToPath(new URL('../../../.tmp/bench', import.meta.url));
const TRANSFERS = 100;
const ROUND_TRIP_MS = 100;
const RUNS = 5;

export async function measureTransfers(): Promise<Record<string, number>> {
  mkdirSync(scratch, { recursive: true });
  const [port] = await freePorts(1);
  const cluster = { node: 'a', nodes: `a=127.0.0.1:${port}`, secret: 's'.repeat(32), partitions: {} };
  const metrics: Record<string, number> = {};
  for (const [name, options] of [['single', {}], ['partitions', { cluster }]] as const) {
    const data = mkdtempSync(join(scratch, 'transfers-'));
    const node = createServer({
      app, data, port: 0, auth: { devAuth: true }, dev: false, logger: { log: () => undefined }, ...options,
    });
    try {
      const { url } = await node.listen();
      const [oneWay, toAndFro]: [number[], number[]] = [[], []];
      // The first run warms up.
      for (let run = 0; run <= RUNS; run++) {
        oneWay.push(await settle(url, `one-way-${run}`, () => true));
        toAndFro.push(await settle(url, `to-and-fro-${run}`, (i) => i % 2 === 0));
      }
      const [oneWayMs, toAndFroMs] = [median(oneWay.slice(1)), median(toAndFro.slice(1))];
      metrics[`${name}.one_way_ms`] = oneWayMs;
      metrics[`${name}.to_and_fro_ms`] = toAndFroMs;
      metrics[`${name}.ratio`] = toAndFroMs / oneWayMs;
    } finally {
      await node.close();
      rmSync(data, { recursive: true, force: true });
    }
  }
  return metrics;
}

/** The time from going online until all transfers are committed. */
async function settle(url: string, name: string, isForth: (i: number) => boolean): Promise<number> {
  const sync = [distant(server(url, { token: 'dev:ann' }))];
  const replica = await openReplica({ app, storage: memory(), sync, dev: false });
  try {
    const [a, b] = [await replica.open(`${name}-a`), await replica.open(`${name}-b`)];
    await a.mutate.put({ id: 'money', v: '', others: [b.id] }).until('decided');
    replica.goOffline();
    const receipts = Array.from({ length: TRANSFERS }, (_, i) => {
      const [from, to] = isForth(i) ? [a, b] : [b, a];
      return from.mutate.change({ id: 'money', v: `${i}`, others: [to.id] });
    });
    await Promise.all(receipts.map((receipt) => receipt.until('saved')));
    const startMs = performance.now();
    replica.goOnline();
    const outcomes = await Promise.all(receipts.map((receipt) => receipt.until('decided')));
    if (outcomes.some(({ kind }) => kind !== 'applied')) throw new Error('a transfer was not applied');
    return performance.now() - startMs;
  } finally {
    await replica.close({ discard: true });
  }
}

/** Delays each frame by half of the round trip. */
function distant(transport: Transport): Transport {
  const later = (task: () => void): void => void setTimeout(task, ROUND_TRIP_MS / 2);
  return {
    ...transport,
    connect: (events, address) => transport.connect({
      opened: (link) => events.opened({
        send: (frame) => later(() => link.send(frame)), close: () => later(() => link.close()),
      }),
      received: (frame) => later(() => events.received(frame)),
      closed: (reason) => later(() => events.closed(reason)),
    }, address),
  };
}
