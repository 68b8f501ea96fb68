/**
 * Decides what becomes of open spaces that no tab of the app asks for. Such a space cannot simply
 * be dropped: its updates must still reach the server, and its changes the disk. So it goes through
 * these stages, and returns to the first whenever the app opens it again:
 *
 * 1. It is exchanged as usual while updates wait in it, or while it lingers after a short use.
 * 2. It is *detached*: it has left its links, so that nothing new arrives, and is being saved.
 * 3. It is dropped from memory.
 *
 * A link carries only so many spaces. If updates wait in more, the spaces with the newest updates
 * are detached until it is their turn.
 */
import type { AppDefinition } from '../../model/index.js';
import type { SpaceId } from '../../protocol/index.js';
import * as limits from '../../protocol/data/limits.js';
import type { OpenSpace } from './open-space.js';

export interface UnaskedConfig<A extends AppDefinition> {
  readonly spaces: ReadonlyMap<SpaceId, OpenSpace<A>>;
  /** True if the app has the space open, in this tab or in one that this tab serves. */
  isAsked(space: SpaceId): boolean;
  /** True if the space has work left besides the updates that this replica must bring. */
  isNeeded(open: OpenSpace<A>): boolean;
  isSaved(open: OpenSpace<A>): boolean;
  mayCheckpoint(): boolean;
  attach(open: OpenSpace<A>): void;
  detach(open: OpenSpace<A>): void;
  drop(open: OpenSpace<A>): void;
}

export class UnaskedSpaces<A extends AppDefinition> {
  readonly #config: UnaskedConfig<A>;
  /** Until when each of these spaces stays open. The earliest comes first. */
  readonly #lingering = new Map<SpaceId, number>();

  constructor(config: UnaskedConfig<A>) {
    this.#config = config;
  }

  /** When to call `endTurn` at the latest. */
  get deadlineMs(): number {
    const [first = Infinity] = this.#lingering.values();
    return first;
  }

  /** Keeps the space open for a while, because it is likely to be used again soon. */
  linger(space: SpaceId, now: number): void {
    this.#lingering.delete(space);
    this.#lingering.set(space, now + limits.lingerMs);
  }

  /** Ends the lingering of the space, and takes it off its links until the end of the turn. */
  release(open: OpenSpace<A>): void {
    this.#lingering.delete(open.space);
    this.#link(open, false);
  }

  /** Ends the lingering of spaces whose time is over, or that are too many. */
  tick(now: number): void {
    for (const [space, untilMs] of this.#lingering) {
      if (now < untilMs && this.#lingering.size <= limits.lingeringSpacesMax) return;
      this.#lingering.delete(space);
    }
  }

  endTurn(now: number): void {
    const { spaces, isAsked, isNeeded, isSaved, mayCheckpoint, drop } = this.#config;
    this.tick(now);
    const busy: OpenSpace<A>[] = [];
    for (const open of spaces.values()) {
      if (isAsked(open.space) || this.#lingering.has(open.space)) this.#link(open, true);
      else if (open.hasWork || isNeeded(open) || hasPartedReceipts(open)) busy.push(open);
      else {
        this.#link(open, false);
        if (isSaved(open) && !(open.needsCheckpoint && mayCheckpoint())) drop(open);
      }
    }
    if (busy.length > limits.unaskedSpacesMax) busy.sort((a, b) => turnOf(a) - turnOf(b));
    busy.forEach((open, i) => this.#link(open, i < limits.unaskedSpacesMax));
  }

  #link(open: OpenSpace<A>, isLinked: boolean): void {
    if (open.isDetached !== isLinked) return;
    open.isDetached = !isLinked;
    if (isLinked) this.#config.attach(open);
    else this.#config.detach(open);
  }
}

/** Such a receipt can only learn its outcome while its space stays in memory. */
const hasPartedReceipts = ({ replica }: OpenSpace): boolean =>
  replica.insides.settler.parted.size > 0;

/**
 * Spaces with a lower number get a place on the links first. Updates may wait for older ones in
 * other spaces, so the oldest go first. Another tab may have the disk, so unsaved updates go even
 * before those. Spaces that the server refuses must not keep the others out, and neither must
 * those without updates, which may only be waiting for the commit of another space's update.
 */
function turnOf({ replica, forbidden, hasWork }: OpenSpace): number {
  if (replica.stages.unshared.unsaved > 0) return -1;
  if (forbidden !== undefined) return Number.MAX_SAFE_INTEGER;
  return hasWork ? replica.oldestAt ?? 0 : limits.atMax;
}
