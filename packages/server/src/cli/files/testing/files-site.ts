/** Servers with files in this process, and the commands that operators run against them. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, vi } from 'vitest';
import { bytesFrom, randomFor } from '../../../../../../test/chance.js';
import { cutFile, FileClient, ticketOf, type CutFile } from '../../../drivers/testing/file-client.js';
import { RawClient } from '../../../drivers/testing/raw-client.js';
import { app as plainApp } from '../../../drivers/testing/test-app.js';
import { createServer } from '../../../host/create-server.js';
import type { ServerOptions } from '../../../host/server-options.js';
import { main } from '../../main.js';

const random = randomFor('files site');
const CHUNK = 100;
const TOKEN = 'a-token-for-the-operators-of-this-test';

export const newFile = (size = 250): CutFile => cutFile(bytesFrom(random, size), CHUNK);

/** The paths of all files below a folder. */
export const filesBelow = (folder: string): string[] => (!existsSync(folder) ? []
  : readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile()).map(({ parentPath, name }) => join(parentPath, name)).sort());

/** Runs a command in this process. Returns its exit code and all that it has printed. */
export async function oxbow(...args: readonly string[]): Promise<{ code: number; out: string }> {
  const lines: unknown[] = [];
  const spies = (['log', 'error'] as const).map((name) =>
    vi.spyOn(console, name).mockImplementation((line) => void lines.push(line)));
  try {
    await main(['node', 'oxbow', ...args]);
    return { code: Number(process.exitCode ?? 0), out: lines.join('\n') };
  } finally {
    process.exitCode = undefined;
    for (const spy of spies) spy.mockRestore();
  }
}

/** Runs a command that must end with this code. */
export async function ends(code: number, ...args: readonly string[]): Promise<string> {
  const ended = await oxbow(...args);
  expect(ended.code, ended.out).toBe(code);
  return ended.out;
}

/** Everything ends with the test. */
export function newSite() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-files-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const path = (name: string): string => join(folder, name);
  writeFileSync(path('token'), TOKEN);

  async function serve(options: Partial<ServerOptions>) {
    const events: string[] = [];
    const server = createServer({
      app: { ...plainApp, files: { chunkBytes: CHUNK } }, port: 0, auth: { devAuth: true },
      adminToken: TOKEN, logger: { log: (_level, event) => void events.push(event) }, ...options,
    });
    onTestFinished(() => server.close());
    const { url } = await server.listen();

    async function member(space: string) {
      const client = await RawClient.connect({ url, replica: `r${randomBytes(4).toString('hex')}`, token: 'dev:ann' });
      onTestFinished(() => client.close());
      await client.open(space);
      const write = (id: string, text: string) => client.commit(space, 'put', { id, text });
      const files = new FileClient(url, await ticketOf(client, space));
      /** Uploads a new file, and names it in the row `id`. */
      async function add(id: string, size?: number): Promise<CutFile> {
        const file = newFile(size);
        await files.upload(file);
        await write(id, `see ${file.id}`);
        return file;
      }
      return { files, write, add };
    }
    const door = ['--url', url.replace('ws', 'http'), '--admin-token-file', path('token')];
    return { server, url, door, events, member };
  }
  return { path, serve };
}
