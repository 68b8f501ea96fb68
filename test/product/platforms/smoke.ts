/**
 * Walks the main paths of the `oxbow` command and of a client, on whatever runs this file. It is a
 * plain program, because Vitest does not run on all of these platforms. smoke.long.test.ts starts
 * it in an empty folder below a project with the packed packages, and gives it a free port.
 */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readdirSync, readFileSync, statSync, unlinkSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { files } from '@oxbow/sdk/files';
import { destroyStorage, file, memory, openReplica, server, type Space } from '@oxbow/sdk/node';
import app from './app.js';

type Notes = Space<typeof app>;

const [, , port = ''] = process.argv;
const OXBOW = [...('Deno' in globalThis ? ['run', '--allow-all'] : []), resolve('../node_modules/@oxbow/server/bin/oxbow.js')];
const env = { ...process.env, OXBOW_URL: `http://127.0.0.1:${port}`, OXBOW_ADMIN_TOKEN_FILE: 'admin-token' };
/** After 5,000 commits, a second thread writes the state. */
const MANY = 6_000;
const STEP_MS_MAX = 300_000;

let deadline: NodeJS.Timeout | undefined;
let serverLog = (): string => '';
const kills = new Set<() => void>();
process.on('exit', () => kills.forEach((kill) => kill()));

function step(name: string): void {
  process.stdout.write(`${Math.round(performance.now() / 1_000)} s: ${name}\n`);
  clearTimeout(deadline);
  deadline = setTimeout(() => fail(new Error('This step does not end.')), STEP_MS_MAX);
}

function fail(error: Error): void {
  process.stdout.write(`${error.stack}\nThe server's log:\n${serverLog()}\n`, () => process.exit(1));
}

function start(args: readonly string[]) {
  const child = spawn(process.execPath, [...OXBOW, ...args], { env });
  let output = '';
  for (const stream of [child.stdout, child.stderr]) stream.on('data', (text) => (output += text));
  const kill = (): void => void child.kill('SIGKILL');
  kills.add(kill);
  return { kill, output: () => output, ended: once(child, 'close').finally(() => kills.delete(kill)) };
}

async function oxbow(...args: string[]): Promise<void> {
  const { ended, output } = start(args);
  assert.equal((await ended)[0], 0, output());
}

/** Runs a server during `work`, and then kills it. */
async function serving(args: readonly string[], work: () => Promise<void>): Promise<void> {
  const { kill, output, ended } = start([...args, '--port', port]);
  serverLog = output;
  const working = async (): Promise<void> => {
    while (!output().includes('ws://')) await sleep(100);
    await work();
  };
  await Promise.race([working(), ended.then((how) => assert.fail(`The server has ended: ${how.join()}`))]);
  kill();
  await ended;
}

/** Opens a space on a new device. A device with a `storage` stays offline. */
async function inSpace<T>(name: string, work: (space: Notes) => T | Promise<T>, storage?: ReturnType<typeof file>): Promise<T> {
  const sync = storage === undefined ? [server(`ws://127.0.0.1:${port}/sync`, { token: 'dev:ann' })] : [];
  const replica = await openReplica({ app, user: 'ann', dev: false, storage: storage ?? memory(), sync });
  const result = await work(await replica.open(name));
  await replica.close({ discard: true });
  return result;
}

async function fill(space: Notes, count: number, stage: 'saved' | 'committed'): Promise<void> {
  for (let id = 1; id <= count; id++) {
    const receipt = space.mutate.put({ id, text: `Note ${id}` });
    if (id % 500 !== 0 && id < count) continue;
    await receipt.until(stage);
    // On Windows each update starts a thread for its time limit, which is very slow under Wine.
    deadline?.refresh();
  }
}

const countIn = (space: Notes): number => space.query((tx) => tx.note.all()).length;

/** Overwrites the first note, so the device has heard from the server before it counts. */
const countOnServer = (name: string): Promise<number> => inSpace(name, async (space) => {
  await fill(space, 1, 'committed');
  return countIn(space);
});

