/**
 * Runs the `oxbow` command as a separate process, so that tests can kill it. The command and the
 * app of the tests are bundled separately. So they start fast, and the app has its own copy of the
 * SDK, like the bundled app of a user.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';

/**
 * The command finds its files relative to its own folder. So this folder must be as deep in the
 * package as `dist/command`.
 */
const FOLDER = fileURLToPath(new URL('../../../.tmp/cli', import.meta.url));
const SCRIPT = join(FOLDER, 'run-cli.mjs');
/** The app is outside of the package, like the app of a user. */
const APP = fileURLToPath(new URL('../../../../../.tmp/test-app.mjs', import.meta.url));

const bundled = Promise.all([
  bundle(new URL('run-cli.ts', import.meta.url), SCRIPT),
  bundle(new URL('../../store/lmdb/state-worker.ts', import.meta.url), join(FOLDER, 'state-worker.js')),
  bundle(new URL('../../drivers/testing/test-app.ts', import.meta.url), APP),
]);

export interface ServerProcess {
  readonly url: string;
  readonly pid: number;
  /** All lines of its log. */
  readonly logged: readonly { readonly event: string }[];
  hasEnded(): boolean;
  /** Sends the signal and waits for the end. Returns the exit code, or null after a kill. */
  end(signal: 'SIGKILL' | 'SIGTERM'): Promise<number | null>;
  signal(signal: NodeJS.Signals): void;
}

export interface Surroundings {
  readonly env?: Readonly<Record<string, string>>;
  /** The limit of open files, as for `ulimit -n`. */
  readonly openFilesMax?: number;
}

/**
 * Starts `oxbow` with these arguments. `output`: where its standard output goes, as a file
 * descriptor or a pipe.
 */
async function spawnCommand(
  args: readonly string[], output: number | 'pipe' = 'pipe',
  { env = {}, openFilesMax }: Surroundings = {},
): Promise<ChildProcess> {
  await bundled;
  const command = [process.execPath, SCRIPT, ...args];
  const limited = ['sh', '-c', `ulimit -n ${openFilesMax}; exec "$0" "$@"`, ...command];
  const [program = '', ...rest] = openFilesMax === undefined ? command : limited;
  return spawn(program, rest, { stdio: ['ignore', output, 'pipe'], env: { ...process.env, ...env } });
}

/** The command line of `oxbow serve` with the test app, for a shell. */
export async function serveCommand(data: string): Promise<string> {
  await bundled;
  return [process.execPath, SCRIPT, 'serve', '--app', APP, '--data', data, '--port', '0', '--dev-auth']
    .map((word) => `'${word}'`).join(' ');
}

/**
 * Starts `oxbow serve` with the test app on any free port. Its log goes to the file descriptor
 * `output`.
 */
export const serveInto = (output: number, data: string): Promise<ChildProcess> =>
  spawnCommand(['serve', '--app', APP, '--data', data, '--port', '0', '--dev-auth'], output);

/** Replaces the file in one step, because the process of another test file may be loading it. */
async function bundle(entry: URL, outfile: string): Promise<void> {
  const { outputFiles } = await build({
    entryPoints: [fileURLToPath(entry)],
    outfile,
    write: false,
    bundle: true,
    platform: 'node',
    format: 'esm',
    conditions: ['oxbow-source'],
    external: ['lmdb', 'ws', 'pino', 'prom-client', 'jose', 'commander'],
  });
  for (const { path, contents } of outputFiles) {
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(`${path}.${process.pid}`, contents);
    renameSync(`${path}.${process.pid}`, path);
  }
}

/** Runs a command to its end. */
export async function runCommand(
  args: readonly string[],
): Promise<{ code: number | null; out: string; err: string }> {
  const child = await spawnCommand(args);
  const texts = { out: '', err: '' };
  child.stdout?.on('data', (text: Buffer) => (texts.out += text.toString()));
  child.stderr?.on('data', (text: Buffer) => (texts.err += text.toString()));
  const [code] = (await once(child, 'close')) as [number | null];
  return { code, ...texts };
}

/** Starts `oxbow serve` with the test app on any free port. Resolves when it listens. */
export async function startServer(
  data: string,
  auth: readonly string[] = ['--dev-auth'],
  surroundings: Surroundings = {},
): Promise<ServerProcess> {
  const args = ['serve', '--app', APP, '--data', data, '--port', '0', ...auth];
  const child = await spawnCommand(args, 'pipe', surroundings);
  let complaints = '';
  const logged: { event: string; url?: string }[] = [];
  child.stderr?.on('data', (text: Buffer) => (complaints += text.toString()));
  const url = await new Promise<string>((resolve, reject) => {
    child.once('exit', () => reject(new Error(`the server did not start: ${complaints}`)));
    if (child.stdout === null) throw new Error('no output');
    createInterface({ input: child.stdout }).on('line', (line) => {
      const entry = JSON.parse(line) as { event: string; url?: string };
      logged.push(entry);
      if (entry.event === 'listening') resolve(entry.url ?? '');
    });
  });
  return {
    url,
    pid: child.pid ?? 0,
    logged,
    signal: (signal) => void child.kill(signal),
    hasEnded: () => child.exitCode !== null || child.signalCode !== null,
    async end(signal) {
      const ended = once(child, 'exit') as Promise<[number | null]>;
      child.kill(signal);
      return (await ended)[0];
    },
  };
}
