/**
 * Checks that both ends of a passed link hear of its end. Such a link carries the frames of one
 * client between the front of a node and the leader of a group. If only one end has closed it, the
 * client waits for a leader that has forgotten it, or the leader keeps a client that is gone.
 */
import { decodeForwarded } from '../../../../packages/server/src/host/forwarding/forwarded-frame.js';
import type { Process, World } from '../world/world.js';
import { Violation } from './checkers.js';

/** A link may be full. */
const LATE_MS = 15_000;

export class PassedEnds {
  readonly #world: World;
  /** The ends of links that know of the end, by front, leader and number of the link. */
  readonly #known = new Map<string, Set<string>>();
  readonly #nodes = new Map<string, Process>();

  constructor(world: World) {
    this.#world = world;
  }

  started(node: Process): void {
    this.#nodes.set(node.name, node);
  }

  /** The node `from` has tried to send this frame to `to`. */
  sent(from: string, to: string, frame: Uint8Array): void {
    this.#note(from, to, frame, [from]);
  }

  received(from: string, to: string, frame: Uint8Array): void {
    // Perhaps the sender was told meanwhile that an earlier connection was cut (`cut`).
    this.#note(from, to, frame, [from, to]);
  }

  /** The connection of the two nodes is cut, which ends all links. Undefined: `a` has crashed. */
  cut(a: string, b?: string): void {
    for (const key of this.#known.keys()) {
      const [front, leader] = key.split(' ');
      const other = front === a ? leader : leader === a ? front : undefined;
      if (other !== undefined && (b ?? other) === other) this.#known.delete(key);
    }
  }

  #note(from: string, to: string, frame: Uint8Array, who: readonly string[]): void {
    const { kind, id } = decodeForwarded(frame) ?? {};
    if (kind !== 'left' && kind !== 'ended') return;
    const key = kind === 'left' ? `${from} ${to} ${id}` : `${to} ${from} ${id}`;
    const known = this.#known.get(key);
    if (known !== undefined) return who.forEach((end) => known.add(end));
    const ends = new Set(who);
    this.#known.set(key, ends);
    const check = (): void => {
      // If the connection was cut meanwhile, both ends have noticed that.
      if (this.#known.get(key) !== ends) return;
      if (ends.size === 2) return void this.#known.delete(key);
      // The frame may have arrived, and wait behind several long turns.
      if (this.#nodes.get(to)?.isPaused === true) return void this.#world.after(LATE_MS, check);
      throw new Violation('both ends of a passed link end', `${key} is only closed at ${who.join()}`);
    };
    this.#world.after(LATE_MS, check);
  }
}
