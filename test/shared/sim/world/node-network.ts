/**
 * The simulated network between servers. Each pair of servers has several links, one for each
 * channel. Frames arrive in order. When a link is cut, all frames that are on their way are lost.
 *
 * Servers notice at once if a link is closed, but only after a while if it just stays silent. The
 * network can also be blocked in one direction only. Then everything that is sent there is lost,
 * and the other direction still works.
 */
import type { Random } from './random.js';
import type { Process, World } from './world.js';

export interface NodeNetworkFaults {
  readonly meanMs: number;
  /** Probability that a frame takes twenty times as long. All frames behind it wait. */
  readonly slow: number;
  /** Probability that a frame is lost although its link is up. */
  readonly loss: number;
  /** Probability that a frame arrives twice. */
  readonly duplication: number;
  /** The mean time until a link is cut, in ms. 0: links are not cut. */
  readonly cutEveryMs: number;
}

export const QUIET_NODE_NETWORK: NodeNetworkFaults = {
  meanMs: 0.5, slow: 0, loss: 0, duplication: 0, cutEveryMs: 0,
};

export interface NodeEnd<Frame> {
  linked(peer: string, channel: string): void;
  frame(peer: string, channel: string, frame: Frame): void;
  cut(peer: string, channel: string): void;
  busy?(peer: string): void;
}

/** A server gives up a link after this time without a frame. */
const QUIET_MS = 2_000;
const REDIAL_MS = 60;

export interface NodeNetworkOptions {
  readonly random: Random;
  readonly faults: NodeNetworkFaults;
  readonly channels: readonly string[];
}

interface Attached<Frame> {
  readonly process: Process;
  readonly end: NodeEnd<Frame>;
  readonly channels: readonly string[];
  wants: ReadonlySet<string>;
}

export class NodeNetwork<Frame> {
  faults: NodeNetworkFaults;
  readonly world: World;
  readonly random: Random;
  readonly #channels: readonly string[];
  readonly #attached = new Map<string, Attached<Frame>>();
  readonly #links = new Map<string, Link<Frame>>();
  /** The directions in which nothing gets through. Each has the form `from>to`. */
  readonly #blocked = new Set<string>();
  /** The channels that carry nothing, between all servers. */
  readonly #blockedChannels = new Set<string>();
  /** The channels whose links are full, and until when. */
  readonly #fullUntil = new Map<string, number>();

  constructor(
    world: World,
    options: NodeNetworkOptions,
  ) {
    this.world = world;
    this.random = options.random;
    this.faults = options.faults;
    this.#channels = options.channels;
  }

  /**
   * From now on, other servers can connect to this one, on these channels. Default: all channels.
   */
  attach(process: Process, end: NodeEnd<Frame>, channels = this.#channels): void {
    this.#attached.set(process.name, { process, end, channels, wants: new Set() });
  }

