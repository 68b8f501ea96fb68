/** Runs the `oxbow` command, which backs up and restores the rows and the uploaded files. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { ADMIN_TOKEN_FILE, ADMIN_URL_FILE } from '../data-folder.ts';
import { ADMIN_TOKEN, DATA } from '../settings.ts';

const PACKAGE = createRequire(import.meta.url).resolve('@oxbow/server/package.json');
const PROGRAM = join(PACKAGE, '../bin/oxbow.js');
/** The command has done its work, but some rows or files are missing or damaged. */
const EXIT_DAMAGED = 2;

interface Options {
  variables?: Record<string, string>;
  /** Shows only warnings and errors. */
  isQuiet?: boolean;
}

export async function oxbow(args: string[], options: Options = {}): Promise<'whole' | 'damaged'> {
  // Variables that are meant for another Oxbow server must not redirect this command.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('OXBOW_'));
  const child = spawn(process.execPath, [PROGRAM, ...args], {
    env: { ...Object.fromEntries(inherited), ...options.variables },
    stdio: ['inherit', options.isQuiet ? 'ignore' : 'inherit', 'inherit'],
  });
  const [status, signal] = await once(child, 'exit');
  if (status === 0) return 'whole';
  if (status === EXIT_DAMAGED) return 'damaged';
  throw new Error(signal ? `\`oxbow\` was ended by ${signal}.` : 'The cause is printed above.');
}

/** The variables with which the command reaches the running app. */
export function adminVariables(): Record<string, string> {
  const urlFile = join(DATA, ADMIN_URL_FILE);
  if (!existsSync(urlFile)) {
    throw new Error(`This needs \`npm start\` to be running, but there is no ${urlFile}.`);
  }
  return {
    OXBOW_URL: readFileSync(urlFile, 'utf8'),
    OXBOW_ADMIN_TOKEN_FILE: ADMIN_TOKEN ? 'env:ADMIN_TOKEN' : join(DATA, ADMIN_TOKEN_FILE),
  };
}
