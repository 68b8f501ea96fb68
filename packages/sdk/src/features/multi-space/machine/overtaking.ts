/**
 * Lets later updates go before one that waits in a space which the user may no longer use.
 *
 * The waiting update cannot be dropped: the server may have committed it, and the right may return.
 * Nor may it be applied later, because it would overwrite what its author wrote after it. So it
 * stays in its log with a mark, by which the server rejects it. The mark is on disk before any
 * later update is sent.
 */
import { OxbowError } from '../../../protocol/index.js';
import type { Predecessor, SpaceId, UpdateId } from '../../../protocol/index.js';
import type { LogEntry } from '../../../replica/log/log.js';
import type { ReplicaMachine } from '../../../replica/machine.js';
import { isOverSpaces, spacesOf, type Placed } from './placed.js';

interface Lookups {
  predecessorsOf(entry: LogEntry): readonly Predecessor[];
  find(one: Predecessor): LogEntry | undefined;
  isForbidden(space: SpaceId): boolean;
  /** True if the first update cannot be sent before `later`, although `later` follows it. */
  isStuckBehind(earlier: Placed, later: Placed): boolean;
}

type Planned = Placed & { readonly later: Placed };

/** What an update in a forbidden space follows. */
interface Walk {
  /** The update itself, and those that it follows in forbidden spaces. */
  readonly homes: Map<LogEntry, SpaceId>;
  /** For each of them, the others that come right after it. */
  readonly followers: Map<LogEntry, LogEntry[]>;
  /** Their predecessors in permitted spaces. */
  readonly beyond: { readonly before: Placed; readonly follower: LogEntry }[];
}

export class Overtaking {
  readonly #machine: ReplicaMachine;
  readonly #lookups: Lookups;
  #planned: Planned[] = [];
  /** Updates that may be overtaken now, like all before them, and in which spaces (`#usedBy`). */
  readonly #passed = new WeakMap<LogEntry, readonly SpaceId[]>();
  /** Spaces whose marks may not be on disk yet. */
  readonly #unsaved = new Set<SpaceId>();
  readonly #marked = new Map<SpaceId, readonly UpdateId[]>();
  /** The results of `awaitedBeyond` by the later update. One pass may ask thousands of times. */
  #beyondInPass: Map<LogEntry, readonly Placed[]> | undefined;

  constructor(machine: ReplicaMachine, lookups: Lookups) {
    this.#machine = machine;
    this.#lookups = lookups;
  }

  /** True if a later update may be sent before this one. */
  isDone({ entry }: Placed, later: Placed): boolean {
    // The updates that this one follows may have got their marks in other spaces.
    return this.#isPassed(entry, this.#usedBy(later)) && this.#unsaved.size === 0;
  }

  /** The updates of permitted spaces that must go before `later` can overtake `before`. */
  awaitedBeyond(before: Placed, later: Placed): readonly Placed[] {
    const awaited = this.#beyondInPass?.get(later.entry)
      ?? this.#walkBack(before, this.#usedBy(later)).beyond.map((one) => one.before);
    this.#beyondInPass?.set(later.entry, awaited);
    return awaited;
  }

  /** Logs must not change while a link sends, so this takes effect at the next end of a turn. */
  plan(placed: Placed, later: Placed): void {
    this.#planned.push({ ...placed, later });
    this.#machine.onHealth();
  }

  /** Returns true if `isDone` may have another answer now. */
  endTurn(): boolean {
    const { spaces, saving } = this.#machine;
    let isNews = false;
    for (const home of this.#unsaved) {
      const open = spaces.get(home);
      if (open !== undefined && !saving.isSaved(open) && saving.error === undefined) continue;
      this.#unsaved.delete(home);
      isNews = true;
    }
    if (this.#planned.length === 0) return isNews;
    return this.#planned.splice(0).map((one) => this.#pass(one)).includes(true) || isNews;
  }

  markedIn(home: SpaceId): readonly UpdateId[] | undefined {
    return this.#marked.get(home);
  }

  mark(home: SpaceId, ids: readonly UpdateId[]): void {
    const insides = this.#machine.spaces.get(home)?.replica.insides;
    if (insides === undefined) return;
    const { state, settler, owner, changed } = insides;
    for (const entry of ids.flatMap((id) => state.held(id) ?? [])) {
      const follows = this.#lookups.predecessorsOf(entry);
      entry.update = { ...entry.update, order: { follows, isOvertaken: true } };
      entry.stale = true;
      if (state.isLeaderTab) owner.changes.updateAdded({ update: entry.update });
    }
    settler.change(() => undefined);
    changed();
  }

  closed(home: SpaceId): void {
    this.#marked.delete(home);
  }

  /**
   * The forbidden spaces that the later update uses itself. There it also overtakes the updates
   * that use only that space, even if it follows them only through others. Elsewhere these keep
   * waiting for the right.
   */
  #usedBy(later: Placed): readonly SpaceId[] {
    return spacesOf(later).filter((space) => this.#lookups.isForbidden(space));
  }

  #isPassed(entry: LogEntry, used: readonly SpaceId[]): boolean {
    const passedIn = this.#passed.get(entry);
    return passedIn !== undefined && used.every((space) => passedIn.includes(space));
  }

