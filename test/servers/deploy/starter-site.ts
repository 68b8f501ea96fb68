/** The starter's real server and its operator's commands, without a page, a proxy or systemd. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import * as fs from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { openText, textOf } from '@oxbow/sdk/text';
import {
  acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { build } from 'esbuild';
import { expect, onTestFinished } from 'vitest';
import app from '../../../packages/create-oxbow/template/src/app/app.js';
import { teamSpace, type Role } from '../../../packages/create-oxbow/template/src/app/base.js';
import { freePort, printed } from '../../product/e2e/processes.js';
import { root, userEnvironment } from '../../product/install/programs.js';

export const PATIENT = { timeout: 60_000, interval: 100 };
const TEMPLATE = join(root, 'packages/create-oxbow/template');
const PASSWORD = 'a long password';

/** Returns the folder of the built app, which finds its packages in the checkout. */
export async function buildStarterServer(): Promise<string> {
  const { scripts } = JSON.parse(fs.readFileSync(join(TEMPLATE, 'package.json'), 'utf8'));
  fs.mkdirSync(join(root, '.tmp'), { recursive: true });
  const built = fs.mkdtempSync(join(root, '.tmp/starter-server-'));
  fs.mkdirSync(join(built, 'dist/page'), { recursive: true });
  fs.writeFileSync(join(built, 'dist/page/index.html'), '');
  fs.writeFileSync(join(built, 'package.json'), JSON.stringify({ type: 'module', scripts }));
  await release(built);
  return built;
}

/** Builds the server anew, after `edit` has changed the text of src/app/app.ts. */
export async function release(built: string, edit = (text: string) => text): Promise<void> {
  const edited = ({ path }: { path: string }) => ({ contents: edit(fs.readFileSync(path, 'utf8')), loader: 'ts' as const });
  await build({
    entryPoints: { main: join(TEMPLATE, 'server/main.ts'), operate: join(TEMPLATE, 'server/operate/main.ts') },
    outdir: join(built, 'dist/server'), bundle: true, splitting: true, packages: 'external',
    platform: 'node', format: 'esm', tsconfigRaw: '{}',
    plugins: [{ name: 'edit', setup: (on) => on.onLoad({ filter: /src.app.app\.ts$/ }, edited) }],
  });
}

export interface Account {
  readonly name: string;
  readonly id: string;
  readonly cookie: string;
}

export const failure = (message: string) => ({ status: 1, output: expect.stringContaining(message) });
export const success = (message: string) => ({ status: 0, output: expect.stringContaining(message) });

/** The built app with data and backups of its own. Everything ends with the test. */
export async function newSite(built: string) {
  const folder = fs.mkdtempSync(join(tmpdir(), 'oxbow site '));
  onTestFinished(() => fs.rmSync(folder, { recursive: true, force: true }));
  const data = join(folder, 'data');
  const backups = join(folder, 'backups');
  const port = await freePort();
  const origin = `http://127.0.0.1:${port}`;
  const settings = { ...userEnvironment(), DATA: data, BACKUPS: backups, HOST: '127.0.0.1', PORT: String(port) };

  function begin(program: string, args: readonly string[], variables = {}) {
    const child = spawn(program, args, { cwd: built, env: { ...settings, ...variables }, stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (part) => { output += part; });
    const ended = once(child, 'close').then(() => ({ status: child.exitCode, output }));
    async function stop() {
      child.kill();
      return ended;
    }
    onTestFinished(async () => void await stop());
    return { child, ended, stop };
  }

  async function start() {
    const running = begin(process.execPath, ['dist/server/main.js']);
    await printed(running.child, /The app runs at/);
    return running;
  }

  /** Runs a line as an operator types it. */
  const run = (line: string, variables = {}) => begin('sh', ['-c', line], variables).ended;

  function post(path: string, body: object, cookie = ''): Promise<Response> {
    const headers = { 'content-type': 'application/json', origin, cookie };
    return fetch(`${origin}/api/auth/${path}`, { method: 'POST', headers, body: JSON.stringify(body) });
  }

  async function account(path: 'sign-up' | 'sign-in', name: string): Promise<Account> {
    const response = await post(`${path}/email`, { name, email: `${name.toLowerCase()}@example.com`, password: PASSWORD });
    const { user } = await response.json();
    const cookie = response.headers.getSetCookie().map((line) => line.split(';')[0]).join('; ');
    return { name, id: user.id, cookie };
  }

  async function connect(user: string, token: () => Promise<string>) {
    const sync = [server(`ws://127.0.0.1:${port}/sync`, { token })];
    const replica = await openReplica({ app, user, storage: memory(), sync, onReport: () => undefined });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  }

  async function device(owner: Account) {
    const replica = await connect(owner.id, async () => {
      const response = await fetch(`${origin}/api/auth/token`, { headers: { cookie: owner.cookie } });
      return (await response.json()).token;
    });
    const home = await replica.open(homeSpace(owner.id));
    return { ...owner, replica, home };
  }

  return {
    folder, data, backups, begin, start, run, connect, device,
    signUp: async (name: string) => device(await account('sign-up', name)),
    signIn: async (name: string) => device(await account('sign-in', name)),
    deleteAccount: ({ cookie }: Account) => post('delete-user', { password: PASSWORD }, cookie),
    saved: () => fs.readdirSync(backups).filter((name) => /^\d/.test(name)).sort(),
  };
}

export type Site = Awaited<ReturnType<typeof newSite>>;
export type Device = Awaited<ReturnType<Site['device']>>;

export async function found(admin: Device, name: string) {
  const { id } = foundWorkspace(admin.home, { name, memberName: admin.name });
  const people = await admin.replica.open(workspaceSpace(id));
  const team = await admin.replica.open(teamSpace(id));
  await admin.replica.sync();
  return { id, people, team };
}

export async function addMember(admin: Device, workspace: string, guest: Device, role: Role) {
  const people = await admin.replica.open(workspaceSpace(workspace));
  await people.read(() => undefined);
  const { code, receipt } = createInvitation(people, role);
  await receipt.until('decided');
  const joined = acceptInvitation(guest.home, { code, memberName: guest.name });
  expect(await joined.receipt.until('committed')).toMatchObject({ kind: 'applied' });
}

export async function addJob(author: Device, workspace: string, job: { text: string; photo: Buffer }) {
  const team = await author.replica.open(teamSpace(workspace));
  team.mutate.add({ id: 'roof', title: 'Mend the roof' });
  const text = openText(team, 'describe', 'roof');
  text.splice(0, 0, job.text);
  text.flush();
  text.close();
  const file = await files(team).add(job.photo);
  team.mutate.attach({ id: 'roof', attachment: { file, name: 'roof.jpg' } });
  await author.replica.sync();
}

/** Returns the text and the photo of the job that `addJob` has made. */
export async function readJob(reader: Device, workspace: string) {
  const team = await reader.replica.open(teamSpace(workspace));
  const { text, file } = await team.read((tx) =>
    ({ text: textOf(tx.description, 'roof'), file: tx.job.get('roof')?.attachment?.file ?? '' }));
  const blob = await files(team).blob(file);
  return { text, photo: Buffer.from(await blob.arrayBuffer()) };
}

export const workspacesOf = ({ home }: Device) => home.query((tx) => tx.workspace.all());
