/** A real server for an app with workspaces, with the devices and the backend of a test. */
import { execFile } from 'node:child_process';
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { coordination, maintainWorkspaces } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { defineApp, memory, mutation, openReplica, server, table, unchecked, type Receipt } from '@oxbow/sdk/node';
import {
  acceptInvitation, createInvitation, defineWorkspaces, foundWorkspace, homeSpace, workspaceRights, workspaceSpace,
} from '@oxbow/sdk/workspaces';
import { createServer, silentLogger, type ServerOptions } from '@oxbow/server';
import { expect, onTestFinished } from 'vitest';

export const roles = { admin: 'manage', member: 'rw', viewer: 'r' } as const;
const workspaces = defineWorkspaces({ roles });
interface Note { id: string; file?: string }

const app = defineApp({
  name: 'notes', version: 1, access: workspaces.access, files: { bytesMax: 1e6 },
  tables: { ...workspaces.tables, ...coordination.tables, note: table<Note>()({ key: 'id' }) },
  mutations: {
    ...workspaces.mutations, ...coordination.mutations,
    write: mutation({ args: unchecked<Note>(), apply: (tx, note) => tx.note.put(note) }),
    send: mutation({
      args: unchecked<{ to: string }>(), spaces: ({ to }) => [to], apply: (tx, { to }) => tx.in(to).note.put({ id: 'sent' }),
    }),
  },
});

const OXBOW = fileURLToPath(new URL('../../packages/server/bin/oxbow.js', import.meta.url));
const ADMIN_TOKEN = 'a'.repeat(32);
const BACKEND_TOKEN = 'b'.repeat(32);
export const PATIENT = { timeout: 20_000 };

/** Waits for the commit. Returns the code of a rejection, or the kind of another outcome. */
export async function endOf(receipt: Receipt): Promise<string> {
  const outcome = await receipt.until('committed');
  return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
}

/** Returns a moment that lies between the commits before and after the call. */
export async function moment(): Promise<string> {
  await sleep(100);
  const now = new Date().toISOString();
  await sleep(100);
  return now;
}

export type Place = (folder: string) => Pick<ServerOptions, 'data' | 'engine' | 'cluster'>;
export const inFolder: Place = (folder) => ({ data: join(folder, 'data') });

export async function startSite(place: Place = inFolder) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-workspaces-'));
  writeFileSync(join(folder, 'admin-token'), ADMIN_TOKEN, { mode: 0o600 });
  const serve = (options: ReturnType<Place>, port: number) => createServer({
    app, ...options, port, adminToken: ADMIN_TOKEN, backendToken: BACKEND_TOKEN, logger: silentLogger,
    limits: { historyMs: 3_600_000 },
    auth: { authorize: (user = '') => ({ user, spaces: workspaceRights(user) }) },
  });
  let node = serve(place(folder), 0);
  const { url } = await node.listen();
  const endings: (() => Promise<void>)[] = [];
  onTestFinished(async () => {
    for (const end of endings.reverse()) await end();
    await node.close();
    rmSync(folder, { recursive: true });
  });

  const reports: string[] = [];
  async function open(user: string, token: string) {
    const onReport = ({ message }: Error) => token === BACKEND_TOKEN && reports.push(message);
    const replica = await openReplica({ app, user, storage: memory(), sync: [server(url, { token })], onReport });
    endings.push(() => replica.close());
    return replica;
  }
  const backend = await open('backend', BACKEND_TOKEN);
  const access = { url, token: BACKEND_TOKEN };
  const oxbow = (...words: string[]) => promisify(execFile)(process.execPath, [OXBOW, ...words]);
  const door = ['--url', `http://127.0.0.1:${new URL(url).port}`, '--admin-token-file', join(folder, 'admin-token')];

  async function person(user: string) {
    const replica = await open(user, user);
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
      listed: () => home.read((tx) => tx.workspace.all().map(({ name }) => name).sort()),
      notices: () => home.read((tx) => tx.formerWorkspace.all().flatMap(({ notice }) => notice ?? [])),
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
      tx.in(workspaceSpace(id)).member.all().map(({ user, role }) => `${user} ${role}`)),
    rewind: (pattern: string, at: string) => oxbow('space', 'rewind', pattern, '--at', at, '--yes', ...door),
    backUp: () => oxbow('backup', '--to', join(folder, 'saved.backup'), ...door),
    async restore() {
      await node.close();
      await oxbow('restore', '--from', join(folder, 'saved.backup'), '--data', join(folder, 'restored'));
      node = serve({ data: join(folder, 'restored') }, Number(new URL(url).port));
      await node.listen();
    },
    /** Which of these texts are anywhere in the server's files. */
    onDisk: (...texts: string[]) => textsIn(folder, texts),
  };
}

/** Which of these texts are in any file below the folder. */
export function textsIn(folder: string, texts: readonly string[]): string[] {
  const contents = readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile()).map((entry) => readFileSync(join(entry.parentPath, entry.name)));
  return texts.filter((text) => contents.some((bytes) => bytes.includes(text)));
}
