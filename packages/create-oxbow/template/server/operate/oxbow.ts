/** Runs the `oxbow` command, which does most of the work of this folder. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { ACCOUNTS, ADMIN_TOKEN_FILE, ADMIN_URL_FILE, SECRET_FILE } from '../data-folder.ts';
import { ADMIN_TOKEN, BACKUPS, DATA } from '../settings.ts';

const PACKAGE = createRequire(import.meta.url).resolve('@oxbow/server/package.json');
const PROGRAM = join(PACKAGE, '../bin/oxbow.js');
/** The command has done its work, but some rows or files are missing or damaged. */
const EXIT_DAMAGED = 2;

/** What a backup has besides the rows and the uploads. If you keep more files in DATA, add them. */
const OWN_FILES = [ACCOUNTS, SECRET_FILE, ADMIN_TOKEN_FILE];

/** A backup has the share links that were revoked after it, so a restore ends them all. */
const EMPTIED_TABLES = ['shareLink'];

/** The flags of `oxbow app`. The hook is this program, whose main.ts has the two steps. */
export const APP_FLAGS = [
  `--folder=${DATA}`,
  `--backups=${BACKUPS}`,
  `--identity=${SECRET_FILE}`,
  `--hook=${process.argv[1]}`,
  ...OWN_FILES.map((name) => `--include=${name}`),
  ...EMPTIED_TABLES.map((name) => `--empty-tables=${name}`),
];

export const TOKEN_SOURCE = ADMIN_TOKEN ? 'env:ADMIN_TOKEN' : join(DATA, ADMIN_TOKEN_FILE);

interface Options {
  variables?: Record<string, string>;
  /** Gets the standard output, which is then not shown. */
  onOutput?: (text: string) => void;
  /** Gets the warnings and errors, which are then not shown. */
  onErrors?: (text: string) => void;
}

export async function oxbow(args: string[], options: Options = {}): Promise<'whole' | 'damaged'> {
  const { variables, onOutput, onErrors } = options;
  // Variables that are meant for another Oxbow server must not redirect this command.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('OXBOW_'));
  const child = spawn(process.execPath, [PROGRAM, ...args], {
    env: { ...Object.fromEntries(inherited), ...variables },
    stdio: ['inherit', onOutput ? 'pipe' : 'inherit', onErrors ? 'pipe' : 'inherit'],
  });
  if (onOutput) child.stdout?.setEncoding('utf8').on('data', onOutput);
  if (onErrors) child.stderr?.setEncoding('utf8').on('data', onErrors);
  // If systemd ends a backup that hangs, this program has to stay and report that.
  const endChild = () => child.kill();
  process.on('SIGTERM', endChild);
  const [status, signal] = await once(child, 'close');
  process.off('SIGTERM', endChild);
  if (status === 0) return 'whole';
  if (status === EXIT_DAMAGED) return 'damaged';
  throw new Error(signal ? `\`oxbow\` was ended by ${signal}.` : 'The cause is printed above.');
}

export async function outputOf(args: string[], variables = {}): Promise<string> {
  let output = '';
  await oxbow(args, { variables, onOutput: (text) => (output += text) });
  return output;
}

/** The variables with which the command reaches the running app. */
export function adminVariables(): Record<string, string> {
  const urlFile = join(DATA, ADMIN_URL_FILE);
  if (!existsSync(urlFile)) {
    throw new Error(`This needs \`npm start\` to be running, but there is no ${urlFile}.`);
  }
  return { OXBOW_URL: readFileSync(urlFile, 'utf8'), OXBOW_ADMIN_TOKEN_FILE: TOKEN_SOURCE };
}
