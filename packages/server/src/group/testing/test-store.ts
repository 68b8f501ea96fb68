/**
 * Stands in for the database file in which a server stores its tables. Writes wait until the test
 * calls `run`. A crash loses those that have not run.
 */
import {
  decodeEntry, encodeEntry, FORM_TABLE, ledgerLineOf, type CommitEntry, type LedgerLine,
  type SpaceId,
} from '@oxbow/sdk/internal';
import { ANY_USER, deletionBy, erasureEntry, type Deletion, type Erasure } from '../../space/store/erasure.js';
import { SERVER_REPLICA } from '../../space/running/migrate.js';
import type { SpaceEntries, SpaceHead, StoredSpace } from '../../space/store/state-store.js';
import type { TransactionRecord } from '../../transactions/log-records.js';
import { Unsettled } from '../../transactions/unsettled.js';

type StoredRow = StoredSpace['rows'][number];
interface SpaceState {
  head: SpaceHead;
  deleted?: Deletion;
  readonly rows: Map<string, StoredRow>;
  readonly ledger: Map<string, LedgerLine>;
  readonly entries: CommitEntry[];
}

export class TestStore {
  appliedSlot = 0;
  keptEntries = 1_000;
  /** The space of each batch that was applied, in order. */
  readonly order: SpaceId[] = [];
  readonly #unsettled = new Unsettled();
  readonly #spaces = new Map<SpaceId, SpaceState>();
  #waiting: (() => void)[] = [];

  load(space: SpaceId, done: (stored: StoredSpace<CommitEntry> | undefined) => void): void {
    this.#waiting.push(() => done(this.stored(space)));
  }

  unsettled(done: (records: readonly TransactionRecord[]) => void): void {
    this.#waiting.push(() => done(this.#unsettled.records));
  }

  apply(slot: number, batches: readonly SpaceEntries[], done: () => void): void {
    this.#waiting.push(() => {
      if (slot !== this.appliedSlot + 1) throw new Error(`slot ${slot} after ${this.appliedSlot}`);
      for (const { space, entries, erasure } of batches) {
        this.order.push(space);
        if (erasure === undefined) this.#applySpace(space, entries);
        else this.#erase(erasure);
      }
      this.#unsettled.apply({ records: batches.flatMap(({ records = [] }) => records), batches });
      this.appliedSlot = slot;
      done();
    });
  }

  run(most = Infinity): boolean {
    let ran = 0;
    for (; ran < most; ran++) {
      const next = this.#waiting.shift();
      if (next === undefined) break;
      next();
    }
    return ran > 0;
  }

  crash(): void {
    this.#waiting = [];
  }

  stored(space: SpaceId): StoredSpace<CommitEntry> | undefined {
    const state = this.#spaces.get(space);
    if (state === undefined) return undefined;
    const keys = [...state.rows.keys()].sort();
    const entries = state.entries.slice(-this.keptEntries);
    return {
      head: state.head,
      deleted: state.deleted,
      rows: keys.flatMap((key) => state.rows.get(key) ?? []),
      ledger: [...state.ledger.values()],
      entries,
      entriesChars: entries.reduce((sum, entry) => sum + encodeEntry(entry).length, 0),
    };
  }

  settledSeq(space: SpaceId, replica: string): number {
    return this.#spaces.get(space)?.ledger.get(replica)?.seq ?? 0;
  }

  #erase(erasure: Erasure): void {
    const state = this.#spaces.get(erasure.space);
    if (state === undefined) return;
    const entry = erasureEntry(erasure, state.head, state.ledger.get(SERVER_REPLICA));
    state.entries.length = 0;
    state.head = { ...state.head, csn: entry.csn - 1 };
    if (erasure.what === 'space') {
      state.deleted = deletionBy(erasure, entry);
      for (const [place, { table }] of state.rows) if (table !== FORM_TABLE) state.rows.delete(place);
      for (const [replica, line] of state.ledger) state.ledger.set(replica, { ...line, user: ANY_USER });
    }
    this.#applySpace(erasure.space, [entry]);
  }

  #applySpace(space: SpaceId, entries: readonly CommitEntry[]): void {
    const fresh: SpaceState = {
      head: { csn: 0, at: 0, lamport: 0 }, rows: new Map(), ledger: new Map(), entries: [],
    };
    const state = this.#spaces.get(space) ?? fresh;
    this.#spaces.set(space, state);
    for (const entry of entries) {
      const { csn, at, id, effects } = entry;
      if (csn !== state.head.csn + 1) throw new Error(`csn ${csn} after ${state.head.csn}`);
      if (id.seq !== (state.ledger.get(id.replica)?.seq ?? 0) + 1) throw new Error('applied twice');
      state.head = { csn, at, lamport: Math.max(state.head.lamport, entry.lamport) };
      state.ledger.set(id.replica, ledgerLineOf(entry));
      for (const { table, key, row } of effects) {
        const place = `${table}\u0000${key}`;
        if (row === null) state.rows.delete(place);
        else state.rows.set(place, { table, key, row });
      }
      state.entries.push(decodeEntry(encodeEntry(entry)));
    }
  }
}
