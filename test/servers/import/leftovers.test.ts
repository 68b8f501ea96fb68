/** The commands on what Oxbow itself leaves behind: rows of old releases, and half an import. */
import { writeFileSync } from 'node:fs';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { defineApp, memory, mutation, openReplica, server, table, unchecked } from '@oxbow/sdk/node';
import { expect, it, onTestFinished } from 'vitest';
import { ends, newFile, newSite } from '../../../packages/server/src/cli/files/testing/files-site.js';
import { giveThrough, importFile, type Give } from '../../../packages/server/src/cli/import/import-file.js';
import type { ServerOptions } from '../../../packages/server/src/host/server-options.js';

type Row = { id: string; text?: string };
const WAIT = { timeoutMs: 60_000 };
const tables = { job: table<Row>()({ key: 'id' }), link: table<Row>()({ key: 'id' }) };
const mutations = {
  put: mutation<typeof tables>()({
    args: unchecked<{ to: 'job' | 'link'; id: string }>(),
    apply: (tx, { to, id }) => tx[to].put({ id }, { overwrite: true }),
  }),
};
const app = defineApp({ name: 'jobs', version: 1, tables, mutations });

const rows = (space: string, name: string, count: number, text = '') =>
  Array.from({ length: count }, (_, at) => ({ space, table: name, row: { id: `${text}${at}`, text } }));

async function start(options: Partial<ServerOptions> = {}) {
  const { path, serve } = newSite();
  const file = path('rows.jsonl');
  const serveApp = (release: AppDefinition = app) => serve({ app: release, data: path('app/sync'), ...options });
  let running = await serveApp();
  const write = (lines: readonly object[]) => writeFileSync(file, lines.map((line) => JSON.stringify(line)).join('\n'));

  async function device() {
    const sync = [server(running.url, { token: 'dev:ann' })];
    const replica = await openReplica({ app, user: 'ann', storage: memory(), sync, onReport: () => undefined });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  }

  /** Imports the lines, and is killed before the first command for which `isLast` holds. */
  async function interrupt(
    lines: readonly object[], isLast = ({ step }: Parameters<Give>[1]) => step === 'end', flags = {},
  ) {
    write(lines);
    const give = giveThrough({ url: running.url, adminTokenFile: path('token') });
    const stopping: Give = (space, command) =>
      (isLast(command) ? Promise.reject(new Error('killed')) : give(space, command));
    await expect(importFile(file, flags, stopping)).rejects.toThrow('killed');
  }

  return {
    path, file, write, device, interrupt,
    stop: () => running.server.close(),
    restart: async (release?: AppDefinition) => {
      await running.server.close();
      running = await serveApp(release);
    },
    run: (code: number, ...args: string[]) => ends(code, ...args, ...running.door),
    idsIn: async (space: string, name: 'job' | 'link' = 'job') => {
      const opened = await (await device()).open(space);
      return opened.read((tx) => tx[name].all().map(({ id }) => id), WAIT);
    },
  };
}

it('an export is imported without the rows of a removed table or an earlier key, and they are named', async () => {
  const { path, file, write, run, restart, idsIn } = await start();
  write([...rows('team', 'job', 2), ...rows('team', 'link', 3)]);
  await run(0, 'space', 'import', file);
  await restart(defineApp({
    name: 'jobs', version: 2, accept: { 2: ['table-removed:link', 'mutation-removed:put'] },
    tables: { job: tables.job }, mutations: {},
  }));
  await run(0, 'space', 'export', 'team', '--to', path('team.jsonl'));
  const printed = await run(2, 'space', 'import', path('team.jsonl'), '--space=copy');
  expect(printed).toContain("'copy': 2 rows imported.");
  expect(printed).toContain("'copy' doesn't get 3 rows of 'link', because the server's app doesn't have that table.");

  await restart(defineApp({
    name: 'jobs', version: 3, accept: { 3: ['key-changed:link'] },
    tables: { job: tables.job, link: table<{ code: string }>()({ key: 'code' }) }, mutations: {},
  }));
  expect(await run(1, 'space', 'import', path('team.jsonl'), '--space=other')).toContain('has no valid key');
  expect(await run(2, 'space', 'import', path('team.jsonl'), '--space=other', '--unchecked'))
    .toContain("3 rows of 'link', because they lack that table's present key");
  expect(await idsIn('copy')).toEqual(['0', '1']);
});

it('a dry run finds the rows and the files that exceed a quota', async () => {
  const { path, file, write, run } = await start({ limits: { spaceFullBytes: 150_000, spaceFilesMax: 1 } });
  // Each command of the check has fewer rows than the quota allows.
  write([...rows('small', 'job', 500), ...rows('large', 'job', 5_000)]);
  const refusal = await run(1, 'space', 'import', file, '--dry-run');
  expect(refusal).toMatch(/The rows of 'large' need .* Raise --space-quota/);
  expect(refusal).not.toContain("'small'");

  const uploads = [newFile(), newFile()];
  for (const { id, bytes } of uploads) writeFileSync(path(id.replaceAll(':', '-')), bytes);
  write(uploads.map(({ id }) => ({ space: 'photos', table: 'job', row: { id } })));
  expect(await run(1, 'space', 'import', file, '--dry-run', '--files', path(''))).toContain("'photos' name 2 files");
});

