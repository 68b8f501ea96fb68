/**
 * The connections between the nodes of a cluster, over TCP with a cluster secret or over TLS with
 * certificates on both sides. There is one connection per node and channel.
 *
 * Both nodes may connect. So two connections can be opened at once, or a new one can arrive while a
 * dead one still looks alive. If each node chose by itself, they could choose differently and cut
 * both. So the node with the smaller name decides. It numbers the connections, and the other one
 * uses the connection with the highest number.
 */
import { createHmac, randomBytes } from 'node:crypto';
import { createServer, connect, type AddressInfo, type Server, type Socket } from 'node:net';
import { TLSSocket } from 'node:tls';
import { OxbowError } from '@oxbow/sdk/internal';
import {
  allChannels, oldChannels,
  type NodeChannel, type NodeLinkEvents, type NodeLinks, type NodeLinkState,
} from '../../cluster/node-links.js';
import { splitAddress } from '../../cluster/node-list.js';
import type { Logger } from '../process/log.js';
import { describe, NodeConnection } from './connection.js';
import { Dialer } from './dialer.js';
import { frameHeader, frameKind } from './frame.js';
import { nameTaken, type Dial, type Greeter, type NodeProof, type Problem, type Proven } from './greeting.js';
import { nodeLinkLimits, type NodeLinkLimits } from './limits.js';
import { withoutKey, type NodeKeys } from './node-keys.js';
import { pulses } from './pulses.js';
import { RefusalLog } from './refusal-log.js';
import { certifies, NodeCertificates, type NodeTls } from './tls.js';

export type NodeTrust =
  /**
   * A text of at least 32 bytes, the same on all nodes. It only proves who the nodes are. The data
   * that follows is not encrypted, so use it in trusted networks only.
   */
  | { readonly kind: 'secret'; readonly secret: string }
  /** The addresses of `want` have public keys. As with a secret, the data is not encrypted. */
  | { readonly kind: 'keys'; readonly keys: NodeKeys }
  | ({ readonly kind: 'tls' } & NodeTls);

export interface NodeLinksOptions {
  /** This node's name. */
  readonly node: string;
  /** The address to listen on. Undefined: all addresses of this computer, IPv6 and IPv4. */
  readonly host: string | undefined;
  /** 0 means any free port. */
  readonly port: number;
  readonly trust: NodeTrust;
  /** Returns the values that have replaced the secret of `trust`. The first one is used. */
  readonly secrets?: (() => readonly string[] | undefined) | undefined;
  readonly logger: Logger;
  readonly limits?: NodeLinkLimits;
  /** The channels that this node dials and accepts, besides `files`. Default: `oldChannels`. */
  readonly channels?: readonly NodeChannel[];
}

export interface ListeningNodeLinks extends NodeLinks {
  readonly address: { readonly host: string; readonly port: number };
  /** Reads the certificates again. Does nothing if the cluster uses a secret. */
  reloadCertificates(): void;
  /** When this node's certificate expires. Undefined: this node uses no certificate. */
  readonly certificateEndsAtMs: number | undefined;
}

const SECRET_BYTES_MIN = 32;
/** Problems that usually go away without an operator, such as a node that is not running yet. */
const PASSING = new Set(['peer-unreachable', 'link-closed', 'peer-unlisted']);
const TOO_MANY_STRANGERS: Problem = {
  code: 'too-many-links',
  message: 'Too many callers have not proven that they are nodes, so the oldest one was sent away. ' +
    'Check which other programs connect to this port.',
};

/**
 * Opens the port, but greets no other node before `start`. Errors: `config-invalid`, `port-in-use`,
 * `listen-failed`.
 */
export function listenNodeLinks(options: NodeLinksOptions): Promise<ListeningNodeLinks> {
  const links = new TcpNodeLinks(options);
  return links.listen().then(() => links);
}

/** The link to one node on one channel: its open connection, and the attempts to open one. */
class Pair {
  readonly name: string;
  readonly channel: NodeChannel;
  address: string | undefined;
  open: NodeConnection | undefined;
  /**
   * The number that the other node gave to the open connection. Used only if the other node has the
   * smaller name, and so decides.
   */
  count = 0;
  dialer: Dialer | undefined;
  problem: Problem | undefined;

  constructor(name: string, channel: NodeChannel) {
    this.name = name;
    this.channel = channel;
  }
}

