/**
 * Reads one table from a snapshot of the state store. A follower keeps no space in memory, and
 * needs only the table of its files.
 */
import { decodeRows, type Row, type SpaceId } from '@oxbow/sdk/protocol';
import type { TableAsk, TableFound } from '../../space/state-store.js';
import { rowKey, spaceKey, spaceOf, SPACES, spanOf, type KeySpan } from './store-keys.js';
import {
  damaged, openRecord, readSpaceRecord, sealOf, type RecordView, type SpaceRecord,
} from './store-records.js';

/** Errors: `store-damaged`. */
export function* readTable(view: RecordView, ask: TableAsk): Generator<undefined, TableFound> {
  const name = spaceKey(ask.space);
  const value = view.get(name);
  const record = value === undefined ? undefined : readSpaceRecord(name, value);
  if (record === undefined || record.isMoved === true) return { csn: 0, rows: [] };
  if (ask.isProven === true) yield* mustBeWhole(view, record);
  const { start, end } = spanOfTable(record.number, ask.table, ask.key);
  const rows: Row[] = [];
  for (const { key, value: sealed } of view.range(start, end)) {
    for (const [, row] of decodeRows(`[${openRecord(key, sealed)}]`)) rows.push(row);
    yield;
  }
  return { csn: record.csn, rows };
}

/** Errors: `store-damaged`. */
export function* spacesWith(view: RecordView, table: string): Generator<undefined, SpaceId[]> {
  const spaces: SpaceId[] = [];
  for (const { key, value } of view.range(SPACES.start, SPACES.end)) {
    const { start, end } = spanOfTable(readSpaceRecord(key, value).number, table);
    const [first] = view.range(start, end);
    // reason: `spaceKey` has made the key.
    if (first !== undefined) spaces.push(spaceOf(key) as SpaceId);
    yield;
  }
  return spaces;
}

function spanOfTable(spaceNumber: number, table: string, row?: TableAsk['key']): KeySpan {
  if (row !== undefined) {
    const start = rowKey(spaceNumber, table, row);
    return { start, end: Buffer.concat([start, Buffer.alloc(1)]) };
  }
  const { start } = spanOf('row', spaceNumber);
  const at = (text: string): Buffer => Buffer.concat([start, Buffer.from(text)]);
  return { start: at(`${table}\0`), end: at(`${table}\u0001`) };
}

function* mustBeWhole(view: RecordView, record: SpaceRecord): Generator<undefined, void> {
  let [count, sum] = [0, 0];
  for (const kind of ['row', 'ledger'] as const) {
    const { start, end } = spanOf(kind, record.number);
    for (const { key, value } of view.range(start, end)) {
      // A row with a damaged key may seem to be in another table.
      openRecord(key, value);
      count += 1;
      sum = (sum + sealOf(value)) >>> 0;
      yield;
    }
  }
  if (count !== record.count || sum !== record.sum) throw damaged('records of the space are missing');
}
