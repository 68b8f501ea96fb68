/**
 * A group of nodes in tests of transactions. Another node can become the leader at any time. Then
 * some of the log entries that were under way are lost. The former leader does not notice that, and
 * goes on. If the groups share a database, they lend their spaces.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { decodeLogEntry, encodeLogEntry } from '../log-records.js';
import type { Borrowed } from '../surroundings.js';
import { Unsettled } from '../unsettled.js';
import { TestLeader, type LeaderParts } from './test-leader.js';
import { TestLending, type TestFences } from './test-lending.js';
import { TestRows } from './test-rows.js';

/**
 * The true time is at most this far from the clock of a leader, in milliseconds. A mistake with
 * timestamps shows only if two clocks differ by more than a transaction takes.
 */
const CLOCK_ERROR_MS = 25;

export type GroupWorld = Pick<LeaderParts, 'limits' | 'random' | 'send'> & {
  /** The true time in milliseconds. */
  readonly now: () => number;
  /** Set if the groups share a database. */
  readonly shared: SharedDatabase | undefined;
};

export interface SharedDatabase {
  readonly fences: TestFences;
  readonly rowsOf: (space: SpaceId) => TestRows;
  /** How often loans were taken back, and how often an entry has failed for that reason. */
  readonly counts: { takenBack: number; fenced: number };
}

interface Proposal {
  readonly text: string;
  readonly borrowed: readonly Borrowed[];
}

export class TestGroup {
  /** What the chosen entries of the log have written. */
  readonly chosen: TestRows;
  readonly #unsettled = new Unsettled();
  readonly #world: GroupWorld;
  /** Entries that the leader has proposed and that are not chosen yet. */
  #proposed: Proposal[] = [];
  #barriers: (() => void)[] = [];
  #leaderships = 0;
  #leader: TestLeader;
  #former: TestLeader | undefined;
  #lending: TestLending | undefined;
  /** How far the clock of the present leader is from the true time, in milliseconds. */
  #clockMs = 0;
  /** Until then the disks are busy, so that no entry is chosen. */
  stalledUntilMs = 0;

  constructor(world: GroupWorld, spaces: readonly SpaceId[]) {
    this.#world = world;
    this.chosen = new TestRows(spaces);
    this.#leader = this.#newLeader();
  }

  get leader(): TestLeader {
    return this.#leader;
  }

  /** The present leader, or sometimes the one before it. */
  get anyLeader(): TestLeader {
    return this.#world.random() < 0.2 ? this.#former ?? this.#leader : this.#leader;
  }

  get isSettled(): boolean {
    return this.#unsettled.records.length === 0 && this.#proposed.length === 0 && !this.#leader.transactions.isBusy;
  }

  /** The true time is surely later than this, in microseconds. */
  get earliest(): number {
    return (this.#world.now() + this.#clockMs - CLOCK_ERROR_MS) * 1_000;
  }

  /** The first entries that are under way may still be chosen. */
  replaceLeader(): void {
    const kept = Math.floor(this.#world.random() * (this.#proposed.length + 1));
    this.#proposed.splice(0, kept).every((proposal) => this.#apply(proposal));
    if (this.#lending === undefined || this.#world.random() < 0.5) {
      this.#lending?.takeOver();
      this.#lending = undefined;
      this.#former = this.#leader;
    }
    this.#leadAnew();
  }

  #leadAnew(): void {
    this.#proposed = [];
    this.#barriers = [];
    this.#leader = this.#newLeader();
  }

  /** The former leader has noticed that it was replaced. */
  endFormerLeader(): void {
    this.#former = undefined;
  }

  #newLeader(): TestLeader {
    const { limits, random, send, now, shared } = this.#world;
    const clockMs = (random() * 2 - 1) * CLOCK_ERROR_MS;
    this.#clockMs = clockMs;
    // The new leader reads the unsettled transactions from its disk.
    const stored = encodeLogEntry({ records: this.#unsettled.records, batches: [] });
    this.#leaderships += 1;
    const [first] = this.chosen.spaces.keys();
    const name = `${first}.${this.#leaderships}`;
    this.#lending ??= shared && new TestLending({
      limits, random, send, now, name, fences: shared.fences, chosen: this.chosen,
      takenBack: () => (shared.counts.takenBack += 1),
    });
    const made = new TestLeader({
      limits, random, send, lender: this.#lending?.lender,
      latest: () => Math.ceil((now() + clockMs + CLOCK_ERROR_MS) * 1_000),
      log: (entry, borrowed, leader) => {
        if (leader === this.#leader) this.#proposed.push({ text: encodeLogEntry(entry), borrowed });
      },
      prove: (then, leader) => {
        if (leader === this.#leader) this.#barriers.push(then);
      },
    }, this.chosen, new Unsettled(decodeLogEntry(stored).records), name);
    this.#lending?.lead(made);
    return made;
  }

  /** The next entry of the log is on the disks of a majority. */
  choose(): void {
    if (this.#world.now() < this.stalledUntilMs) return;
    const proposal = this.#proposed.shift();
    if (proposal === undefined) return;
    if (!this.#apply(proposal)) return this.#leadAnew();
    this.#leader.transactions.chosen(decodeLogEntry(proposal.text), this.#world.now());
  }

  /** Returns false if a fence is gone, so that nothing is written. */
  #apply({ text, borrowed }: Proposal): boolean {
    const { shared } = this.#world;
    if (shared !== undefined && borrowed.some(({ fence }) => !shared.fences.has(fence))) {
      shared.counts.fenced += 1;
      return false;
    }
    const logged = decodeLogEntry(text);
    this.chosen.apply(logged);
    if (shared === undefined) this.#unsettled.apply(logged);
    for (const { space, fence, entry } of borrowed) {
      shared?.fences.set(fence, this.chosen.timestamp);
      if (entry) shared?.rowsOf(space).apply({ records: [], batches: [{ space, entries: [entry] }] });
    }
    return true;
  }

  /** A majority has confirmed that the leader still leads. */
  answerBarriers(): void {
    for (const then of this.#barriers.splice(0)) then();
  }

  tick(): void {
    this.#lending?.step();
    this.#leader.transactions.tick(this.#world.now());
    this.#former?.transactions.tick(this.#world.now());
  }
}
