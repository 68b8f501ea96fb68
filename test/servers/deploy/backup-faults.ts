/** The starter's backups, restores and lost accounts, with damaged files and mistaken commands. */
import { once } from 'node:events';
import * as fs from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePort, printed } from '../../product/e2e/processes.js';
import { PASSWORD } from '../../product/install/starter-page.js';
import type { HostMachine } from './host-machine.js';

const TEST_MS = 300_000;
const failure = (message: string) => ({ status: 1, output: expect.stringContaining(message) });
const success = (message: string) => ({ status: 0, output: expect.stringContaining(message) });

/** The machine's built app, with data and backups of its own. */
async function newSite(machine: HostMachine) {
  const home = fs.mkdtempSync(join(machine.bench.folder, 'site '));
  const data = join(home, 'data');
  const backups = join(home, 'backups');
  const port = await freePort();
  const origin = `http://localhost:${port}`;
  const spawn = (words: string[], variables = {}) => machine.bench.start(
    machine.local('/srv/my-app/app'), ['node', ...words], { DATA: data, BACKUPS: backups, PORT: String(port), ...variables },
  );

  async function run(words: string[], variables = {}) {
    const { child, stop } = spawn(words, variables);
    onTestFinished(stop);
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream?.on('data', (part) => { output += part; });
    const [status] = await once(child, 'close');
    return { status, output };
  }

  async function start(variables = {}) {
    const { child, stop } = spawn(['dist/server/main.js'], variables);
    onTestFinished(stop);
    await printed(child, /The app runs at/);
    return async () => {
      child.kill('SIGTERM');
      await once(child, 'exit');
    };
  }

  async function post(path: string, body: object, headers = {}) {
    const response = await fetch(`${origin}/api/auth/${path}`, {
      method: 'POST', headers: { 'content-type': 'application/json', origin, ...headers }, body: JSON.stringify(body),
    });
    const { user, message } = await response.json();
    const cookie = response.headers.getSetCookie().map((line) => line.split(';')[0]).join('; ');
    return { id: user?.id, message, cookie, proof: response.headers.get('x-account-proof') ?? '' };
  }

  return {
    data, backups, origin, start, post,
    failToStart: () => run(['dist/server/main.js']),
    backUp: (variables = {}) => run(['dist/server/operate.js', 'backup'], variables),
    restore: (...args: string[]) => run(['dist/server/operate.js', 'restore', ...args]),
    saved: () => fs.readdirSync(backups).filter((name) => /^\d/.test(name)).sort(),
    signUp: (name: string, headers = {}) => post('sign-up/email', { name, email: `${name}@example.com`, password: PASSWORD }, headers),
  };
}

/** Changes a byte in the middle of the file. The returned function repairs it. */
function damage(file: string): () => void {
  const whole = fs.readFileSync(file);
  fs.writeFileSync(file, whole.map((byte, at) => (at === whole.length >> 1 ? byte ^ 1 : byte)));
  return () => fs.writeFileSync(file, whole);
}

