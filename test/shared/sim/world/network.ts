/**
 * The simulated network between clients and servers. Each link delays its frames. The seed adds
 * loss, duplicates, reordering, sudden cuts, and holes: times in which a link stays open and loses
 * everything.
 */
import type { LinkEvents, Transport } from '../../../../packages/sdk/src/drivers/transport/transport.js';
import type { LeanLinks } from './lean-links.js';
import type { Random } from './random.js';
import type { Process, World } from './world.js';

export interface NetworkFaults {
  readonly meanMs: number;
  readonly loss: number;
  readonly duplication: number;
  readonly reordering: number;
  /** The mean time until a link is cut, in ms. 0: links are not cut. */
  readonly cutEveryMs: number;
  /** How many chars a link carries before it is cut, on average. 0: no limit. */
  readonly carriedChars: number;
  /** Probability that a link has a *hole*: a time in which it stays open and loses everything. */
  readonly holes: number;
}

export const QUIET_NETWORK: NetworkFaults = {
  meanMs: 5, loss: 0, duplication: 0, reordering: 0, cutEveryMs: 0, carriedChars: 0, holes: 0,
};

/** The server's side of one link. */
export interface AcceptedLink {
  readonly client: string;
  send(frame: string): void;
  close(): void;
}
/** The server's side of the network. */
export interface Acceptor {
  /**
   * Called when a client has connected. The result receives the client's frames, and is told when
   * the link ends.
   */
  accept(link: AcceptedLink): { received(frame: string): void; closed(code: string): void };
}

interface End {
  received(frame: string): void;
  closed(reason: string): void;
  process: Process;
  /** The virtual time of the last delivery. Frames keep their order unless a fault changes it. */
  lastAt: number;
  /** True if this side knows that the link has ended. Then it receives nothing more. */
  isClosed: boolean;
}

export class Network {
  faults: NetworkFaults;
  /** Undefined: no device asks for quiet links or compressed frames. */
  readonly lean: LeanLinks | undefined;
  /** Called for each frame of a client that a hole swallows on its way to a server. */
  onSwallowed: ((client: string, frame: string) => void) | undefined;
  readonly #world: World;
  readonly #random: Random;
  readonly #wires = new Set<Wire>();
  /** The servers, by address. */
  readonly #listening = new Map<string, Listening>();
  readonly #partitioned = new Set<string>();
  /** The clients that can send, but do not receive anything. */
  readonly #deaf = new Set<string>();
  /** Pairs of a client and a server that cannot reach each other, each as one text. */
  readonly #parted = new Set<string>();
  readonly #worn = new Set<string>();

  constructor(world: World, options: { random: Random; faults: NetworkFaults; lean?: LeanLinks | undefined }) {
    this.#world = world;
    this.#random = options.random;
    this.faults = options.faults;
    this.lean = options.lean;
  }

  listen(process: Process, acceptor: Acceptor): void {
    this.#listening.set(addressOf(process), { process, acceptor });
  }

