/**
 * Builds this node's state of each new group by copying spaces from the source groups
 * (regrouper.ts). Clients go on writing meanwhile, so a copy is made in rounds: the early rounds
 * keep it nearly up to date, and the last one adds the rest after the sources have been sealed.
 *
 * - A node that stops while it copies begins again, because only a complete copy counts.
 * - A node that comes back after the regrouping has ended starts its member without a state. The
 *   member can vote, and gets a snapshot from another member.
 * - A stored map may have no intention, but a row without `slots` for each slot that group 0
 *   had. Such a group is copied as long as group 0 has its spaces.
 */
import { nameOfMember } from '../cluster/node-name.js';
import { runningRows, type Progress } from '../cluster/placement/intention.js';
import {
  COPY_SLOT, joinedId, type PartitionMap, type PartitionMapRows, type PartitionRow, type Intention,
} from '../cluster/placement/partition-map.js';
import type { Logger } from '../drivers/process/log.js';
import type { MemberId } from '../paxos/data/ballot.js';
import type { GroupStates } from './group-states.js';
import { countSpaces, type CopyPlan, type RoundEnd } from './space-copies.js';

export interface NewGroupsParts {
  readonly states: GroupStates;
  readonly monotonicMs: () => number;
  readonly logger: Logger;
  /** Reports groups whose states are on disk. It is also called when a group leaves `waiting`. */
  readonly found: (stored: ReadonlySet<number>) => void;
  /** Reports that erased data was removed from a copy, though free pages may still hold it. */
  readonly discarded: () => void;
  /** Asks for a call of `step`. */
  readonly changed: () => void;
}

interface Copy {
  /** Undefined if the partition map no longer asks for this copy. */
  plan: CopyPlan | undefined;
  /** How many rounds have brought the copy up to date. */
  rounds: number;
  /** How many rounds in a row have failed. */
  failures: number;
  /** When the next round may begin. */
  dueMs: number;
  /** How many times a source has erased data since the copy began. */
  erasures: number;
  /** How many of those erasures have been applied to the copy. */
  followed: number;
}

/** The pause after an error, and the shortest pause between two rounds before the seal. */
const PAUSE_MS = 1_000;
/** The pause when this node's state of a source is behind, for example if it lacks the seal. */
const BEHIND_MS = 100;
/** The first round takes long, so a second one has to add what was committed meanwhile. */
const ROUNDS_MIN = 2;
/** One failed round means little, because a round also fails if the file is being rewritten. */
const FAILURES_MAX = 5;

export class NewGroups {
  readonly #parts: NewGroupsParts;
  /** The regroupings in which this node takes part. */
  #intentions: readonly Intention[] = [];
  readonly #copies = new Map<number, Copy>();
  /**
   * The groups that need no copy, because their state is complete or has to come from a snapshot.
   * Undefined until the disk has been read.
   */
  #ready: Set<number> | undefined;
  /** See `Progress.counts`, by the number of the new group. */
  readonly #counts = new Map<number, readonly number[]>();
  /** The group for which a round is running. */
  #copying: number | undefined;
  #isReading = false;
  #readsAtMs = 0;
  #isOver = false;

  constructor(parts: NewGroupsParts) {
    this.#parts = parts;
  }

  stop(): void {
    this.#isOver = true;
  }