class TcpNodeLinks implements ListeningNodeLinks {
  readonly #options: NodeLinksOptions;
  readonly #limits: NodeLinkLimits;
  readonly #greeter: Omit<Greeter, 'proof'>;
  /** Derived from the cluster secret. The secret itself is not kept. */
  readonly #key: Buffer | undefined;
  readonly #certificates: NodeCertificates | undefined;
  readonly #server: Server;
  readonly #pairs = new Map<string, Pair>();
  /** See `wantFiles`. */
  readonly #withFiles = new Set<string>();
  /** All connections that have not ended. */
  readonly #connections = new Set<NodeConnection>();
  readonly #sockets = new Set<Socket>();
  /** Sockets whose node has not proven who it is yet, by their remote address, the oldest first. */
  readonly #strangers = new Map<string, Socket>();
  #events: NodeLinkEvents | undefined;
  #isOver = false;
  /** The number of the last connection that this node opened. It only grows. */
  #count = 0;
  readonly #refusals: RefusalLog;

  constructor(options: NodeLinksOptions) {
    const { node: name, trust, limits = nodeLinkLimits } = options;
    this.#options = options;
    this.#limits = limits;
    this.#greeter = {
      name, run: randomBytes(16).toString('hex'), makeNonce: () => randomBytes(32).toString('hex'),
      objection: (peer) => this.#objection(peer),
    };
    this.#refusals = new RefusalLog(options.logger, 'peer-refused');
    if (trust.kind === 'secret') this.#key = mustKey(trust.secret);
    if (trust.kind === 'tls') this.#certificates = new NodeCertificates(trust, options.logger);
    const accept = (socket: Socket): void => this.#accept(socket);
    this.#server = this.#certificates?.listen(limits.greetingMs, accept) ?? createServer(accept);
    // This event also reports sockets whose TLS handshake is not finished.
    this.#server.on('connection', (socket: Socket) => this.#admit(socket));
  }

  get address(): { readonly host: string; readonly port: number } {
    // reason: a TCP server that listens has an address with a port.
    const { address, port } = this.#server.address() as AddressInfo;
    return { host: address, port };
  }

  get certificateEndsAtMs(): number | undefined {
    return this.#certificates?.endsAtMs;
  }

  listen(): Promise<void> {
    const { host, port } = this.#options;
    return new Promise((resolve, reject) => {
      const refuse = (error: Error): void => {
        this.#certificates?.close();
        reject(listenError(error, host, port));
      };
      this.#server.once('error', refuse);
      this.#server.listen(port, host, () => {
        this.#server.off('error', refuse);
        // This happens, for example, when no file descriptors are left. The server goes on
        // listening, and may accept the next connection.
        this.#server.on('error', (error) => this.#options.logger.log('error', 'peer-accept-failed', { error }));
        resolve();
      });
    });
  }

  start(events: NodeLinkEvents): void {
    this.#events = events;
  }

  want(nodes: ReadonlyMap<string, string>): void {
    if (this.#isOver) return;
    for (const pair of [...this.#pairs.values()]) {
      if (nodes.get(pair.name) !== pair.address) this.#unwant(pair);
    }
    for (const [name, address] of nodes) {
      if (name === this.#options.node) continue;
      for (const channel of this.#channels) this.#wantLink(name, channel, address);
      if (this.#withFiles.has(name)) this.#wantLink(name, 'files', address);
    }
  }

  wantFiles(name: string, isWanted: boolean): void {
    if (isWanted) {
      this.#withFiles.add(name);
      const address = this.#pairs.get(keyOf(name, 'control'))?.address;
      if (address !== undefined) this.#wantLink(name, 'files', address);
      return;
    }
    this.#withFiles.delete(name);
    const pair = this.#pairs.get(keyOf(name, 'files'));
    if (pair !== undefined) this.#unwant(pair);
  }

  #wantLink(name: string, channel: NodeChannel, address: string): void {
    const pair = this.#pairOf(name, channel);
    if (pair.dialer === undefined) this.#keepDialling(pair, address);
  }

  send(name: string, channel: NodeChannel, ...parts: readonly Uint8Array[]): boolean {
    return this.#pairs.get(keyOf(name, channel))?.open?.send(parts) ?? false;
  }

  states(): readonly NodeLinkState[] {
    return [...this.#pairs.values()].map((pair) => ({
      name: pair.name,
      channel: pair.channel,
      isUp: pair.open !== undefined,
      isWanted: pair.dialer !== undefined,
      address: pair.address,
      roundTripMs: pair.open?.roundTripMs,
      bufferedBytes: pair.open?.bufferedBytes ?? 0,
      problem: pair.problem,
    }));
  }

  reloadCertificates(): void {
    this.#certificates?.reload();
  }

  stop(done: () => void): void {
    this.#isOver = true;
    this.#events = undefined;
    this.#certificates?.close();
    for (const pair of this.#pairs.values()) pair.dialer?.stop();
    for (const connection of this.#connections) connection.end();
    this.#connections.clear();
    this.#pairs.clear();
    this.#server.close(() => done());
    // Give sent frames a moment to leave. Losing them is allowed, as links may lose frames at any
    // time.
    const patience = setTimeout(() => {
      for (const socket of this.#sockets) socket.destroy();
    }, this.#limits.pingMs);
    this.#server.once('close', () => clearTimeout(patience));
  }

  get #channels(): readonly NodeChannel[] {
    return this.#options.channels ?? oldChannels;
  }

  #pairOf(name: string, channel: NodeChannel): Pair {
    const key = keyOf(name, channel);
    const pair = this.#pairs.get(key) ?? new Pair(name, channel);
    this.#pairs.set(key, pair);
    return pair;
  }

  #keepDialling(pair: Pair, address: string): void {
    pair.address = address;
    pair.dialer = new Dialer({
      limits: this.#limits,
      isPatient: !this.#decidesFor(pair.name),
      dial: () => this.#dial(pair, address),
      random: () => Math.random(),
    });
    if (pair.open !== undefined) pair.dialer.linked(false);
  }

  /**
   * Stops connecting to the node. An open connection stays, because the other node may still want
   * it.
   */
  #unwant(pair: Pair): void {
    pair.dialer?.stop();
    pair.dialer = undefined;
    pair.address = undefined;
    this.#maybeForget(pair);
  }

  #dial(pair: Pair, address: string): () => void {
    const { host, port } = splitAddress(withoutKey(address));
    const socket = this.#certificates?.connect(host, port) ?? connect({ host, port });
    const connection = this.#connection(socket, { name: pair.name, channel: pair.channel });
    const timer = setTimeout(() => socket.destroy(new Error('connecting took too long')), this.#limits.dialMs);
    const event = this.#certificates === undefined ? 'connect' : 'secureConnect';
    socket.once('close', () => clearTimeout(timer));
    socket.once(event, () => {
      clearTimeout(timer);
      connection.start();
    });
    return () => this.#end(connection);
  }

  /**
   * Limits the number of sockets whose node has not proven who it is. A real node does that at
   * once. So if there are too many, the oldest one is closed.
   */
  #admit(socket: Socket): void {
    const end = farEnd(socket);
    this.#sockets.add(socket);
    this.#strangers.set(end, socket);
    socket.once('close', () => {
      this.#sockets.delete(socket);
      this.#strangers.delete(end);
    });
    for (const [oldestEnd, oldest] of this.#strangers) {
      if (this.#strangers.size <= this.#limits.unprovenMax) return;
      this.#strangers.delete(oldestEnd);
      oldest.destroy();
      this.#logRefusal(TOO_MANY_STRANGERS);
    }
  }

  #accept(socket: Socket): void {
    if (this.#events === undefined) socket.destroy();
    else this.#connection(socket, undefined).start();
  }

  #connection(socket: Socket, dial: Dial | undefined): NodeConnection {
    const connection = new NodeConnection({
      socket,
      dial,
      greeter: { ...this.#greeter, proof: this.#proofOf(socket) },
      limits: this.#limits,
      events: {
        proven: (from, peer) => {
          this.#strangers.delete(farEnd(socket));
          this.#proven(from, peer);
        },
        open: (from, count) => this.#opened(from, count),
        frame: (from, bytes) => this.#frame(from, bytes),
        ticket: (from, ticket) => this.#aimPulses(from, ticket),
        pulse: (ticket) => this.#pulse(ticket),
        ended: (from, problem) => this.#ended(from, problem),
      },
    });
    this.#connections.add(connection);
    return connection;
  }

  #proofOf(socket: Socket): NodeProof {
    const { trust, secrets } = this.#options;
    if (this.#key !== undefined) {
      const [key = this.#key, accepted] = secrets?.()?.map(mustKey) ?? [];
      return { kind: 'secret', key, accepted };
    }
    if (trust.kind === 'keys') {
      const addressOf = (name: string): string => this.#pairs.get(keyOf(name, 'control'))?.address ?? '';
      return { kind: 'keys', sharedWith: (name) => trust.keys.sharedWith(addressOf(name)) };
    }
    return { kind: 'certificate', certifies: (name) => socket instanceof TLSSocket && certifies(socket, name) };
  }

  #decidesFor(name: string): boolean {
    return this.#options.node < name;
  }

  #proven(connection: NodeConnection, peer: Proven): void {
    const isKnown = this.#pairs.has(keyOf(peer.name, peer.channel));
    if (!isKnown && this.#pairs.size >= allChannels.length * this.#limits.peersMax) {
      connection.refuse({ code: 'too-many-links', message: 'This node has reached its limit of links.' });
      this.#connections.delete(connection);
      return;
    }
    const pair = this.#pairOf(peer.name, peer.channel);
    const { open } = pair;
    const objection = this.#objection(peer);
    if (objection !== undefined) {
      pair.problem = objection;
      connection.refuse(objection);
      this.#connections.delete(connection);
      this.#logRefusal(objection);
      return;
    }
    if (!this.#decidesFor(peer.name)) return;
    // If both nodes connected at the same time, there are two connections, and this node has just
    // chosen the other one. The other node will use that, and close this one.
    if (open !== undefined && open.ageMs < this.#limits.pingMs) return;
    this.#count += 1;
    connection.sendOpen(this.#count);
    this.#take(pair, connection);
  }

  /**
   * Refuses a channel that this node does not use. Otherwise the other node would take this one for
   * a node with partitions.
   *
   * Also refuses a second process with the name of a node that is connected already. Otherwise the
   * two would cut each other's connections for ever.
   */
  #objection({ name, channel, run }: Proven): Problem | undefined {
    const isUsed = channel === 'files' || this.#channels.includes(channel);
    if (!isUsed) return withoutPartitions(this.#options.node);
    const open = this.#pairs.get(keyOf(name, channel))?.open;
    const isNamesake = open?.peer !== undefined && open.peer.run !== run && open.isLively;
    return isNamesake ? nameTaken(name) : undefined;
  }

  #opened(connection: NodeConnection, count: number): void {
    const { peer } = connection;
    if (peer === undefined || this.#decidesFor(peer.name)) return;
    const pair = this.#pairOf(peer.name, peer.channel);
    const isSameRun = pair.open?.peer?.run === peer.run;
    if (isSameRun && count <= pair.count) {
      this.#end(connection);
      return;
    }
    pair.count = count;
    this.#take(pair, connection);
  }

  #take(pair: Pair, connection: NodeConnection): void {
    const former = pair.open;
    pair.open = connection;
    pair.problem = undefined;
    if (former !== undefined) {
      this.#end(former);
      this.#events?.cut(pair.name, pair.channel);
    }
    connection.markOpen();
    pair.dialer?.linked(connection.dial !== undefined);
    this.#endRivals(pair, connection);
    this.#options.logger.log('info', 'peer-linked', { peer: pair.name, channel: pair.channel });
    this.#events?.linked(pair.name, pair.channel);
  }

  #endRivals({ name, channel }: Pair, taken: NodeConnection): void {
    for (const rival of this.#connections) {
      const isSame = rival.peer?.name === name && rival.peer.channel === channel;
      if (isSame && rival !== taken) this.#end(rival);
    }
  }

  #frame(connection: NodeConnection, bytes: Uint8Array): void {
    const { peer } = connection;
    if (peer === undefined) return;
    const pair = this.#pairs.get(keyOf(peer.name, peer.channel));
    if (pair?.open === connection) this.#events?.frame(peer.name, peer.channel, bytes);
  }

  #aimPulses(connection: NodeConnection, ticket: Buffer): void {
    const pair = connection.peer && this.#pairs.get(keyOf(connection.peer.name, 'control'));
    if (pair?.open !== connection || pair.address === undefined) return;
    const tls = this.#certificates?.clientOptions;
    const route = { ...splitAddress(withoutKey(pair.address)), tls };
    const frame = Uint8Array.from([...frameHeader(frameKind.pulse, ticket.length), ...ticket]);
    pulses.aim(connection, route, frame, this.#options.logger);
  }

  #pulse(ticket: Buffer): boolean {
    const name = [...this.#pairs.values()].find(({ open }) => open?.hasTicket(ticket))?.name;
    if (name === undefined) return false;
    for (const channel of allChannels) this.#pairs.get(keyOf(name, channel))?.open?.excuseSilence();
    this.#events?.busy?.(name);
    return true;
  }

  #ended(connection: NodeConnection, problem: Problem): void {
    this.#connections.delete(connection);
    if (connection.hasPulses) return;
    const { dial, peer } = connection;
    const known = peer ?? dial;
    const pair = known && this.#pairs.get(keyOf(known.name, known.channel));
    if (pair === undefined) {
      // A caller that hangs up was not refused. When two nodes dial each other at the same time,
      // each gives up its own attempt as soon as they are linked.
      if (problem.code !== 'link-closed') this.#logRefusal(problem);
      return;
    }
    if (pair.open === connection) this.#cut(pair, connection, problem);
    else this.#failDial(connection, problem);
  }

  #cut(pair: Pair, connection: NodeConnection, problem: Problem): void {
    const { name, channel } = pair;
    pair.open = undefined;
    pair.problem = problem;
    pair.dialer?.cut(connection.ageMs);
    this.#maybeForget(pair);
    this.#options.logger.log('warn', 'peer-cut', { peer: name, channel, ...problem });
    this.#events?.cut(name, channel);
  }

  #failDial({ dial }: NodeConnection, problem?: Problem): void {
    const pair = dial === undefined ? undefined : this.#pairs.get(keyOf(dial.name, dial.channel));
    if (pair === undefined || pair.open !== undefined) return;
    if (problem !== undefined) {
      const isNews = pair.problem?.code !== problem.code;
      pair.problem = problem;
      // A node that is not running yet is normal. Other problems need an operator.
      const level = PASSING.has(problem.code) ? 'info' : 'warn';
      if (isNews) this.#options.logger.log(level, 'peer-dial-failed', { peer: pair.name, ...problem });
    }
    pair.dialer?.failed(problem?.code === 'peer-name-taken');
  }

  #end(connection: NodeConnection): void {
    this.#connections.delete(connection);
    connection.end();
  }

  #maybeForget(pair: Pair): void {
    const { name, channel, dialer, open } = pair;
    if (dialer === undefined && open === undefined) this.#pairs.delete(keyOf(name, channel));
  }

  #logRefusal(problem: Problem): void {
    // A new node often dials before this one has heard of it. The dialler reports this itself.
    if (problem.code === 'peer-unlisted') return;
    this.#refusals.refused(problem, performance.now());
  }
}

