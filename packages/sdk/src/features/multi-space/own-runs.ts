/**
 * Keeps the calls of `transact` that one replica makes at the same time from defeating each other.
 * If each ran on the committed rows, only one of those that write the same row would succeed in
 * each round trip, and n calls would take n² / 2 runs.
 *
 * So a *run* that reads what an earlier one writes is repeated on top of that one's rows. If both
 * have the same first space, the server gets them in their order, and the later one is sent at once
 * (pipelining). Otherwise it waits until the earlier one has ended. The server still compares all
 * rows, so a wrong guess here only costs another run.
 */
import type { AppDefinition, Tables } from '../../model/index.js';
import { digestOf, type SpaceWork } from '../../model/run/transact.js';
import type { KeyText, Row, SpaceId } from '../../protocol/index.js';
import { isWithin } from '../../replica/log/index-keys.js';
import type { SpaceReplica } from '../../replica/space/space.js';

/** The latest run that writes a row. */
interface Claim {
  readonly run: Run;
  readonly row: Row | null;
}

/** The runs under way in one space. */
class SpaceRuns {
  readonly #replica: Pick<SpaceReplica, 'base' | 'csn'>;
  readonly #claims = new Map<string, Map<KeyText, Claim>>();
  /** What the runs that were sent do here, in their order. */
  readonly #sent = new Map<Run, SpaceWork>();
  /** The result of `expected`, as long as the committed rows are those of this commit. */
  #expected: { readonly csn: number; readonly rows: Tables } | undefined;

  constructor(replica: Pick<SpaceReplica, 'base' | 'csn'>) {
    this.#replica = replica;
  }

  /** The rows as the server will have them after the runs that were sent. */
  get expected(): Tables {
    const { base, csn } = this.#replica;
    if (this.#sent.size === 0) return base;
    if (this.#expected?.csn !== csn) {
      this.#expected = { csn, rows: base.clone() };
      for (const work of this.#sent.values()) applyIfFits(this.#expected.rows, work);
    }
    return this.#expected.rows;
  }

  /** The latest runs that write the rows which this work has read. */
  writersOf({ keys, ranges }: SpaceWork, app: AppDefinition): Run[] {
    const writers = keys.flatMap(([table, key]) => this.#claims.get(table)?.get(key)?.run ?? []);
    for (const range of ranges) {
      for (const [key, { run, row }] of this.#claims.get(range.table) ?? []) {
        const before = this.#replica.base.row(range.table, key);
        if (isWithin(app, range, row, key) || isWithin(app, range, before, key)) writers.push(run);
      }
    }
    return writers;
  }

  claim(run: Run, { writes }: SpaceWork): void {
    for (const [table, key, row] of writes) {
      const claims = this.#claims.get(table) ?? new Map<KeyText, Claim>();
      this.#claims.set(table, claims);
      // A run that has waited must not take the place of those that wait for it.
      if ((claims.get(key)?.run.number ?? 0) <= run.number) claims.set(key, { run, row });
    }
  }

  sent(run: Run, work: SpaceWork): void {
    this.#sent.set(run, work);
    if (this.#expected !== undefined) applyIfFits(this.#expected.rows, work);
  }

  ended(run: Run, { writes }: SpaceWork): void {
    if (this.#sent.delete(run)) this.#expected = undefined;
    for (const [table, key] of writes) {
      const claims = this.#claims.get(table);
      if (claims?.get(key)?.run === run) claims.delete(key);
    }
  }
}

/** Does what the server will do. Work that is committed already, or bound to fail, does not fit. */
function applyIfFits(rows: Tables, work: SpaceWork): void {
  if (digestOf(rows, work) !== work.digest) return;
  rows.apply(work.writes.map(([table, key, row]) => ({ table, key, row })));
}

const runsBySpace = new WeakMap<object, SpaceRuns>();
let lastNumber = 0;

/** Runs that may go on. They are handled in a loop, because a recursion would be too deep. */
const woken: (() => void)[] = [];
let isWaking = false;

/** One try of a call of `transact`, from the first run of its function to the server's answer. */
export class Run {
  /** Later runs have higher numbers. */
  readonly number = ++lastNumber;
  readonly #home: SpaceId | undefined;
  readonly #spaces = new Map<SpaceId, SpaceRuns>();
  readonly #claimed: SpaceWork[] = [];
  #stage: 'new' | 'sent' | 'ended' = 'new';
  /** Called at the next change of the stage. */
  #waiting: (() => void)[] = [];

  /** `replicas`: the spaces of the call. The update belongs to the first. */
  constructor(replicas: ReadonlyMap<SpaceId, Pick<SpaceReplica, 'base' | 'csn'>>) {
    [this.#home] = replicas.keys();
    for (const [space, replica] of replicas) {
      const runs = runsBySpace.get(replica) ?? new SpaceRuns(replica);
      runsBySpace.set(replica, runs);
      this.#spaces.set(space, runs);
    }
  }

  /** The rows of the spaces as they will be after the runs that were sent. */
  get expected(): ReadonlyMap<SpaceId, Tables> {
    return new Map(Array.from(this.#spaces, ([space, { expected }]) => [space, expected]));
  }

  /** Returns the earlier runs that write what this work has read. Later runs wait for this one. */
  enter(work: readonly SpaceWork[], app: AppDefinition): readonly Run[] {
    const earlier = work.flatMap((one) => this.#spaces.get(one.space)?.writersOf(one, app) ?? []);
    this.#claim(work);
    return [...new Set(earlier)];
  }

  /** Calls `then` as soon as this run would reach the server after those. */
  behind(earlier: readonly Run[], then: () => void): void {
    this.#when(earlier, (run) => run.#stage === 'sent' && run.#home === this.#home, then);
  }

  /** Calls `then` when those runs have ended. */
  after(earlier: readonly Run[], then: () => void): void {
    this.#when(earlier, () => false, then);
  }

  sent(work: readonly SpaceWork[]): void {
    this.#claim(work);
    for (const one of work) this.#spaces.get(one.space)?.sent(this, one);
    this.#become('sent');
  }

  /** The server has answered, or the caller has given up. */
  end(): void {
    for (const one of this.#claimed.splice(0)) this.#spaces.get(one.space)?.ended(this, one);
    this.#become('ended');
  }

  #claim(work: readonly SpaceWork[]): void {
    this.#claimed.push(...work);
    for (const one of work) this.#spaces.get(one.space)?.claim(this, one);
  }

  #when(earlier: readonly Run[], isEnough: (run: Run) => boolean, then: () => void): void {
    if (this.#stage === 'ended') return;
    const awaited = earlier.findLast((run) => run.#stage !== 'ended' && !isEnough(run));
    if (awaited === undefined) then();
    else awaited.#waiting.push(() => this.#when(earlier, isEnough, then));
  }

  #become(stage: 'sent' | 'ended'): void {
    this.#stage = stage;
    for (const wake of this.#waiting) woken.push(wake);
    this.#waiting = [];
    if (isWaking) return;
    isWaking = true;
    try {
      for (let wake = woken.shift(); wake !== undefined; wake = woken.shift()) wake();
    } finally {
      isWaking = false;
    }
  }
}
