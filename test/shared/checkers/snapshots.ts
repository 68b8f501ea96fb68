/**
 * Checks reads that show several spaces as of one moment. Each space numbers its commits, so a
 * snapshot is described by one number for each space: it shows all commits up to this one.
 *
 * - half an update: a snapshot has an update in one space, but not in another one.
 * - long fork: two snapshots disagree on which of two commits came first.
 * - causal reverse: a snapshot lacks an update. But it has a later one, which was requested after
 *   the first one was reported as committed.
 * - old snapshot: a snapshot lacks an update that was reported before the snapshot was requested.
 *
 * Two spaces are enough to see such a fault, so each pair of spaces is checked alone. This takes
 * little more time than sorting. `checkTransactions` also finds faults that need three spaces.
 */

export interface Update {
  /** A name for reports. */
  readonly name: string;
  /** The number of its commit in each space that it has changed. */
  readonly commits: Readonly<Record<string, number>>;
  /** The position of the request among all events of the history. */
  readonly askedAt: number;
  /** The position of the answer. Infinity if there was none. */
  readonly answeredAt: number;
}

export interface Snapshot {
  readonly name: string;
  /** For each space, the number of the last commit that the snapshot shows. 0: none. */
  readonly upTo: Readonly<Record<string, number>>;
  /** The position of the request. -Infinity if the snapshot shows a moment in the past. */
  readonly askedAt: number;
}

export interface SnapshotFault {
  readonly name: 'half an update' | 'long fork' | 'causal reverse' | 'old snapshot';
  readonly words: string;
}

/** Returns the first fault, or undefined if there is none. */
export function findSnapshotFault(
  updates: readonly Update[], snapshots: readonly Snapshot[],
): SnapshotFault | undefined {
  const names = new Set(snapshots.flatMap(({ upTo }) => Object.keys(upTo)));
  const spaces = [...names].sort().map((name) => new Space(name, updates));
  for (const a of spaces) {
    for (const b of spaces) {
      const both = snapshots.flatMap((snapshot): Seen[] => {
        const [inA, inB] = [snapshot.upTo[a.name], snapshot.upTo[b.name]];
        return inA === undefined || inB === undefined ? [] : [{ snapshot, inA, inB }];
      });
      const fault = (a.name < b.name ? forkIn(both, a, b) : undefined) ?? halfIn(both, a, b) ?? lackIn(both, a, b);
      if (fault !== undefined) return fault;
    }
  }
  return undefined;
}

/** What a snapshot shows of two spaces. */
interface Seen {
  readonly snapshot: Snapshot;
  readonly inA: number;
  readonly inB: number;
}

class Space {
  readonly name: string;
  /** The updates that have changed the space, in the order of their commits. */
  readonly updates: readonly Update[];
  /** For each update: which update was requested last, of this one and all before it? */
  readonly #latest: readonly Update[];
  /** For each update: which update was answered first, of this one and all after it? */
  readonly #earliest: readonly Update[];

  constructor(name: string, updates: readonly Update[]) {
    this.name = name;
    this.updates = updates.filter(({ commits }) => commits[name] !== undefined)
      .sort((a, b) => numberIn(name, a) - numberIn(name, b));
    this.#latest = running(this.updates, (one, best) => one.askedAt > best.askedAt);
    this.#earliest = running(this.updates.toReversed(), (one, best) => one.answeredAt < best.answeredAt).toReversed();
  }

  /** Among the updates up to this commit, the one that was requested last. */
  latestUpTo(commit: number): Update | undefined {
    return this.#latest[this.countUpTo(commit) - 1];
  }

  /** Among the updates after this commit, the one that was answered first. */
  earliestAfter(commit: number): Update | undefined {
    return this.#earliest[this.countUpTo(commit)];
  }

  /** How many updates have changed the space up to this commit. */
  countUpTo(commit: number): number {
    let [from, to] = [0, this.updates.length];
    while (from < to) {
      const middle = (from + to) >>> 1;
      const update = this.updates[middle];
      if (update !== undefined && numberIn(this.name, update) <= commit) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}

const numberIn = (space: string, { commits }: Update): number => commits[space] ?? 0;

/** For each element, the best one up to there. */
function running(updates: readonly Update[], isBetter: (one: Update, best: Update) => boolean): readonly Update[] {
  let best: Update | undefined;
  return updates.map((update) => (best = best === undefined || isBetter(update, best) ? update : best));
}

function forkIn(seen: readonly Seen[], a: Space, b: Space): SnapshotFault | undefined {
  const sorted = seen.toSorted((one, other) => one.inA - other.inA || one.inB - other.inB);
  for (const [at, next] of sorted.entries()) {
    const one = sorted[at - 1];
    if (one === undefined || one.inB <= next.inB) continue;
    return {
      name: 'long fork',
      words: `${one.snapshot.name} has commit ${one.inB} of ${b.name}, but not commit ${next.inA} of ${a.name}. ` +
        `${next.snapshot.name} has it the other way round.`,
    };
  }
  return undefined;
}

function halfIn(seen: readonly Seen[], a: Space, b: Space): SnapshotFault | undefined {
  const joint = new Space(a.name, a.updates.filter(({ commits }) => commits[b.name] !== undefined));
  // For each of them, the one with the highest commit in `b` among this one and those before it.
  const highest = running(joint.updates, (one, best) => numberIn(b.name, one) > numberIn(b.name, best));
  for (const { snapshot, inA, inB } of seen) {
    const update = highest[joint.countUpTo(inA) - 1];
    if (update === undefined || numberIn(b.name, update) <= inB) continue;
    return {
      name: 'half an update',
      words: `${snapshot.name} has ${update.name} in ${a.name}, but not in ${b.name}.`,
    };
  }
  return undefined;
}

function lackIn(seen: readonly Seen[], a: Space, b: Space): SnapshotFault | undefined {
  for (const { snapshot, inA, inB } of seen) {
    const missing = b.earliestAfter(inB);
    const there = a.latestUpTo(inA);
    if (missing === undefined) continue;
    const lacks = `${snapshot.name} does not have ${missing.name} in ${b.name}`;
    if (missing.answeredAt < snapshot.askedAt) {
      return { name: 'old snapshot', words: `${lacks}, which was reported as committed before the snapshot was requested.` };
    }
    if (there !== undefined && missing.answeredAt < there.askedAt) {
      return {
        name: 'causal reverse',
        words: `${lacks}. But it has ${there.name} in ${a.name}, which was requested after ${missing.name} was reported as committed.`,
      };
    }
  }
  return undefined;
}

/** How much money a read has found in each account. */
export interface Count {
  readonly name: string;
  readonly money: Readonly<Record<string, number>>;
}

/**
 * Checks reads of all accounts of a bank. Transfers change two accounts or more, but never the sum.
 * Returns what is wrong with the first bad read, or undefined.
 */
export function findWrongSum(counts: readonly Count[], total: number): string | undefined {
  for (const { name, money } of counts) {
    const sum = Object.values(money).reduce((all, one) => all + one, 0);
    if (sum === total) continue;
    const accounts = Object.entries(money).map(([account, amount]) => `${account} has ${amount}`).join(', ');
    return `${name} found ${sum} in all accounts together instead of ${total}: ${accounts}.`;
  }
  return undefined;
}