  /** Passes the update and those before it as far as possible. True if it has passed any. */
  #pass(planned: Planned): boolean {
    const used = this.#usedBy(planned.later);
    this.#beyondInPass = new Map();
    const passed = this.#passable(planned, used);
    this.#beyondInPass = undefined;
    for (const [home, entries] of passed) {
      for (const entry of entries) {
        this.#passed.set(entry, [...new Set([...this.#passed.get(entry) ?? [], ...used])]);
      }
      const isWhole = used.includes(home);
      const ids = entries
        .filter((entry) => (isWhole || isOverSpaces(entry)) && !entry.update.order?.isOvertaken)
        .map(({ update }) => update.id);
      if (ids.length === 0) continue;
      if (!this.#marked.has(home)) this.#machine.report(overtaken(home));
      this.#marked.set(home, [...this.#marked.get(home) ?? [], ...ids]);
      this.#unsaved.add(home);
      this.mark(home, ids);
    }
    return passed.size > 0;
  }

  /**
   * The update and all that it follows in forbidden spaces, by their homes. It leaves out those
   * that follow an update which can still be sent, because the later update follows that one, too.
   * They are found together, since imported updates with new ids can follow each other in a circle.
   */
  #passable(planned: Planned, used: readonly SpaceId[]): Map<SpaceId, LogEntry[]> {
    const { homes, followers, beyond } = this.#walkBack(planned, used);
    const waiting = new Set<LogEntry>();
    for (const { before, follower } of beyond) {
      if (!this.#lookups.isStuckBehind(before, planned.later)) waiting.add(follower);
    }
    for (const entry of waiting) {
      for (const follower of followers.get(entry) ?? []) waiting.add(follower);
    }
    const passable = new Map<SpaceId, LogEntry[]>();
    for (const [entry, home] of [...homes].reverse()) {
      if (waiting.has(entry)) continue;
      const entries = passable.get(home) ?? [];
      entries.push(entry);
      passable.set(home, entries);
    }
    return passable;
  }

  /** Follows the predecessors of an update through the forbidden spaces, up to the passed ones. */
  #walkBack(start: Placed, used: readonly SpaceId[]): Walk {
    const walk: Walk = { homes: new Map(), followers: new Map(), beyond: [] };
    const { homes, followers, beyond } = walk;
    const first = this.#held(start.home, start.entry.update.id);
    if (first !== undefined && !this.#isPassed(first, used)) homes.set(first, start.home);
    for (const [entry, home] of homes) {
      for (const before of this.#rightBefore({ home, entry })) {
        if (this.#isPassed(before.entry, used)) continue;
        if (before.home === home || this.#lookups.isForbidden(before.home)) {
          homes.set(before.entry, before.home);
          followers.set(before.entry, [...followers.get(before.entry) ?? [], entry]);
        } else beyond.push({ before, follower: entry });
      }
    }
    return walk;
  }

  /** The previous update of its replica, and its predecessors that wait in other homes. */
  #rightBefore({ home, entry }: Placed): Placed[] {
    const { replica, seq } = entry.update.id;
    const previous = this.#held(home, { replica, seq: seq - 1 });
    const found = previous === undefined ? [] : [{ home, entry: previous }];
    for (const one of this.#lookups.predecessorsOf(entry)) {
      const held = one.space === home ? undefined : this.#lookups.find(one);
      if (held?.isAwaited === true) found.push({ home: one.space, entry: held });
    }
    return found;
  }

  #held(home: SpaceId, id: UpdateId): LogEntry | undefined {
    return this.#machine.spaces.get(home)?.replica.insides.state.held(id);
  }
}

const overtaken = (home: SpaceId): OxbowError => new OxbowError(
  'overtaken',
  `You may no longer write to '${home}'. Updates that wait there were taken back, so that later ones in other spaces can go on. Its \`pending()\` lists them, and its \`conflicts\` will when the right returns.`,
);
