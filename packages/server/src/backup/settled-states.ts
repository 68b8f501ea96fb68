/**
 * Settles transactions in the snapshots for a backup. An update over spaces of several groups is
 * committed in its home first, and in the other spaces a moment later. Until then, these spaces are
 * held (transactions/transactions.ts). A snapshot may be taken in between.
 *
 * If the home's snapshot has the commit, the held space gets its part in the backup, too. Any other
 * hold is left out, because the update is not committed. So the backup has each update as a whole
 * or not at all. For that, the snapshots must be taken while no group hears of new votes and
 * decisions (backup/partitions-backup.ts).
 */
import { invariant, type LedgerLine } from '@oxbow/sdk/internal';
import { SERVER_REPLICA } from '../space/running/migrate.js';
import { partEntry } from '../space/store/part-entry.js';
import type { SpaceEntries } from '../space/store/state-store.js';
import type { StateChunk, StateExport } from '../snapshots/state-transfer.js';
import type { Committed, Prepared, TransactionRecord } from '../transactions/log-records.js';
import { keyOf } from '../transactions/message.js';
import {
  decodeRecords, encodeRecords, type TravellingRecord,
} from '../store/records/state-chunks.js';
import {
  isTransactionKey, ledgerKey, metaKey, rowKey, spaceKey, TRANSACTION_KEYS,
} from '../store/records/store-keys.js';
import {
  openRecord, readSpaceRecord, sealOf, type RecordView, type SpaceRecord,
} from '../store/records/store-records.js';
import { writeRun, type Former } from '../store/records/store-writes.js';
import { readUnsettled } from '../store/records/unsettled-records.js';
import { readChunk } from './backup-file.js';
import { inParallel } from './in-parallel.js';
import { valueOf, type Snapshot } from './state-records.js';

/**
 * Returns the snapshots in the same order. `atUs`: the moment to which they will be taken back. An
 * update with a later timestamp gets no parts, because these would have no former values. Errors:
 * `store-damaged`.
 */
export async function settleStates(
  snapshots: readonly Snapshot[], atUs?: number,
): Promise<readonly Snapshot[]> {
  const records = await inParallel(snapshots, unsettledIn);
  const homes = new Map<string, { readonly committed: Committed; readonly snapshot: Snapshot }>();
  for (const [at, snapshot] of snapshots.entries()) {
    for (const record of records[at] ?? []) {
      if (record.word !== 'committed' || record.timestamp > (atUs ?? Infinity)) continue;
      homes.set(keyOf(record.transaction), { committed: record, snapshot });
    }
  }
  return Promise.all(snapshots.map(async (snapshot, at) => {
    const parts: Part[] = [];
    for (const record of records[at] ?? []) {
      const home = record.word === 'prepared' ? homes.get(keyOf(record.transaction)) : undefined;
      if (record.word !== 'prepared' || home?.committed.parts[record.space] !== record.csn) {
        continue;
      }
      const { at: atMs = 0 } = await spaceIn(home.snapshot, record.transaction.home) ?? {};
      const timestampUs = atUs === undefined ? undefined : home.committed.timestamp;
      parts.push({ prepared: record, atMs, timestampUs });
    }
    if (parts.length === 0) return snapshot;
    return new CompletedState(snapshot, await recordsFor(snapshot, parts));
  }));
}

interface Part {
  readonly prepared: Prepared;
  /** The time of the last commit in the home. */
  readonly atMs: number;
  /** Only for a backup of the past, which compares it with the moment. */
  readonly timestampUs: number | undefined;
}

async function unsettledIn(snapshot: Snapshot): Promise<readonly TransactionRecord[]> {
  const counted = metaKey('words');
  const count = await valueOf(snapshot, counted);
  if (count === undefined) return [];
  const records: { readonly key: Buffer; readonly value: string }[] = [];
  for (let cursor: Uint8Array | undefined = TRANSACTION_KEYS.start; cursor !== undefined;) {
    const chunk: StateChunk = await readChunk(snapshot, cursor);
    const found = decodeRecords(chunk.bytes, undefined);
    const wanted = found.filter(({ key }) => isTransactionKey(key));
    for (const { key, value } of wanted) records.push({ key, value: value.toString() });
    cursor = wanted.length < found.length ? undefined : chunk.next;
  }
  const view: RecordView = { get: () => count, range: () => records };
  return readUnsettled(view);
}

