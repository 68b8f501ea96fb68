/**
 * Reads one table from a snapshot of the state store. A follower keeps no space in memory, and
 * needs only the table of its files.
 */
import { decodeRows, type Row, type SpaceId } from '@oxbow/sdk/internal';
import type { TableAsk } from '../../space/store/state-store.js';
import { rowKey, spaceKey, spaceOf, SPACES, spanOf, type KeySpan } from './store-keys.js';
import { openRecord, readSpaceRecord, type RecordView } from './store-records.js';

/** Errors: `store-damaged`. */
export function* readTable(view: RecordView, ask: TableAsk): Generator<undefined, Row[]> {
  const name = spaceKey(ask.space);
  const value = view.get(name);
  const record = value === undefined ? undefined : readSpaceRecord(name, value);
  if (record === undefined) return [];
  const { start, end } = spanOfTable(record.number, ask.table, ask.key);
  const rows: Row[] = [];
  for (const { key, value: sealed } of view.range(start, end)) {
    for (const [, row] of decodeRows(`[${openRecord(key, sealed)}]`)) rows.push(row);
    yield;
  }
  return rows;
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
