/**
 * Runs containers of an image without a container engine. Each one has its own host name, network
 * and processes (Bubblewrap, `Hosts`), a read-only root, and no privileges. So the paths, names and
 * ports of the files in deploy/ stay as they are. This needs root.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, chownSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { connect, createServer } from 'node:net';
import { dirname, join } from 'node:path';
import { pipeline } from 'node:stream';
import { onTestFinished } from 'vitest';
import { freePort, PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { Hosts } from '../cluster/hosts.js';
import type { Image } from './image.js';

export interface Mount {
  readonly from: string;
  readonly to: string;
  readonly isWritable?: boolean;
}

export interface ContainerSpec {
  /** Its host name, and more names by which the others find it. */
  readonly names: readonly string[];
  readonly env: Readonly<Record<string, string>>;
  readonly mounts: readonly Mount[];
  /** Default: the entry point and the command of the image. */
  readonly command?: readonly string[];
}

export interface Ending {
  readonly code: number | null;
  readonly output: string;
}

/** The address of this process among the hosts. */
const HOME = -9;
/** Bubblewrap's `--die-with-parent` does not reach a program that runs as another user. */
const END_WITH_PARENT = ['setpriv', '--pdeathsig', 'KILL', 'unshare', '--pid', '--mount-proc', '--kill-child'];

/** The containers of one test. They end with the test. */
export class Site {
  readonly #image: Image;
  readonly #folder: string;
  readonly #hosts: Hosts;
  readonly #started: Running[] = [];
  readonly #names = new Map<number, readonly string[]>();
  #databasePort: number | undefined;

  constructor(image: Image, folder: string, count: number) {
    this.#image = image;
    this.#folder = folder;
    this.#hosts = Hosts.start(count);
    onTestFinished(async ({ task }) => {
      const endings = await Promise.all(this.#started.map((running) => running.end('SIGKILL')));
      this.#hosts.stop();
      if (task.result?.state !== 'fail') return;
      for (const { output } of endings) process.stderr.write(`${output.slice(-3_000)}\n`);
    });
  }

  address(host: number): string {
    return this.#hosts.address(host);
  }

  /** An empty folder that belongs to the user of the image. */
  volume(): string {
    const path = mkdtempSync(join(this.#folder, 'volume-'));
    chownSync(path, 1000, 1000);
    return path;
  }

  /** Starts PostgreSQL under this host name. The port 5432 in variables is mapped to its port. */
  async startDatabase(name: string, password: string): Promise<void> {
    const database = await PostgresServer.start({ password });
    const relay = createServer((near) => {
      // A container that is killed cuts its connections.
      pipeline(near, connect(database.port, '127.0.0.1'), near, () => undefined);
    });
    onTestFinished(async () => {
      relay.close();
      await database.close();
    });
    this.#databasePort = await freePort();
    await once(relay.listen(this.#databasePort, this.#hosts.address(HOME)), 'listening');
    this.#names.set(HOME, [name]);
  }

  startAll(specs: readonly ContainerSpec[]): Container[] {
    for (const [host, { names }] of specs.entries()) this.#names.set(host, names);
    return specs.map((spec, host) =>
      new Container(spec, this.#hosts.address(host), (other) => this.#run(host, other)));
  }

  #run(host: number, { names: [name = ''], env, mounts, command }: ContainerSpec): Running {
    const { root, config, mounts: system } = this.#image;
    const [user = '', group = ''] = config.User.split(':');
    // The database of `startDatabase` has no certificate.
    const variables = [...config.Env, 'PGSSLMODE=disable', ...Object.entries(env).map((entry) => entry.join('='))]
      .map((variable) => variable.replace(':5432/', `:${this.#databasePort}/`));
    const all: Mount[] = [
      ...Object.entries(system).map(([to, from]) => ({ from, to })),
      { from: this.#hostsFile(), to: '/etc/hosts' }, ...mounts,
    ];
    const running = new Running([
      ...this.#hosts.prefix(host), ...END_WITH_PARENT, 'bwrap', '--unshare-pid', '--as-pid-1',
      '--unshare-uts', '--hostname', name, '--bind', root, '/', '--proc', '/proc', '--dev', '/dev',
      // Without `--dir`, only root could enter the folders that lead to a mount.
      ...all.flatMap(({ from, to, isWritable = false }) =>
        ['--dir', dirname(to), isWritable ? '--bind' : '--ro-bind', from, to]),
      '--remount-ro', '/', '--chdir', config.WorkingDir,
      'setpriv', '--reuid', user, '--regid', group, '--clear-groups',
      'env', '-i', ...variables, ...command ?? [...config.Entrypoint, ...config.Cmd],
    ]);
    this.#started.push(running);
    return running;
  }

  #hostsFile(): string {
    const path = join(this.volume(), 'hosts');
    const lines = [...this.#names].map(([host, names]) => `${this.#hosts.address(host)} ${names.join(' ')}\n`);
    writeFileSync(path, `127.0.0.1 localhost\n${lines.join('')}`);
    chmodSync(path, 0o644);
    return path;
  }
}

export class Container {
  readonly #spec: ContainerSpec;
  readonly #run: (spec: ContainerSpec) => Running;
  #main: Running;

  constructor(spec: ContainerSpec, readonly address: string, run: (spec: ContainerSpec) => Running) {
    this.#spec = spec;
    this.#run = run;
    this.#main = run(spec);
  }

  /** Runs another command on the same host, as `docker exec` does. */
  exec(command: readonly string[], spec: ContainerSpec = this.#spec): Promise<Ending> {
    return this.#run({ ...spec, command }).ended;
  }

  stop(): Promise<Ending> {
    return this.#main.end('SIGTERM');
  }

  startAgain(): void {
    this.#main = this.#run(this.#spec);
  }
}

class Running {
  readonly ended: Promise<Ending>;
  readonly #child: ChildProcess;

  constructor([program = '', ...args]: readonly string[]) {
    const child = spawn(program, args, { stdio: ['ignore', 'pipe', 'pipe'] });
    let output = '';
    for (const stream of [child.stdout, child.stderr]) stream.on('data', (text: Buffer) => (output += text.toString()));
    this.#child = child;
    this.ended = new Promise((resolve) => child.once('close', (code) => resolve({ code, output })));
  }

  /** SIGTERM goes past `unshare` and Bubblewrap, to the process with the id 1 in the container. */
  end(signal: 'SIGTERM' | 'SIGKILL'): Promise<Ending> {
    const { pid, exitCode } = this.#child;
    if (signal === 'SIGKILL') this.#child.kill(signal);
    else if (exitCode === null && pid !== undefined) process.kill(childOf(childOf(pid)), signal);
    return this.ended;
  }
}

const childOf = (pid: number): number =>
  Number.parseInt(readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8'), 10);
