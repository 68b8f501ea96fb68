/** A real server for an app with workspaces, with the devices and the backend of a test. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { tabs } from '@oxbow/sdk';
import { maintainWorkspaces } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { memory, openReplica, server, type Receipt } from '@oxbow/sdk/node';
import {
  acceptInvitation, createInvitation, foundWorkspace, homeSpace, workspaceRights, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { createServer, silentLogger, type ServerOptions } from '@oxbow/server';
import { SignJWT } from 'jose';
import { expect, onTestFinished } from 'vitest';
import type { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import app, { type roles } from './workspace-app.js';

const OXBOW = fileURLToPath(new URL('../../../packages/server/bin/oxbow.js', import.meta.url));
const ADMIN_TOKEN = 'a'.repeat(32);
export const BACKEND_TOKEN = 'b'.repeat(32);
const JWT_SECRET = 'j'.repeat(32);
/** Reading all files of the server blocks it for a moment, so the polls leave it time to work. */
export const PATIENT = { timeout: 60_000, interval: 300 };
export const UNHURRIED = { timeoutMs: PATIENT.timeout };

/** Waits for the commit. Returns the code of a rejection, or the kind of another outcome. */
export async function endOf(receipt: Receipt): Promise<string> {
  const outcome = await receipt.until('decided');
  return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
}

/** Returns a moment that lies between the commits before and after the call. */
export async function moment(): Promise<string> {
  await sleep(100);
  const now = new Date().toISOString();
  await sleep(100);
  return now;
}

/** Replicas with the same storage are on one device. With a browser, they are its tabs. */
interface Device {
  readonly storage?: ReturnType<typeof memory>;
  readonly browser?: MemoryTabs | undefined;
}

interface Running {
  readonly url: string;
  close(): Promise<void>;
}
/** Starts a server. The folder has the files `admin-token` and `jwt-secret`. */
export type Serve = (folder: string) => Promise<Running>;

export async function serveHere(options: Pick<ServerOptions, 'data' | 'engine' | 'port'>): Promise<Running> {
  const node = createServer({
    app, port: 0, ...options, adminToken: ADMIN_TOKEN, backendToken: BACKEND_TOKEN, logger: silentLogger,
    limits: { historyMs: 3_600_000 }, auth: { secret: JWT_SECRET },
  });
  return { ...await node.listen(), close: () => node.close() };
}

export async function startSite(serve: Serve = (folder) => serveHere({ data: join(folder, 'data') })) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-workspaces-'));
  writeFileSync(join(folder, 'admin-token'), ADMIN_TOKEN, { mode: 0o600 });
  writeFileSync(join(folder, 'jwt-secret'), JWT_SECRET, { mode: 0o600 });
  let node = await serve(folder);
  const { url } = node;
  const endings: (() => Promise<void>)[] = [];
  onTestFinished(async () => {
    for (const end of endings.reverse()) await end();
    await node.close();
    rmSync(folder, { recursive: true });
  });

  const reports: string[] = [];
  async function open(user: string, spaces: Record<string, string>, { storage = memory(), browser }: Device = {}) {
    const token = await new SignJWT({ spaces }).setProtectedHeader({ alg: 'HS256' }).setSubject(user).setExpirationTime('1h')
      .sign(Buffer.from(JWT_SECRET));
    const onReport = ({ message }: Error) => user === 'backend' && reports.push(message);
    const shared = browser ? [tabs({ driver: browser.tab((task) => void setTimeout(task)) })] : [];
    const replica = await openReplica({ app, user, storage, sync: [server(url, { token }), ...shared], onReport });
    endings.push(() => replica.close({ discard: true }));
    return replica;
  }
  const backend = await open('backend', { '*': 'all' });
  const access = { url, token: ADMIN_TOKEN };
  const oxbow = (...words: string[]) => promisify(execFile)(process.execPath, [OXBOW, ...words]);
  const door = ['--url', `http://127.0.0.1:${new URL(url).port}`, '--admin-token-file', join(folder, 'admin-token')];

  async function person(user: string, device?: Device) {
    const replica = await open(user, workspaceRights(user), device);
    const home = await replica.open(homeSpace(user));
    const memberName = `Name of ${user.slice(0, 20)}`;
    const members = (id: string) => replica.open(workspaceSpace(id));
    return {
      replica, home, members,
      /** Founds a workspace with a note and a file, whose texts contain its name. */
      async found(name: string) {
        const { id, receipt } = foundWorkspace(home, { name, memberName });
        expect(await endOf(receipt)).toBe('applied');
        const notes = await replica.open(workspaceSpace(id, 'notes'));
        const file = await files(notes).add(new Blob([`File of ${name}`]));
        expect(await endOf(notes.mutate.write({ id: `Note of ${name}`, file }))).toBe('applied');
        await files(notes).stored(file);
        return id;
      },
      async invite(id: string, role: keyof typeof roles) {
        const { code, receipt } = createInvitation(await members(id), role);
        expect(await endOf(receipt)).toBe('applied');
        return code;
      },
      accept: (code: string) => endOf(acceptInvitation(home, { code, memberName }).receipt),
      listed: () => home.read((tx) => tx.workspace.all().map(({ name }) => name).sort(), UNHURRIED),
      notices: () => home.read((tx) => tx.formerWorkspace.all().flatMap(({ notice }) => notice ?? []), UNHURRIED),
    };
  }

  return {
    person, backend, access, reports,
    maintain() {
      const stop = new AbortController();
      const running = maintainWorkspaces(backend, { ...access, signal: stop.signal });
      endings.push(() => {
        stop.abort();
        return running;
      });
    },
    membersOf: (id: string) => backend.read([workspaceSpace(id)], (tx) =>
      tx.in(workspaceSpace(id)).member.all().map(({ user, role }) => `${user} ${role}`), UNHURRIED),
    rewind: (pattern: string, at: string, ...flags: string[]) =>
      oxbow('space', 'rewind', pattern, '--at', at, '--yes', ...flags, ...door),
    backUp: () => oxbow('backup', '--to', join(folder, 'saved.backup'), '--without-files', ...door),
    async restore() {
      await node.close();
      await oxbow('restore', '--from', join(folder, 'saved.backup'), '--data', join(folder, 'restored'));
      node = await serveHere({ data: join(folder, 'restored'), port: Number(new URL(url).port) });
    },
    /** Which of these texts are anywhere in the server's files. */
    onDisk: (...texts: string[]) => textsIn(folder, texts),
  };
}

/** Which of these texts are in any file below the folder. */
export function textsIn(folder: string, texts: readonly string[]): string[] {
  try {
    const contents = readdirSync(folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile()).map((entry) => readFileSync(join(entry.parentPath, entry.name)));
    return texts.filter((text) => contents.some((bytes) => bytes.includes(text)));
  } catch (error) {
    const { code, path } = error as NodeJS.ErrnoException;
    if (code !== 'ENOENT' || path === folder) throw error;
    // The server has moved a file meanwhile. Skipping it could miss a text, so we look again.
    return textsIn(folder, texts);
  }
}
