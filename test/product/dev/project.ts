/** A developer's project in a folder of its own, with an app that the tests edit. */
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import type { AddressInfo } from 'node:net';
import { dirname, join } from 'node:path';
import { oxbow, type OxbowPluginOptions } from '@oxbow/server/vite';
import { createLogger, createServer, type InlineConfig } from 'vite';
import { expect, onTestFinished } from 'vitest';
import { cutFile, FileClient, refusalOf, ticketOf } from '../../../packages/server/src/drivers/testing/file-client.js';
import { RawClient } from '../../../packages/server/src/drivers/testing/raw-client.js';
import { bytesFrom, randomFor } from '../../chance.js';

const random = randomFor('project');

interface AppParts {
  readonly version?: number;
  /** More options of the app. */
  readonly options?: string;
  /** More fields of the schema of a note. */
  readonly fields?: string;
  /** More options of the table of notes. */
  readonly table?: string;
  readonly tables?: string;
  /** The names of the mutations. Each one writes a note. */
  readonly names?: readonly string[];
}

export const appSource = (
  { version = 1, options = '', fields = '', table = '', tables = '', names = ['add'] }: AppParts = {},
): string => `import { defineApp, mutation, table } from '@oxbow/sdk';
import { query } from '@oxbow/sdk/queries';
import * as z from 'zod';
import { mark } from './mark';

const Note = z.object({ id: z.string(), text: z.string(), ${fields} });
const write = () => mutation({
  args: z.object({ id: z.string() }),
  apply: (tx, { id }: { id: string }) => tx.note.put({ id, text: mark }),
});
export default defineApp({
  name: 'notes', version: ${version}, files: {}, ${options}
  tables: { note: table({ schema: Note, key: 'id', ${table} }), ${tables} },
  mutations: { ${names.map((name) => `${name}: write()`).join(', ')} },
  queries: { mark: query({ description: 'The mark.', run: () => [mark] }) },
});
`;

/** A backend that writes a note with this id when it starts, and another when it ends. */
export const backendSource = (id: string): string => `import { memory, openReplica, server } from '@oxbow/sdk/node';
import { once } from 'node:events';
import app from './app';
import { mark } from './mark';

export default async ({ url, token, signal }) => {
  const aborted = once(signal, 'abort');
  const replica = await openReplica({ app, user: 'backend', storage: memory(), sync: [server(url, { token })] });
  const note = (id) => replica.transact(['home'], { id }, (tx) => tx.in('home').note.put({ id, text: mark }));
  await note('${id} starts with ' + mark);
  await aborted;
  await note('${id} ends with ' + mark);
  await replica.close();
};
`;

export const markSource = (mark: string): string => `export const mark: string = '${mark}';\n`;

export function newProject() {
  const scratch = join(import.meta.dirname, '../../../.tmp');
  mkdirSync(scratch, { recursive: true });
  const root = mkdtempSync(join(scratch, 'dev-'));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  const save = (name: string, text: string): void => {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), text);
  };
  save('app.ts', appSource());
  save('mark.ts', markSource('first'));
  return { root, save };
}

/** Makes a dev server with the plugin. `printed` gets each message for the terminal. */
export async function newVite(
  root: string, options: Partial<OxbowPluginOptions> = {}, config: InlineConfig = {},
) {
  const printed: string[] = [];
  const print = (text: string): void => void printed.push(text);
  const plugin = oxbow({ app: 'app.ts', ...options });
  const vite = await createServer({
    root, configFile: false, cacheDir: join(root, 'node_modules/.vite'), plugins: [plugin],
    customLogger: { ...createLogger(), info: print, warn: print, error: print },
    optimizeDeps: { noDiscovery: true },
    ...config,
    server: { host: '127.0.0.1', port: 0, ...config.server },
  });
  onTestFinished(() => vite.close());
  return { vite, plugin, printed };
}

export async function startVite(...parts: Parameters<typeof newVite>) {
  const { vite, plugin, printed } = await newVite(...parts);
  await vite.listen();
  // reason: Vite listens on a TCP port.
  const { port } = vite.httpServer?.address() as AddressInfo;
  return { vite, plugin, printed, page: `http://127.0.0.1:${port}`, sync: `ws://127.0.0.1:${port}/sync` };
}

/** Sends a file of two chunks through a dev server, and gets it back. */
export async function mustPassFiles(url: string): Promise<void> {
  const link = await RawClient.connect({ url, app: 'notes', replica: 'files', token: 'dev:ann' });
  onTestFinished(() => link.close());
  await link.open('home');
  const client = new FileClient(url, await ticketOf(link, 'home'));
  const file = cutFile(bytesFrom(random, 2 ** 20 + 1));
  await client.upload(file);
  expect((await client.download(file.id)).equals(file.bytes)).toBe(true);
  const forged = new FileClient(url, { ...client.ticket, key: 'wrong' });
  expect(await refusalOf(forged.post(file.id, 0, file.chunks[0]))).toBe('401 ticket-invalid');
}

/** Asks for the mark over HTTP, on a connection that `fetch` keeps between calls. */
export async function askMark(url: string): Promise<unknown> {
  const response = await fetch(`${url.replace(/^ws/, 'http')}/query/mark`, {
    method: 'POST', body: '{"spaces":["home"]}', headers: { authorization: 'Bearer dev:ann', 'content-type': 'application/json' },
  });
  return response.json();
}
