/**
 * `oxbow serve --processes 3`: one server that uses several cores.
 *
 * The main process has no data. It starts the other processes (process.ts), listens on the port,
 * and hands each client to the process that has the fewest. Together they are a cluster with
 * partitions:
 *
 *     clients ──► main ──┬──► a     DATA                votes in group 0
 *                        ├──► a-2   DATA/processes/2    follows group 0
 *                        └──► a-3   DATA/processes/3    follows group 0
 *
 * The first process has the data directory that the operator names. So a server that had one
 * process becomes the first node. It divides its spaces into partitions while it serves, and then
 * the other nodes join. All nodes have the same label `machine`, so each partition has one copy.
 *
 * With `--engine`, the processes are simply nodes on the same database, and all start at once.
 *
 * `node:cluster` can share a port, too. But it also gives clients to processes that are still
 * starting. And it would move the sockets that lock the data directories into the main process.
 */
import { fork, type ChildProcess } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { createServer, type AddressInfo, type Server, type Socket } from 'node:net';
import { backoffMs, OxbowError } from '@oxbow/sdk/internal';
import type { Command } from '../../cluster/command.js';
import { memberNotes } from '../../drivers/disk/member-note.js';
import { clearProcess, dataOfProcess, otherProcesses } from '../../drivers/disk/process-data.js';
import { LISTEN_BACKLOG, listenError } from '../../admin/http.js';
import type { Logger } from '../../drivers/process/log.js';
import { resolveCluster } from '../../engine/embedded/cluster-options.js';
import { parsePeer, peerText, resolveEngine, type EngineOptions } from '../../engine/postgres/operating/options.js';
import { checkSecrets, type Secrets } from '../../host/secrets.js';
import type { OxbowServer } from '../../host/server-options.js';
import { MetricsRound } from './joined-metrics.js';
import type { CommonOptions, FromProcess, Relay, Task, ToProcess } from './messages.js';
import { PRIVATE_HOST, privatePorts } from './private-ports.js';

export interface TeamOptions {
  /** How many processes the operator wants. */
  readonly count: number;
  /** The path of the app's module. */
  readonly app: string;
  readonly logLevel: Task['logLevel'];
  readonly options: CommonOptions;
  /** Spaces that stay together on the first node. See `ClusterOptions.partitions`. */
  readonly together: readonly string[];
  readonly logger: Logger;
  /** See `ServerOptions.onFailure`. */
  readonly onFailure?: (error: OxbowError) => void;
}

/** One of the processes. It has a place here even while it is not running. */
class Member {
  child: ChildProcess | undefined;
  /** Whether it can serve clients. */
  isReady = false;
  clients = 0;
  relay: Relay | undefined;
  /** Clients that are on their way to the process, in turn. */
  readonly coming: Socket[] = [];
  startedMs = 0;
  /** Why it is about to end, as it has told. */
  failure: OxbowError | undefined;
  /** How often it has ended soon after its start, without a longer run in between. */
  failures = 0;
  restart: NodeJS.Timeout | undefined;
  /** Set when its node has left the cluster. See the message `left`. */
  left: { readonly isEmpty: boolean } | undefined;

  constructor(
    /** The first process has the number 1. */
    readonly number: number,
    /** The name of its node. */
    readonly name: string,
    /** Undefined: the data is in a database. */
    readonly data: string | undefined,
    /** The port for the other nodes. 0: any. */
    readonly port: number,
  ) {}

  get isFirst(): boolean {
    return this.number === 1;
  }

  /** Whether its node belongs to the cluster. On a database, nodes join by themselves. */
  get hasJoined(): boolean {
    return this.data === undefined || memberNotes(this.data).read()?.kind === 'member';
  }

  tell(message: ToProcess): void {
    // An error means that the process has just ended.
    if (this.child?.connected === true) this.child.send(message, () => undefined);
  }

  /**
   * Hands a client over. The connection stays open here, too, until the process says that it has
   * it. If the process is killed before that, another one gets the client. Node itself would leave
   * the connection open, and nobody would answer.
   */
  take(client: Socket): void {
    const message: ToProcess = { kind: 'client' };
    this.clients += 1;
    this.coming.push(client);
    this.child?.send(message, client, { keepOpen: true }, () => undefined);
  }
}

const PROGRAM = new URL('./process.js', import.meta.url);
const PAUSES = { baseMs: 100, maxMs: 30_000 };
/** A process that ran for this long was in order. If it ends, it is started again at once. */
const STEADY_MS = 60_000;
/** From this failure on, the log calls it an error. */
const FAILURES_MANY = 3;
/**
 * If the main process of the last run was killed, its processes end a moment later. Until then the
 * data directory is locked. So the first process tries this often.
 */
