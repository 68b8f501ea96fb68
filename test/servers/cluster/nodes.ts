/**
 * Runs a cluster of nodes as an operator does: each node is a process that runs the built package.
 * The nodes run on this machine, or each on a simulated host (hosts.ts), and share a new cluster
 * secret. Tests refer to the nodes by number, and can kill, stop and start them.
 */
import { spawn, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import { freePorts } from '../../shared/bench/free-ports.js';
import { INHERITED_FLAGS } from '../../v8-flags.js';
import type { Hosts } from './hosts.js';
import { LinkProxy } from './link-proxy.js';

export interface NodesOptions {
  /** The folder for all data of the cluster. Each node has its own folder inside it. */
  readonly folder: string;
  readonly app: string;
  /** The path of the program `oxbow` to run. Default: the one in the built package. */
  readonly command?: string;
  readonly count?: number;
  /** Starts the only node without the flags of a cluster. */
  readonly isAlone?: boolean;
  /** The URL of a database. The nodes then have no data of their own, and find each other there. */
  readonly engine?: string | undefined;
  /** The secret of a cluster whose data is in `folder` already. Default: a new one. */
  readonly secret?: string;
  /** How many of the nodes begin the cluster. The others are started by the test. Default: all. */
  readonly founders?: number;
  /** Options of Node.js itself, such as `--max-semi-space-size=128`. */
  readonly execArgv?: readonly string[];
  /** How long nodes may take to get ready. Default: 30 s. */
  readonly readyMs?: number;
  readonly logLevel?: string;
  /** More options for `oxbow serve`. */
  readonly flags?: readonly string[];
  /** The options for tokens. Default: `--dev-auth`. */
  readonly auth?: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** Puts a `LinkProxy` between every two nodes, so that a test can break the connection. */
  readonly isProxied?: boolean;
  /**
   * The simulated hosts. Each node runs on the host with its number. Without this, all nodes use
   * the loopback address.
   */
  readonly hosts?: Hosts;
}

const root = fileURLToPath(new URL('../../../', import.meta.url));
const READY_MS = 90_000;

export class Nodes {
  readonly #options: NodesOptions;
  readonly #clientPorts: readonly number[];
  readonly #peerPorts: readonly number[];
  readonly #processes = new Map<number, ChildProcess>();
  /** `#proxies[from][to]` carries the connections that node `from` opens to node `to`. */
  readonly #proxies: LinkProxy[][] = [];
  /** The last part of what each node has written to standard output and standard error. */
  readonly logs: string[] = [];

  private constructor(options: NodesOptions, ports: readonly number[]) {
    this.#options = options;
    this.#clientPorts = ports.slice(0, ports.length / 2);
    this.#peerPorts = ports.slice(ports.length / 2);
  }

  /** Resolves when every node is ready. */
  static async start(options: NodesOptions): Promise<Nodes> {
    const count = options.count ?? 3;
    const nodes = new Nodes(options, await freePorts(2 * count));
    mkdirSync(options.folder, { recursive: true });
    writeFileSync(nodes.#secretFile, options.secret ?? randomBytes(32).toString('hex'), { mode: 0o600 });
    if (options.isProxied === true) await nodes.#startProxies();
    for (const node of nodes.#founders) nodes.spawn(node);
    try {
      await nodes.ready();
    } catch (error) {
      await nodes.stop();
      throw error;
    }
    return nodes;
  }

  get numbers(): number[] {
    return [...this.#clientPorts.keys()];
  }

  get #founders(): number[] {
    return this.numbers.slice(0, this.#options.founders);
  }

  /** The address at which clients connect to this node. */
  url(node: number): string {
    return `ws://${this.#address(node)}:${this.#clientPorts[node] ?? 0}/sync`;
  }

  get urls(): string[] {
    return this.numbers.map((node) => this.url(node));
  }

  data(node: number): string {
    return join(this.#options.folder, nameOf(node));
  }

  get secretFile(): string {
    return this.#secretFile;
  }

  http(node: number, path: string): string {
    return `http://${this.#address(node)}:${this.#clientPorts[node] ?? 0}${path}`;
  }

  pid(node: number): number | undefined {
    return this.#processes.get(node)?.pid;
  }

  /** False if the node was not started, was killed, or has ended by itself. */
  isRunning(node: number): boolean {
    const child = this.#processes.get(node);
    return child?.exitCode === null && child.signalCode === null;
  }

  /** The proxies of all connections between this node and the others. */
  wires(node: number): LinkProxy[] {
    return this.#proxies.flatMap((row, from) =>
      row.filter((_, to) => from !== to && (from === node || to === node)));
  }

  /** Waits until every running node is the leader or knows the leader. */
  async ready(): Promise<void> {
    const deadline = Date.now() + (this.#options.readyMs ?? READY_MS);
    for (const node of this.#processes.keys()) {
      while (!(await this.isReady(node))) {
        if (Date.now() > deadline) {
          throw new Error(`node ${nameOf(node)} is not ready:\n${this.logs[node] ?? ''}`);
        }
        await sleep(50);
      }
    }
  }

  async isReady(node: number): Promise<boolean> {
    try {
      const answer = await fetch(this.http(node, '/readyz'), { signal: AbortSignal.timeout(1_000) });
      return answer.ok;
    } catch {
      // The node is frozen or does not listen.
      return false;
    }
  }

  /** What the node tells an operator. Undefined: it is down, or still starts. */
  async status(node: number): Promise<ClusterStatus | undefined> {
    const headers = { authorization: `Bearer ${adminTokenOf(readFileSync(this.#secretFile, 'utf8'))}` };
    // reason: the route answers with this type.
    return fetch(this.http(node, '/cluster/status'), { headers })
      .then((answer) => (answer.ok ? answer.json() as Promise<ClusterStatus> : undefined)).catch(() => undefined);
  }

  /** The number of the leader. Undefined if there is none at the moment. */
  async leader(): Promise<number | undefined> {
    const roles = await Promise.all(this.numbers.map((node) => this.#isLeading(node)));
    const found = roles.indexOf(true);
    return found === -1 ? undefined : found;
  }

  async mustLeader(): Promise<number> {
    const deadline = Date.now() + READY_MS;
    for (;;) {
      const leader = await this.leader();
      if (leader !== undefined) return leader;
      if (Date.now() > deadline) throw new Error('nobody leads');
      await sleep(20);
    }
  }

  /** Sends a signal. If the signal ends the process, waits for its end. */
  async signal(node: number, signal: NodeJS.Signals): Promise<void> {
    const child = this.#processes.get(node);
    if (child === undefined || !this.isRunning(node)) return;
    if (signal === 'SIGSTOP' || signal === 'SIGCONT') {
      child.kill(signal);
      return;
    }
    const ended = new Promise<void>((resolve) => child.once('exit', () => resolve()));
    this.#processes.delete(node);
    child.kill(signal);
    await ended;
  }

  /**
   * Starts the node. `program` can replace the program `oxbow`, the app and the flags that the
   * cluster was started with.
   */
  spawn(node: number, program: Partial<Pick<NodesOptions, 'app' | 'command' | 'flags'>> = {}): void {
    const {
      app, command: oxbow = 'packages/server/bin/oxbow.js', execArgv = [], logLevel = 'warn', flags = [],
      auth = ['--dev-auth'], isAlone = false, engine, env, hosts,
    } = { ...this.#options, ...program };
    // A node that joins later has itself on its list. The lists of the other nodes do not name it.
    const listed = [...new Set([...this.#founders, node])];
    const peers = listed.map((other) =>
      `${nameOf(other)}=${this.#address(other)}:${this.#wire(node, other)?.port ?? this.#peerPorts[other] ?? 0}`);
    const cluster = isAlone
      ? [] : ['--cluster', peers.join(','), '--node', nameOf(node), '--cluster-secret-file', this.#secretFile];
    const storage = engine === undefined
      ? ['--data', this.data(node), ...cluster] : ['--engine', engine, '--node', nameOf(node)];
    const [command, ...args] = [
      ...(hosts?.prefix(node) ?? []), process.execPath,
      ...INHERITED_FLAGS, ...execArgv, oxbow, 'serve', ...flags, '--app', app,
      ...storage, '--host', this.#address(node),
      '--port', String(this.#clientPorts[node] ?? 0), ...auth, '--log-level', logLevel,
    ] as const;
    const child = spawn(command, args, {
      cwd: root, stdio: ['ignore', 'pipe', 'pipe'], env: { ...process.env, ...env },
    });
    const keep = (text: Buffer): void => {
      this.logs[node] = ((this.logs[node] ?? '') + text.toString()).slice(-20_000);
    };
    child.stdout.on('data', keep);
    child.stderr.on('data', keep);
    this.#processes.set(node, child);
  }

  /** Kills all nodes that still run. */
  async stop(): Promise<void> {
    await Promise.all(this.numbers.map((node) => this.signal(node, 'SIGKILL')));
    await Promise.all(this.#proxies.flat().map((proxy) => proxy.close()));
  }

  async #startProxies(): Promise<void> {
    for (const from of this.numbers) {
      this.#proxies[from] = await Promise.all(
        this.#peerPorts.map((port) => LinkProxy.start(port)),
      );
    }
  }

  #address(node: number): string {
    return this.#options.hosts?.address(node) ?? '127.0.0.1';
  }

  /**
   * The proxy for the connections that `from` opens to `to`. Undefined if this cluster has no
   * proxies, or if both are the same node.
   */
  #wire(from: number, to: number): LinkProxy | undefined {
    return from === to ? undefined : this.#proxies[from]?.[to];
  }

  get #secretFile(): string {
    return join(this.#options.folder, 'cluster-secret');
  }

  async #isLeading(node: number): Promise<boolean> {
    if (!this.#processes.has(node)) return false;
    try {
      const answer = await fetch(this.http(node, '/metrics'), { signal: AbortSignal.timeout(500) });
      return /^oxbow_leading(\{[^}]*\})? 1$/m.test(await answer.text());
    } catch {
      // The node is down or frozen, so it does not lead.
      return false;
    }
  }
}

export const nameOf = (node: number): string => String.fromCharCode('a'.charCodeAt(0) + node);
