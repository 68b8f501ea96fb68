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

export class Overtaking {
  readonly #machine: ReplicaMachine;
  readonly #lookups: Lookups;
  #planned: Planned[] = [];
  /** Updates that may be overtaken now, like all before them, and in which spaces (`#usedBy`). */
  readonly #passed = new WeakMap<LogEntry, readonly SpaceId[]>();
  /** Spaces whose marks may not be on disk yet. */
  readonly #unsaved = new Set<SpaceId>();
  readonly #marked = new Map<SpaceId, readonly UpdateId[]>();

  constructor(machine: ReplicaMachine, lookups: Lookups) {
    this.#machine = machine;
    this.#lookups = lookups;
  }

  /** True if a later update may be sent before this one. */
  isDone({ home, entry }: Placed, later: Placed): boolean {
    return this.#isPassed(entry, this.#usedBy(later)) && !this.#unsaved.has(home);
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

  /**
   * Passes the update and the earlier ones of its replica, oldest first. Stops at one whose own
   * predecessor waits, because the later update follows that one, too. Returns true if it has
   * passed any.
   */
  #pass({ home, entry: last, later }: Planned): boolean {
    const used = this.#usedBy(later);
    const isWhole = used.includes(home);
    const state = this.#machine.spaces.get(home)?.replica.insides.state;
    const { replica } = last.update.id;
    const entries: LogEntry[] = [];
    for (let { seq } = last.update.id; ; seq--) {
      const entry = state?.held({ replica, seq });
      if (entry === undefined || this.#isPassed(entry, used)) break;
      entries.push(entry);
    }
    const stop = entries.reverse().findIndex((entry) =>
      !this.#lookups.predecessorsOf(entry).every((one) => this.#isOutOfTheWay(one, home, later)));
    const passed = stop < 0 ? entries : entries.slice(0, stop);
    for (const entry of passed) {
      this.#passed.set(entry, [...new Set([...this.#passed.get(entry) ?? [], ...used])]);
    }
    const ids = passed
      .filter((entry) => (isWhole || isOverSpaces(entry)) && !entry.update.order?.isOvertaken)
      .map(({ update }) => update.id);
    if (ids.length > 0) {
      if (!this.#marked.has(home)) this.#machine.report(overtaken(home));
      this.#marked.set(home, [...this.#marked.get(home) ?? [], ...ids]);
      this.#unsaved.add(home);
      this.mark(home, ids);
    }
    return passed.length > 0;
  }

  /** True if the predecessor is settled, passed or stuck. If it can be passed, that is planned. */
  #isOutOfTheWay(one: Predecessor, home: SpaceId, later: Placed): boolean {
    const entry = one.space === home ? undefined : this.#lookups.find(one);
    if (entry?.isAwaited !== true || this.#isPassed(entry, this.#usedBy(later))) return true;
    if (this.#lookups.isForbidden(one.space)) {
      this.#planned.push({ home: one.space, entry, later });
      return false;
    }
    return this.#lookups.isStuckBehind({ home: one.space, entry }, later);
  }
}

const overtaken = (home: SpaceId): OxbowError => new OxbowError(
  'overtaken',
  `You may no longer write to '${home}'. Updates that wait there were taken back, so that later ones in other spaces can go on. Its \`pending()\` lists them, and its \`conflicts\` will when the right returns.`,
);
