/**
 * Keeps the list of the spaces that have conflicts or stalled work (`Replica.unfinished`). It runs
 * in the leader tab, which sends the list to the others.
 *
 * A space in which updates or files wait is always in memory. A space that has only conflicts is
 * not, so the conflicts are counted in the store once, and then whenever a space is in memory.
 */
import type { ReplicaHost } from '../../host/replica-host.js';
import { sameValue, type AppDefinition } from '../../model/index.js';
import type { SpaceId } from '../../protocol/index.js';
import type { UnfinishedSpace } from '../../replica/health.js';
import type { Extension } from '../../replica/extensions.js';
import type { Stall } from '../../replica/primitives/stall.js';
import type { OpenSpace } from '../../replica/space/open-space.js';
import { isLost } from './discard.js';
import type { Recovery } from './recovery.js';
import { readSummaries } from './stored.js';

/** Looking for stalls after each change would make mutations noticeably slower. */
const LOOK_MS = 100;
const RETRY_MS = 5_000;
const NOTHING_WAITS = { pending: 0, files: 0, stalled: undefined, lost: false };
const AWAITS_RIGHT = {
  code: 'recovery-waits',
  message: 'The restored server may lack your work in this space. It is sent when your right returns.',
};

export class UnfinishedList<A extends AppDefinition> implements Extension {
  readonly #host: ReplicaHost<A>;
  readonly #recovery: Recovery<A>;
  /** The number of conflicts in each space. While the store is read, it also has zeros. */
  #conflicts = new Map<SpaceId, number>();
  /** The spaces whose commits the server has lost. They stay listed when closed or offline. */
  readonly #ahead = new Map<SpaceId, Stall>();
  #isCounted = false;
  #cancelLook: (() => void) | undefined;

  constructor(host: ReplicaHost<A>, recovery: Recovery<A>) {
    this.#host = host;
    this.#recovery = recovery;
    host.machine.extend('unfinished', this);
  }

  /** Call it when this tab has got a store: at the start, from another tab, or after a loss. */
  recount(): void {
    const host = this.#host;
    const conflicts = this.#conflicts = new Map<SpaceId, number>();
    this.#isCounted = false;
    readSummaries(host, (read) => {
      if (conflicts !== this.#conflicts || !this.#isActive) return;
      if (!read.ok) {
        host.config.onReport?.(read.error);
        host.config.clock.after(RETRY_MS, () => {
          if (conflicts === this.#conflicts && this.#isActive) this.recount();
        });
        return;
      }
      // Memory is ahead of the disk.
      for (const [space, stored] of read.value) {
        if (!conflicts.has(space)) conflicts.set(space, stored.conflicts);
      }
      for (const [space, count] of conflicts) if (count === 0) conflicts.delete(space);
      this.#isCounted = true;
      this.#update();
    });
  }

  endTurn(): void {
    if (!this.#isActive) return;
    let isNews = false;
    let isWaiting = false;
    for (const { space, replica, forbidden } of this.#host.machine.spaces.values()) {
      const { length } = replica.conflicts();
      if (this.#noteAhead(space)) isNews = true;
      isNews ||= length !== (this.#conflicts.get(space) ?? 0);
      isWaiting ||= replica.insides.state.layers.log.size > 0
        || (forbidden !== undefined && replica.csn > 0);
      if (length === 0 && this.#isCounted) this.#conflicts.delete(space);
      else this.#conflicts.set(space, length);
    }
    // A new conflict cannot wait, because its update no longer counts as unsynced.
    if (isNews) this.#update();
    else if (isWaiting || this.#host.files || this.#host.unfinished?.length) this.#lookSoon();
  }

  stop(): void {
    this.#cancelLook?.();
  }

  get #isActive(): boolean {
    return this.#host.isLeaderTab && !this.#host.isClosed;
  }

  /** Returns true if the space has just turned out to be ahead of the server, or no longer is. */
  #noteAhead(space: SpaceId): boolean {
    const wasAhead = this.#ahead.has(space);
    for (const link of this.#host.machine.syncLinks.values()) {
      const refusal = link.refusalOf(space);
      if (refusal?.code !== 'history-ahead') continue;
      this.#ahead.set(space, { code: refusal.code, message: refusal.message });
      return !wasAhead;
    }
    const facts = wasAhead ? this.#host.facts(space) : undefined;
    const isInStep = facts?.behind === 0 && facts.links.some(({ state }) => state === 'live');
    return isInStep && this.#ahead.delete(space);
  }

  #lookSoon(): void {
    this.#cancelLook ??= this.#host.config.clock.after(LOOK_MS, () => {
      this.#cancelLook = undefined;
      if (this.#isActive) this.#update();
    });
  }

  #update(): void {
    if (!this.#isCounted) return;
    const host = this.#host;
    const bySpace = new Map<SpaceId, UnfinishedSpace>();
    for (const [space, conflicts] of this.#conflicts) {
      bySpace.set(space, { space, conflicts, ...NOTHING_WAITS });
    }
    const hasFiles = (host.files?.health()?.unsynced ?? 0) > 0;
    for (const open of host.machine.spaces.values()) {
      const one = this.#describe(open, hasFiles);
      if (one.conflicts > 0 || one.stalled !== undefined) bySpace.set(open.space, one);
    }
    for (const [space, stalled] of this.#ahead) {
      bySpace.set(space, { space, conflicts: 0, ...NOTHING_WAITS, ...bySpace.get(space), stalled });
    }
    const list = [...bySpace.values()].sort((a, b) => (a.space < b.space ? -1 : 1));
    if (!sameValue(list, host.unfinished)) host.showUnfinished(list);
  }

  #describe(open: OpenSpace<A>, hasFiles: boolean): UnfinishedSpace {
    const host = this.#host;
    const { space, replica } = open;
    const unchecked = open.forbidden === undefined ? 0 : this.#recovery.unchecked(open);
    const pending = replica.awaitedCount + unchecked;
    const files = hasFiles ? host.files?.health(space)?.unsynced ?? 0 : 0;
    const isWaiting = pending + files > 0;
    const lost = isWaiting && isLost(host.machine, open);
    // A space stays lost while the device is offline, and that reason matters more.
    const refusal = lost ? host.machine.spaceRefusal(space) ?? open.forbidden : undefined;
    const stalled = unchecked > 0 ? AWAITS_RIGHT
      : isWaiting ? refusal ?? host.facts(space)?.stalled : undefined;
    return { space, conflicts: replica.conflicts().length, pending, files, stalled, lost };
  }
}
