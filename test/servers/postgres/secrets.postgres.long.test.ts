/**
 * Follows docs/operate/secrets.md for all secrets at once, while devices and an operator keep
 * working.
 */
import { execFileSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { SignJWT } from 'jose';
import { expect, onTestFinished, test } from 'vitest';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { bundledApp } from '../cluster/bundled-app.js';
import { Nodes } from '../cluster/nodes.js';
import { app } from '../../features/spaces/cards-app.js';
import { endsOf, PATIENT } from '../ways/site.js';

const STEPS = [...readFileSync(join(import.meta.dirname, '../../../docs/operate/secrets.md'), 'utf8').matchAll(/```sh\n(.*?)```/gs)]
  .map(([, commands = '']) => commands);
const NAMES = ['jwt-secret', 'admin-token', 'cluster-secret', 'files-key', 'engine-password'] as const;
type Values = Record<(typeof NAMES)[number], string>;
const fresh = () => Object.fromEntries(NAMES.map((name) => [name, randomBytes(32).toString('hex')])) as Values;

test.each([
  { way: 'a cluster', count: 3, processes: 1, isOnDatabase: false },
  { way: 'a database', count: 2, processes: 2, isOnDatabase: true },
])('all secrets of nodes on $way are replaced without a failure', async ({ count, processes, isOnDatabase }) => {
  const [old, next] = [fresh(), fresh()];
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-secrets-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const path = (name: string) => join(folder, name);
  for (const name of NAMES) {
    writeFileSync(path(name), old[name], { mode: 0o600 });
    writeFileSync(path(`new-${name}`), next[name], { mode: 0o600 });
  }
  const database = isOnDatabase ? await PostgresServer.start({ password: old['engine-password'] }) : undefined;
  onTestFinished(() => database?.close());
  const flagsOf = (...names: string[]) => names.flatMap((name) => [`--${name}-file`, path(name)]);
  const nodes = await Nodes.start({
    folder, count, app: await bundledApp(folder, 'cards-server'), secret: old['cluster-secret'], logLevel: 'info',
    engine: database?.url.replace(`:${old['engine-password']}`, ''), auth: flagsOf('jwt-secret'),
    flags: [
      ...flagsOf('admin-token', 'files-key'),
      ...(database ? [...flagsOf('engine-password', 'cluster-secret'), '--processes', `${processes}`] : []),
    ],
  });
  onTestFinished(() => nodes.stop());

  let outside = old;
  const troubles: string[] = [];
  const device = (values: Values, node: number, reports = troubles) => openReplica({
    app, user: 'ann', storage: memory(), onReport: ({ code }) => void reports.push(code),
    sync: [server(nodes.url(node % count), {
      token: () => new SignJWT({ spaces: ['*'] }).setProtectedHeader({ alg: 'HS256' }).setSubject('ann')
        .setExpirationTime('1h').sign(Buffer.from(values['jwt-secret'])),
    })],
  });
  const ask = async (values: Values, node: number, route = 'status', method = 'GET') => (await fetch(
    nodes.http(node % count, `/cluster/${route}`), { method, headers: { authorization: `Bearer ${values['admin-token']}` } })).status;
  let rounds = 0;
  /** New connections, a commit, and a file that goes in at one node and out at the next. */
  async function round() {
    const [values, id] = [outside, `card-${rounds}`];
    const [one, other] = await Promise.all([device(values, rounds), device(values, rounds + 1)]);
    const space = await one.open(`team/${rounds % 5}`);
    const title = await files(space).add(Buffer.from(id));
    expect(await endsOf([space.mutate.put({ id, title })])).toEqual(['applied']);
    await files(space).stored(title);
    // The space may be on its way to another node, which takes seconds on a busy machine.
    const blob = await files(await other.open(space.id)).blob(title, { timeoutMs: PATIENT.timeout });
    expect(await blob.text()).toBe(id);
    expect(await ask(values, rounds)).toBe(200);
    await Promise.all([one, other].map((one) => one.close({ discard: true })));
    rounds += 1;
  }
  let isOver = false;
  const load = (async () => {
    while (!isOver) await round();
  })();
  const someRounds = () => Promise.race([load, expect.poll(() => rounds, PATIENT).toBeGreaterThan(rounds + count)]);
  async function step(commands = 'false') {
    for (const name of NAMES) execFileSync('sh', ['-c', commands], { env: { ...process.env, FILE: path(name), NEW: path(`new-${name}`) } });
    for (const node of nodes.numbers) {
      nodes.logs[node] = '';
      process.kill(nodes.pid(node) ?? NaN, 'SIGHUP');
      await expect.poll(() => nodes.logs[node], PATIENT).toContain('secrets-read');
      await someRounds();
    }
  }
  const cutSessions = () => database?.admin("select pg_terminate_backend(pid) from pg_stat_activity where usename = 'oxbow'");

  const thiefReports: string[] = [];
  const thief = await device(old, 0, thiefReports);
  onTestFinished(() => thief.close({ discard: true }));
  await (await thief.open('loot')).mutate.put({ id: 'a', title: '' }).until('decided');
  await step(STEPS[0]);
  await step(STEPS[1]);
  await cutSessions();
  await someRounds();
  outside = next;
  await database?.admin(`alter role oxbow password '${next['engine-password']}'`);
  await someRounds();
  await step(STEPS[2]);
  await cutSessions();
  await someRounds();
  isOver = true;
  await load;
  expect([troubles, thiefReports]).toEqual([[], []]);

  for (const node of nodes.numbers) expect([nodes.isRunning(node), await ask(old, node)]).toEqual([true, 401]);
  expect(await ask(next, 1, 'reauthorize-all', 'POST')).toBe(200);
  await expect.poll(() => thiefReports, PATIENT).toContain('token-invalid');

  // A node that knows only the new values is accepted by those that have started with the old ones.
  await nodes.signal(1, 'SIGTERM');
  nodes.spawn(1);
  await nodes.ready();
  for (let i = 0; i < count; i++) await round();
  await Promise.all(nodes.numbers.map((node) => nodes.signal(node, 'SIGTERM')));
});
