/**
 * A program that a test starts, such as a browser. It ends with the test, even if the test is
 * killed.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { poll } from './tab.js';

/**
 * On Linux, this command starts the program so that the system kills it when the test's process
 * ends, for whatever reason.
 */
const TIED = process.platform === 'linux' ? ['setpriv', '--pdeathsig', 'KILL'] : [];

export class OwnProcess {
  readonly #child: ChildProcess;
  #printed = '';

  constructor(command: readonly string[], environment: NodeJS.ProcessEnv = {}) {
    const [program = '', ...args] = [...TIED, ...command];
    this.#child = spawn(program, args, {
      env: { ...process.env, ...environment }, stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (part: Buffer) => {
        this.#printed = (this.#printed + part.toString()).slice(-10_000);
      });
    }
  }

  /**
   * Waits until the program has printed something that matches. Returns the first group of the
   * match.
   */
  async says(pattern: RegExp): Promise<string> {
    let found: string | undefined;
    await poll(async () => {
      this.mustRun();
      found = pattern.exec(this.#printed)?.[1];
      return found !== undefined;
    }, () => `${pattern} did not come, but:\n${this.#printed}`);
    return found ?? '';
  }

  /** Throws if the program has ended. The error contains its output. */
  mustRun(): void {
    if (this.#hasEnded) throw new Error(`${this.#child.spawnfile} has ended:\n${this.#printed}`);
  }

  async kill(): Promise<void> {
    if (this.#hasEnded) return;
    const ended = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await ended;
  }

  get #hasEnded(): boolean {
    return this.#child.exitCode !== null || this.#child.signalCode !== null;
  }
}