const LOCKED_MAX = 5;

export class ProcessTeam implements
  Pick<OxbowServer, 'listen' | 'close' | 'replaceSecrets' | 'reloadCertificates' | 'reopenAuditLog'> {
  readonly #options: TeamOptions;
  readonly #logger: Logger;
  readonly #server: Server;
  /** With this the nodes prove to each other that they belong together. Nobody else needs it. */
  readonly #secret = randomBytes(32).toString('hex');
  #secrets: Secrets = {};
  #address: AddressInfo | undefined;
  #members: readonly Member[] = [];
  /** Ends the wait of `listen`. Undefined: a process has served clients already. */
  #started: ((failure?: OxbowError) => void) | undefined;
  #isClosing = false;
  #closed = (): void => undefined;
  #round: MetricsRound | undefined;
  /** The processes that wait for the result of the round. */
  readonly #asking = new Set<Member>();

  constructor(options: TeamOptions) {
    this.#options = options;
    this.#logger = {
      log: (level, event, fields) => options.logger.log(level, event, { process: 'main', ...fields }),
    };
    this.#server = createServer({ pauseOnConnect: true }, (client) => this.#handOver(client));
  }

  /**
   * Starts the processes. Resolves when one of them serves clients. Errors: those of
   * `OxbowServer.listen`, and `process-ended`.
   */
  async listen(): Promise<{ readonly url: string }> {
    const { count, options: { data = '', engine } } = this.#options;
    const members = engine === undefined ? await onDisk(count, data) : onDatabase(count, engine);
    const address = await this.#listenTcp();
    this.#address = address;
    this.#members = members.filter((member) => member.number <= count || member.hasJoined);
    const started = new Promise<void>((resolve, reject) => {
      this.#started = (failure) => (failure === undefined ? resolve() : reject(failure));
    });
    for (const member of this.#members) if (member.isFirst || member.hasJoined) this.#start(member);
    try {
      await started;
    } catch (error) {
      await this.close();
      throw error;
    }
    const host = address.address.includes(':') ? `[${address.address}]` : address.address;
    const url = `ws://${host}:${address.port}/sync`;
    this.#logger.log('info', 'listening', { url, processes: count });
    return { url };
  }

  /** The processes notice by themselves when the files have changed. */
  reloadCertificates(): void {}

  replaceSecrets(secrets: Secrets): void {
    checkSecrets(secrets);
    this.#secrets = secrets;
    for (const member of this.#members) member.tell({ kind: 'secrets', secrets });
  }

  reopenAuditLog(): void {
    for (const member of this.#members) member.tell({ kind: 'reopen-audit-log' });
  }

  /** Lets all processes finish what they accepted, and closes the port last. */
  async close(): Promise<void> {
    this.#isClosing = true;
    const closed = new Promise<void>((resolve) => (this.#closed = resolve));
    for (const member of this.#members) {
      clearTimeout(member.restart);
      member.tell({ kind: 'stop' });
    }
    this.#maybeClosed();
    await closed;
    // Do not wait for the callback. Node would ask the processes, which are gone, about the clients
    // that were handed over to them.
    this.#server.close();
  }

  #maybeClosed(): void {
    if (this.#members.every(({ child }) => child === undefined)) this.#closed();
  }

  /** Errors: `port-in-use`, `listen-failed`. */
  #listenTcp(): Promise<AddressInfo> {
    const { host = '127.0.0.1', port = 8787 } = this.#options.options;
    const server = this.#server;
    return new Promise((resolve, reject) => {
      const refuse = (error: Error): void => reject(listenError(error, { host, port }));
      server.once('error', refuse);
      server.listen(port, host, LISTEN_BACKLOG, () => {
        server.off('error', refuse);
        server.on('error', (error) => this.#logger.log('error', 'http-accept-failed', { error }));
        // reason: a TCP server that listens has an address with a port.
        resolve(server.address() as AddressInfo);
      });
    });
  }

  /**
   * Gives a client to a process. If no process is ready, any of them answers, so that health checks
   * learn that the server is starting.
   */
  #handOver(client: Socket): void {
    const running = this.#members.filter(({ child }) => child?.connected === true);
    const ready = running.filter(({ isReady }) => isReady);
    const [member] = (ready.length > 0 ? ready : running).sort((a, b) => a.clients - b.clients);
    if (member === undefined) client.destroy();
    else member.take(client);
  }

  #start(member: Member): void {
    if (this.#address === undefined || this.#isClosing) return;
    const { app, logLevel } = this.#options;
    const task: Task = {
      app, logLevel, name: member.name, address: this.#address, options: this.#optionsOf(member),
      isFirst: member.isFirst && member.data !== undefined, processes: this.#members.length,
      secrets: this.#secrets,
    };
    // Two processes cannot use one port for their debuggers.
    const execArgv = process.execArgv.filter((flag) => !flag.startsWith('--inspect'));
    const child = fork(PROGRAM, { execArgv });
    member.child = child;
    member.isReady = false;
    member.clients = 0;
    member.failure = undefined;
    member.restart = undefined;
    member.startedMs = performance.now();
    child.on('message', (message: FromProcess) => this.#heard(member, message));
    child.on('error', (error) => {
      // The system could not start the process. Then there is no event `exit`.
      if (child.pid === undefined) this.#ended(member, error.message);
    });
    child.once('exit', (code, signal) => this.#ended(member, howEnded(code, signal)));
    member.tell({ kind: 'begin', task });
    this.#logger.log('info', 'process-started', { name: member.name, pid: child.pid });
  }

  #optionsOf(member: Member): Task['options'] {
    const { options, together } = this.#options;
    const { name: node, data = '', port } = member;
    const { engine } = options;
    if (engine !== undefined) {
      const peer = peerText({ ...parsePeer(engine.peer ?? ':0'), port });
      return { ...options, engine: { ...engine, node, peer } };
    }
    const listed = this.#members
      .filter((other) => other.isFirst || other === member || other.hasJoined);
    const cluster = {
      node,
      nodes: Object.fromEntries(listed.map((one) => [one.name, { peer: `${PRIVATE_HOST}:${one.port}` }])),
      secret: this.#secret,
      labels: { machine: this.#members[0]?.name ?? node },
      partitions: { together },
    };
    return { ...options, data, cluster };
  }

  #heard(member: Member, message: FromProcess): void {
    switch (message.kind) {
      case 'ready':
        member.isReady = message.isReady;
        if (!message.isReady) return;
        this.#started?.();
        this.#started = undefined;
        return;
      case 'relay': return this.#setRelay(member, message.relay);
      case 'divided': return this.#arrange();
      case 'client-taken': return void member.coming.shift()?.destroy();
      case 'client-left':
        member.clients -= 1;
        return;
      case 'left': return this.#left(message);
      case 'spent':
        for (const other of this.#members) if (other !== member) other.tell(message);
        return;
      case 'metrics-wanted': return this.#collectMetrics(member);
      case 'metrics': return this.#round?.answered(member.name, message.metrics);
      case 'failed':
        member.failure = new OxbowError(message.code, message.message);
    }
  }

  #setRelay(member: Member, relay: Relay | undefined): void {
    member.relay = relay;
    const relays = this.#members.flatMap((each) => each.relay ?? []);
    for (const each of this.#members) if (each.relay !== undefined) each.tell({ kind: 'relays', relays });
  }

  /**
   * Gives the cluster as many nodes as the operator wants. Nodes that are too many first move their
   * partitions to the others.
   */
  #arrange(): void {
    const [first, ...others] = this.#members;
    for (const member of others) {
      if (member.child === undefined && member.restart === undefined) this.#start(member);
    }
    const { count } = this.#options;
    const surplus = others.filter(({ number }) => number > count);
    const command = (kind: Command['kind']) => ({ name }: Member): Command => ({ kind, name });
    first?.tell({
      kind: 'arrange',
      orders: [
        ...others.filter(({ number }) => number <= count).map(command('add')),
        ...surplus.map(command('drain')), ...surplus.map(command('remove')),
      ],
    });
  }

  #ended(member: Member, how: string): void {
    member.child = undefined;
    member.isReady = false;
    this.#setRelay(member, undefined);
    for (const client of member.coming.splice(0)) this.#handOver(client);
    this.#round?.answered(member.name, undefined);
    if (this.#isClosing) return this.#maybeClosed();
    const { name, failure } = member;
    if (failure?.code === 'removed' && !member.isFirst) return this.#maybeClear(member);
    // No other process has a copy of its partitions, so a restart would find the same damage.
    if (failure?.code === 'store-damaged') return this.#giveUp(name, failure);
    member.failures = performance.now() - member.startedMs < STEADY_MS ? member.failures + 1 : 1;
    const mayBeLocked = failure?.code === 'data-in-use' && member.failures < LOCKED_MAX;
    if (this.#started !== undefined && member.isFirst && !mayBeLocked) {
      return this.#started(failure ?? endedEarly(how));
    }
    const againInMs = backoffMs(PAUSES, member.failures - 1);
    this.#logger.log(member.failures < FAILURES_MANY ? 'warn' : 'error', 'process-ended', {
      name, reason: failure?.message ?? how, code: failure?.code,
      failures: member.failures, againInMs,
    });
    member.restart = setTimeout(() => this.#start(member), againInMs);
  }

  /** If `listen` is still waiting, rejects its promise. Otherwise calls `onFailure`. */
  #giveUp(name: string, failure: OxbowError): void {
    if (this.#started !== undefined) return this.#started(failure);
    this.#logger.log('error', 'process-ended', { name, reason: failure.message, code: failure.code });
    void this.close().then(() => this.#options.onFailure?.(failure));
  }

  #left({ name, isEmpty }: { readonly name: string; readonly isEmpty: boolean }): void {
    const member = this.#members.find((other) => other.name === name);
    if (member === undefined) return;
    member.left = { isEmpty };
    if (member.child === undefined) this.#maybeClear(member);
  }

  /**
   * Clears the data of a process that has ended because its node has left the cluster. The first
   * process also tells when a node has left that the operator does not want any more. This may come
   * a moment later.
   */
  #maybeClear(member: Member): void {
    const { count, options: { data = '' } } = this.#options;
    const { name, number, left } = member;
    const isWanted = number <= count;
    if (!isWanted && left === undefined) return;
    clearTimeout(member.restart);
    member.restart = undefined;
    clearProcess(data, number, left?.isEmpty === true);
    this.#logger.log('info', 'process-removed', { name });
    if (isWanted) this.#arrange();
    else this.#members = this.#members.filter((other) => other !== member);
  }

  #collectMetrics(member: Member): void {
    this.#asking.add(member);
    if (this.#round !== undefined) return;
    const running = this.#members.filter(({ child }) => child !== undefined);
    this.#round = new MetricsRound(running.map(({ name }) => name), (metrics) => {
      this.#round = undefined;
      for (const asking of this.#asking) asking.tell({ kind: 'all-metrics', metrics });
      this.#asking.clear();
    });
    for (const each of running) each.tell({ kind: 'metrics' });
  }
}

const numbersUpTo = (count: number): number[] => Array.from({ length: count }, (_, i) => i + 1);
const nameOf = (first: string, number: number): string => (number === 1 ? first : `${first}-${number}`);

/** Includes the processes of earlier runs, which may still have partitions. */
async function onDisk(count: number, data: string): Promise<readonly Member[]> {
  const name = mustBeAlone(data);
  const numbers = new Set([...numbersUpTo(count), ...otherProcesses(data)]);
  const ports = await privatePorts(numbers.size);
  return [...numbers].sort((a, b) => a - b).map((number, i) =>
    new Member(number, nameOf(name, number), dataOfProcess(data, number), ports[i] ?? 0));
}

/** If `--peer` names a port, the processes take it and the next ones. Errors: `config-invalid`. */
function onDatabase(count: number, engine: EngineOptions): readonly Member[] {
  const { node, peer: { port } } = resolveEngine(engine);
  return numbersUpTo(count).map((number) =>
    new Member(number, nameOf(node, number), undefined, port === 0 ? 0 : port + number - 1));
}

const howEnded = (code: number | null, signal: string | null): string =>
  `It ended with ${signal ?? `exit code ${code}`}.` + (signal === 'SIGKILL' || signal === 'SIGABRT'
    ? ' Unless a line above says why, it has probably run out of memory. Give it more, or start fewer processes.' : '');

const endedEarly = (how: string): OxbowError => new OxbowError(
  'process-ended', `The first process ended before it could serve anybody. ${how} The lines above may say why.`,
);

/**
 * Returns the name of the node to which the data directory belongs. Errors: `config-invalid` if the
 * node's cluster has nodes elsewhere.
 */
function mustBeAlone(data: string): string {
  const note = memberNotes(data).read();
  const { node } = resolveCluster(undefined, note);
  const group = note?.kind === 'member' ? note.group ?? note.first : undefined;
  const { voters = [], learners = [] } = group ?? {};
  const elsewhere = [...voters, ...learners].filter(({ name, peerAddress }) => {
    const isProcess = new RegExp(`^${node}-\\d+$`).test(name) && peerAddress.startsWith(`${PRIVATE_HOST}:`);
    return name !== node && !isProcess;
  }).map(({ name }) => name);
  if (elsewhere.length === 0) return node;
  throw new OxbowError(
    'config-invalid',
    `Cannot use --processes with '${data}': it belongs to a cluster with the nodes ${elsewhere.join(', ')}. ` +
      'Start several nodes on this machine instead, each with a data directory and ports of its own.',
  );
}
