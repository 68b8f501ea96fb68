/**
 * A process may load lmdb's native library a second time, which breaks range reads in the first
 * copy. That lasts for the rest of the process, so each case runs in a process of its own.
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, onTestFinished, test } from 'vitest';

const START = `
  import { createRequire } from 'node:module';
  import { defineApp, file, mutation, openReplica, table, unchecked } from '@oxbow/sdk/node';
  const folder = process.argv[1];
  const app = defineApp({
    name: 'jobs', version: 1, tables: { job: table()({ key: 'id' }) },
    mutations: { add: mutation({ args: unchecked(), apply: (tx, id) => tx.job.put({ id }) }) },
  });
  function loadAgain() {
    const path = Object.keys(createRequire(import.meta.url).cache).find((path) => /lmdb.*[.]node$/.test(path));
    process.dlopen(globalThis.secondCopy = { exports: {} }, path);
  }
  function end(result) {
    console.log(JSON.stringify(result));
    process.exit(0);
  }`;

function newFolder(): string {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-second-lmdb-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  return folder;
}

async function run(folder: string, code: string): Promise<unknown> {
  const args = ['--conditions=oxbow-source', '--import', 'tsx', '--input-type=module', '-e', START + code, folder];
  return JSON.parse((await promisify(execFile)(process.execPath, args)).stdout);
}

test('a device keeps its unsent work after a second copy of lmdb was loaded', async () => {
  expect(await run(newFolder(), `
    const reports = [];
    const open = () => openReplica({ app, user: 'ann', storage: file(folder), onReport: ({ code }) => reports.push(code) });
    const first = await open();
    const team = await first.open('team');
    for (const id of ['a', 'b', 'c'.repeat(300)]) await team.mutate.add(id).until('saved');
    await first.close();
    loadAgain();
    const again = await (await open()).open('team');
    end({ reports, pending: again.pending().length });
  `)).toEqual({ reports: [], pending: 3 });
}, 60_000);

test('the state store of a server names the second copy, and drops nothing', async () => {
  const store = `
    import { apply, close, entry, load, opened, put } from './packages/server/src/space/testing/store-calls.ts';
    import { openStore } from './packages/server/src/store/lmdb/testing/file-kinds.ts';
    const told = [];
    const open = () => openStore('state', {
      path: folder, applyDelayMs: 1, onDamaged: () => told.push('damaged'), onCommitsDropped: () => told.push('dropped'),
    });
    const store = open();
    await opened(store);`;
  const folder = newFolder();
  // The first load leaves the newest commit in the stale buffer, so only older ones look damaged.
  expect(await run(folder, `${store}
    for (const csn of [1, 2, 3]) await apply(store, csn, [{ space: 'team', entries: [entry(csn, { effects: [put('a', { csn })] })] }]);
    await load(store, 'team');
    loadAgain();
    const failed = ({ code, message }) => ({ code, message });
    const read = await load(store, 'team').catch(failed);
    const write = await apply(store, 4, [{ space: 'other', entries: [entry(1)] }]).catch(failed);
    await close(store);
    end({ told, read, write });
  `)).toMatchObject({
    told: [], write: { code: 'store-failed' },
    read: { code: 'store-failed', message: expect.stringContaining("second copy of the package 'lmdb'") as unknown },
  });
  expect(await run(folder, `${store} end({ told, commits: (await load(store, 'team')).entries.length });`))
    .toEqual({ told: [], commits: 3 });
}, 60_000);
