/** The files that the guide for moving an app and its examples print, and a server for them. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { workspaceRights } from '@oxbow/sdk/workspaces';
import { createServer } from '@oxbow/server';
import { onTestFinished } from 'vitest';
import { root } from './examples.js';

export const read = (page: string): string => readFileSync(join(root, 'docs', page), 'utf8');

/** Writes the files into a new folder within `parent`, from which they find their packages. */
export function writeExamples(parent: string): string {
  mkdirSync(parent, { recursive: true });
  const folder = mkdtempSync(join(parent, 'project-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const pages = read('start/moving.md') + read('examples/moving.md');
  for (const [, name = '', code = ''] of pages.matchAll(/```\w+\n(?:\/\/|--) ([\w.-]+)\n([^]*?)```/g)) {
    writeFileSync(join(folder, name), code);
  }
  return folder;
}

/** A token is the name of its user. The operators' token is in the file `admin-token`. */
export async function serve(folder: string, app: Parameters<typeof createServer>[0]['app']) {
  const adminToken = 'a'.repeat(32);
  writeFileSync(join(folder, 'admin-token'), adminToken, { mode: 0o600 });
  const server = createServer({
    app, data: join(folder, 'data'), port: 0, adminToken, logger: { log: () => undefined },
    auth: { authorize: (user = '') => ({ user, spaces: workspaceRights(user) }) },
  });
  onTestFinished(() => server.close());
  const { url } = await server.listen();
  return { url, adminTokenFile: join(folder, 'admin-token'), close: () => server.close() };
}
