/**
 * Masks partial network partitions by overlay routing: if two nodes have no direct link, a third
 * node relays their frames. Alfatafta et al., "Toward a Generic Fault Tolerance Technique for
 * Partial Network Partitioning", OSDI '20.
 *
 *   a ──╳── b        a and b see a link like any other. So Paxos, forwarded connections,
 *    ╲     ╱         transactions and snapshots need no detours of their own. Sending the clients
 *     ─ c ─          to c would not be enough: the leaders of a transaction talk to each other.
 *
 * A *circuit* stands in for the link of one channel, until the direct link is back. The node with
 * the smaller name opens it, and tries its neighbours in turn. A circuit has only one relay.
 *
 * The relay keeps no state, and there are no timeouts. Both ends send a numbered frame at every
 * tick. If the relay cannot pass a frame on, or the other end has no such circuit or misses a
 * number, the answer is `close`. So both ends learn of each lost frame, as `NodeLinks` promises.
 */
import {
  allChannels, type NodeChannel, type NodeLinkEvents, type NodeLinks, type NodeLinkState,
} from './node-links.js';
import { decodeRelayFrame, encodeRelayHead, isRelayFrame, type RelayHead } from './relay-frame.js';

export interface RelayedLinksParts {
  /** This node's name. */
  readonly node: string;
  readonly direct: NodeLinks;
  readonly clock: { now(): number; after(delayMs: number, task: () => void): () => void };
  /** Called when the link with `peer` begins to pass through `via`. */
  readonly relayed: (peer: string, via: string) => void;
}

interface Circuit {
  readonly peer: string;
  readonly channel: NodeChannel;
  readonly via: string;
  readonly number: number;
  /** False until the other end has answered. */
  isUp: boolean;
  sent: number;
  received: number;
}

const TICK_MS = 250;
/** A node that has just started uses no relay, because its direct links are still being dialled. */
const STARTING_TICKS = 12;

export class RelayedLinks implements NodeLinks {
  readonly #parts: RelayedLinksParts;
  #events: NodeLinkEvents | undefined;
  #wanted: ReadonlyMap<string, string> = new Map();
  /** The direct links that are up, by `keyOf`. */
  readonly #direct = new Set<string>();
  readonly #circuits = new Map<string, Circuit>();
  /** How many circuits this node has tried to open, by `keyOf`. */
  readonly #attempts = new Map<string, number>();
  #lastCircuit = 0;
  #ticks = 0;
  #cancelTick = (): void => undefined;

  constructor(parts: RelayedLinksParts) {
    this.#parts = parts;
  }

