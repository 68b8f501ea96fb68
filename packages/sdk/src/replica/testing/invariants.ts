/**
 * The relations within one space of a replica, which tests and the simulation assert after each
 * step. A check of what users see may fail minutes after the cause, or not at all, while these fail
 * in the step that breaks them. Production pages don't load this file.
 *
 *     committed rows, ledger, recent commits │ log: a/4  b/1  a/5  me/7  me/8
 *                                            │      └─ released: the vector ─┘ unsaved
 *                                            │ overlay: one version for each effect
 *
 * 1. Order. The log is in the order of its stamps, with ascending ranks, and the clock has seen
 *    every stamp. This includes the parts of updates that were made in other spaces.
 * 2. Sequence. Each replica's updates continue its line in the ledger without a gap, and a new own
 *    update would continue them in turn. Own updates are exempt while they wait for new IDs.
 * 3. Counts. The log's counters and its lookup by ID agree with its entries.
 * 4. Vector. The released updates of a replica are its first ones, and the vector names the last of
 *    them. Exactly these are offered to others, in sequence, unless they wait for new IDs.
 * 5. Overlay. Every update has run, and the overlay has one version for each of its effects, in the
 *    order of the log, and no other version. A rejected update has no effects, and no update
 *    has run without looking whether the inserts of its rows have made them.
 * 6. Receipts. The receipt of an update in the log shows its ID, stage and outcome, and its stage
 *    never goes back. Once it says `committed`, it has the outcome of the commit.
 * 7. Commits. The recent commits end at the head, the ledger includes each of them, and none of
 *    them is older than an erasure.
 * 8. Loading. The turn in which a space has loaded calls the listeners of the health.
 *
 * The checks must only read, or a seed would take another course with them. So they avoid the
 * getters that fill a cache or decode something, such as `log.entries` and `summary`.
 */
import { sameValue, type AppDefinition } from '../../model/index.js';
import { JointLog } from '../../features/multi-space/machine/joint-log.js';
import { invariant, updateKey, type ReplicaId } from '../../protocol/index.js';
import { isSameOutcome } from '../../protocol/wire/returning.js';
import { hasLowerStamp } from '../log/lamport-clock.js';
import type { LogEntry } from '../log/log.js';
import type { Stage } from '../log/receipt.js';
import { isEntryOf, isErasure } from '../log/recent-log.js';
import type { TentativeRow } from '../log/version.js';
import type { ReplicaMachine } from '../machine.js';
import type { SpaceReplica } from '../space/space.js';
import type { SpaceState } from '../space/state.js';

export const REPLICA_INVARIANTS = {
  order: 'replica invariant 1 (order)',
  sequence: 'replica invariant 2 (sequence)',
  counts: 'replica invariant 3 (counts)',
  vector: 'replica invariant 4 (vector)',
  overlay: 'replica invariant 5 (overlay)',
  receipts: 'replica invariant 6 (receipts)',
  commits: 'replica invariant 7 (commits)',
} as const;

/** A longer log is checked less often, or a test that fills one would take quadratic time. */
const ENTRIES_PER_STEP = 250;
const STAGES: readonly Stage[] = ['local', 'saved', 'shared', 'committed'];

/** The methods by which a test changes a space. */
const STEPS = [
  'mutate', 'undo', 'retry', 'receiveUpdates', 'receiveCommits', 'receiveBase', 'reissue', 'adopt',
  'resume', 'setUser', 'dropRows', 'learned', 'notify',
] as const;

const checkers = new WeakMap<object, { check(): void }>();

/** Throws if the space has changed since the last call and breaks an invariant. */
export function assertReplica<A extends AppDefinition>(space: SpaceReplica<A>): void {
  checkers.getOrInsertComputed(space, () => new Checker(space)).check();
}

/**
 * Asserts all open spaces at the end of each turn. Pass `ReplicaMachine.prototype` to do that in
 * every replica. Returns a function that ends it.
 */
