/**
 * Reads the rows of a space as they were at a moment in the past. The present rows are combined
 * with the former values that commits have replaced since then (former-rows.ts).
 *
 * A large space is read page by page. Nothing is remembered between the pages: the rows of a past
 * moment never change, so each page can be read from the present state of the store.
 */
import { decodeStoredRows, type Effect } from '@oxbow/sdk/internal';
import type { PastAsk, PastFound } from '../../space/store/state-store.js';
import { AFTER_MARKS } from './commit-marks.js';
import { NO_ROW } from './former-rows.js';
import type { PastTimeline } from './past-timeline.js';
import {
  formerKey, momentOf, pastStartKey, placeOfRow, rowAtPlace, rowKey, rowOfFormer, spaceKey, spanOf,
  tableOf,
} from './store-keys.js';
import { openRecord, readSpaceRecord, type RecordView } from './store-records.js';

const PAGE_CHARS = 64 * 1024;
const PAGE_ROWS_MAX = 4_096;
/** How many rows are looked at for a page, also rows that did not exist at that time. */
const ROWS_SEEN_MAX = 20_000;
const AT_ONCE = 64;
const STEPS_PER_ROW_MAX = 8;

interface Found {
  /** The key of the row's record. */
  readonly key: Buffer;
  readonly text: string;
}

interface Changed {
  readonly key: Buffer;
  /** The value that the row had at the moment. Undefined: it has not changed since. */
  text: string | undefined;
}

/** `timeline`: see `FormerRows.timeline`. Errors: `store-damaged`. */
export function* readPast(
  view: RecordView, { space, atUs: askedUs, after }: PastAsk, timeline: PastTimeline | undefined,
): Generator<undefined, PastFound> {
  if (timeline === undefined) return { kind: 'off' };
  const atUs = timeline.positionOf(askedUs);
  const sinceUs = timeline.timeOf(timeline.since);
  if (typeof atUs !== 'number') return { kind: 'missing', sinceUs: Math.max(sinceUs, atUs.sinceUs) };
  if (atUs < timeline.since) return { kind: 'missing', sinceUs };
  const value = view.get(spaceKey(space));
  const record = value === undefined ? undefined : readSpaceRecord(spaceKey(space), value);
  // Nobody has ever written to the space.
  if (record === undefined || record.isMoved === true) return { kind: 'rows', rows: [] };
  const { number } = record;
  const startUs = startOf(view, number);
  if (atUs < startUs) return { kind: 'missing', sinceUs: timeline.timeOf(startUs) };
  const [start, { end }] = [rowKey(number, AFTER_MARKS, ''), spanOf('row', number)];
  const from = after === undefined ? start : behind(rowAtPlace(number, after));
  const texts: string[] = [];
  const tables: string[] = [];
  let chars = 0;
  let seen = 0;
  for (const { key, text } of rowsAt(view, { start: from, end }, number, atUs)) {
    seen += 1;
    if (seen % AT_ONCE === 0) yield;
    if (text !== NO_ROW) {
      texts.push(text);
      tables.push(tableOf(key));
      chars += text.length;
    }
    const isFull = chars >= PAGE_CHARS || texts.length >= PAGE_ROWS_MAX || seen >= ROWS_SEEN_MAX;
    if (isFull) return { kind: 'rows', rows: decoded(texts, tables), next: placeOfRow(key) };
  }
  return { kind: 'rows', rows: decoded(texts, tables) };
}

/** When the known past of the space begins, because older data was deleted. */
function startOf(view: RecordView, number: number): number {
  const key = pastStartKey(number);
  const value = view.get(key);
  return value === undefined ? 0 : Number(openRecord(key, value));
}

function decoded(texts: readonly string[], tables: readonly string[]): readonly Effect[] {
  return decodeStoredRows(`[${texts.join(',')}]`)
    .map(([key, row], at) => ({ table: tables[at] ?? '', key, row }));
}

/**
 * All rows that exist now or have existed since the moment, in the order of their keys, with their
 * text at that moment.
 */
function* rowsAt(
  view: RecordView, { start, end }: { readonly start: Buffer; readonly end: Buffer },
  number: number, atUs: number,
): Generator<Found> {
  const formers = formersAt(view, start, number, atUs);
  try {
    let changed = formers.next().value;
    for (const { key, value } of view.range(start, end)) {
      while (changed !== undefined && changed.key.compare(key) < 0) {
        yield { key: changed.key, text: changed.text ?? NO_ROW };
        changed = formers.next().value;
      }
      const own = changed?.key.equals(key) === true ? changed : undefined;
      yield { key, text: own?.text ?? openRecord(key, value) };
      if (own !== undefined) changed = formers.next().value;
    }
    for (; changed !== undefined; changed = formers.next().value) {
      yield { key: changed.key, text: changed.text ?? NO_ROW };
    }
  } finally {
    formers.return(undefined);
  }
}

/** The lowest key after this row, whether it is that of a row or of a former value. */
const behind = (row: Buffer): Buffer => Buffer.concat([row, ONE]);
const ONE = Buffer.from([1]);

/**
 * The rows from this key on that have former values. Most rows have one or two, and a step of a
 * cursor costs much less than a new cursor. But a row with very many values is skipped by a seek.
 */
function* formersAt(
  view: RecordView, from: Buffer, number: number, atUs: number,
): Generator<Changed, undefined> {
  const wanted = Buffer.from(from);
  // The range of a space begins with the record that `pastStartKey` names. No row has this key.
  const first = Buffer.concat([pastStartKey(number), ONE]);
  first.copy(wanted, 0, 0, 1);
  const { end } = spanOf('former', number);
  let seek: Buffer | undefined = wanted.compare(first) < 0 ? first : wanted;
  while (seek !== undefined) {
    const records = view.range(seek, end);
    seek = undefined;
    let changed: Changed | undefined;
    let steps = 0;
    for (const { key, value } of records) {
      const row = rowOfFormer(key);
      if (changed?.key.equals(row) !== true) {
        if (changed !== undefined) yield changed;
        changed = { key: row, text: undefined };
        steps = 0;
      }
      if (momentOf(key) >= atUs + 1) changed.text ??= openRecord(key, value);
      if (++steps < STEPS_PER_ROW_MAX) continue;
      changed.text ??= formerAt(view, row, atUs);
      seek = formerKey(row, Infinity);
      break;
    }
    if (changed !== undefined) yield changed;
  }
  return undefined;
}

/** The value that the row had at this moment. Undefined: it has not changed since. */
function formerAt(view: RecordView, row: Buffer, atUs: number): string | undefined {
  // A value that was replaced exactly at this moment is not the one that a reader must see.
  const [start, end] = [formerKey(row, atUs + 1), formerKey(row, Infinity)];
  for (const { key, value } of view.range(start, end)) return openRecord(key, value);
  return undefined;
}
