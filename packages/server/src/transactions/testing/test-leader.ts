/**
 * The leader of a group in tests of transactions. It has real tables, runs real mutations, and
 * writes to the log of a `TestGroup`.
 */
import {
  execute, OtherSpaces, Tables, updateKey, type CommitEntry, type EntryBatch, type Reader,
  type ReplicaId, type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import type { Lender } from '../lender.js';
import type { TransactionLimits } from '../limits.js';
import type { Committed, LogEntry, Prepared } from '../log-records.js';
import type { CommitMessage } from '../message.js';
import type { Borrowed, Part, Ran } from '../surroundings.js';
import { Transactions } from '../transactions.js';
import type { Unsettled } from '../unsettled.js';
import { seenApp, type Work } from './seen-app.js';
import { TestRows } from './test-rows.js';

/** An update of a client. */
export interface Order {
  readonly home: SpaceId;
  readonly update: Update & { readonly args: Work };
}

export interface LeaderParts {
  readonly limits: TransactionLimits;
  readonly random: () => number;
  readonly send: (to: SpaceId, message: CommitMessage) => void;
  /** Returns the latest time that it may be now, in microseconds. */
  readonly latest: () => number;
  /** Writes an entry to the log of the group. Does nothing if there is another leader. */
  readonly log: (entry: LogEntry, borrowed: readonly Borrowed[], leader: TestLeader) => void;
  readonly lender: Lender | undefined;
  /** See `Surroundings.prove`. */
  readonly prove: (then: () => void, leader: TestLeader) => void;
}

type RowsOf = (space: SpaceId) => Reader;
interface TestRan extends Ran {
  /** Without `record`, all spaces belong to this group. */
  commit(record?: Committed, borrowed?: readonly Borrowed[]): void;
}

export class TestLeader {
  readonly transactions: Transactions;
  readonly #parts: LeaderParts;
  /** The rows with everything that this leader has executed. */
  readonly rows: TestRows;

  /** `chosen` and `unsettled` are what the log of the group contains. */
  constructor(parts: LeaderParts, chosen: TestRows, unsettled: Unsettled, leadership: string) {
    const { limits, random, send, prove } = parts;
    this.#parts = parts;
    this.rows = new TestRows(chosen);
    this.transactions = new Transactions({
      limits, random, send, app: seenApp.version, tables: seenApp,
      timestamp: (least) => this.timestamp(least),
      isToPropose: () => false,
      propose: (record) => this.#log({ records: [record], batches: [] }),
      prove: (then) => prove(then, this),
      isOpen: () => true,
      rowsOf: (space) => this.rows.space(space).tables,
      nextCsn: (space) => this.rows.csnOf(space) + 1,
      whyNot: () => undefined,
      completed: (_, effects) => effects,
      commitPart: (prepared, timestamp) => this.#commitPart(prepared, timestamp),
    }, leadership, unsettled, parts.lender);
  }

  /** Executes an update at once, or begins a transaction. The client asks again later. */
  submit(order: Order, now: number): void {
    const { home, update: { id, args: { writes, reads } } } = order;
    const { spaces } = this.rows;
    // reason: the test names only spaces that exist.
    const isLocal = [...writes, ...reads].every((space) => spaces.has(space as SpaceId));
    if (!isLocal) {
      const run = (rowsOf: RowsOf): Ran | undefined => this.#run(order, rowsOf);
      return this.transactions.begin({ home, id, run, refuse: () => undefined, end: () => undefined }, now);
    }
    const ran = this.#run(order, () => new Tables(seenApp));
    const isHeld = ran?.here.some((space) => this.transactions.isHeld(space));
    if (isHeld === false) ran?.commit();
  }

  #run({ home, update }: Order, rowsOf: RowsOf): TestRan | undefined {
    if (this.rows.done.has(updateKey(update.id))) return undefined;
    const { spaces } = this.rows;
    const others = new OtherSpaces({
      home, rowsOf: (space) => spaces.get(space)?.tables ?? rowsOf(space),
    });
    const invocation = { update, user: null, side: 'server', dev: false, others } as const;
    const { outcome, effects, parts = [] } = execute(seenApp, this.rows.space(home).tables, invocation);
    const used = [...parts].filter(([, part]) =>
      part.effects.length + part.reads.keys.size + part.reads.ranges.length > 0);
    const here = used.filter(([space]) => spaces.has(space));
    const csn = this.rows.csnOf(home) + 1;
    const { id, context, name, version, args, at, lamport } = update;
    return {
      csn, here: [home, ...here.map(([space]) => space)],
      elsewhere: new Map<SpaceId, Part>(used.filter(([space]) => !spaces.has(space))),
      commit: (record, borrowed = []) => {
        const timestamp = record?.timestamp ?? this.timestamp(0);
        const batches = here.filter(([, part]) => part.effects.length > 0).map(([space, part]): EntryBatch =>
          ({ space, entries: [this.#partOf(space, { effects: part.effects, timestamp, of: { space: home, csn, id } })] }));
        const written: Record<SpaceId, number> = { ...record?.parts };
        for (const { space, entries: [entry] } of batches) written[space] = entry?.csn ?? 0;
        const entry: CommitEntry = {
          csn, at: timestamp, id, lamport, user: null, outcome, effects, parts: written,
          body: { context, name, version, args, at },
        };
        this.#log(
          { records: record === undefined ? [] : [record], batches: [{ space: home, entries: [entry] }, ...batches] },
          borrowed.map((one) => ({ ...one, entry: one.entry && { ...one.entry, at: timestamp } })));
      },
    };
  }

  #commitPart(prepared: Prepared, timestamp: number): void {
    const entries = [this.partOf(prepared, timestamp)];
    this.#log({ records: [], batches: [{ space: prepared.space, entries }] });
  }

  partOf({ space, transaction, homeCsn, effects }: Prepared, timestamp: number): CommitEntry {
    const of = { space: transaction.home, csn: homeCsn, id: transaction.update };
    return this.#partOf(space, { effects, timestamp, of });
  }

  #partOf(
    space: SpaceId, { effects, timestamp, of }: Pick<CommitEntry, 'effects' | 'of'> & { readonly timestamp: number },
  ): CommitEntry {
    const csn = this.rows.csnOf(space) + 1;
    return {
      // reason: any text can be a replica id.
      csn, at: timestamp, id: { replica: 'server' as ReplicaId, seq: csn }, lamport: csn, user: null,
      outcome: { kind: 'applied' }, effects, of,
      body: { context: { csn: 0, vector: {} }, name: '.part', version: 1, args: null, at: 0 },
    };
  }

  timestamp(least: number): number {
    this.rows.timestamp = Math.max(least, this.#parts.latest(), this.rows.timestamp + 1);
    return this.rows.timestamp;
  }

  #log(entry: LogEntry, borrowed: readonly Borrowed[] = []): void {
    this.rows.apply(entry);
    this.#parts.log(entry, borrowed, this);
  }
}
