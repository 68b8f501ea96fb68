/** A node that lends its spaces, in tests of transactions, and its fences in the database. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { Lender } from '../lender.js';
import type { LeaderParts, TestLeader } from './test-leader.js';
import type { TestRows } from './test-rows.js';

/** The fences of all nodes, each with the highest timestamp that was written under it. */
export type TestFences = Map<string, number>;

export interface LendingParts extends Pick<LeaderParts, 'limits' | 'random' | 'send'> {
  readonly name: string;
  readonly now: () => number;
  readonly fences: TestFences;
  /** What the database has of the node's spaces. */
  readonly chosen: TestRows;
  readonly takenBack: () => void;
}

export class TestLending {
  readonly lender: Lender;
  /** The present leadership of this node. */
  #leader: TestLeader | undefined;
  readonly #parts: LendingParts;
  readonly #made: string[] = [];
  /** Statements that are on their way to the database. */
  readonly #statements: (() => void)[] = [];
  #isTakenOver = false;

  constructor(parts: LendingParts) {
    const { limits, send, chosen, takenBack } = parts;
    this.#parts = parts;
    this.lender = new Lender({
      limits, send,
      timestamp: (least) => this.#leading.timestamp(least),
      isWritten: (space) => this.#leading.rows.csnOf(space) === chosen.csnOf(space),
      // This model has no order among the commits of different spaces.
      commitsMade: () => 0,
      areWritten: () => true,
      draft: (prepared) => this.#leading.partOf(prepared, 0),
      apply: (space, entry, at) =>
        this.#leading.rows.apply({ records: [], batches: [{ space, entries: [{ ...entry, at }] }] }),
      suspend: () => undefined,
      resume: (space) => this.#load(space),
      makeFence: (borrower) => this.#statements.push(() => this.#make(borrower)),
      deleteFence: (fence) => this.#statements.push(() => {
        this.#leading.timestamp(this.#delete(fence));
        this.lender.fenceDeleted(fence);
      }),
      meter: { lent: () => undefined, takenBack },
    });
  }

  get #leading(): TestLeader {
    if (this.#leader === undefined) throw new Error('the node has no leadership');
    return this.#leader;
  }

  /** The node has forgotten its spaces, but not its timestamps. */
  lead(leader: TestLeader): void {
    leader.timestamp(this.#leader?.timestamp(0) ?? 0);
    this.#leader = leader;
    this.lender.spacesForgotten();
  }

  #load(space: SpaceId): void {
    this.#leading.rows.copy(space, this.#parts.chosen);
  }

  #make(borrower: string): void {
    const { name, fences, random, now } = this.#parts;
    if (this.#isTakenOver || random() < 0.1) return this.lender.fenceMade(borrower, undefined, now());
    const fence = `${name}/${this.#made.length}`;
    this.#made.push(fence);
    fences.set(fence, 0);
    this.lender.fenceMade(borrower, fence, now());
  }

  #delete(fence: string): number {
    const { fences, chosen } = this.#parts;
    chosen.timestamp = Math.max(chosen.timestamp, fences.get(fence) ?? 0);
    fences.delete(fence);
    return chosen.timestamp;
  }

  /** Another node closes all fences of this one, which does not notice that. */
  takeOver(): void {
    this.#isTakenOver = true;
    for (const fence of this.#made) this.#delete(fence);
  }

  step(): void {
    if (this.#parts.random() < 0.3) this.#statements.shift()?.();
  }
}