export function assertReplicaAfterTurns<A extends AppDefinition>(
  machine: ReplicaMachine<A>, fail = (error: unknown): void => { throw error; },
): () => void {
  const { endTurn, rest } = machine;
  // When a page returns, a new machine takes the receipts and leaves the former one inconsistent.
  const resting = new WeakSet<object>();
  const unloaded = new WeakSet<object>();
  machine.rest = function () {
    resting.add(this);
    rest.call(this);
  };
  machine.endTurn = function (...args) {
    const arrived = [...this.spaces.values()]
      .filter((open) => open.replica.isLoaded && unloaded.delete(open));
    let isTold = false;
    const stop = arrived.length === 0 ? undefined : this.onHealthChange(() => (isTold = true));
    endTurn.apply(this, args);
    stop?.();
    for (const open of this.spaces.values()) if (!open.replica.isLoaded) unloaded.add(open);
    if (resting.has(this)) return;
    try {
      // Otherwise `open` would go on waiting.
      invariant(isTold || arrived.length === 0, 'the health tells when a space has loaded');
      for (const { replica } of this.spaces.values()) assertReplica(replica);
    } catch (error) {
      fail(error);
    }
  };
  return () => {
    Object.assign(machine, { endTurn, rest });
  };
}

/** For a space without a machine: asserts it now, and after each call that can change it. */
export function assertReplicaAfterCalls<A extends AppDefinition>(space: SpaceReplica<A>): void {
  let depth = 0;
  for (const name of STEPS) {
    const step = space[name];
    const value = (...args: unknown[]): unknown => {
      let result: unknown;
      depth += 1;
      try {
        result = Reflect.apply(step, space, args);
      } finally {
        depth -= 1;
      }
      if (depth === 0) assertReplica(space);
      return result;
    };
    Object.defineProperty(space, name, { value, configurable: true, writable: true });
  }
  assertReplica(space);
}

class Checker<A extends AppDefinition> {
  readonly #space: SpaceReplica<A>;
  readonly #state: SpaceState<A>;
  /** The tables that the overlay may have, which include some that the app can't name. */
  readonly #tables: Set<string>;
  #version: readonly unknown[] = [];
  #uncheckedSteps = 0;
  /** The own updates of the last check, with the stages that they had then. */
  #stages = new Map<LogEntry, Stage>();
  #checkedHead = { history: '', csn: 0 };

  constructor(space: SpaceReplica<A>) {
    this.#space = space;
    this.#state = space.insides.state;
    this.#tables = new Set(this.#state.runner.app.shapes.keys());
  }

  check(): void {
    const { log } = this.#state.layers;
    if (!this.#takeChange()) return;
    this.#uncheckedSteps += 1;
    if (this.#uncheckedSteps < (log.size / ENTRIES_PER_STEP) ** 2) return;
    this.#uncheckedSteps = 0;

    const entries: LogEntry[] = [];
    log.find((entry) => entries.push(entry) < 0);
    const all = log instanceof JointLog && log.hasParts
      ? [...entries, ...log.parts].sort((a, b) => a.rank - b.rank) : entries;
    const byReplica = Map.groupBy(entries, ({ update }) => update.id.replica);
    this.#checkOrder(entries);
    if (all !== entries) this.#checkOrder(all);
    for (const [replica, updates] of byReplica) this.#checkSequence(replica, updates);
    this.#checkCounts(entries);
    this.#checkVector(byReplica);
    this.#checkOverlay(all);
    this.#checkReceipts(entries);
    this.#checkCommits();
  }

  /** Most turns change few spaces or none, and skipping the others keeps the checks cheap. */
  #takeChange(): boolean {
    const { csn, history, nextSeq, ids, layers: { log } } = this.#state;
    const version = [
      csn, history, nextSeq, ids.lost, log.size, log.revision, log.reruns, log.saves,
      this.#space.revision, this.#space.stages.raised,
    ];
    const isSame = version.every((part, i) => part === this.#version[i]);
    this.#version = version;
    return !isSame;
  }

  #checkOrder(entries: readonly LogEntry[]): void {
    let below: LogEntry | undefined;
    for (const entry of entries) {
      if (entry.removed) this.#fail('order', entry, 'has left the log, but is still listed');
      if (entry.update.lamport > this.#state.clock.highest) {
        this.#fail('order', entry, 'is ahead of the clock');
      }
      if (below !== undefined && !(below.rank < entry.rank && mayPrecede(below, entry))) {
        this.#fail('order', entry, `must not follow ${updateKey(below.update.id)}`);
      }
      below = entry;
    }
  }

  #checkSequence(replica: ReplicaId, updates: readonly LogEntry[]): void {
    const { ids, ledger, nextSeq } = this.#state;
    let last = ledger.seqOf(replica);
    for (const entry of updates) {
      const { seq } = entry.update.id;
      // With its rows, a server lists only the replicas that wrote lately.
      if (last === 0 && !entry.own) last = seq - 1;
      if (entry.own && (ids.lost ?? ids.nextProfile) !== undefined) return;
      if (seq !== last + 1) this.#fail('sequence', entry, `follows number ${last}`);
      if (replica === ids.replica && seq >= nextSeq) {
        this.#fail('sequence', entry, `is in the log, but the next update gets number ${nextSeq}`);
      }
      last = seq;
    }
  }

