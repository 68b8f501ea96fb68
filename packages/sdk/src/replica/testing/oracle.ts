/**
 * For tests: a replica as the Bayou papers describe it, without any optimisation. After each step
 * it takes the committed rows, and runs all updates that are not committed yet on them, from the
 * first to the last. The real replica must show the same.
 */
import { execute, Hits, indexKeysOf, PRIMARY } from '../../model/index.js';
import type { AppDefinition, IndexHit, Range, Reader } from '../../model/index.js';
import { byReplica, updateKey } from '../../protocol/index.js';
import type {
  CommitEntry, Effect, KeyText, Outcome, ReceivedBase, ReplicaId, Row, Update, UpdateId,
} from '../../protocol/index.js';
import { compareStamps } from '../../protocol/testing/stamp-order.js';

/** Tables without indexes. Each scan sorts all rows. */
export class NaiveTables implements Reader {
  readonly #app: AppDefinition;
  readonly #rows: Map<string, Map<KeyText, Row>>;

  constructor(app: AppDefinition, rows = new Map<string, Map<KeyText, Row>>()) {
    this.#app = app;
    this.#rows = rows;
  }

  copy(): NaiveTables {
    const rows = [...this.#rows].map(([table, of]): [string, Map<KeyText, Row>] => [table, new Map(of)]);
    return new NaiveTables(this.#app, new Map(rows));
  }

  apply(effects: readonly Effect[]): void {
    for (const { table, key, row } of effects) {
      const rows = this.#rows.get(table) ?? new Map<KeyText, Row>();
      this.#rows.set(table, rows);
      if (row === null) rows.delete(key);
      else rows.set(key, row);
    }
  }

  row(table: string, key: KeyText): Row | undefined {
    return this.#rows.get(table)?.get(key);
  }

  scan(table: string, index: string, { from, to }: Range, reverse: boolean): Hits {
    const shape = this.#app.shapes.get(table)?.indexes.find(({ name }) => name === index);
    const hits: IndexHit[] = [];
    for (const [key, row] of this.#rows.get(table) ?? []) {
      const indexKeys = index === PRIMARY || shape === undefined ? [key] : indexKeysOf(shape, row, key);
      for (const indexKey of indexKeys) {
        if (indexKey >= from && (to === undefined || indexKey < to)) hits.push({ indexKey, key, row });
      }
    }
    hits.sort((a, b) => (a.indexKey < b.indexKey ? -1 : 1));
    return new ListedHits(reverse ? hits.reverse() : hits);
  }
}

class ListedHits extends Hits {
  readonly #left: IndexHit[];

  constructor(hits: IndexHit[]) {
    super();
    this.#left = hits;
  }

  take(): IndexHit | undefined {
    return this.#left.shift();
  }
}

export interface Believed {
  readonly committed: Reader;
  readonly tentative: Reader;
  /** The updates that are not committed yet, in the order in which they run. */
  readonly pending: readonly { readonly id: string; readonly outcome: Outcome }[];
}

interface Written {
  readonly self: ReplicaId;
  readonly former: readonly ReplicaId[];
  readonly history: string;
  readonly csn: number;
  readonly base: NaiveTables;
  readonly log: readonly Update[];
  readonly commits: readonly CommitEntry[];
  readonly users: ReadonlyMap<ReplicaId, string | null>;
  readonly settled: ReadonlyMap<ReplicaId, number>;
}

export class Oracle {
  readonly #app: AppDefinition;
  readonly #user: string | null;
  #base: NaiveTables;
  #users = new Map<ReplicaId, string | null>();
  #settled = new Map<ReplicaId, number>();
  #log: Update[] = [];
  /** The commits since all rows were last replaced. */
  #commits: CommitEntry[] = [];
  /** The outcomes of the pending updates that are already committed under other ids. */
  #repeated = new WeakMap<Update, Outcome>();
  #written: Written;
  self: ReplicaId;
  /**
   * The replica ids that this replica had before. Updates that still arrive under these are
   * ignored, because they have new ids now.
   */
  #former: readonly ReplicaId[] = [];
  history = '';
  csn = 0;

  constructor(app: AppDefinition, self: ReplicaId, user: string | null) {
    this.#app = app;
    this.self = self;
    this.#user = user;
    this.#base = new NaiveTables(app);
    this.#written = {
      self, former: [], history: '', csn: 0, base: this.#base.copy(), log: [], commits: [],
      users: new Map(), settled: new Map(),
    };
  }

  get log(): readonly Update[] {
    return this.#log;
  }

  add(update: Update): void {
    this.#log.push(update);
    this.#log.sort(compareStamps);
    this.#noteRepeats();
  }

  #noteRepeats(): void {
    for (const update of this.#log) {
      const first = updateKey(update.formerly ?? update.id);
      const commit = this.#commits.find(({ id, body }) => updateKey(body?.formerly ?? id) === first
        && body?.name === update.name && body.at === update.at);
      if (commit !== undefined && !this.#repeated.has(update)) this.#repeated.set(update, commit.outcome);
    }
  }

