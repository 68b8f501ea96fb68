/**
 * A cluster of three nodes runs a released build, and an operator updates one node after the other
 * to today's build. During the update, a backend calls `transact` to write to several spaces. A
 * node of a0870e5 could not read such an update in the log, so the call must wait until the last of
 * them is updated. All other updates are committed without waiting.
 */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { build } from 'esbuild';
import type * as sdk from '@oxbow/sdk/node';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { runCommand } from '../../../packages/server/src/cli/testing/server-process.js';
import { app } from '../../product/released/app.js';
import { Author } from '../../product/released/author.js';
import { builds } from '../../product/released/builds.js';
import { rowsOf } from '../../product/released/contents.js';
import { Nodes } from './nodes.js';
import { stateDigest } from './state-digest.js';

const RELEASED = join(import.meta.dirname, '../../product/released');
const WAIT = { timeout: 60_000, interval: 50 };

/**
 * Writes a module that exports the app, built with the SDK of the released build. Returns its path.
 */
function releasedApp(folder: string, name: string): string {
  const file = join(folder, 'released-app.mjs');
  const client = pathToFileURL(join(RELEASED, name, 'client.mjs')).href;
  writeFileSync(file, `export { app as default } from '${client}';\n`);
  return file;
}

async function todaysApp(folder: string): Promise<string> {
  const outfile = join(folder, 'app.mjs');
  // With files, today's nodes want a link that the released ones do not know.
  const contents = `
    import { z } from 'zod';
    import { app } from './app.ts';
    const book = { ...app.definitions.get('book'), args: z.looseObject({}), description: 'Books a room.' };
    export default { ...app, definitions: new Map(app.definitions).set('book', book), files: {} };`;
  await build({
    stdin: { contents, resolveDir: RELEASED, loader: 'ts' }, outfile,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  return outfile;
}

test.each(builds)('a cluster of build %s is updated node by node, and writes to several spaces when all nodes can read that', async (name) => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-cluster-'));
  const nodes = await Nodes.start({
    folder, command: join(RELEASED, name, 'server.mjs'), app: releasedApp(folder, name),
  });
  const today = { command: 'packages/server/bin/oxbow.js', app: await todaysApp(folder) };
  const replica = await openReplica({
    app, storage: memory(), sync: [server(nodes.urls, { token: 'dev:eve' })],
  });
  try {
    const author = await Author.open('eve', replica);
    const team = await replica.open('team');
    let hour = 0;
    const bookOne = async (): Promise<void> => {
      hour += 1;
      const booked = author.book(team, { id: `eve-${hour}`, hour });
      expect(await booked.until('committed')).toEqual({ kind: 'applied' });
    };
    await bookOne();
    const leader = await nodes.mustLeader();
    const [first = 0, last = 0] = nodes.numbers.filter((node) => node !== leader);
    const update = async (node: number): Promise<void> => {
      await nodes.signal(node, 'SIGTERM');
      nodes.spawn(node, today);
      await nodes.ready();
    };
    await update(first);
    await bookOne();
    // Stop the last old node for a moment. Then only a new node can become the leader.
    await nodes.signal(last, 'SIGTERM');
    await update(leader);
    await bookOne();
    nodes.spawn(last);
    await nodes.ready();

    const spaces = ['home', 'zoo'];
    const row = { id: 'both', room: 'eve', hour: 1, title: 'in two spaces', edits: 0, day: new Date(0), guests: new Set<string>() };
    const work = replica.transact(spaces, { id: 'both', timeoutMs: WAIT.timeout }, (tx) => {
      for (const space of spaces) tx.in(space).booking.put(row);
    });
    const home = await replica.open('home');
    if (name === 'a0870e5') await expect.poll(() => home.health.stalled?.code, WAIT).toBe('nodes-outdated');
    else await work;
    await bookOne();
    await update(last);
    expect(await work).toMatchObject({ kind: 'applied' });
    await bookOne();

    expect(rowsOf(team, 'committed')).toHaveLength(hour);
    for (const space of spaces) {
      const there = await replica.open(space);
      await expect.poll(() => rowsOf(there, 'committed').length, WAIT).toBe(1);
    }
    await expect.poll(async () =>
      new Set(await Promise.all(nodes.numbers.map((node) => stateDigest(nodes, node, folder)))).size, WAIT).toBe(1);
    expect(nodes.logs.join()).not.toContain('bad-frame');
  } catch (error) {
    throw new Error(`${String(error)}\n${nodes.logs.join('\n')}`, { cause: error });
  } finally {
    await replica.close();
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
});

test('a partitioned cluster of build 4166b556 is updated node by node, and old and new nodes serve and refill each other', async () => {
  const name = '4166b556';
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-partitions-'));
  const nodes = await Nodes.start({
    folder, flags: ['--partitions'], logLevel: 'info',
    command: join(RELEASED, name, 'server.mjs'), app: releasedApp(folder, name),
  });
  const today = { command: 'packages/server/bin/oxbow.js', app: await todaysApp(folder) };
  const old = await import(join(RELEASED, name, 'client.mjs')) as typeof sdk & { readonly app: typeof app };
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
        await replica.close();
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
      await reader.close();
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

test('a call over HTTP waits for an updated leader, and then runs once', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-calls-'));
  const name = '1311e094';
  const nodes = await Nodes.start({
    folder, command: join(RELEASED, name, 'server.mjs'), app: releasedApp(folder, name),
  });
  const today = { command: 'packages/server/bin/oxbow.js', app: await todaysApp(folder), flags: ['--calls'] };
  const update = async (node: number): Promise<void> => {
    await nodes.signal(node, 'SIGTERM');
    nodes.spawn(node, today);
    await nodes.ready();
  };
  const book = async (node: number, key: string): Promise<Response> =>
    fetch(`${nodes.urls[node]?.replace('ws:', 'http:') ?? ''}/call/book`, {
      method: 'POST',
      headers: { 'Authorization': 'Bearer dev:eve', 'Content-Type': 'application/json', 'Idempotency-Key': key },
      body: JSON.stringify({ space: 'team', args: { id: key, room: key, hour: 1, title: '', orElse: [] } }),
    });
  try {
    const leader = await nodes.mustLeader();
    const [first = 0, last = 0] = nodes.numbers.filter((node) => node !== leader);
    await update(first);
    const early = await book(first, 'one');
    expect(early.status).toBe(503);

    await nodes.signal(last, 'SIGTERM');
    await update(leader);
    nodes.spawn(last);
    await nodes.ready();
    // A second run would be rejected, because the room is taken. One node is still old.
    for (const node of [first, leader]) expect((await book(node, 'one')).status).toBe(200);
    await update(last);
    expect((await book(last, 'one')).status).toBe(200);
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}, 180_000);