  #checkCounts(entries: readonly LogEntry[]): void {
    const { log } = this.#state.layers;
    const counted = { own: 0, awaited: 0, unsynced: 0, unsaved: 0 };
    for (const entry of entries) {
      if (log.get(entry.update.id) !== entry) this.#fail('counts', entry, 'is not found by its ID');
      if (entry.isAwaited) counted.awaited += 1;
      if (!entry.own) continue;
      counted.own += 1;
      if (entry.stage !== 'shared') counted.unsynced += 1;
      if (entry.stage === 'local') counted.unsaved += 1;
    }
    const { unsynced, unsaved } = log.unshared;
    const isRight = counted.own === log.ownCount && counted.awaited === log.awaitedCount
      && counted.unsynced === unsynced && counted.unsaved === unsaved;
    if (isRight) return;
    const told = { own: log.ownCount, awaited: log.awaitedCount, unsynced, unsaved };
    this.#fail('counts', 'the log', `counts ${JSON.stringify(told)}, but has ${JSON.stringify(counted)}`);
  }

  #checkVector(byReplica: ReadonlyMap<ReplicaId, readonly LogEntry[]>): void {
    const { ids, layers: { log } } = this.#state;
    const vector = log.vector(() => false);
    const { updates } = this.#space.tentativeAfter(0, Infinity);
    const offers = Map.groupBy(updates, ({ id }) => id.replica);
    for (const replica of [...Object.keys(vector), ...offers.keys()]) {
      // reason: the keys of a vector are the IDs of replicas.
      if (!byReplica.has(replica as ReplicaId)) this.#fail('vector', replica, 'has no update in the log');
    }
    for (const [replica, entries] of byReplica) {
      const offered = offers.get(replica) ?? [];
      const releasedSeq = vector[replica] ?? 0;
      let count = 0;
      for (const entry of entries) {
        const isReleased = entry.arrival > 0;
        if (isReleased !== entry.update.id.seq <= releasedSeq) {
          this.#fail('vector', entry, `is ${isReleased ? '' : 'not '}released, but the vector says ${releasedSeq}`);
        }
        if (!isReleased || (entry.own && ids.lost !== undefined)) continue;
        if (offered[count] !== entry.update) this.#fail('vector', entry, 'is not offered in its turn');
        count += 1;
      }
      if (offered.length > count || releasedSeq > (log.lastSeq(replica) ?? 0)) {
        this.#fail('vector', replica, 'is promised with more updates than were released');
      }
    }
  }

  #checkOverlay(all: readonly LogEntry[]): void {
    const { overlay } = this.#state.layers;
    let effectCount = 0;
    for (const entry of all) {
      const { outcome, effects } = entry.execution;
      // An update whose commit has reached another space must not run again.
      if (entry.stale && entry.isDecided !== true) this.#fail('overlay', entry, 'has yet to run');
      if (outcome.kind === 'rejected' && effects.length > 0) {
        this.#fail('overlay', entry, 'is rejected, but has effects');
      }
      if (!entry.isPart && !entry.stale && entry.update.edits && !entry.missed) {
        this.#fail('overlay', entry, 'has run without looking at the inserts of its rows');
      }
      for (const { table, key, row } of effects) {
        this.#tables.add(table);
        const written = overlay.written(table, key)?.writtenBy(entry);
        if (written === row || sameValue(written, row, true)) continue;
        this.#fail('overlay', entry, `has not left its row at ${table} ${key}`);
      }
      effectCount += effects.length;
    }
    let versionCount = 0;
    for (const table of this.#tables) {
      for (const row of overlay.tentative(table)) versionCount += this.#checkVersions(table, row);
    }
    if (versionCount !== effectCount) {
      this.#fail('overlay', 'the log', `has ${effectCount} effects, but ${versionCount} versions`);
    }
  }

  /** Returns their number. */
  #checkVersions(table: string, { key, versions }: TentativeRow): number {
    let rank = -1;
    for (const { entry } of versions) {
      if (entry.removed) this.#fail('overlay', entry, `has left the log, but not ${table} ${key}`);
      if (entry.rank <= rank) this.#fail('overlay', entry, `is out of order in ${table} ${key}`);
      rank = entry.rank;
    }
    return versions.length;
  }

  #checkReceipts(entries: readonly LogEntry[]): void {
    for (const [entry, before] of this.#stages) {
      if (STAGES.indexOf(entry.stage) < STAGES.indexOf(before)) {
        this.#fail('receipts', entry, `went back from ${before} to ${entry.stage}`);
      }
      if (entry.removed) this.#checkFinalOutcome(entry);
    }
    this.#stages = new Map();
    for (const entry of entries) {
      const { own, receipt, stage, final, update, execution } = entry;
      if (stage === 'committed' || final) this.#fail('receipts', entry, 'is settled, but still pending');
      if (own) this.#stages.set(entry, stage);
      if (receipt === undefined) continue;
      const isShown = receipt.id === update.id && receipt.stage === stage
        && receipt.outcome === execution.outcome;
      if (isShown) continue;
      const told = `${updateKey(receipt.id)} is ${receipt.stage} and ${receipt.outcome.kind}`;
      this.#fail('receipts', entry, `is ${stage} and ${execution.outcome.kind}, but its receipt says that ${told}`);
    }
  }

  #checkFinalOutcome(entry: LogEntry): void {
    const { stage, final, update } = entry;
    if ((stage === 'committed') !== (final !== undefined)) {
      this.#fail('receipts', entry, `is ${stage} with the final outcome ${JSON.stringify(final)}`);
    }
    if (final === undefined) return;
    for (const { entry: commit } of this.#uncheckedCommits) {
      if (commit.id.seq !== update.id.seq || commit.id.replica !== update.id.replica) continue;
      if (!isEntryOf(commit, update, entry.user) || isSameOutcome(commit.outcome, final)) continue;
      this.#fail('receipts', entry, `is ${final.kind}, but commit ${commit.csn} says ${commit.outcome.kind}`);
    }
  }

  get #uncheckedCommits(): ReturnType<SpaceState<A>['kept']['since']> {
    const { kept, history } = this.#state;
    return kept.since(history === this.#checkedHead.history ? this.#checkedHead.csn : 0);
  }

  #checkCommits(): void {
    const { kept, ledger, history, csn } = this.#state;
    const commits = this.#uncheckedCommits;
    for (const { entry } of commits) {
      if (entry.id.seq > ledger.seqOf(entry.id.replica)) {
        this.#fail('commits', `commit ${entry.csn}`, 'is missing in the ledger');
      }
      if (isErasure(entry) && kept.at(entry.csn - 1) !== undefined) {
        this.#fail('commits', `commit ${entry.csn}`, 'has erased the earlier ones, which are still kept');
      }
    }
    const lastCsn = commits.at(-1)?.entry.csn ?? csn;
    if (lastCsn !== csn) this.#fail('commits', `commit ${lastCsn}`, `is the last, but the head is ${csn}`);
    this.#checkedHead = { history, csn };
  }

  #fail(invariant: keyof typeof REPLICA_INVARIANTS, subject: LogEntry | string, what: string): never {
    const { space, ids, csn } = this.#state;
    const name = typeof subject === 'string' ? subject : updateKey(subject.update.id);
    throw new Error(`${REPLICA_INVARIANTS[invariant]}: ${name} ${what} (${space} at ${ids.replica}, csn ${csn})`);
  }
}

/** Updates of different spaces may have the same stamp. */
const mayPrecede = (a: LogEntry, b: LogEntry): boolean =>
  (a.isPart || b.isPart ? !hasLowerStamp(b.update, a.update) : hasLowerStamp(a.update, b.update));