const keyOf = (name: string, channel: NodeChannel): string => `${name} ${channel}`;

const withoutPartitions = (name: string): Problem => ({
  code: 'peer-without-partitions',
  message: `'${name}' runs without partitions. Start it with --partitions, like the others.`,
});

/**
 * The remote address of a socket. A TCP socket and the TLS socket on top of it have the same one.
 */
const farEnd = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`;

/**
 * Computes a key from the cluster secret. The secret is used for other purposes, too, and each one
 * has its own key.
 */
export function mustKey(secret: string): Buffer {
  if (Buffer.byteLength(secret) < SECRET_BYTES_MIN) {
    const message = `Cannot use the cluster's secret: it needs at least ${SECRET_BYTES_MIN} bytes. ` +
      'Make one with `openssl rand -hex 32` and give all nodes the same file.';
    throw new OxbowError('config-invalid', message);
  }
  return createHmac('sha256', secret).update('oxbow peer links').digest();
}

function listenError(cause: Error, host: string | undefined, port: number): OxbowError {
  const where = `${host ?? '*'}:${port}`;
  if ('code' in cause && cause.code === 'EADDRINUSE') {
    const message = `Cannot listen for nodes on ${where}: another program uses this port. Stop it or choose another one.`;
    return new OxbowError('port-in-use', message, { cause });
  }
  const { message } = describe(cause);
  return new OxbowError('listen-failed', `Cannot listen for nodes on ${where}: ${message}`, { cause });
}