  /**
   * Call this when the process of a server has ended. Its links end, and clients can no longer
   * connect to it.
   */
  deafen(process: Process): void {
    this.#listening.delete(addressOf(process));
    for (const wire of [...this.#wires]) if (wire.server === process) wire.cut('server gone');
  }

  /**
   * Takes the client's network away, or gives it back. Without network, the client cannot connect,
   * and its links lose everything.
   */
  partition(client: string, on: boolean): void {
    if (on) this.#partitioned.add(client);
    else this.#partitioned.delete(client);
    this.#world.trace(`network ${on ? 'loses' : 'finds'} ${client}`);
  }

  /**
   * Makes a client deaf, or ends this. The server receives the messages of a deaf client, but the
   * client receives nothing.
   */
  stopEars(client: string, on: boolean): void {
    if (on) this.#deaf.add(client);
    else this.#deaf.delete(client);
    this.#world.trace(`network ${on ? 'deafens' : 'speaks to'} ${client}`);
  }

  /** Separates this client from this server until `rejoin` is called. */
  part(client: string, server: string): void {
    this.#parted.add(`${client} ${server}`);
    this.#world.trace(`network parts ${client} from ${server}`);
    for (const wire of [...this.#wires]) {
      if (wire.client === client && wire.server.name === server) wire.cut('parted');
    }
  }

  isParted(client: string, server: string): boolean {
    return this.#parted.has(`${client} ${server}`);
  }

  rejoin(): void {
    this.#parted.clear();
  }

  /**
   * Ends all faults. Also cuts every link once more, because some links are still open but lose
   * everything.
   */
  healAll(): void {
    this.faults = QUIET_NETWORK;
    this.#partitioned.clear();
    this.#deaf.clear();
    this.#parted.clear();
    this.cutWhere(() => true, 'healed');
  }

  cutWhere(which: (client: string) => boolean, reason: string): void {
    for (const wire of [...this.#wires]) if (which(wire.client)) wire.cut(reason);
  }

  /**
   * Connects a client to servers. `addresses` are the servers that the app names. A server may send
   * the client to other ones.
   */
  transport(client: Process, addresses: readonly string[]): Transport {
    return {
      name: 'server',
      addresses,
      features: this.lean?.featuresOf(client),
      connect: (events, address = addresses[0]) => this.#connect(client, events, address ?? ''),
      token: (done) => this.#world.soon(client.bound(() => done(`dev:${userOf(client)}`))),
    };
  }

  #connect(client: Process, events: LinkEvents, address: string): () => void {
    let wire: Wire | undefined;
    let abandoned = false;
    this.#world.after(this.delayMs(), client.bound(() => {
      if (abandoned) return;
      const listening = this.#listening.get(address);
      this.#world.trace(`${client.name} dials ${address}`);
      if (listening?.process.isAlive !== true || this.#isApart(client, listening.process)) {
        events.closed('unreachable');
        return;
      }
      const { process: server, acceptor } = listening;
      wire = new Wire(this, { world: this.#world, random: this.#random, client, server });
      this.#wires.add(wire);
      server.bound(() => wire?.begin(acceptor, events))();
    }));
    return () => {
      abandoned = true;
      wire?.cut('abandoned');
    };
  }

  #isApart({ name }: Process, server: Process): boolean {
    return this.#partitioned.has(name) || this.isParted(name, server.name);
  }

  /**
   * The first link of a client that has carried too much ends as if a proxy had refused a large
   * message. So the client and its servers go on with small ones.
   */
  reasonOfWear(client: string): string {
    if (this.#worn.has(client)) return 'worn out';
    this.#worn.add(client);
    return 'code 1009';
  }

  delayMs(): number {
    return 0.2 + this.#random.exponential(this.faults.meanMs);
  }

  isHole(client: string, isTowards: boolean): boolean {
    return this.#partitioned.has(client) || (isTowards && this.#deaf.has(client));
  }

  forget(wire: Wire): void {
    this.#wires.delete(wire);
  }
}

/** Returns a transport that shows each frame to `onFrame` as its client sends or receives it. */
export function tapped(transport: Transport, onFrame: (frame: string) => void): Transport {
  return {
    ...transport,
    connect: (events, address) => transport.connect({
      opened: (link) => events.opened({
        ...link,
        send: (frame) => {
          onFrame(frame);
          link.send(frame);
        },
      }),
      received: (frame) => {
        onFrame(frame);
        events.received(frame);
      },
      closed: (reason) => events.closed(reason),
    }, address),
  };
}

interface Listening {
  readonly process: Process;
  readonly acceptor: Acceptor;
}

/** The address at which clients connect to this server. */
export const addressOf = ({ name }: Process): string => `ws://${name}`;

interface WireParts {
  readonly world: World;
  readonly random: Random;
  readonly client: Process;
  readonly server: Process;
}

class Wire {
  readonly client: string;
  readonly #network: Network;
  readonly #parts: WireParts;
  #clientEnd: End | undefined;
  #serverEnd: End | undefined;
  #open = true;
  /** True if the frames that are on their way will be lost. */
  #isLost = false;
  #hole = false;
  #charsLeft = Infinity;

  constructor(network: Network, parts: WireParts) {
    this.#network = network;
    this.#parts = parts;
    this.client = parts.client.name;
  }

  get server(): Process {
    return this.#parts.server;
  }

  begin(acceptor: Acceptor, events: LinkEvents): void {
    if (!this.#open) return;
    const { client, server, world, random } = this.#parts;
    const toClient = (frame: string): void => this.#send(frame, this.#clientEnd);
    const toServer = (frame: string): void => this.#send(frame, this.#serverEnd);
    const serverSide = acceptor.accept({
      client: this.client, send: toClient, close: () => this.#close('closed by server'),
    });
    this.#serverEnd = {
      received: server.bound((frame: string) => serverSide.received(frame)),
      closed: server.bound(() => serverSide.closed('cut')),
      process: server, lastAt: 0, isClosed: false,
    };
    this.#clientEnd = {
      received: client.bound((frame: string) => events.received(frame)),
      closed: client.bound((reason: string) => events.closed(reason)),
      process: client, lastAt: 0, isClosed: false,
    };
    if (!this.#open) {
      client.bound(() => events.closed('closed by server'))();
      return;
    }
    client.bound(() => events.opened({ send: toServer, close: () => this.#close('closed by client') }))();
    const { faults } = this.#network;
    if (faults.cutEveryMs > 0) {
      world.after(random.exponential(faults.cutEveryMs), () => this.cut('cut'));
    }
    if (faults.carriedChars > 0) this.#charsLeft = random.exponential(faults.carriedChars);
    if (random.chance(faults.holes)) {
      world.after(random.exponential(2000), () => {
        this.#hole = true;
      });
    }
  }

  cut(reason: string): void {
    this.#isLost = true;
    this.#close(reason);
  }

  /** Ends the link. Frames that were sent before still arrive first. */
  #close(reason: string): void {
    if (!this.#open) return;
    this.#open = false;
    const { world } = this.#parts;
    world.trace(`${this.client} link ends: ${reason}`);
    for (const end of [this.#clientEnd, this.#serverEnd]) {
      if (end === undefined) continue;
      const waitMs = this.#isLost ? 0 : Math.max(0, end.lastAt - world.now);
      world.after(waitMs + this.#network.delayMs(), () => {
        this.#network.forget(this);
        end.isClosed = true;
        end.closed(reason);
      });
    }
  }

  #send(frame: string, to: End | undefined): void {
    if (!this.#open || to === undefined) return;
    const { random, world } = this.#parts;
    const { faults } = this.#network;
    world.trace(`${to.process.name} <- ${this.client} ${frame}`);
    if (this.#swallows(frame, to)) return;
    if (random.chance(faults.loss)) return;
    this.#deliver(frame, to);
    if (random.chance(faults.duplication)) this.#deliver(frame, to);
  }

  #deliver(frame: string, to: End): void {
    const { random, world } = this.#parts;
    const at = world.now + this.#network.delayMs();
    const isReordered = random.chance(this.#network.faults.reordering);
    const when = isReordered ? at : Math.max(at, to.lastAt + 0.001);
    if (!isReordered) to.lastAt = when;
    world.after(when - world.now, () => {
      this.#charsLeft -= frame.length;
      if (this.#charsLeft < 0) this.cut(this.#network.reasonOfWear(this.client));
      if (!this.#isLost && !to.isClosed && !this.#swallows(frame, to)) to.received(frame);
    });
  }

  #swallows(frame: string, to: End): boolean {
    const isHole = this.#hole || this.#network.isHole(this.client, to === this.#clientEnd);
    if (isHole && to === this.#serverEnd) this.#network.onSwallowed?.(this.client, frame);
    return isHole;
  }
}

/**
 * The name of the client's user. A client is named after its user. If a user has several clients, a
 * plus and a further text follow.
 */
export const userNamed = (client: string): string => client.split('+')[0] ?? client;

/** The name of a program, or of the browser profile to which a tab belongs. */
export const deviceNamed = (client: string): string => /^p\d+(?=\+\d+$)/.exec(client)?.[0] ?? client;

export const userOf = ({ name }: Process): string => userNamed(name);
