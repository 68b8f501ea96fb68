/**
 * A temporary folder, and the programs that run in it. Neither outlives this process, even if it is
 * killed with SIGKILL: a shell waits for the end of a pipe from this process, and then cleans up.
 * PostgreSQL and PgBouncer refuse to run as root, so root runs the programs as `nobody`.
 */
import { execFile, execFileSync, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  chownSync, closeSync, mkdtempSync, openSync, readFileSync, writeFileSync,
} from 'node:fs';
import { Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { findProgram } from '../../../../../../scripts/programs.mjs';

const idOfNobody = (flag: string): number => Number(execFileSync('id', [flag, 'nobody']));
const nobody = process.getuid?.() === 0 ? { uid: idOfNobody('-u'), gid: idOfNobody('-g') } : undefined;

/** The signal goes to the process group, because the id of a process that has ended is reused. */
const RUN_UNTIL_PIPE_ENDS =
  'exec 3<&0; (read -r _ <&3; kill -s CONT 0; kill -s "$0" 0) & exec "$@" 3<&- </dev/null';
/** Programs that are still ending may write more files. */
const REMOVE_WHEN_PIPE_ENDS =
  'read -r _ || sleep 2; for _ in 1 2 3 4 5; do rm -rf "$0" && exit; sleep 2; done; exit 1';
const START_MS_MAX = 90_000;

export function programPath(name: string): string {
  const path = findProgram(name);
  if (path === undefined) throw new Error(`The program ${name} is not installed.`);
  return path;
}

export class PrivateFolder {
  readonly path = mkdtempSync(join(tmpdir(), 'oxbow-pg-'));
  readonly #remover = spawn('sh', ['-c', REMOVE_WHEN_PIPE_ENDS, this.path], {
    detached: true, stdio: ['pipe', 'ignore', 'ignore'],
  });
  readonly #user: typeof nobody;
  readonly #options;
  readonly #bin: string | undefined;

  /**
   * `keepsUser`: root runs the programs itself. `bin`: the folder of the programs, if not the usual
   * one.
   */
  constructor({ keepsUser = false, bin }: { keepsUser?: boolean; bin?: string | undefined } = {}) {
    this.#bin = bin;
    const user = keepsUser ? undefined : nobody;
    this.#user = user;
    // Variables such as PGHOST must not lead the programs to another server.
    this.#options = {
      ...user, cwd: this.path, env: { PATH: process.env['PATH'], HOME: this.path, LC_ALL: 'C' },
    };
    if (user !== undefined) chownSync(this.path, user.uid, user.gid);
    letProcessEnd(this.#remover);
  }

  /** Returns the path of the file. */
  write(name: string, text: string): string {
    const path = join(this.path, name);
    writeFileSync(path, text, { mode: 0o600 });
    if (this.#user !== undefined) chownSync(path, this.#user.uid, this.#user.gid);
    return path;
  }

  /** Hands a folder with all that it contains to the user who runs the programs. */
  async own(path: string): Promise<void> {
    const user = this.#user;
    if (user !== undefined) await run('chown', ['-R', `${user.uid}:${user.gid}`, path]);
  }

  /** Runs a program to its end, and returns its output. */
  async run(program: string, args: readonly string[]): Promise<string> {
    return (await run(this.#pathOf(program), args, this.#options)).stdout;
  }

  /** Starts a server. It gets `lastSignal` when this process ends. */
  start(program: string, args: readonly string[], lastSignal: 'QUIT' | 'TERM' | 'KILL'): Daemon {
    const logFile = join(this.path, `${program}.log`);
    const log = openSync(logFile, 'a');
    const command = ['-c', RUN_UNTIL_PIPE_ENDS, lastSignal, this.#pathOf(program), ...args];
    const child = spawn('sh', command, {
      ...this.#options, detached: true, stdio: ['pipe', log, log],
    });
    closeSync(log);
    letProcessEnd(child);
    return new Daemon(child, logFile);
  }

  async remove(): Promise<void> {
    if (this.#remover.exitCode !== null) return;
    this.#remover.ref();
    this.#remover.stdin.end('\n');
    const [code] = await once(this.#remover, 'exit');
    if (code !== 0) throw new Error(`Cannot remove ${this.path}.`);
  }

  #pathOf(program: string): string {
    return this.#bin === undefined ? programPath(program) : join(this.#bin, program);
  }
}

export class Daemon {
  readonly #child: ChildProcess;
  readonly #logFile: string;

  constructor(child: ChildProcess, logFile: string) {
    this.#child = child;
    this.#logFile = logFile;
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  get log(): string {
    return readFileSync(this.#logFile, 'utf8');
  }

  /** Repeats `attempt` until it succeeds. Fails with the log if the program ends before. */
  async until<T>(attempt: () => Promise<T>): Promise<T> {
    const deadline = Date.now() + START_MS_MAX;
    for (;;) {
      try {
        return await attempt();
      } catch (cause) {
        if (!this.isRunning || Date.now() > deadline) {
          const name = basename(this.#logFile, '.log');
          throw new Error(`${name} did not get ready:\n${this.log.slice(-4_000)}`, { cause });
        }
      }
      await sleep(25);
    }
  }

  async end(signal: NodeJS.Signals): Promise<void> {
    if (!this.isRunning) return;
    this.#child.ref();
    this.#child.kill(signal);
    await once(this.#child, 'exit');
  }
}

export const run = promisify(execFile);

function letProcessEnd(child: ChildProcess): void {
  child.unref();
  if (child.stdin instanceof Socket) child.stdin.unref();
}
