/**
 * Connections between nodes that run in one process, without sockets, for tests. The caller decides
 * when the messages are delivered: from a queue, or in the virtual time of a simulation.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import {
  oldChannels, type NodeChannel, type NodeLinkEvents, type NodeLinks, type NodeLinkState,
} from '../node-links.js';

const FRAME_BYTES_MAX = 16 * 1024 * 1024;
const BUFFERED_BYTES_MAX = 64 * 1024 * 1024;

/** One direction of one link, from this node to another. */
interface Lane {
  bufferedBytes: number;
}

export class MemoryNetwork {
  readonly #later: (task: () => void) => void;
  readonly #ends = new Map<string, MemoryNodeLinks>();
  readonly #cut = new Set<string>();
  /** The nodes whose frames are lost in both directions, although their links seem to be up. */
  readonly silent = new Set<string>();

  readonly channels: readonly NodeChannel[];

  /** `later` runs a task in a later turn. Tasks of the same turn must run in order. */
  constructor(later: (task: () => void) => void, channels = oldChannels) {
    this.#later = later;
    this.channels = channels;
  }

  /**
   * Returns the links of a node that starts now. If the node was started before, those links must
   * have been stopped. `channels`: those that the node uses.
   */
  links(name: string, channels = this.channels): NodeLinks {
    return new MemoryNodeLinks(name, this, channels);
  }

  /** Cuts the links between two nodes until `heal`. */
  cut(a: string, b: string): void {
    this.#cut.add(pairOf(a, b));
    this.settle();
  }

  heal(a: string, b: string): void {
    this.#cut.delete(pairOf(a, b));
    this.settle();
  }

  later(task: () => void): void {
    this.#later(task);
  }

  join(end: MemoryNodeLinks): void {
    this.#ends.set(end.name, end);
  }

  leave(end: MemoryNodeLinks): void {
    if (this.#ends.get(end.name) === end) this.#ends.delete(end.name);
  }

  end(name: string): MemoryNodeLinks | undefined {
    return this.#ends.get(name);
  }

  /**
   * Opens each link that one of its two nodes wants, unless `cut` forbids it, and cuts the
   * forbidden ones.
   */
  settle(): void {
    for (const a of this.#ends.values()) {
      for (const b of this.#ends.values()) {
        if (a.name < b.name) this.#settlePair(a, b);
      }
    }
  }

  #settlePair(a: MemoryNodeLinks, b: MemoryNodeLinks): void {
    const isCut = this.#cut.has(pairOf(a.name, b.name));
    const isLinked = a.lanes.has(laneOf(b.name, 'control'));
    const isToBe = !isCut && (isLinked || a.wants(b.name) || b.wants(a.name));
    if (isLinked === isToBe) return;
    for (const [one, other] of [[a, b], [b, a]] as const) {
      if (isToBe) one.link(other);
      else one.drop(other.name);
    }
  }
}

class MemoryNodeLinks implements NodeLinks {
  readonly name: string;
  readonly channels: readonly NodeChannel[];
  readonly lanes = new Map<string, Lane>();
  readonly #network: MemoryNetwork;
  #events: NodeLinkEvents | undefined;
  #wanted: ReadonlyMap<string, string> = new Map();

  constructor(name: string, network: MemoryNetwork, channels: readonly NodeChannel[]) {
    this.name = name;
    this.channels = channels;
    this.#network = network;
  }

  start(events: NodeLinkEvents): void {
    this.#events = events;
    this.#network.join(this);
    this.#network.later(() => this.#network.settle());
  }

  want(nodes: ReadonlyMap<string, string>): void {
    this.#wanted = new Map(nodes);
    this.#network.later(() => this.#network.settle());
  }

  wants(name: string): boolean {
    return this.#events !== undefined && this.#wanted.has(name);
  }

  send(name: string, channel: NodeChannel, ...parts: readonly Uint8Array[]): boolean {
    const bytes = gather(parts);
    if (bytes.length > FRAME_BYTES_MAX) throw new OxbowError('message-too-large', 'Cannot send so much.');
    const lane = this.lanes.get(laneOf(name, channel));
    if (lane === undefined || lane.bufferedBytes + bytes.length > BUFFERED_BYTES_MAX) return false;
    lane.bufferedBytes += bytes.length;
    const other = this.#network.end(name)?.lanes.get(laneOf(this.name, channel));
    this.#network.later(() => {
      lane.bufferedBytes -= bytes.length;
      const end = this.#network.end(name);
      // Deliver the frame only if the link was not cut meanwhile.
      if (other === undefined || end?.lanes.get(laneOf(this.name, channel)) !== other) return;
      if (this.#network.silent.has(name) || this.#network.silent.has(this.name)) return;
      end.#events?.frame(this.name, channel, bytes);
    });
    return true;
  }

  states(): readonly NodeLinkState[] {
    const names = new Set([...this.#wanted.keys(), ...[...this.lanes.keys()].map((lane) => lane.split(' ')[0] ?? '')]);
    return [...names].flatMap((name) => this.channels.map((channel) => ({
      name, channel,
      isUp: this.lanes.has(laneOf(name, channel)),
      isWanted: this.#wanted.has(name),
      address: this.#wanted.get(name),
      roundTripMs: undefined,
      bufferedBytes: this.lanes.get(laneOf(name, channel))?.bufferedBytes ?? 0,
      problem: undefined,
    })));
  }

  stop(done: () => void): void {
    this.#events = undefined;
    this.#network.leave(this);
    for (const lane of this.lanes.keys()) {
      const [name = ''] = lane.split(' ');
      this.#network.end(name)?.drop(this.name);
    }
    this.lanes.clear();
    this.#network.later(done);
  }

  link({ name, channels }: MemoryNodeLinks): void {
    for (const channel of this.channels.filter((one) => channels.includes(one))) {
      this.lanes.set(laneOf(name, channel), { bufferedBytes: 0 });
      this.#network.later(() => this.#events?.linked(name, channel));
    }
  }

  drop(name: string): void {
    for (const channel of this.channels) {
      if (!this.lanes.delete(laneOf(name, channel))) continue;
      this.#network.later(() => this.#events?.cut(name, channel));
    }
  }
}

function gather(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let offset = 0;
  for (const part of parts) {
    bytes.set(part, offset);
    offset += part.length;
  }
  return bytes;
}

const laneOf = (name: string, channel: NodeChannel): string => `${name} ${channel}`;
const pairOf = (a: string, b: string): string => (a < b ? `${a} ${b}` : `${b} ${a}`);
