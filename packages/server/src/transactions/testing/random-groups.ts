/**
 * A random test of updates over spaces of several groups. Messages get lost, or arrive twice or
 * late, and disks stall. Leaders are replaced at any moment, and former leaders go on talking. In
 * the end all faults stop, and everything must be settled. Then `history.ts` checks what clients
 * have seen. The same seed always gives the same run.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { TransactionLimits } from '../limits.js';
import { faultIn } from './history.js';
import type { Read, Submitted } from './history.js';
import { GOOD_NETWORK, TestWorld } from './test-world.js';

/** Faults and new updates stop after this time. */
const TURMOIL_MS = 700;
/** Long enough for a leader to answer messages, and be replaced, before its entry is chosen. */
const STALL_MS = 50;
/**
 * Afterwards the next update must be settled within this time, and in the end everything else. The
 * total has no such bound, because it grows with the number of updates that compete for a space.
 */
const CALM_MS = 2_000;

const limits: TransactionLimits = {
  repeatMs: 20, votesMs: 60, pauseMs: 5, firmAfter: 2, firmMs: 30, giveUpMs: 300, stuckMs: 150,
  // So short that loans are often taken back while their homes write.
  loanMs: 20, fenceIdleMs: 100,
};

/** A read of one or two spaces. */
interface OpenRead {
  readonly sinceMs: number;
  readonly spaces: readonly SpaceId[];
  /** The csn of each space, as the first round has found it, and then those of the second. */
  found: number[];
}

export interface Counts {
  readonly updates: number;
  /** How many updates have used spaces of several groups. */
  readonly overGroups: number;
  readonly reads: number;
  readonly newLeaders: number;
  /** See `SharedDatabase.counts`. */
  readonly takenBack: number;
  readonly fenced: number;
}

export class RandomGroups {
  readonly #world: TestWorld;
  readonly #updates: Submitted[] = [];
  readonly #openReads = new Set<OpenRead>();
  readonly #reads: Read[] = [];
  #newLeaders = 0;

  /** `lends`: the groups share a database. */
  constructor(seed: number, lends = false) {
    this.#world = new TestWorld(seed, limits, { groups: 3, spaces: 6 }, lends);
    this.#world.network = { loss: 0.05, doubled: 0.2, late: 0.2 };
  }

  /** Errors: an `Error` that says what went wrong. */
  run(): Counts {
    const world = this.#world;
    while (world.now < TURMOIL_MS) {
      this.#begin();
      if (world.random() < 0.03) {
        this.#newLeaders += 1;
        this.#pick(world.groups).replaceLeader();
      }
      if (world.random() < 0.015) this.#pick(world.groups).stalledUntilMs = world.now + STALL_MS;
      this.#step();
    }
    world.network = GOOD_NETWORK;
    for (const group of world.groups) group.endFormerLeader();
    while (!this.#isSettled) {
      const progressMs = Math.max(TURMOIL_MS, ...this.#updates.map(({ toldMs = 0 }) => toldMs));
      if (world.now > progressMs + CALM_MS) throw new Error('not everything was settled in the end');
      this.#step();
    }
    return this.#checked();
  }

  get #isSettled(): boolean {
    const isTold = this.#updates.every(({ toldMs }) => toldMs !== undefined);
    return isTold && this.#openReads.size === 0 && this.#world.isQuiet;
  }

  #checked(): Counts {
    const { groups } = this.#world;
    const commits = new Map(groups.flatMap(({ chosen: { spaces } }) =>
      Array.from(spaces, ([space, { commits }]) => [space, commits] as const)));
    const fault = faultIn({ commits, updates: this.#updates, reads: this.#reads });
    if (fault !== undefined) throw new Error(fault);
    const overGroups = this.#updates.filter(({ home, update: { args: { writes, reads } } }) =>
      new Set([home, ...writes, ...reads].map((space) => this.#world.groupOf(space))).size > 1);
    return {
      updates: this.#updates.length, overGroups: overGroups.length, reads: this.#reads.length,
      newLeaders: this.#newLeaders, takenBack: 0, fenced: 0, ...this.#world.shared?.counts,
    };
  }

  #step(): void {
    const { random } = this.#world;
    for (const submitted of this.#updates) {
      if (submitted.toldMs === undefined && random() < 0.1) this.#world.ask(submitted);
    }
    for (const read of this.#openReads) if (random() < 0.4) this.#continue(read);
    this.#world.step();
  }

  /** Clients make an update or begin to read, from time to time. */
  #begin(): void {
    const { random, spaces, now } = this.#world;
    if (random() < 0.06) {
      const writes = spaces.filter(() => random() < 0.25);
      this.#updates.push(this.#world.newUpdate(this.#pick(spaces), {
        key: this.#pick(['x', 'y']), how: this.#pick(['append', 'count', 'post', 'look']),
        writes, reads: spaces.filter((space) => random() < 0.15 && !writes.includes(space)),
      }));
    }
    if (random() >= 0.06) return;
    const some = spaces.filter(() => random() < 0.3).slice(0, 2);
    if (some.length > 0) this.#openReads.add({ sinceMs: now, spaces: some, found: [] });
  }

  /**
   * Asks the leader of the next space for its csn. A read of two spaces asks for both a second
   * time. If none has moved in between, the read has seen both as of one moment.
   */
  #continue(read: OpenRead): void {
    const { spaces, found, sinceMs } = read;
    const [space] = spaces.slice(found.length % spaces.length);
    if (space === undefined) return;
    const { leader, chosen } = this.#world.groupOf(space);
    if (leader.transactions.readWaitsFor(space) !== undefined) return;
    // A lender knows nothing of a commit that the home has written, until it hears the outcome.
    const csn = Math.min(chosen.csnOf(space), leader.rows.csnOf(space));
    const before = found[found.length - spaces.length];
    if (before !== undefined && before !== csn) {
      read.found = [];
      return;
    }
    found.push(csn);
    const rounds = spaces.length === 1 ? 1 : 2;
    if (found.length < rounds * spaces.length) return;
    this.#openReads.delete(read);
    this.#reads.push({ sinceMs, csns: new Map(spaces.map((one, i) => [one, found[i] ?? 0])) });
  }

  #pick<T>(items: readonly T[]): T {
    const item = items[Math.floor(this.#world.random() * items.length)];
    if (item === undefined) throw new Error('nothing to pick from');
    return item;
  }
}