async function spaceIn(snapshot: Snapshot, space: Prepared['space']): Promise<SpaceRecord | undefined> {
  const key = spaceKey(space);
  const value = await valueOf(snapshot, key);
  return value === undefined ? undefined : readSpaceRecord(key, value);
}

/** The records that change with these commits. `null`: the record is deleted. */
type Changes = ReadonlyMap<string, Buffer | null>;

async function recordsFor(snapshot: Snapshot, parts: readonly Part[]): Promise<Changes> {
  /** The records that `writeRun` may need, by their keys. */
  const known = new Map<string, string>();
  const look = async (key: Buffer): Promise<string | undefined> => {
    const value = await valueOf(snapshot, key);
    if (value !== undefined) known.set(nameOf(key), value);
    return value;
  };
  const batches: SpaceEntries[] = [];
  for (const { prepared, atMs, timestampUs } of parts) {
    const { space, effects } = prepared;
    const key = spaceKey(space);
    const value = await look(key);
    const before = value === undefined ? undefined : readSpaceRecord(key, value);
    let line: LedgerLine | undefined;
    if (before !== undefined) {
      const own = ledgerKey(before.number, SERVER_REPLICA);
      const text = await look(own);
      // reason: the checksum proves that the store wrote this text.
      line = text === undefined ? undefined : JSON.parse(openRecord(own, text)) as LedgerLine;
      for (const { table, key: row } of effects) await look(rowKey(before.number, table, row));
    }
    const entry = { ...partEntry(prepared, { before, line, at: atMs }), timestampUs };
    batches.push({ space, entries: [entry] });
  }
  const spaces = metaKey('spaces');
  const count = await valueOf(snapshot, spaces);
  const former: Former = {
    range: () => [],
    value: (key) => known.get(nameOf(key)),
    seal: (key) => {
      const value = known.get(nameOf(key));
      return value === undefined ? undefined : sealOf(value);
    },
    space: (space) => {
      const key = spaceKey(space);
      const value = known.get(nameOf(key));
      return value === undefined ? undefined : readSpaceRecord(key, value);
    },
  };
  const run = { batches, spaces: count === undefined ? 0 : Number(openRecord(spaces, count)) };
  const changes = new Map<string, Buffer | null>();
  const writing = writeRun(run, former, ALL_KEPT, (key, value) => changes.set(nameOf(key), value));
  while (writing.next().done !== true);
  return changes;
}

/** The restored server deletes old commits when it writes to the space. */
const ALL_KEPT = { keptEntriesMax: Infinity, keptCharsMax: Infinity };

/** Such texts sort like the bytes of the keys. */
const nameOf = (key: Uint8Array): string => Buffer.from(key).toString('latin1');

/** A snapshot in which some records are replaced, deleted or new. */
class CompletedState implements Snapshot {
  readonly head: StateExport['head'];
  readonly #snapshot: Snapshot;
  readonly #changes: Changes;
  /** The keys of the changes, in order. */
  readonly #keys: readonly string[];

  constructor(snapshot: Snapshot, changes: Changes) {
    this.head = snapshot.head;
    this.#snapshot = snapshot;
    this.#changes = changes;
    this.#keys = [...changes.keys()].sort();
  }

  read(
    cursor: Uint8Array | undefined, bytesMax: number,
    done: (chunk: StateChunk | undefined, error?: Error) => void,
  ): void {
    readChunk(this.#snapshot, cursor, bytesMax).then(({ bytes, next }) => {
      const after = cursor === undefined ? '' : nameOf(cursor);
      const isInChunk = (key: string): boolean =>
        key > after && (next === undefined || key <= nameOf(next));
      const changed = this.#keys.filter(isInChunk);
      done({ bytes: changed.length === 0 ? bytes : this.#merge(bytes, changed), next });
    }).catch((error: unknown) => {
      invariant(error instanceof Error, 'only errors are thrown');
      done(undefined, error);
    });
  }

  #merge(bytes: Uint8Array, changed: readonly string[]): Buffer {
    const records = decodeRecords(bytes, undefined)
      .filter(({ key }) => !this.#changes.has(nameOf(key)));
    for (const name of changed) {
      const value = this.#changes.get(name) ?? null;
      if (value !== null) records.push({ key: Buffer.from(name, 'latin1'), value });
    }
    return encodeRecords(records.sort(byKey));
  }

  close(): void {
    this.#snapshot.close();
  }
}

const byKey = (one: TravellingRecord, other: TravellingRecord): number =>
  one.key.compare(other.key);
