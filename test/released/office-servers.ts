/** What tests and `npm run fixtures` need for servers with office-app.ts. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findNode24 } from '../../scripts/node-24.mjs';
import type { ServerOptions } from '../../packages/server/src/index.js';
import { office } from './office-app.js';

/** Only the backend has rights of its own to the site. For all other users, its rows decide. */
export const OFFICE_SERVER: Pick<ServerOptions, 'app' | 'auth'> = {
  app: office,
  auth: {
    authorize: (user = '') =>
      ({ user, spaces: user === 'backend' ? { '*': 'all' } : { '{*': 'ask', 'jobs/*': 'w' } }),
  },
};

export const runSqliteDevice = (step: 'leave' | 'send', database: string, url = ''): Promise<string> =>
  runOnNode24('sqlite-device.ts', step, database, url);

/** Runs a program of this folder under Node 24, which has `node:sqlite`. Returns its output. */
export async function runOnNode24(name: string, ...args: readonly string[]): Promise<string> {
  const node = findNode24();
  if (node === undefined) throw new Error('Install Node 24, or set OXBOW_NODE_24 to its path.');
  const program = join(import.meta.dirname, name);
  const flags = ['--no-warnings', '--conditions=oxbow-source', '--import', 'tsx'];
  return (await promisify(execFile)(node, [...flags, program, ...args], { timeout: 120_000 })).stdout;
}
