import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { freePort } from '../../../../test/shared/bench/free-ports.js';
import { runCommand, startServer, type ServerProcess } from './testing/server-process.js';

let folder = '';
let server: ServerProcess;
let door: string[] = [];
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-cluster-cli-'));
  const secret = join(folder, 'secret');
  writeFileSync(secret, 'a secret of this test alone, long enough');
  writeFileSync(join(folder, 'other'), 'another secret, which is long enough too');
  const flags = ['--dev-auth', '--node', 'a', '--peer', `127.0.0.1:${await freePort()}`];
  server = await startServer(join(folder, 'data'), [...flags, '--cluster-secret-file', secret]);
  door = ['--server', server.url, '--cluster-secret-file', secret];
});
afterAll(async () => {
  await server.end('SIGTERM');
  rmSync(folder, { recursive: true, force: true });
});

test('`oxbow cluster status` prints the state of the cluster, and with --json the node\'s whole answer', async () => {
  const { code, out } = await runCommand(['cluster', 'status', ...door]);
  expect(code).toBe(0);
  expect(out).toMatch(/The only voting node is running, and 'a' is the leader/);
  expect(out).toMatch(/^a +a\.[0-9a-f]{16} +leader +self/m);
  const json = await runCommand(['cluster', 'status', '--json', ...door]);
  expect(JSON.parse(json.out)).toMatchObject({ node: 'a', isLeading: true, voters: 1 });
});

test('`--version`, `status` and `doctor` show the same build', async () => {
  const build = (await runCommand(['--version'])).out.trim();
  expect(build).toMatch(/^\d+\.\d+\.\d+\+[0-9a-f]{8}$/);
  for (const command of ['status', 'doctor']) expect((await runCommand(['cluster', command, ...door])).out).toContain(build);
});

test.each(['--server', '--url'])('all commands that ask a running node take its address as %s', async (flag) => {
  const commands = [['cluster', 'status'], ['space', 'list'], ['backup', '--to', join(folder, `backup${flag}`)]];
  for (const command of commands) {
    expect(await runCommand([...command, flag, ...door.slice(1)])).toMatchObject({ code: 0, err: '' });
  }
});

test('`oxbow serve --help` begins with the flags that every server needs, and ends with those for clusters', async () => {
  const flags: string[] = (await runCommand(['serve', '--help'])).out.match(/(?<=^ {2})--[a-z-]+/gm) ?? [];
  expect(flags.slice(0, 5)).toEqual(['--app', '--data', '--port', '--host', '--dev-auth']);
  expect(flags.indexOf('--cluster')).toBeGreaterThan(flags.indexOf('--processes'));
});

test('`oxbow cluster doctor` exits with 0 if it finds only warnings', async () => {
  const { code, out } = await runCommand(['cluster', 'doctor', ...door]);
  expect(out).toMatch(/^warning +The group is one node.*\(no-tolerance\)$/m);
  expect(code).toBe(0);
});

test('`oxbow cluster doctor` reports a disk that cannot be written besides its other findings, and exits with 1', async () => {
  const inTheWay = join(folder, 'data', 'sync-test');
  mkdirSync(inTheWay);
  const { code, out } = await runCommand(['cluster', 'doctor', ...door]);
  rmSync(inTheWay, { recursive: true });
  expect(out).toMatch(/^ERROR +The data directory cannot be written: EISDIR.*\(data-unavailable\)$/m);
  expect(out).toContain('(no-tolerance)');
  expect(code).toBe(1);
});

const failing: [what: string, args: () => string[], code: string][] = [
  ['`remove` refuses to remove the last voter', () => ['remove', 'a', ...door], 'quorum-at-risk'],
  ['`add` refuses a node that the leader has no link with', () => ['add', 'b', ...door], 'node-unreachable'],
  ['`transfer-leader` refuses a node that is not a voter', () => ['transfer-leader', 'b', ...door], 'node-unknown'],
  ['`status` is refused with the secret of another cluster', () => ['status', '--server', server.url, '--cluster-secret-file', join(folder, 'other')], 'admin-unauthorized'],
  ['`status` is refused without a secret', () => ['status', '--server', server.url], 'config-invalid'],
  ['`status` refuses a server address without http://', () => ['status', '--server', 'localhost:8787', ...door.slice(2)], 'config-invalid'],
  ['`status` reports that it cannot reach the node', () => ['status', '--server', 'http://127.0.0.1:1', ...door.slice(2)], 'node-unreachable'],
];
for (const [what, args, expected] of failing) {
  test(what, async () => {
    const { code, err } = await runCommand(['cluster', ...args()]);
    expect(err).toMatch(new RegExp(`^oxbow: .*\\n  code: ${expected} `));
    expect(code).toBe(1);
  });
}