const filesBelow = (folder: string): string[] => readdirSync(folder, { recursive: true, encoding: 'utf8' })
  .map((name) => join(folder, name)).filter((path) => statSync(path, { throwIfNoEntry: false })?.isFile());

async function fileStore(durability: 'strict' | 'relaxed'): Promise<void> {
  step(`file() with ${durability} durability keeps rows and files until it is destroyed`);
  const storage = file(durability, { durability });
  await inSpace('team', async (space) => {
    await fill(space, 100, 'saved');
    await files(space).add(randomBytes(100_000));
  }, storage);
  assert.equal(await inSpace('team', countIn, storage), 100);
  await destroyStorage(storage);
  assert.deepEqual(filesBelow(durability), []);
}

async function production(): Promise<void> {
  const serve = (data: string): string[] => ['serve', '--app', '../app.js', '--dev-auth', '--data', data];
  const photo = randomBytes(2_500_000);
  let photoId = '';
  writeFileSync('admin-token', `${randomBytes(32).toString('hex')}\r\n`);

  step('oxbow serve takes an upload');
  await serving(serve('data'), async () => {
    // Windows allows no file with the name of this space.
    await inSpace('con', async (space) => {
      photoId = await files(space).add(photo);
      await space.mutate.put({ id: 1, text: photoId }).until('decided');
      await files(space).stored(photoId);
    });

    step(`it commits ${MANY} updates`);
    await inSpace('team', (space) => fill(space, MANY, 'committed'));

    step('it stops an endless mutation');
    const outcome = await inSpace('loop', (space) => space.mutate.loop(null).until('decided'));
    assert.equal(outcome.kind === 'rejected' && outcome.code, 'limit-exceeded');

    step('it erases a space from its disk');
    const traces = (): string[] =>
      filesBelow('data').filter((path) => !/(lock\.mdb|\.new)$/.test(path) && readFileSync(path).includes('A secret'));
    await inSpace('private', (space) => space.mutate.put({ id: 1, text: 'A secret' }).until('decided'));
    assert.notDeepEqual(traces(), []);
    await oxbow('space', 'delete', 'private', '--yes');
    assert.deepEqual(traces(), []);

    step('oxbow backup saves rows and files');
    await oxbow('backup', '--to', 'monday.backup.gz', '--files', 'saved-files');
    await inSpace('late', (space) => fill(space, 3, 'committed'));
    assert.doesNotMatch(serverLog(), /state-thread|watchdog-failed|purge-failed/);
  });

  step('the killed server has lost nothing');
  await serving(serve('data'), async () => {
    assert.deepEqual([await countOnServer('team'), await countOnServer('late')], [MANY, 3]);
  });

  step('oxbow restore brings rows and files back');
  await oxbow('restore', '--from', 'monday.backup.gz', '--files', 'saved-files', '--data', 'restored');
  await serving(serve('restored'), async () => {
    assert.equal(await countOnServer('team'), MANY);
    const bytes = await inSpace('con', async (space) =>
      (await files(space).blob(photoId, { timeoutMs: STEP_MS_MAX })).arrayBuffer());
    assert.ok(photo.equals(Buffer.from(bytes)));
  });
}

async function development(): Promise<void> {
  step('oxbow dev serves a mutation that is added while it runs');
  const source = readFileSync('../app.ts', 'utf8');
  writeFileSync('app.ts', source.replace(/.*addedLater.*/, ''));
  await serving(['dev', 'app.ts'], async () => {
    await inSpace('team', async (space) => {
      await fill(space, 3, 'committed');
      writeFileSync('app.ts', source);
      assert.equal((await space.mutate.addedLater({ id: 4, text: '' }).until('decided')).kind, 'applied');
    });

    step('it starts empty when its data is deleted, except for the files that Windows holds');
    for (const path of filesBelow('.oxbow')) if (!/\.(mdb|new)$/.test(path)) unlinkSync(path);
    assert.equal(await countOnServer('team'), 1);
  });
}

async function main(): Promise<void> {
  await fileStore('strict');
  await fileStore('relaxed');
  await production();
  await development();
  step(`All steps have passed on ${process.platform}.`);
  clearTimeout(deadline);
}

await main().catch(fail);