  /**
   * Accepts an update only if it has all earlier ones of the same replica, and all that its author
   * had seen.
   */
  receiveUpdates(updates: readonly Update[]): void {
    for (const update of updates) {
      const { replica, seq } = update.id;
      if (replica === this.self || seq <= this.known(replica) || this.#former.includes(replica)) continue;
      const seen = byReplica(update.context.vector);
      const isMet = update.context.csn <= this.csn && seen.every(([of, last]) => last <= this.known(of));
      if (seq !== this.known(replica) + 1 || !isMet) return;
      this.add(update);
    }
  }

  receiveCommits(history: string, entries: readonly CommitEntry[]): void {
    if (this.history !== '' && this.history !== history) return;
    const fresh: CommitEntry[] = [];
    for (const entry of entries) {
      if (entry.csn !== this.csn + 1) continue;
      this.history = history;
      this.csn = entry.csn;
      this.#base.apply(entry.effects);
      this.#settle(entry.id.replica, entry.id.seq, entry.user);
      fresh.push(entry);
    }
    for (const { body } of fresh) if (body?.formerly !== undefined) this.#dropFormer(body.formerly);
    this.#commits.push(...fresh);
    this.#noteRepeats();
  }

  /**
   * If another replica has sent an update again under a new id, the update counts once. The later
   * updates of that replica will get new ids, too.
   */
  #dropFormer({ replica, seq }: UpdateId): void {
    if (replica === this.self || !this.#log.some(({ id }) => id.replica === replica && id.seq === seq)) return;
    this.#log = this.#log.filter(({ id }) => id.replica !== replica || id.seq < seq);
  }

  receiveBase(base: ReceivedBase): void {
    if (base.history === this.history && base.csn <= this.csn) return;
    if (this.history !== '' && base.history !== this.history) {
      this.#log = this.#log.filter(({ id }) => id.replica === this.self);
      this.#repeated = new WeakMap();
    }
    this.#commits = [];
    this.history = base.history;
    this.csn = base.csn;
    this.#base = new NaiveTables(this.#app);
    for (const { table, rows } of base.pages) {
      this.#base.apply(rows.map(([key, row]) => ({ table, key, row })));
    }
    this.#settled.clear();
    this.#users.clear();
    for (const { replica, seq, user } of base.ledger) this.#settle(replica, seq, user);
  }

  /** Remembers the present state as the one on disk. */
  write(): void {
    const { self, history, csn } = this;
    this.#written = {
      self, former: this.#former, history, csn, base: this.#base.copy(), log: [...this.#log],
      commits: [...this.#commits], users: new Map(this.#users), settled: new Map(this.#settled),
    };
  }

  /** Returns to the state on disk. Everything newer is lost. */
  restart(): void {
    const { self, former, history, csn, base, log, commits, users, settled } = this.#written;
    this.self = self;
    this.#former = former;
    this.history = history;
    this.csn = csn;
    this.#base = base.copy();
    this.#log = [...log];
    this.#users = new Map(users);
    this.#settled = new Map(settled);
    this.#commits = [...commits];
    this.#repeated = new WeakMap();
    this.#noteRepeats();
  }

  reissued(replica: ReplicaId, updates: readonly Update[]): void {
    this.#log = this.#log.filter(({ id }) => id.replica !== this.self);
    this.#former = [...this.#former, this.self];
    this.self = replica;
    for (const update of updates) this.add(update);
  }

  known(replica: ReplicaId): number {
    const held = this.#log.filter(({ id }) => id.replica === replica).map(({ id }) => id.seq);
    return Math.max(this.#settled.get(replica) ?? 0, ...held);
  }

  replay(): Believed {
    const tentative = this.#base.copy();
    const pending = this.#log.map((update) => {
      const { replica } = update.id;
      const user = replica === this.self ? this.#user : (this.#users.get(replica) ?? null);
      const refusal = this.#repeated.get(update);
      const { outcome, effects } = execute(
        this.#app, tentative, { update, user, side: 'client', dev: true, refusal },
      );
      tentative.apply(effects);
      return { id: updateKey(update.id), outcome };
    });
    return { committed: this.#base, tentative, pending };
  }

  #settle(replica: ReplicaId, seq: number, user: string | null): void {
    this.#settled.set(replica, seq);
    this.#users.set(replica, user);
    this.#log = this.#log.filter(({ id }) => id.replica !== replica || id.seq > seq);
  }
}