export function testBackupFaults(machine: () => HostMachine): void {
  test('only a backup that has succeeded replaces an older one', async () => {
    const site = await newSite(machine());
    expect(await site.backUp()).toEqual(failure('There is no data'));
    // As in compose.yaml, the backup finds the app at another address than the usual one.
    const stop = await site.start({ ADMIN_HOST: 'localhost' });
    expect((await fetch(`${site.origin}/healthz`)).status).toBe(200);
    expect(await site.backUp({ BACKUPS: join(site.data, 'backups') })).toEqual(failure('a folder outside'));
    expect(await site.backUp({ BACKUPS_KEPT: '0' })).toEqual(failure('1 or more'));
    expect(await site.backUp()).toEqual(success('Saved'));
    const [first] = site.saved();
    expect(await site.backUp({ BACKUPS_KEPT: '1', ADMIN_TOKEN: 'wrong'.repeat(8) })).toEqual(failure('has failed'));
    expect(fs.readdirSync(site.backups).sort()).toEqual([first, 'files', 'in-use']);

    await stop();
    expect(await site.backUp({ BACKUPS_KEPT: '2' })).toEqual(success('Saved'));
    const [, second] = site.saved();
    expect(await site.backUp({ BACKUPS_KEPT: '2' })).toEqual(success('Saved'));
    expect(site.saved()).toEqual([second, expect.any(String)]);
    expect(fs.statSync(site.backups).mode & 0o777).toBe(0o700);
  }, TEST_MS);

  test('a restore changes nothing while the app runs or if the backup is damaged, and deletes nothing otherwise', async () => {
    const site = await newSite(machine());
    expect(await site.restore()).toEqual(failure('There is no backup'));
    const stop = await site.start();
    await site.backUp();
    await site.signUp('ann');
    expect(await site.restore()).toEqual(failure('The app is running'));
    await stop();

    const [name = ''] = site.saved();
    const before = fs.readdirSync(site.data);
    const accounts = fs.readFileSync(join(site.data, 'accounts.sqlite'));
    for (const file of ['accounts.sqlite', 'secret', 'rows.backup.gz']) {
      const repair = damage(join(site.backups, name, file));
      expect(await site.restore()).toEqual(failure('Your data is unchanged'));
      repair();
    }
    expect(await site.restore('yesterday')).toEqual(failure(name));
    expect(fs.readdirSync(site.data)).toEqual(before);

    expect(await site.restore(name)).toEqual(success('Restored'));
    const aside = fs.readdirSync(site.data).find((entry) => entry.startsWith('before-restore-')) ?? '';
    expect(fs.readFileSync(join(site.data, aside, 'accounts.sqlite')).equals(accounts)).toBe(true);
  }, TEST_MS);

  test('a backup that lacks an upload displaces no good one, and is restored only on request', async () => {
    const site = await newSite(machine());
    // The first test has left backups with photos.
    fs.cpSync(join(machine().bench.folder, 'other/backups'), site.backups, { recursive: true });
    const good = site.saved();
    expect(await site.restore()).toEqual(success('Restored'));
    const files = fs.readdirSync(join(site.backups, 'files'), { recursive: true, withFileTypes: true });
    for (const file of files.filter((entry) => entry.isFile())) damage(join(file.parentPath, file.name));
    // Otherwise the backup would repair them.
    fs.rmSync(join(site.data, 'sync/files'), { recursive: true });

    expect(await site.backUp({ BACKUPS_KEPT: '1' })).toEqual(failure('No good backup was deleted'));
    expect(site.saved()).toEqual([...good, expect.stringMatching(/-damaged$/)]);
    expect(await site.restore()).toEqual(failure('--accept-damage'));
    expect(await site.restore('--accept-damage')).toEqual(success('Restored'));
  }, TEST_MS);

  test('a backup of an app that had started empty is never mistaken for the real one', async () => {
    const lost = await newSite(machine());
    const site = await newSite(machine());
    for (const each of [lost, site]) {
      await each.start();
      await each.backUp();
    }
    fs.cpSync(lost.backups, site.backups, { recursive: true });
    const [real] = site.saved();
    expect(await site.restore()).toEqual(failure('different secrets'));
    expect(await site.backUp({ BACKUPS_KEPT: '1' })).toEqual(success('Saved'));
    expect(site.saved()).toEqual([real, expect.any(String)]);
  }, TEST_MS);

  test('the app refuses to start without its secret, with another one, or on half a restore', async () => {
    const site = await newSite(machine());
    await (await site.start())();
    await site.backUp();
    const secret = join(site.data, 'secret');
    fs.rmSync(secret);
    expect(await site.failToStart()).toEqual(failure('secret is missing'));
    fs.copyFileSync(join(site.data, 'admin-token'), secret);
    expect(await site.failToStart()).toEqual(failure('Tokens cannot be signed'));
    fs.writeFileSync(join(site.data, 'restore-unfinished'), '');
    expect(await site.failToStart()).toEqual(failure('A restore was interrupted'));
    expect(await site.backUp()).toEqual(failure('was interrupted'));
    expect(await site.restore()).toEqual(success('Restored'));
    await site.start();
  }, TEST_MS);

  test('only its owner gets the ID of a lost account, and nobody gets it once the account is deleted', async () => {
    const site = await newSite(machine());
    const stop = await site.start();
    await site.backUp();
    const asGuest = { 'x-guest-secret': 'the secret of a guest' };
    const ann = await site.signUp('ann', asGuest);
    const eve = await site.signUp('eve');
    const onLaptop = await site.post('sign-in/email', { email: 'ann@example.com', password: PASSWORD });
    await stop();
    await site.restore();
    await site.start();
    const whyNoToken = async () => (await fetch(`${site.origin}/api/auth/token?user=${ann.id}`)).json();
    const signUpWith = (name: string, proof: string) => site.signUp(name, { 'x-account-proof': proof });
    expect(await whyNoToken()).toEqual({ isDeleted: false });

    for (const proof of [ann.id, ann.proof, eve.proof.replace(eve.id, ann.id)]) {
      expect(await signUpWith('eve', proof)).toMatchObject({ id: undefined, message: expect.stringContaining('cannot confirm') });
    }
    const again = await signUpWith('ann', onLaptop.proof);
    expect(again.id).toBe(ann.id);

    await site.post('delete-user', { password: PASSWORD }, { cookie: again.cookie });
    expect(await whyNoToken()).toEqual({ isDeleted: true });
    expect(await signUpWith('ann', ann.proof)).toMatchObject({ id: undefined, message: 'This account was deleted.' });
    const anew = await site.signUp('ann', asGuest);
    expect(anew.id).toMatch(/^\w{32}$/);
    expect(anew.id).not.toBe(ann.id);
  }, TEST_MS);
}