it('the doctor finds an unfinished import behind large spaces, and one command gives it up', async () => {
  const { file, write, run, interrupt, device, idsIn } = await start();
  write(['a', 'b', 'c'].flatMap((space) => rows(space, 'job', 1_200, 'x'.repeat(200))));
  await run(0, 'space', 'import', file);
  expect(await run(0, 'cluster', 'doctor')).not.toContain('import');
  const small = Array.from({ length: 40 }, (_, at) => rows(`small/${at}`, 'job', 1)).flat();
  await interrupt([...rows('large', 'job', 1_200, 'x'.repeat(200)), ...small]);
  expect(await run(0, 'cluster', 'doctor')).toMatch(/keeps 'large', .* and 36 more closed/);
  const waiting = await (await device()).open('small/0');
  const receipt = waiting.mutate.put({ to: 'job', id: 'mine' });

  expect(await run(1, 'space', 'abandon-imports')).toContain('into 41 spaces');
  expect(await run(0, 'space', 'abandon-imports', '--yes')).toContain('41 spaces are empty and open again');
  expect(await run(0, 'cluster', 'doctor')).not.toContain('import');
  await receipt.until('committed');
  expect(await idsIn('small/0')).toEqual(['mine']);
  expect(await idsIn('large')).toEqual([]);
  expect(await idsIn('a')).toHaveLength(1_200);

  expect(await run(1, 'space', 'import', file)).toContain("'small/0' has data");
  write(rows('large', 'job', 1));
  await run(0, 'space', 'import', file);
  expect(await idsIn('large')).toEqual(['0']);
});

it('an import that starts over replaces an unfinished one, and never a finished one', async () => {
  const { file, write, run, interrupt, restart, idsIn } = await start();
  const wrong = rows('team', 'job', 1_200, 'wrong');
  const right = rows('team', 'job', 1, 'right');
  await interrupt(wrong);
  write(right);
  expect(await run(1, 'space', 'import', file)).toContain('--start-over');

  let begins = 0;
  await interrupt(right, ({ step }) => step === 'begin' && ++begins === 2, { startOver: true });
  await restart();
  write(wrong);
  expect(await run(1, 'space', 'import', file)).toContain('--start-over');
  write(right);
  await run(0, 'space', 'import', file, '--start-over');
  expect(await idsIn('team')).toEqual(['right0']);

  write(wrong);
  expect(await run(1, 'space', 'import', file, '--start-over')).toContain("'team' has data");
});

it('an unfinished import into a deleted space is shown even before it has a row', async () => {
  const { file, write, run, interrupt } = await start();
  write(rows('team', 'job', 1));
  await run(0, 'space', 'import', file);
  await run(0, 'space', 'delete', 'team', '--yes');
  await interrupt(rows('team', 'job', 1), ({ step }) => step === 'take', { intoDeleted: true });
  for (const command of [['list'], ['show', 'team']]) expect(await run(0, 'space', ...command)).toContain("keeps 'team' closed");
  await run(0, 'space', 'abandon-imports', '--yes');
  expect(await run(1, 'space', 'import', file)).toContain('--into-deleted');
});

it('a restore empties a table in open and closed spaces, and the rest of an import leaves it empty', async () => {
  const { path, file, run, interrupt, stop, restart, device, idsIn } = await start();
  const team = await (await device()).open('team');
  for (const to of ['job', 'link'] as const) await team.mutate.put({ to, id: 'a' }).until('committed');
  const lines = [...rows('half', 'link', 1, 'early'), ...rows('half', 'job', 600), ...rows('half', 'link', 1, 'late')];
  await interrupt(lines, ({ step, from }) => step === 'take' && from > 0);
  await stop();
  writeFileSync(path('app/secret'), 'first');
  const flags = ['--folder', path('app'), '--backups', path('backups'), '--identity=secret', '--empty-tables=link'];
  expect(await ends(0, 'app', 'backup', ...flags)).toContain("keeps 'half' closed");
  expect(await ends(0, 'app', 'restore', ...flags)).toMatch(/keeps 'half' closed.*Rows of link that are left out: 2/s);

  await restart();
  expect([await idsIn('team'), await idsIn('team', 'link')]).toEqual([['a'], []]);
  expect(await run(0, 'space', 'log', 'team', '--row=link')).not.toContain('put');
  expect(await run(2, 'space', 'import', file)).toContain("2 rows of 'link', because a restore has emptied that table");
  expect(await idsIn('half')).toHaveLength(600);
  expect(await idsIn('half', 'link')).toEqual([]);
});