  start(events: NodeLinkEvents): void {
    this.#events = events;
    this.#tick();
    this.#parts.direct.start({
      linked: (name, channel) => {
        const key = keyOf(name, channel);
        this.#direct.add(key);
        this.#end(this.#circuits.get(key));
        this.#events?.linked(name, channel);
      },
      cut: (name, channel) => {
        this.#direct.delete(keyOf(name, channel));
        this.#events?.cut(name, channel);
        for (const circuit of [...this.#circuits.values()]) {
          if (circuit.via === name && circuit.channel === channel) this.#end(circuit);
        }
      },
      busy: (name) => this.#events?.busy?.(name),
      frame: (name, channel, bytes) => {
        if (isRelayFrame(bytes)) return this.#onRelayFrame(name, channel, bytes);
        this.#events?.frame(name, channel, bytes);
      },
    });
  }

  want(nodes: ReadonlyMap<string, string>): void {
    this.#wanted = nodes;
    this.#attempts.clear();
    this.#parts.direct.want(nodes);
  }

  wantFiles(name: string, isWanted: boolean): void {
    this.#parts.direct.wantFiles?.(name, isWanted);
  }

  send(name: string, channel: NodeChannel, ...parts: readonly Uint8Array[]): boolean {
    const circuit = this.#circuits.size > 0 ? this.#circuits.get(keyOf(name, channel)) : undefined;
    if (circuit === undefined) return this.#parts.direct.send(name, channel, ...parts);
    return circuit.isUp && this.#send(circuit, 'data', parts);
  }

  states(): readonly NodeLinkState[] {
    const states = new Map(this.#parts.direct.states()
      .map((state) => [keyOf(state.name, state.channel), state]));
    for (const [key, { peer: name, channel, via, isUp }] of this.#circuits) {
      if (isUp) states.set(key, { ...UNWANTED, ...states.get(key), name, channel, isUp, via });
    }
    return [...states.values()];
  }

  stop(done: () => void): void {
    this.#events = undefined;
    this.#cancelTick();
    this.#circuits.clear();
    this.#parts.direct.stop(done);
  }

  #tick(): void {
    this.#ticks += 1;
    this.#cancelTick = this.#parts.clock.after(TICK_MS, () => this.#tick());
    for (const circuit of this.#circuits.values()) this.#send(circuit, 'alive');
    for (const peer of this.#wanted.keys()) {
      if (this.#parts.node >= peer) continue;
      for (const channel of allChannels) {
        if (this.#lacks(peer, channel) && !this.#circuits.has(keyOf(peer, channel))) {
          this.#open(peer, channel);
        }
      }
    }
  }

  #lacks(peer: string, channel: NodeChannel): boolean {
    return this.#ticks > STARTING_TICKS && !this.#direct.has(keyOf(peer, channel));
  }

  #canSend(name: string, channel: NodeChannel): boolean {
    return this.#direct.has(keyOf(name, channel));
  }

  #open(peer: string, channel: NodeChannel): void {
    const key = keyOf(peer, channel);
    const relays = [...this.#wanted.keys()].filter((name) => this.#canSend(name, channel));
    const attempt = this.#attempts.get(key) ?? 0;
    const via = relays[attempt % relays.length];
    if (via === undefined) return;
    this.#attempts.set(key, attempt + 1);
    // The other end may still have a circuit of this node's last run, so do not begin with 1.
    const number = this.#lastCircuit = Math.max(this.#lastCircuit + 1, this.#parts.clock.now());
    const circuit = { peer, channel, via, number, isUp: false, sent: 0, received: 0 };
    this.#circuits.set(key, circuit);
    this.#send(circuit, 'open');
  }

  #onRelayFrame(neighbour: string, channel: NodeChannel, bytes: Uint8Array): void {
    const frame = decodeRelayFrame(bytes);
    if (frame === undefined) return;
    const { head, payload } = frame;
    const { node, direct } = this.#parts;
    const isTaken = head.to === node
      ? this.#take(neighbour, channel, head, payload)
      : head.from === neighbour && this.#canSend(head.to, channel) &&
        direct.send(head.to, channel, bytes);
    if (isTaken || head.kind === 'close') return;
    const close: RelayHead = { ...head, kind: 'close', from: head.to, to: head.from };
    direct.send(neighbour, channel, encodeRelayHead(close));
  }

  /** Returns false if this node does not have the frame's circuit, or no longer has it. */
  #take(via: string, channel: NodeChannel, head: RelayHead, payload: Uint8Array): boolean {
    const { kind, from: peer, circuit: number, sequence } = head;
    const key = keyOf(peer, channel);
    // The relay vouches for the sender's name. So it must be a member, or on the operator's list.
    if (kind === 'open' && this.#wanted.has(via) && this.#lacks(peer, channel)) {
      this.#end(this.#circuits.get(key));
      const opened = { peer, channel, via, number, isUp: false, sent: 0, received: 0 };
      this.#circuits.set(key, opened);
      this.#send(opened, 'alive');
    }
    const circuit = this.#circuits.get(key);
    if (circuit?.number !== number || circuit.via !== via) return false;
    if (kind === 'close' || sequence !== circuit.received) {
      this.#end(circuit);
      return false;
    }
    circuit.received = circuit.received + 1 >>> 0;
    if (!circuit.isUp) {
      circuit.isUp = true;
      if (channel === 'control') this.#parts.relayed(peer, via);
      this.#events?.linked(peer, channel);
    }
    if (kind === 'data') this.#events?.frame(peer, channel, payload);
    return true;
  }

  #send(circuit: Circuit, kind: RelayHead['kind'], payload: readonly Uint8Array[] = []): boolean {
    const { peer: to, channel, via, number, sent: sequence } = circuit;
    const head = encodeRelayHead({ kind, circuit: number, sequence, from: this.#parts.node, to });
    const isSent = this.#parts.direct.send(via, channel, head, ...payload);
    if (isSent) circuit.sent = sequence + 1 >>> 0;
    return isSent;
  }

  #end(circuit: Circuit | undefined): void {
    if (circuit === undefined) return;
    this.#circuits.delete(keyOf(circuit.peer, circuit.channel));
    if (circuit.isUp) this.#events?.cut(circuit.peer, circuit.channel);
  }
}

const keyOf = (name: string, channel: NodeChannel): string => `${name} ${channel}`;

/** The state of a direct link that this node does not dial. */
const UNWANTED = {
  isWanted: false, address: undefined, roundTripMs: undefined, bufferedBytes: 0, problem: undefined,
};