  follow(rows: PartitionMapRows, map: PartitionMap, self: MemberId): void {
    const { intentions = [] } = rows;
    this.#intentions = intentions.filter(({ wish }) => wish.includes(nameOfMember(self)));
    // Only founders copy. A node that has left or has a new ID gets a snapshot from the others.
    const founded = runningRows(rows).filter((row) => isFounder(row, self));
    const plans = new Map<number, CopyPlan>();
    const want = (
      plan: Omit<CopyPlan, 'isTaken'>, { slots, owners }: Pick<Intention, 'slots' | 'owners'>,
    ): void => {
      const taken = new Map<number | undefined, number | undefined>(
        slots.map((slot, at) => [slot, owners[at]]));
      const isTaken: CopyPlan['isTaken'] = (space, source) =>
        taken.get(map.partitionOf(space)) === source;
      plans.set(plan.group, { ...plan, isTaken });
    };
    for (const intention of this.#intentions) {
      const { group, sources, step, counts, seal } = intention;
      if (counts === null) continue;
      const plan = { group, sources, counts };
      if (step !== 'beginning') want(plan, intention);
      else if (founded.some((row) => row.group === group)) want({ ...plan, seal }, intention);
    }
    for (const { group, number, slots } of founded) {
      if (slots !== undefined) continue;
      want({ group, sources: [0], counts: [0], seal: 0 }, { slots: [number], owners: [0] });
    }
    for (const copy of this.#copies.values()) copy.plan = undefined;
    for (const [group, plan] of plans) {
      if (this.#ready?.has(group) === true) continue;
      const copy = this.#copies.get(group) ?? { rounds: 0, failures: 0, erasures: 0, followed: 0 };
      this.#copies.set(group, Object.assign(copy, { plan, dueMs: 0 }));
    }
    for (const group of this.#counts.keys()) {
      if (!intentions.some((one) => one.group === group)) this.#counts.delete(group);
    }
  }

  /**
   * The groups whose members must not start yet. A group waits for a running round even if the map
   * no longer asks for the copy, because the round could replace the state of a started member.
   */
  get waiting(): ReadonlySet<number> {
    return new Set([...this.#copies].flatMap(([group, { plan }]) =>
      (plan?.seal !== undefined || plan === undefined || group === this.#copying ? [group] : [])));
  }

  get isAtWork(): boolean {
    return this.#ready === undefined || this.#copies.size > 0;
  }

  get own(): readonly (Pick<Progress, 'counts' | 'isPrepared'> & { intention: Intention })[] {
    return this.#intentions.map((intention) => ({
      intention,
      counts: intention.counts === null ? this.#counts.get(intention.group) : undefined,
      isPrepared: (this.#copies.get(intention.group)?.rounds ?? 0) >= ROUNDS_MIN &&
        !this.isFailing(intention.group),
    }));
  }

  isFailing(group: number): boolean {
    return (this.#copies.get(group)?.failures ?? 0) >= FAILURES_MAX;
  }

  /** Call this when a group has erased data, or when its state was replaced. */
  erased(source: number): void {
    for (const copy of this.#copies.values()) {
      if (copy.plan?.sources.includes(source) === false) continue;
      copy.erasures += 1;
      copy.dueMs = 0;
    }
  }

  get hasDeletedData(): boolean {
    return [...this.#copies.values()].some(({ erasures, followed }) => erasures > followed);
  }

  /** Call this when a seal has reached the disk. */
  hurry(): void {
    for (const copy of this.#copies.values()) copy.dueMs = 0;
  }

  step(): void {
    const now = this.#parts.monotonicMs();
    if (now >= this.#readsAtMs && !this.#isReading) this.#read();
    if (this.#ready === undefined || this.#copying !== undefined) return;
    for (const [group, { plan }] of this.#copies) if (plan === undefined) this.#end(group, false);
    // A copy with a seal goes first, because its spaces are closed and clients are waiting.
    const due = [...this.#copies.values()].filter(({ dueMs }) => dueMs <= now);
    const next = due.find(({ plan }) => plan?.seal !== undefined) ?? due[0];
    if (next?.plan !== undefined) this.#round(next, next.plan);
  }

  /** The first call finds the states on disk. Later calls count the spaces of the sources. */
  #read(): void {
    const { states, monotonicMs, found, changed } = this.#parts;
    const uncounted = this.#intentions
      .find(({ group, counts }) => counts === null && !this.#counts.has(group));
    if (this.#ready !== undefined && uncounted === undefined) return;
    this.#isReading = true;
    const ended = (isDone: boolean): void => {
      this.#isReading = false;
      if (!isDone) this.#readsAtMs = monotonicMs() + PAUSE_MS;
      changed();
    };
    if (this.#ready === undefined) {
      return states.stored((stored) => {
        this.#ready = stored && new Set(stored);
        for (const group of stored ?? []) this.#copies.delete(group);
        if (stored !== undefined && !this.#isOver) found(stored);
        ended(stored !== undefined);
      });
    }
    const { group = 0, sources = [] } = uncounted ?? {};
    const count = (counts: readonly number[]): void => {
      const source = sources[counts.length];
      if (source === undefined) this.#counts.set(group, counts);
      if (source === undefined) return ended(true);
      states.read(source, function* (view) {
        yield;
        return countSpaces(view);
      }, (spaces) => (spaces === undefined ? ended(false) : count([...counts, spaces])));
    };
    count([]);
  }

  #round(copy: Copy, plan: CopyPlan): void {
    const { states, monotonicMs, changed } = this.#parts;
    const beganMs = monotonicMs();
    const { erasures } = copy;
    this.#copying = plan.group;
    // If `hurry` or `erased` lowers this during the round, the next round begins without a pause.
    copy.dueMs = Infinity;
    states.copy(plan, (end) => {
      this.#copying = undefined;
      if (this.#isOver) return;
      const now = monotonicMs();
      const pauseMs = end === 'behind' ? BEHIND_MS : Math.max(PAUSE_MS, now - beganMs);
      const isFirst = end === 'prepared' && copy.rounds + 1 < ROUNDS_MIN;
      copy.dueMs = Math.min(copy.dueMs, isFirst ? now : now + pauseMs);
      this.#rounded(copy, plan, end, erasures);
      changed();
    });
  }

  #rounded(
    copy: Copy, { group, seal }: CopyPlan, end: RoundEnd | undefined, erasures: number,
  ): void {
    const { states, logger, discarded } = this.#parts;
    copy.failures = end === undefined ? copy.failures + 1 : 0;
    if (end === 'copied') logger.log('info', 'group-copied', { group });
    if (end === 'copied' || (end === 'gone' && seal !== undefined)) {
      return this.#end(group, end === 'copied');
    }
    if (end === 'prepared') {
      copy.rounds += 1;
      if (copy.rounds === ROUNDS_MIN) logger.log('info', 'group-prepared', { group });
    } else if (end === 'outdated' || end === 'gone') {
      states.discard(group);
      copy.rounds = 0;
    } else return;
    if (erasures > copy.followed) discarded();
    copy.followed = erasures;
  }

  #end(group: number, isCopied: boolean): void {
    const { states, found, discarded } = this.#parts;
    const copy = this.#copies.get(group);
    this.#copies.delete(group);
    if (!isCopied) states.discard(group);
    if (isCopied || copy?.plan !== undefined) this.#ready?.add(group);
    if (copy !== undefined && copy.erasures > copy.followed) discarded();
    found(new Set(isCopied ? [group] : []));
  }
}

/** True if the group started from copied states, and this member was one of its first voters. */
const isFounder = (row: PartitionRow, self: MemberId): boolean =>
  row.first.fromSlot > COPY_SLOT && row.first.voters.some(({ id }) => id === self) &&
  row.wish.includes(nameOfMember(self)) && joinedId(row, self) === self;
