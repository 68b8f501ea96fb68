/**
 * Runs the command `oxbow serve` again and again on one data directory and one port, with other
 * flags each time. Its clients stay connected, or connect again.
 */
import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { freePorts } from '../../shared/bench/free-ports.js';
import { bundledApp } from './bundled-app.js';
import { app } from './list-app.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const run = promisify(execFile);
const PATIENCE_MS = 60_000;
const TOKEN = 'a-token-for-operators-of-this-test';

export interface LogLine {
  readonly event: string;
  readonly level: string;
  readonly process?: string;
  readonly name?: string;
  readonly pid?: number;
  readonly reason?: string;
}

export interface Client {
  /** Writes the value in every space. */
  append(value: string): Promise<void>;
  /** The values of all spaces. There is one text if all spaces have the same values. */
  values(): readonly string[];
}

export class Served {
  readonly folder: string;
  readonly data: string;
  readonly #app: string;
  readonly #port: number;
  readonly #replicas: Replica<typeof app>[] = [];
  #child: ChildProcess | undefined;
  /** The log since the last start. */
  log: LogLine[] = [];
  errors = '';

  private constructor(folder: string, appFile: string, port: number) {
    this.folder = folder;
    this.data = join(folder, 'data');
    this.#app = appFile;
    this.#port = port;
  }

  /** `build`: builds the app into the folder, and returns the path of its module. */
  static async prepare(build = bundledApp): Promise<Served> {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-served-'));
    writeFileSync(join(folder, 'token'), TOKEN);
    const [port = 0] = await freePorts(1);
    return new Served(folder, await build(folder), port);
  }

  start(...flags: readonly string[]): void {
    const child = spawn(process.execPath, [
      'packages/server/bin/oxbow.js', 'serve', '--app', this.#app, '--data', this.data,
      '--port', String(this.#port), '--dev-auth', '--admin-token-file', join(this.folder, 'token'), ...flags,
    ], { cwd: root, stdio: ['ignore', 'pipe', 'pipe'] });
    const log: LogLine[] = [];
    [this.#child, this.log, this.errors] = [child, log, ''];
    let rest = '';
    child.stdout.on('data', (text: Buffer) => {
      const lines = (rest + text.toString()).split('\n');
      rest = lines.pop() ?? '';
      // reason: each line of the log is a JSON object with an event.
      log.push(...lines.map((line) => JSON.parse(line) as LogLine));
    });
    child.stderr.on('data', (text: Buffer) => (this.errors += text.toString()));
  }

  /** Resolves with the exit code when the command has ended. */
  async ended(): Promise<number | null> {
    const child = this.#child;
    if (child === undefined || child.exitCode !== null || child.signalCode !== null) return child?.exitCode ?? null;
    const [code] = await once(child, 'exit') as [number | null];
    return code;
  }

  stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<number | null> {
    const ended = this.ended();
    this.#child?.kill(signal);
    return ended;
  }

  /** Runs another command of `oxbow`. Returns what it has printed. Throws if it fails. */
  async command(...args: readonly string[]): Promise<string> {
    const { stdout } = await run(process.execPath, ['packages/server/bin/oxbow.js', ...args], { cwd: root });
    return stdout;
  }

  /** Where clients connect. */
  get url(): string {
    return `ws://127.0.0.1:${this.#port}/sync`;
  }

  /** The flags with which a command reaches the server. */
  get door(): readonly string[] {
    return ['--url', `http://127.0.0.1:${this.#port}`, '--admin-token-file', join(this.folder, 'token')];
  }

  /** The id of the process that was started last for this node. */
  pidOf(name: string): number {
    const started = this.log.findLast((line) => line.event === 'process-started' && line.name === name);
    if (started?.pid === undefined) throw new Error(`'${name}' was not started`);
    return started.pid;
  }

  /** The answer to an HTTP request of an operator. Empty: the server cannot be reached. */
  get(path: string): Promise<string> {
    const headers = { authorization: `Bearer ${TOKEN}` };
    return fetch(`http://127.0.0.1:${this.#port}${path}`, { headers }).then((answer) => answer.text()).catch(() => '');
  }

  /** The value of a metric in each process. If there is one process, it has no name here. */
  async metric(name: string): Promise<ReadonlyMap<string, number>> {
    const values = (await this.get('/metrics')).matchAll(new RegExp(`^${name}(?:\\{process="([^"]+)"\\})? (\\S+)`, 'gm'));
    return new Map([...values].map(([, process = '', value]) => [process, Number(value)]));
  }

  async client(name: string, spaceNames: readonly string[]): Promise<Client> {
    const replica = await openReplica({
      app, storage: memory(), sync: [server(this.url, { token: `dev:${name}` })],
      onReport: () => undefined,
    });
    this.#replicas.push(replica);
    const spaces = await Promise.all(spaceNames.map((space) => replica.open(space)));
    return {
      append: async (value) => {
        const sent = spaces.map((space) => space.mutate.append({ id: 'x', value }).until('decided'));
        const refused = (await Promise.all(sent)).find(({ kind }) => kind !== 'applied');
        if (refused !== undefined) throw new Error(`'${value}' ended as ${refused.kind}`);
      },
      values: () => [...new Set(spaces.map((space) =>
        (space.query((tx) => tx.list.get('x')?.values, { view: 'committed' }) ?? []).join(' ')))],
    };
  }

  async until(what: string, isTrue: () => boolean | Promise<boolean>): Promise<void> {
    const deadline = Date.now() + PATIENCE_MS;
    while (!(await isTrue())) {
      if (Date.now() > deadline) {
        const log = this.log.slice(-60).map((line) => JSON.stringify(line)).join('\n');
        throw new Error(`not within ${PATIENCE_MS} ms: ${what}\n${this.errors}\n${log}`);
      }
      await sleep(50);
    }
  }

  /** Kills the server, closes the clients and deletes the data. */
  async end(): Promise<void> {
    await this.stop('SIGKILL');
    await Promise.all(this.#replicas.map((replica) => replica.close({ discard: true })));
    rmSync(this.folder, { recursive: true, force: true });
  }
}
