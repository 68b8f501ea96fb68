/** Runs the commands of docs/start/moving.md as printed, and the repair of an earlier import. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { isDeepStrictEqual, promisify } from 'node:util';
import { defineApp, memory, openReplica, server, table } from '@oxbow/sdk/node';
import { homeSpace, workspaceSpace } from '@oxbow/sdk/workspaces';
import { expect, onTestFinished, test } from 'vitest';
import * as z from 'zod';
import { giveThrough, importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { PostgresServer, query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { root } from './examples.js';
import { read, serve, writeExamples } from './moving-files.js';

const WAIT = { timeoutMs: 60_000 };
const PARENT = join(root, '.tmp/moving');
const TEAM = '7d3f1c52-9a4e-4b0a-8c61-2f5e9b7a1d04';
const TITLE = 'A "slow" start\\\n\tin Zürich 😀';

async function deviceOf(app: Parameters<typeof openReplica>[0]['app'], url: string, user: string) {
  const replica = await openReplica({ app, user, storage: memory(), sync: [server(url, { token: user })] });
  onTestFinished(() => replica.close({ discard: true }));
  const rowsIn = async (space: string, name: string) =>
    (await replica.open(space)).read((tx): unknown[] => Reflect.get(tx, name).all(), WAIT);
  return { rowsIn, close: () => replica.close({ discard: true }) };
}

test('the teams of an old database become workspaces with their issues', async () => {
  const postgres = await PostgresServer.start();
  onTestFinished(() => postgres.close());
  await query(postgres.url, `
    create table team (id uuid, name text);
    create table member (team_id uuid, user_id integer, user_name text, role text);
    create table issue (team_id uuid, id text, title text);
    create table replicache_client (team_id uuid, id text, last_mutation_id bigint);
    insert into team values ('${TEAM}', 'Acme');
    insert into member select id, 1, 'Ann', 'admin' from team;
    insert into issue select id, 'a1', $$${TITLE}$$ from team;
    insert into replicache_client select id, 'c1', 7 from team;`);
  const cwd = writeExamples(PARENT);
  const { default: app } = await import(join(cwd, 'tracker-app.ts'));
  const { url } = await serve(cwd, app);
  const [convert = '', rehearse = ''] = [...read('start/moving.md').matchAll(/```sh\n([^]*?)```/g)]
    .map(([, command = '']) => command.replace('http://127.0.0.1:8787', new URL(url.replace('ws:', 'http:')).origin));
  const env = { ...process.env, OLD_DATABASE: postgres.url, PATH: `${join(root, 'node_modules/.bin')}:${process.env.PATH}` };
  const run = async (command: string) => (await promisify(execFile)('sh', ['-c', command], { cwd, env })).stdout;

  await run(convert);
  expect(await run(rehearse)).toContain('5 rows would be imported into 3 spaces');
  expect(await run(rehearse.replace('--dry-run', ''))).toContain('5 rows imported into 3 spaces');

  const ann = await deviceOf(app, url, '1');
  expect(await ann.rowsIn(homeSpace('1'), 'workspace')).toEqual([{ id: TEAM, name: 'Acme' }]);
  const main = workspaceSpace(TEAM, 'main');
  expect(await ann.rowsIn(main, 'issue')).toEqual([{ id: 'a1', title: TITLE, votes: 0 }]);
  expect(await ann.rowsIn(main, 'oldClient')).toEqual([{ id: 'c1', last: 7 }]);
}, 300_000);

test('a step that parses each row repairs rows that were imported without their schema', async () => {
  const Job = z.object({ id: z.string(), hours: z.coerce.number(), done: z.boolean().default(false) });
  const appOf = (version: number, migrate = {}) =>
    defineApp({ name: 'jobs', version, tables: { job: table({ schema: Job, key: 'id', migrate }) }, mutations: {} });
  async function jobsOn({ url }: { url: string }, app: ReturnType<typeof appOf>) {
    const ann = await deviceOf(app, url, 'ann');
    const jobs = await ann.rowsIn('home/ann', 'job');
    await ann.close();
    return jobs;
  }
  const folder = writeExamples(PARENT);
  const file = join(folder, 'rows.jsonl');
  const raw = { id: 'a', hours: '2', passwordHash: 'x' };
  writeFileSync(file, JSON.stringify({ space: 'home/ann', table: 'job', row: raw }));
  const before = await serve(folder, appOf(1));
  await importFile(file, { unchecked: true }, giveThrough(before));
  const jobs = await jobsOn(before, appOf(1));
  expect(jobs.filter((job) => !isDeepStrictEqual(Job.parse(job), job))).toEqual([raw]);
  await before.close();

  const repairing = appOf(2, { 2: (job: unknown) => Job.parse(job) });
  expect(await jobsOn(await serve(folder, repairing), repairing)).toEqual([{ id: 'a', hours: 2, done: false }]);
}, 300_000);
