/**
 * Quiet links and compressed frames (docs/internals/link.md). The seed draws which devices ask for
 * them, and the remaining fifth behave like clients of version 0.4.
 *
 * The server's real compressor and the client's real reader are joined directly, because a
 * WebSocket keeps binary frames whole and in order. The network's faults then hit the text.
 */
import { zlibReader } from '../../../../packages/sdk/src/drivers/transport/inflate-node.js';
import { serverPingMs } from '../../../../packages/sdk/src/protocol/data/limits.js';
import { DEFLATE, DEFLATE_PAST, QUIET } from '../../../../packages/sdk/src/protocol/wire/message.js';
import { BusySpaces, SWEEP_MS, type BinaryLink } from '../../../../packages/server/src/drivers/client-links/busy-spaces.js';
import { Violation } from '../checks/checkers.js';
import type { Random } from './random.js';
import type { Process, World } from './world.js';

/** Long enough for a late ack and a ping after it. */
const IDLE_MS = 40_000;
/** The server's tick and the delay of the network. */
const PING_LATE_MS = 2_000;

export class LeanLinks {
  readonly counts = { 'frames compressed against a past': 0, 'pasts ended': 0, 'idle links watched': 0 };
  readonly #world: World;
  readonly #random: Random;
  readonly #links = new Set<LeanLink>();

  constructor(world: World, random: Random) {
    this.#world = world;
    this.#random = random;
  }

  featuresOf({ name }: Process): readonly string[] {
    return this.#random.fork(name).chance(0.8) ? [QUIET, DEFLATE, DEFLATE_PAST] : [];
  }

  /** Returns a function that wraps each link of this server. */
  serverEnd(server: Process): (send: (frame: string) => void) => LeanLink {
    const [world, busy] = [this.#world, new BusySpaces()];
    // The server has just started, so its earlier links are gone.
    for (const link of this.#links) if (link.server === server) this.#links.delete(link);
    const sweep = server.bound(() => {
      busy.sweep(world.now);
      world.after(SWEEP_MS, sweep);
    });
    world.after(SWEEP_MS, sweep);
    return (send) => {
      const link = new LeanLink({ world, server, busy, send, counts: this.counts, open: this.#links });
      this.#links.add(link);
      return link;
    };
  }

  /** Call this when the run is over. It leaves the links idle, and checks their heartbeats. */
  checkIdle(): void {
    const world = this.#world;
    const links = [...this.#links].filter(({ isLean }) => isLean);
    for (const link of links) link.watchIdle();
    world.run(world.now + IDLE_MS);
    this.counts['idle links watched'] += links.filter((link) => this.#links.has(link)).length;
  }
}

interface LeanLinkParts {
  readonly world: World;
  readonly server: Process;
  readonly busy: BusySpaces;
  readonly send: (frame: string) => void;
  readonly counts: LeanLinks['counts'];
  readonly open: Set<LeanLink>;
}

interface Frame {
  readonly kind: string;
  readonly space?: string;
}

export class LeanLink implements BinaryLink {
  /** True once the server has accepted the device's features. */
  isLean = false;
  readonly #parts: LeanLinkParts;
  readonly #read = zlibReader();
  /** The space whose text the client has in each slot. */
  readonly #spaces = new Map<number, string | undefined>();
  #sending = '';
  #passedMs = 0;

  constructor(parts: LeanLinkParts) {
    this.#parts = parts;
  }

  get server(): Process {
    return this.#parts.server;
  }

  send(text: string): void {
    const { world, busy, send } = this.#parts;
    this.#passedMs = world.now;
    this.#sending = text;
    const isSent = this.isLean && busy.send(this, text, world.now);
    if (!isSent) send(text);
    if (!this.isLean || this.#spaces.size === 0) return;
    const { kind, space }: Frame = JSON.parse(text);
    const isEnd = kind === 'fail' || kind === 'transfer' || text.includes('"name":".erase"');
    if (isEnd && space !== undefined && [...this.#spaces.values()].includes(space)) {
      this.#fail('a past ends with an erasure, a restore or the right', `${space} keeps its past after ${text}`);
    }
  }

  sendBinary(bytes: string): void {
    const { counts, send } = this.#parts;
    const slot = bytes.charCodeAt(0);
    const text = this.#read(Buffer.from(bytes, 'latin1'));
    if (text === undefined) {
      counts['pasts ended'] += 1;
      this.#spaces.delete(slot);
      return;
    }
    counts['frames compressed against a past'] += 1;
    if (text !== this.#sending) this.#fail('a client reads what the server has compressed', this.#sending);
    const { space }: Frame = JSON.parse(this.#sending);
    const before = this.#spaces.get(slot) ?? space;
    if (before !== space) this.#fail('a past has the frames of one space', `${before} and ${space}`);
    this.#spaces.set(slot, space);
    send(this.#sending);
  }

  received(): void {
    this.#passedMs = this.#parts.world.now;
  }

  closed(): void {
    this.#parts.open.delete(this);
    this.#parts.busy.forget(this);
  }

  /** From now on the link has no faults, and nothing happens that keeps it busy. */
  watchIdle(): void {
    const { world, server, open } = this.#parts;
    const look = server.bound(() => {
      if (!open.has(this)) return;
      const silentMs = world.now - this.#passedMs;
      if (silentMs > serverPingMs + PING_LATE_MS) {
        this.#fail('an idle link carries a frame every 20 s', `a link of ${server.name} is silent for ${silentMs} ms`);
      }
      world.after(1_000, look);
    });
    this.#passedMs = world.now;
    look();
  }

  /** The server would catch a violation that is thrown while it sends. */
  #fail(promise: string, how: string): void {
    this.#parts.world.soon(() => {
      throw new Violation(promise, how);
    });
  }
}
