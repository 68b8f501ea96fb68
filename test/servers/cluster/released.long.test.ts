/**
 * Nodes of the last release and of today serve each other in one cluster. The updates under load
 * are in test/product/released/rolling.postgres.long.test.ts.
 */
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type * as sdk from '@oxbow/sdk/node';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { runCommand } from '../../../packages/server/src/cli/testing/server-process.js';
import { app } from '../../product/released/app.js';
import { Author } from '../../product/released/author.js';
import { releasedProgram, releasedSdk } from '../../product/released/builds.js';
import { rowsOf } from '../../product/released/contents.js';
import { bundledApp } from './bundled-app.js';
import { Nodes } from './nodes.js';
import { stateDigest } from './state-digest.js';

const WAIT = { timeout: 60_000, interval: 50 };

test('a partitioned cluster of the last release is updated node by node, and old and new nodes serve and refill each other', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-partitions-'));
  const nodes = await Nodes.start({
    folder, flags: ['--partitions'], logLevel: 'info',
    ...releasedProgram(folder, 'app'),
  });
  const today = { command: 'packages/server/bin/oxbow.js', app: await bundledApp(folder, 'booking-app') };
  const old = await releasedSdk<typeof sdk & { readonly app: typeof app }>();
  const spaces = Array.from({ length: 12 }, (_, i) => `home/${i}`);
  let hour = 0;
  /**
   * A released client of each node writes to all spaces, one by one and in one update. So each node
   * forwards connections to each other one, and their leaders commit together.
   */
  const writeThroughEachNode = async (): Promise<void> => {
    for (const node of nodes.numbers) {
      const replica = await old.openReplica({
        app: old.app, storage: old.memory(), sync: [old.server(nodes.url(node), { token: 'dev:eve' })],
      });
      try {
        const author = await Author.open('eve', replica);
        const [alone, together] = [++hour, ++hour];
        await Promise.all(spaces.map(async (space) => {
          const booked = author.book(await replica.open(space), { id: `eve-${alone}`, hour: alone });
          expect(await booked.until('committed')).toEqual({ kind: 'applied' });
        }));
        const row = { id: `all-${together}`, room: 'eve', hour: together, title: '', edits: 0, day: new Date(0), guests: new Set<string>() };
        expect(await replica.transact(spaces, { id: row.id, timeoutMs: WAIT.timeout }, (tx) => {
          for (const space of spaces) tx.in(space).booking.put(row);
        })).toMatchObject({ kind: 'applied' });
      } finally {
        await replica.close({ discard: true });
      }
    }
  };
  /** `isEmptied`: the node has lost the states of its partitions, and needs snapshots. */
  const restart = async (node: number, program: Partial<typeof today>, isEmptied: boolean): Promise<void> => {
    await nodes.signal(node, 'SIGTERM');
    const states = join(nodes.data(node), 'partitions');
    if (isEmptied) rmSync(states, { recursive: true });
    mkdirSync(states, { recursive: true });
    nodes.logs[node] = '';
    nodes.spawn(node, program);
    if (isEmptied) await expect.poll(() => nodes.logs[node], WAIT).toMatch(/"level":"info".*"event":"state-fetched"/);
    await nodes.ready();
    await writeThroughEachNode();
  };
  const isLevel = async (node: number): Promise<boolean> => {
    const metrics = await (await fetch(nodes.http(node, '/metrics'))).text();
    return /^oxbow_partitions_lag_slots(\{[^}]*\})? 0$/m.test(metrics);
  };
  try {
    await writeThroughEachNode();
    // An erasure makes all nodes delete their old log entries, so that these cannot replace a
    // state.
    expect(await runCommand([
      'space', 'forget-history', 'home/0', '--yes', '--url', nodes.url(0), '--cluster-secret-file', nodes.secretFile,
    ])).toMatchObject({ code: 0 });
    await restart(0, today, true);
    await expect.poll(() => isLevel(0), WAIT).toBe(true);
    await restart(1, today, false);
    await restart(2, {}, true);
    await expect.poll(() => isLevel(2), WAIT).toBe(true);
    await restart(2, today, false);

    const reader = await openReplica({ app, storage: memory(), sync: [server(nodes.urls, { token: 'dev:eve' })] });
    try {
      for (const space of spaces) {
        const opened = await reader.open(space);
        await expect.poll(() => rowsOf(opened, 'committed').length, WAIT).toBe(hour);
      }
    } finally {
      await reader.close({ discard: true });
    }
    await expect.poll(async () =>
      new Set(await Promise.all(nodes.numbers.map((node) => stateDigest(nodes, node, folder)))).size, WAIT).toBe(1);
  } catch (error) {
    throw new Error(`${String(error)}\n${nodes.logs.join('\n')}`, { cause: error });
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}, 300_000);
