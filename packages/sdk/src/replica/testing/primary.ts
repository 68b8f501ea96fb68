/**
 * For tests: a simple server, which gives updates their final place in the order. It accepts them
 * from any replica, in any order in which each update comes after those that its author had seen.
 */
import { execute, Tables } from '../../model/index.js';
import type { AppDefinition } from '../../model/index.js';
import { byReplica, ledgerLineOf, markOf } from '../../protocol/index.js';
import type {
  CommitEntry, Effect, LedgerLine, Mark, Outcome, ReceivedBase, ReplicaId, Update,
} from '../../protocol/index.js';
import { snapshotOf } from '../space/base-snapshot.js';

export interface PrimaryRules {
  /** One user for all updates, instead of one for each replica. */
  readonly user?: (() => string | undefined) | undefined;
  /**
   * Decides about an update instead of its mutation, because a server may have rules that clients
   * do not know.
   */
  readonly overrule?: (update: Update) => { readonly outcome: Outcome; readonly effects: readonly Effect[] } | undefined;
}

export class Primary {
  readonly #app: AppDefinition;
  readonly #rules: PrimaryRules;
  #tables: Tables;
  #ledger = new Map<ReplicaId, LedgerLine>();
  #lamport = 0;
  /** For each replica its uncommitted updates, in sequence. */
  #queues = new Map<ReplicaId, Update[]>();
  entries: CommitEntry[] = [];
  history: string;

  constructor(app: AppDefinition, history = 'one', rules: PrimaryRules = {}) {
    this.#app = app;
    this.#rules = rules;
    this.history = history;
    this.#tables = new Tables(app);
  }

  get csn(): number {
    return this.entries.length;
  }

  /** Ignores updates that it has already, and updates before which one is missing. */
  receive(updates: readonly Update[]): void {
    for (const update of updates) {
      const queue = this.#queues.get(update.id.replica) ?? [];
      this.#queues.set(update.id.replica, queue);
      const last = queue.at(-1)?.id.seq ?? this.settledSeq(update.id.replica);
      if (update.id.seq === last + 1) queue.push(update);
    }
  }

  settledSeq(replica: ReplicaId): number {
    return this.#ledger.get(replica)?.seq ?? 0;
  }

  newestOf(replica: ReplicaId): Mark | undefined {
    const line = this.#ledger.get(replica);
    return line && markOf(line);
  }

  /**
   * Commits one of the updates that are ready. `choice` picks the replica. Returns false if none is
   * ready.
   */
  commit(choice: number): boolean {
    const ready = [...this.#queues.values()].flatMap((queue) => {
      const [first] = queue;
      return first !== undefined && this.#isMet(first) ? [queue] : [];
    });
    const update = ready[choice % Math.max(1, ready.length)]?.shift();
    if (update === undefined) return false;
    this.#commit(update);
    return true;
  }

  /** Goes back to the state after the commit `csn`, as if it was restored from a backup. */
  rollBack(csn: number, history: string): void {
    const kept = this.entries.slice(0, csn);
    this.entries = [];
    this.#tables = new Tables(this.#app);
    this.#ledger = new Map();
    this.#queues = new Map();
    this.history = history;
    for (const entry of kept) this.#lay(entry);
  }

  base(): ReceivedBase {
    const { pages, ...head } = snapshotOf(
      {
        history: this.history, csn: this.csn, at: this.csn * 10, lamport: this.#lamport,
        ledger: [...this.#ledger.values()],
      },
      this.#tables,
    );
    const all = [];
    const run = pages();
    for (let page = run.next(); page.done !== true; page = run.next()) all.push(page.value);
    return { ...head, pages: all };
  }

  #isMet({ context }: Update): boolean {
    const seen = byReplica(context.vector);
    return context.csn <= this.csn && seen.every(([replica, seq]) => seq <= this.settledSeq(replica));
  }

  #commit(update: Update): void {
    const { id, lamport, ...body } = update;
    const user = this.#rules.user?.() ?? userOf(id.replica);
    const { outcome, effects } = this.#rules.overrule?.(update)
      ?? execute(this.#app, this.#tables, { update, user, side: 'server', dev: true });
    this.#lay({
      csn: this.csn + 1, at: (this.csn + 1) * 10, timestampUs: (this.csn + 1) * 10_000 + 1,
      id, lamport, user, outcome,
      // Copied as if sent over a network, so that no row is the same object as the author's.
      effects: structuredClone(effects),
      body,
    });
  }

  #lay(entry: CommitEntry): void {
    this.entries.push(entry);
    this.#tables.apply(entry.effects);
    this.#lamport = Math.max(this.#lamport, entry.lamport);
    this.#ledger.set(entry.id.replica, ledgerLineOf(entry));
  }
}

/** The verified user of that replica. */
export const userOf = (replica: ReplicaId): string => `user of ${replica.split('-')[0] ?? ''}`;
