/**
 * Reads a whole space from a snapshot of the state store. It works in slices, because parsing a
 * large space at once would block the event loop. It checks the checksum of every record, and that
 * no record is missing.
 *
 * Besides the rows, a space has a ledger. It says for each replica which of its updates was
 * executed last.
 */
import { decodeStoredRows, type LedgerLine, type SpaceId } from '@oxbow/sdk/internal';
import { rowBytes } from '../../transactions/row-bytes.js';
import { SpaceTooLarge, type RowBatch, type StoredSpace } from '../../space/store/state-store.js';
import { StoredCommits } from '../../space/store/stored-commits.js';
import { RowList } from './row-list.js';
import { csnOf, spaceKey, spanOf } from './store-keys.js';
import {
  bytesOfRecord, damaged, openRecord, readSpaceRecord, sealOf,
  type RecordBytes, type RecordView, type SpaceRecord,
} from './store-records.js';

/** How much is parsed in one slice. That takes about a millisecond. */
const SLICE_CHARS = 64 * 1024;
const SLICE_ROWS = 250;

/**
 * Undefined: nobody has ever written to the space, or another group has it now. Errors:
 * `store-damaged`, and `SpaceTooLarge` if the rows take more than `bytesMax`. They are never in
 * memory together then.
 */
export function* loadSpace(
  view: RecordView, space: SpaceId, bytesMax = Infinity,
): Generator<undefined, StoredSpace | undefined> {
  const begun = yield* loadRows(view, space, bytesMax);
  return begun && (yield* begun.loadLog());
}

export interface BegunLoad {
  readonly logChars: number;
  loadLog(): Generator<undefined, StoredSpace>;
}

/** The first part of `loadSpace`, after which the caller may wait for memory. */
export function* loadRows(
  view: RecordView, space: SpaceId, bytesMax: number,
): Generator<undefined, BegunLoad | undefined> {
  const record = presentRecord(view, space);
  if (record === undefined) return undefined;
  const reading = new Reading(view, record);
  const { csn, at, deleted } = record;
  const { rows, bytes } = yield* reading.rows(bytesMax);
  if (bytes > bytesMax) throw new SpaceTooLarge(space, bytes);
  const ledger = reading.ledger();
  reading.mustBeWhole();
  const head = { csn, at, lamport: highestCounter(record, ledger) };
  return {
    logChars: record.chars,
    *loadLog() {
      const commits = yield* reading.commits();
      return { head, deleted, rows, ledger, ...commits.finish() };
    },
  };
}

/** Reads and checks the rows like `loadSpace`, but does not parse them. */
export function* readRowBatches(
  view: RecordView, space: SpaceId,
): Generator<undefined, RowBatch[]> {
  const batches: RowBatch[] = [];
  const record = presentRecord(view, space);
  if (record === undefined) return batches;
  const reading = new Reading(view, record);
  yield* reading.inBatches((table, json) => batches.push({ table, json: Buffer.from(json) }));
  reading.ledger();
  reading.mustBeWhole();
  return batches;
}

function presentRecord(view: RecordView, space: SpaceId): SpaceRecord | undefined {
  const key = spaceKey(space);
  const value = view.get(key);
  const record = value === undefined ? undefined : readSpaceRecord(key, value);
  return record?.isMoved === true ? undefined : record;
}

/**
 * The record of the space has only the Lamport counter of the last commit. But the ledger has the
 * last counter of each client, which is also the client's highest.
 */
const highestCounter = ({ lamport }: SpaceRecord, ledger: readonly LedgerLine[]): number =>
  ledger.reduce((highest, line) => Math.max(highest, line.lamport ?? 0), lamport);

class Reading {
  readonly #view: RecordView;
  readonly #record: SpaceRecord;
  #count = 0;
  #sum = 0;

  constructor(view: RecordView, record: SpaceRecord) {
    this.#view = view;
    this.#record = record;
  }

  /** Reads the rows. If they take more than `bytesMax`, returns only how much they take. */
  *rows(
    bytesMax: number,
  ): Generator<undefined, { readonly rows: StoredSpace['rows']; readonly bytes: number }> {
    const rows: StoredSpace['rows'][number][] = [];
    let bytes = 0;
    yield* this.inBatches((table, json) => {
      for (const [key, row] of decodeStoredRows(json)) {
        bytes += rowBytes(row);
        if (bytes <= bytesMax) rows.push({ table, key, row });
      }
      if (bytes > bytesMax) rows.length = 0;
    });
    return { rows, bytes };
  }

  *inBatches(take: (table: string, json: string) => void): Generator<undefined, void> {
    const list = new RowList(take);
    for (const record of this.#rowRecords()) {
      this.#tally(list.add(record));
      if (list.rows < SLICE_ROWS && list.bytes < SLICE_CHARS) continue;
      list.flush();
      yield;
    }
    list.flush();
  }

  ledger(): LedgerLine[] {
    const ledger: LedgerLine[] = [];
    for (const { key, value } of this.#range('ledger')) {
      // reason: the checksum proves that the store wrote this text.
      ledger.push(JSON.parse(openRecord(key, value)) as LedgerLine);
      this.#tally(sealOf(value));
    }
    return ledger;
  }

  mustBeWhole(): void {
    if (this.#count === this.#record.count && this.#sum === this.#record.sum) return;
    throw damaged('records of the space are missing');
  }

  *commits(): Generator<undefined, StoredCommits> {
    const commits = new StoredCommits(this.#record.csn);
    const missing = (): Error => damaged('entries of the kept log are missing');
    let [next, chars] = [this.#record.first, 0];
    for (const { key, value } of this.#range('entry')) {
      const text = openRecord(key, value);
      if (csnOf(key) !== next) throw missing();
      commits.add(next, text);
      next += 1;
      chars += value.length;
      if (chars < SLICE_CHARS) continue;
      chars = 0;
      yield;
    }
    if (next !== this.#record.csn + 1) throw missing();
    return commits;
  }

  #tally(seal: number): void {
    this.#count += 1;
    this.#sum = (this.#sum + seal) >>> 0;
  }

  #rowRecords(): Iterable<RecordBytes> {
    const { start, end } = spanOf('row', this.#record.number);
    return this.#view.rangeOfBytes?.(start, end) ?? asBytes(this.#view.range(start, end));
  }

  #range(kind: 'ledger' | 'entry') {
    const { start, end } = spanOf(kind, this.#record.number);
    return this.#view.range(start, end);
  }
}

function* asBytes(records: ReturnType<RecordView['range']>): Generator<RecordBytes> {
  for (const record of records) yield bytesOfRecord(record);
}
