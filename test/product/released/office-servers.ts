/** What tests and `npm run fixtures` need for servers with office-app.ts. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import type { ServerOptions } from '../../../packages/server/src/index.js';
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
  runProgram('sqlite-device.ts', step, database, url);

/** Runs a program of this folder, and returns its output. */
export async function runProgram(name: string, ...args: readonly string[]): Promise<string> {
  const program = join(import.meta.dirname, name);
  const flags = ['--no-warnings', '--conditions=oxbow-source', '--import', 'tsx'];
  return (await promisify(execFile)(process.execPath, [...flags, program, ...args], { timeout: 120_000 })).stdout;
}