  /**
   * Call this when the process of a server has ended. With `isSilent`, its machine has no power, so
   * the other servers notice it only after a while.
   */
  detach(name: string, isSilent: boolean): void {
    this.#attached.delete(name);
    for (const link of this.#linksOf(name)) link.reset(isSilent ? QUIET_MS : 0);
  }

  want(name: string, peers: Iterable<string>): void {
    const attached = this.#attached.get(name);
    if (attached === undefined) return;
    attached.wants = new Set([...peers].filter((peer) => peer !== name));
    for (const peer of attached.wants) {
      for (const channel of this.#channels) this.#link(name, peer, channel).dial();
    }
    for (const link of this.#linksOf(name)) {
      if (!this.isWanted(link.a, link.b)) link.reset(0);
    }
  }

  /** Returns false if there is no link. */
  send(from: string, to: string, channel: string, frame: Frame): boolean {
    return this.#links.get(keyOf(from, to, channel))?.send(from, frame) ?? false;
  }

  /** Sends a pulse to each server that has a link with this one on the channel. */
  pulse(from: string, channel: string): void {
    for (const [to, { process, end }] of this.#attached) {
      const arrives = this.isUp(from, to, channel) && !this.isBlocked(from, to, channel) &&
        !this.random.chance(this.faults.loss);
      if (arrives) this.world.after(this.delayMs(), process.bound(() => end.busy?.(from)));
    }
  }

  isUp(a: string, b: string, channel: string): boolean {
    return this.#links.get(keyOf(a, b, channel))?.isUp ?? false;
  }

  /**
   * From now on, everything that `from` sends to `to` is lost. With `isLoud`, the links that need
   * this direction are closed at once, so that both servers notice it.
   */
  block(from: string, to: string, isLoud: boolean): void {
    this.#blocked.add(`${from}>${to}`);
    for (const link of this.#linksOf(from)) {
      if (link.has(to)) link.blocked(isLoud);
    }
  }

  /**
   * From now on, this channel carries nothing between any two servers. The others still work. See
   * `block`.
   */
  blockChannel(channel: string, isLoud: boolean): void {
    this.#blockedChannels.add(channel);
    if (isLoud) for (const link of this.#links.values()) if (link.channel === channel) link.reset(0);
  }

  /** Cuts the links of `name` at once, except those to `spared`. They come up again soon. */
  breakLinks(name: string, spared = ''): void {
    for (const link of this.#linksOf(name)) if (!link.has(spared)) link.reset(0);
  }

  /** For this time, the links of the channel have no room for further frames. */
  fill(channel: string, ms: number): void {
    this.#fullUntil.set(channel, this.world.now + ms);
  }

  isFull(channel: string): boolean {
    return this.world.now < (this.#fullUntil.get(channel) ?? 0);
  }

  healAll(): void {
    this.#blocked.clear();
    this.#fullUntil.clear();
    this.#blockedChannels.clear();
    for (const link of this.#links.values()) if (link.hasSwallowed) link.reset(0);
  }

  isBlocked(from: string, to: string, channel: string): boolean {
    return this.#blocked.has(`${from}>${to}`) || this.#blockedChannels.has(channel);
  }

  isWanted(a: string, b: string): boolean {
    return this.#attached.get(a)?.wants.has(b) === true ||
      this.#attached.get(b)?.wants.has(a) === true;
  }

  attached(name: string): Attached<Frame> | undefined {
    return this.#attached.get(name);
  }

  delayMs(): number {
    const base = 0.05 + this.random.exponential(this.faults.meanMs);
    return this.random.chance(this.faults.slow) ? base * 20 : base;
  }

  #link(a: string, b: string, channel: string): Link<Frame> {
    const key = keyOf(a, b, channel);
    const link = this.#links.get(key) ?? new Link(this, a < b ? [a, b] : [b, a], channel);
    this.#links.set(key, link);
    return link;
  }

  #linksOf(name: string): Link<Frame>[] {
    return [...this.#links.values()].filter((link) => link.has(name));
  }
}

const keyOf = (a: string, b: string, channel: string): string =>
  (a < b ? `${a} ${b} ${channel}` : `${b} ${a} ${channel}`);

/** One end of a link: what the server there has been told. */
interface Side<Frame> {
  readonly name: string;
  /** The virtual time at which the last event reaches this end. It may lie in the future. */
  lastAt: number;
  /**
   * The server process that was told that the link is up. Undefined if none was told, or if it was
   * then told that the link has ended.
   */
  told: Attached<Frame> | undefined;
  /** How many frames were sent to this end since the link came up. */
  frames: number;
  /** True if the server at this end knows that the link is up, and may send. */
  isLinked: boolean;
}

class Link<Frame> {
  readonly a: string;
  readonly b: string;
  /** True if a frame was lost on this link because its direction is blocked. */
  hasSwallowed = false;
  readonly channel: string;
  readonly #network: NodeNetwork<Frame>;
  readonly #sides: readonly [Side<Frame>, Side<Frame>];
  #isUp = false;
  #isDialling = false;
  /** True if the link is down and one end has not noticed it yet. What that end sends is lost. */
  #isUnnoticed = false;
  /**
   * Increases when the link comes up and when it is cut. A frame is lost if this number has changed
   * while the frame was on its way.
   */
  #epoch = 0;

  constructor(network: NodeNetwork<Frame>, [a, b]: readonly [string, string], channel: string) {
    this.#network = network;
    this.a = a;
    this.b = b;
    this.channel = channel;
    this.#sides = [
      { name: a, lastAt: 0, told: undefined, frames: 0, isLinked: false },
      { name: b, lastAt: 0, told: undefined, frames: 0, isLinked: false },
    ];
  }

  get isUp(): boolean {
    return this.#isUp;
  }

  has(name: string): boolean {
    return this.a === name || this.b === name;
  }

  dial(): void {
    if (this.#isUp || this.#isDialling) return;
    this.#isDialling = true;
    const { world, random } = this.#network;
    world.after(random.exponential(REDIAL_MS), () => {
      this.#isDialling = false;
      if (this.#isUp || !this.#network.isWanted(this.a, this.b)) return;
      if (this.#canStand()) this.#stand();
      else this.dial();
    });
  }

  send(from: string, frame: Frame): boolean {
    const [own, to] = from === this.a ? this.#sides : [this.#sides[1], this.#sides[0]];
    if (!own.isLinked) return false;
    // A process that has just started has no link yet, whatever its server had before.
    const isOwnLink = own.told === this.#network.attached(from);
    if (!this.#isUp) return this.#isUnnoticed && isOwnLink;
    const { random, faults } = this.#network;
    // The first frame is a greeting. It always arrives, because without it there would be no link.
    const isFirst = to.frames === 0;
    if (!isFirst && this.#network.isFull(this.channel)) return false;
    to.frames += 1;
    if (!isFirst && this.#network.isBlocked(from, to.name, this.channel)) {
      this.hasSwallowed = true;
      return true;
    }
    if (!isFirst && random.chance(faults.loss)) return true;
    this.#deliver(to, frame);
    if (random.chance(faults.duplication)) this.#deliver(to, frame);
    return true;
  }

  /** Call this when one direction of this link has been blocked. */
  blocked(isLoud: boolean): void {
    if (!this.#isUp) return;
    if (isLoud) return this.reset(0);
    const epoch = this.#epoch;
    this.#network.world.after(QUIET_MS, () => {
      if (this.#epoch !== epoch) return;
      if (this.#isBlocked) this.reset(0);
    });
  }

  /**
   * Cuts the link, and loses all frames that are on their way. The two ends notice it after
   * `noticedMs`, or when the link comes up again.
   */
  reset(noticedMs: number): void {
    if (!this.#isUp) return;
    this.#isUp = false;
    this.#network.world.trace(`${this.a}-${this.b} ${this.channel} is cut`);
    const epoch = ++this.#epoch;
    this.#isUnnoticed = true;
    if (noticedMs === 0) this.#notice();
    else {
      this.#network.world.after(noticedMs, () => {
        if (this.#epoch === epoch) this.#notice();
      });
    }
    this.dial();
  }

  #notice(): void {
    this.#isUnnoticed = false;
    for (const side of this.#sides) {
      const end = this.#network.attached(side.name);
      if (end === undefined || end !== side.told) continue;
      side.told = undefined;
      this.#at(side, end.process.bound(() => {
        side.isLinked = false;
        end.end.cut(this.#peerOf(side), this.channel);
      }));
    }
  }

  #canStand(): boolean {
    const { a, b } = this;
    const ends = [a, b].map((name) => this.#network.attached(name));
    const isReady = ({ process, channels }: Attached<Frame>): boolean =>
      process.isAlive && !process.isPaused && channels.includes(this.channel);
    return ends.every((end) => end !== undefined && isReady(end)) &&
      !this.#isBlocked;
  }

  /** True if one of the two directions is blocked. */
  get #isBlocked(): boolean {
    const { a, b, channel } = this;
    return this.#network.isBlocked(a, b, channel) || this.#network.isBlocked(b, a, channel);
  }

  #stand(): void {
    const { world, random, faults } = this.#network;
    if (this.#isUnnoticed) this.#notice();
    this.#isUp = true;
    this.hasSwallowed = false;
    world.trace(`${this.a}-${this.b} ${this.channel} stands`);
    const epoch = ++this.#epoch;
    for (const side of this.#sides) {
      const end = this.#network.attached(side.name);
      if (end === undefined) continue;
      side.told = end;
      side.frames = 0;
      side.isLinked = false;
      this.#at(side, end.process.bound(() => {
        side.isLinked = true;
        end.end.linked(this.#peerOf(side), this.channel);
      }));
    }
    if (faults.cutEveryMs === 0) return;
    world.after(random.exponential(faults.cutEveryMs), () => {
      if (this.#epoch === epoch && faults === this.#network.faults) this.reset(0);
    });
  }

  #deliver(to: Side<Frame>, frame: Frame): void {
    const end = this.#network.attached(to.name);
    if (end === undefined) return;
    const epoch = this.#epoch;
    const take = end.process.bound(() =>
      end.end.frame(this.#peerOf(to), this.channel, frame));
    // If the receiving process is paused, the operating system keeps the frame for it. The process
    // reads the frame later, even if the link was cut meanwhile.
    this.#at(to, () => {
      if (this.#epoch === epoch) take();
    });
  }

  #at(side: Side<Frame>, run: () => void): void {
    const { world } = this.#network;
    const at = Math.max(side.lastAt + 0.000_1, world.now + this.#network.delayMs());
    side.lastAt = at;
    world.after(at - world.now, run);
  }

  #peerOf(side: Side<Frame>): string {
    return side.name === this.a ? this.b : this.a;
  }
}
