/**
 * Lets tests call a server's database with promises in place of callbacks, and makes commits for
 * it.
 */
import type { CommitEntry, Effect, ReplicaId, Row, SpaceId } from '@oxbow/sdk/internal';
import type {
  Committed, Dropped, PartCommitted, Prepared, TransactionRecord,
} from '../../transactions/log-records.js';
import type {
  GroupStore, PastFound, SpaceEntries, StateStore, StoredSpace, StorePlace,
} from '../store/state-store.js';
import { decodeKept } from '../store/stored-commits.js';

export interface EntryParts {
  readonly effects?: readonly Effect[];
  readonly replica?: string;
  readonly seq?: number;
  readonly user?: string | null;
}

export function entry(csn: number, parts: EntryParts = {}): CommitEntry {
  const { effects = [], replica = 'r1', seq = csn, user = 'ann' } = parts;
  return {
    csn,
    at: 1_000 + csn,
    id: { replica: replica as ReplicaId, seq },
    lamport: 10 + csn,
    user,
    outcome: { kind: 'applied' },
    effects,
  };
}

export function space(name: string): SpaceId {
  return name as SpaceId;
}

const transaction = (home: SpaceId, attempt: string): Prepared['transaction'] =>
  ({ home, update: { replica: 'r1' as ReplicaId, seq: 1 }, attempt });

/** Holds a space for a transaction of the space `home`, whose commit there has the number 1. */
export const holding = (name: SpaceId, home: SpaceId, csn: number, effects: readonly Effect[]): Prepared =>
  ({ word: 'prepared', transaction: transaction(home, '1'), space: name, csn, homeCsn: 1, timestamp: 5, effects });
/** Ends such a hold without a commit. */
export const dropping = (name: SpaceId, home: SpaceId): Dropped =>
  ({ word: 'dropped', transaction: transaction(home, '1'), space: name, timestamp: 6 });
/** Ends such a hold with the commit that it waits for. The transaction has this timestamp. */
export const taking = (name: SpaceId, home: SpaceId, timestamp: number): PartCommitted =>
  ({ word: 'part', transaction: transaction(home, '1'), space: name, timestamp });
/** The commit that such a hold waits for. */
export const part = (home: SpaceId, csn: number, effects: readonly Effect[]): CommitEntry =>
  ({ ...entry(csn, { effects }), of: { space: home, csn: 1, id: { replica: 'r1' as ReplicaId, seq: 1 } } });
export const committing = (home: SpaceId, attempt: string, parts: Record<string, number>): Committed =>
  ({ word: 'committed', transaction: transaction(home, attempt), timestamp: 7, parts });
export const delivering = (home: SpaceId, attempt: string): TransactionRecord =>
  ({ word: 'delivered', transaction: transaction(home, attempt) });

export const put = (key: string, row: Row, table = 'item'): Effect => ({ table, key, row });
export const gone = (key: string): Effect => ({ table: 'item', key, row: null });
export const sortedLedger = (stored: StoredSpace) =>
  [...stored.ledger].sort((a, b) => (a.replica < b.replica ? -1 : 1));
/**
 * Returns a loaded space with its rows and replicas in a fixed order. Databases may return them in
 * any order.
 */
export const sorted = <Space extends StoredSpace>(stored: Space): Space => ({
  ...stored,
  ledger: sortedLedger(stored),
  rows: [...stored.rows].sort((a, b) => (`${a.table}/${a.key}` < `${b.table}/${b.key}` ? -1 : 1)),
});

export function opened(store: GroupStore): Promise<StorePlace> {
  return new Promise((resolve, reject) => {
    store.opened((at, error) => (error ? reject(error) : resolve(at)));
  });
}

export type DecodedSpace = StoredSpace<CommitEntry>;

export const decoded = (stored: StoredSpace | undefined): DecodedSpace | undefined =>
  stored && { ...stored, entries: stored.entries.map(decodeKept) };

export function load(store: GroupStore, name: SpaceId): Promise<DecodedSpace | undefined> {
  return new Promise((resolve, reject) => {
    store.load(name, (stored, error) => (error ? reject(error) : resolve(decoded(stored))));
  });
}

export async function mustLoad(store: GroupStore, name: SpaceId): Promise<DecodedSpace> {
  const stored = await load(store, name);
  if (stored === undefined) throw new Error(`space ${name} is not there`);
  return stored;
}

export function unsettled(store: GroupStore): Promise<readonly TransactionRecord[]> {
  return new Promise((resolve, reject) => {
    store.unsettled((records, error) => (records === undefined ? reject(error ?? new Error('no records')) : resolve(records)));
  });
}

export function readPast(
  store: GroupStore, name: SpaceId, atUs: number, after?: string,
): Promise<PastFound> {
  return new Promise((resolve, reject) => {
    store.readPast({ space: name, atUs, after, isSettled: false }, (found, error) =>
      (found === undefined ? reject(error ?? new Error('no answer')) : resolve(found)));
  });
}

export function apply(
  store: GroupStore, slot: number, batches: readonly SpaceEntries[], timestampUs?: number,
): Promise<void> {
  return new Promise((resolve, reject) => {
    store.apply(slot, batches, (error) => (error ? reject(error) : resolve()), { timestampUs });
  });
}

export function purge(store: StateStore): Promise<void> {
  return new Promise((resolve, reject) => {
    store.purge((error) => (error ? reject(error) : resolve()));
  });
}

export function close(store: GroupStore): Promise<void> {
  return new Promise((resolve) => store.close(resolve));
}
