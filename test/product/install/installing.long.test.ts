/**
 * Installs Oxbow in an empty folder, in each way that docs/start/installing.md names. Each time,
 * the command `oxbow` must start a server, a client in Node must commit an update to it, and the
 * registry must not have been asked for one of our packages.
 */
import { cpSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, expect, onTestFinished, test } from 'vitest';
import { printed } from '../e2e/processes.js';
import { INSTALL_MS, MANAGERS, root, Workbench, type Manager } from './programs.js';

const APP = `
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
export default defineApp({
  name: 'notes', version: 1,
  tables: { note: table()({ key: 'id' }) },
  mutations: { write: mutation({ args: unchecked(), apply: (tx, note) => tx.note.put(note) }) },
});`;
const MAIN = `
import { file, openReplica, server } from '@oxbow/sdk/node';
import app from './app.js';
const sync = [server(process.argv[2], { token: 'dev:ann' })];
const replica = await openReplica({ app, storage: file('./replica'), sync });
const team = await replica.open('team');
const outcome = await team.mutate.write({ id: 'first' }).until('committed');
console.log(outcome.kind, team.query((tx) => tx.note.all(), { view: 'committed' }));
await replica.close();`;

/** Prints the docs that messages of the installed server name, and that its package lacks. */
const MISSING_DOCS = String.raw`
const { existsSync, readdirSync, readFileSync } = require('node:fs');
const folder = require('node:path').dirname(require.resolve('@oxbow/server/package.json'));
const scripts = (at) => readdirSync(at, { withFileTypes: true }).flatMap((entry) =>
  entry.isDirectory() ? scripts(at + '/' + entry.name) : entry.name.endsWith('.js') ? [at + '/' + entry.name] : []);
const named = scripts(folder + '/dist').flatMap((file) => readFileSync(file, 'utf8').match(/docs\/[\w/-]+\.md/g) ?? []);
// The manual links to the changelog.
named.push('CHANGELOG.md');
console.log(named.length > 1, named.filter((doc) => !existsSync(folder + '/' + doc)));`;

const bench = new Workbench();
const clone = join(bench.folder, 'clone');
const guide = ['docs/start/installing.md', 'docs/reference/platforms.md']
  .map((page) => readFileSync(join(root, page), 'utf8')).join('')
  .replaceAll('/path/to/clone', clone).replaceAll('\\\n', '');
const FILES = {
  'package.json': '{ "name": "notes", "type": "module" }', 'app.js': APP, 'main.js': MAIN,
  'pnpm-workspace.yaml': /```yaml\n(.*?)```/s.exec(guide)?.[1] ?? '',
};
let packed: string[] = [];
beforeAll(async () => {
  await bench.open();
  await bench.run(root, 'npm', 'pack', '-w', 'packages/sdk', '-w', 'packages/server', '--pack-destination', bench.folder);
  packed = readdirSync(bench.folder).filter((name) => name.endsWith('.tgz')).sort().map((name) => `../${name}`);
}, INSTALL_MS);
beforeEach(() => void bench.asked.splice(0));
afterAll(() => bench.close());

test.each(MANAGERS)('%s installs the packed packages', async (manager) => {
  const project = bench.project(`packed-${manager}`, FILES);
  await bench.run(project, manager, 'add', ...packed);
  await mustWork(project, manager);
  // If the manager had asked for one of our names, the test would have seen it.
  await expect(bench.run(project, manager, 'add', '@oxbow/absent')).rejects.toThrow();
  expect(bench.asked).toContain('/@oxbow/absent');
}, INSTALL_MS);

test('the server alone does not fetch the SDK, and says that it is missing', async () => {
  const project = bench.project('server-alone', FILES);
  await bench.run(project, 'npm', 'add', ...packed.slice(1));
  expect(bench.asked).toEqual([]);
  await expect(bench.run(project, 'node_modules/.bin/oxbow', '--help')).rejects.toThrow('docs/start/installing.md');
}, INSTALL_MS);

test.each(['npm', 'pnpm'] as const)('%s installs both packages and the command from git', async (manager) => {
  // pnpm would compile once for each package. It gets the compiler's output, which saves a minute.
  await cloneWithChanges(manager === 'pnpm' ? ['packages/sdk/dist', 'packages/server/dist'] : []);
  const project = bench.project(`git-${manager}`, FILES);
  const [command = 'false'] = new RegExp(`^${manager} \\w+ (--\\S+ )?'?git\\+.*`, 'm').exec(guide) ?? [];
  await bench.run(project, 'sh', '-c', command);
  await mustWork(project, manager);
}, INSTALL_MS);

/**
 * Creates a git repository with one commit. It contains all files of this repository, including
 * changes that are not committed, and the `built` folders.
 */
async function cloneWithChanges(built: readonly string[]): Promise<void> {
  rmSync(clone, { recursive: true, force: true });
  const git = (cwd: string, ...args: string[]) => bench.run(cwd, 'git', ...args);
  await bench.copyRepository(clone);
  for (const folder of built) cpSync(join(root, folder), join(clone, folder), { recursive: true });
  await git(clone, 'init', '--quiet');
  await git(clone, 'add', '--all', '--force');
  await git(clone, '-c', 'user.name=test', '-c', 'user.email=test@localhost', 'commit', '--quiet', '-m', 'Test');
}

async function mustWork(project: string, manager: Manager): Promise<void> {
  expect(bench.asked).toEqual([]);
  // Yarn makes no node_modules. It tells Node where the packages are.
  const [oxbow, node] = manager === 'yarn' ? [['yarn', 'oxbow'], ['yarn', 'node']] as const : [['node_modules/.bin/oxbow'], ['node']] as const;
  const run = (...args: string[]) => bench.run(project, node[0], ...node.slice(1), ...args);
  const server = bench.start(project, [...oxbow, 'serve', '--app', './app.js', '--data', './data', '--port', '0', '--dev-auth']);
  onTestFinished(server.stop);
  const [, url = ''] = await printed(server.child, /"event":"listening".*?"url":"(.+?)"/);
  expect(await run('main.js', url)).toContain("applied [ { id: 'first' } ]\n");
  expect(await run('--input-type=commonjs', '-e', MISSING_DOCS)).toContain('true []');
}
