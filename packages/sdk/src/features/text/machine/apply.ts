/**
 * What an operation does to the rows of a text. The mutation runs this on its table. An editor runs
 * the same code on its own copy of the rows, to show a keystroke before it calls the mutation.
 */
import { reject, sameValue, type Rejection } from '../../../model/index.js';
import { checksum } from '../../../protocol/wire/page.js';
import {
  dropBlock, isJoinBlocked, joinLine, place, reopenBlock, replaceAtom, reviveBlock,
  withValidKeep,
} from './blocks.js';
import { isInsert } from './edit.js';
import type { Drop, Format, Insert, MarksChange, Operation, Revive } from './edit.js';
import {
  bunchOf, chunksOf, endOf, HEAD, idAt, isMarker, joined, offsetOf, partsBetween, plainOf,
  ROW_CHARS_MAX, rowOf, rowsBehind, rowsUpTo, shownIn, sizeOf, withContent, withLineFeeds,
} from './rows.js';
import type { Attrs, CharId, Marks, Piece, Run, TextRow, TextRows } from './rows.js';

/** What a text has before its first edit. */
export type InitialText = string | readonly (Piece | Run)[];

/** The bunches of the initial text are numbered, so that all devices give it the same ids. */
export const isInitial = (bunch: string): boolean => bunch.length < 4;
const ROWS_PER_INITIAL_BUNCH = 512;

/** The head, and the rows of the initial text. */
export function firstRows(prefix: string, initial: InitialText): TextRow[] {
  const runs = [initial].flat().flatMap((one): Run[] => {
    const { piece, marks }: Run = typeof one === 'object' && 'piece' in one ? one : { piece: one };
    const pieces = typeof piece === 'string' ? chunksOf(withLineFeeds(piece), ROW_CHARS_MAX) : [piece];
    return pieces.map((part) => ({ piece: part, marks }));
  });
  let offset = 0;
  const ids = runs.map(({ piece }, at) => {
    if (at % ROWS_PER_INITIAL_BUNCH === 0) offset = 0;
    offset += sizeOf(piece);
    return idAt(String(Math.floor(at / ROWS_PER_INITIAL_BUNCH)), offset - sizeOf(piece));
  });
  const head = { id: prefix, parts: [], next: ids[0] ?? null };
  if (runs.length === 0) return [head];
  return [
    { ...head, initial: checksum(runs.map(({ piece }, at) => ids[at] + plainOf(piece)).join('')) },
    ...runs.map(({ piece, marks }, at) =>
      rowOf(prefix + ids[at], [piece], ids[at + 1] ?? null, marks)),
  ];
}

/** False if the author has typed behind a character that is deleted now, or is missing. */
export function fits(rows: TextRows, ops: readonly Operation[]): boolean {
  /** Where the characters of this edit begin in each bunch. */
  const added = new Map<string, number>();
  const revived: Revive[] = [];
  for (const op of ops) {
    if ('revive' in op) revived.push(op);
    if (!isInsert(op)) continue;
    const seen = op.seen ?? op.after;
    const isOwn = seen === null || offsetOf(seen) >= (added.get(bunchOf(seen)) ?? Infinity);
    // A line that was replaced had no words, so nothing around the new ones is gone.
    const isThere = isOwn || isVisible(rows, seen) || rows.get(seen)?.remains?.isReplaced;
    if (!isThere && !revived.some((one) => covers(one, seen))) return false;
    if (!added.has(bunchOf(op.id))) added.set(bunchOf(op.id), offsetOf(op.id));
  }
  return true;
}

const covers = ({ id, revive: piece }: Revive, other: CharId): boolean =>
  id <= other && other <= idAt(bunchOf(id), offsetOf(id) + sizeOf(piece) - 1);

export function isVisible(rows: TextRows, id: CharId): boolean {
  const row = rows.last(id);
  if (row === undefined) return isInitial(bunchOf(id)) && rows.get(HEAD) === undefined;
  const [part = 1] = partsBetween(row, offsetOf(id), offsetOf(id) + 1);
  return typeof part !== 'number';
}

/** The text must have its head. */
export function applyOperation(rows: TextRows, op: Operation): Rejection | undefined {
  const missing = missingIn(rows, op);
  if (missing !== undefined) return reject('text-missing', { id: missing });
  if (isInsert(op)) return insert(rows, op);
  if ('drop' in op) {
    countFurtherDrops(rows, op);
    eachRow(rows, op.id, op.drop, (found, from, to) => {
      // A marker may stay for the sake of others' work, and its author may undo this all the same.
      const row = typeof found.parts[0] === 'object' ? noted(rows, found, { wasDeleted: true }) : found;
      if (op.isWhole && (isMarker(row.parts[0]) || row.remains)) return dropBlock(rows, row, op);
      if (isJoinBlocked(rows, row, op)) return;
      if (op.block !== undefined && shownIn(row) > 0) reopenBlock(rows, op.block, row);
      if (op.line !== undefined) joinLine(rows, row, op.line);
      // A block that another person has deleted as well keeps its remains.
      if (shownIn(row) === 0 && row.marks === undefined) return;
      const [before, after] = [partsBetween(row, 0, from), partsBetween(row, to, Infinity)];
      rows.put(withContent(row, joined([...before, to - from, ...after]), row.marks));
    });
  } else if ('set' in op) {
    eachRow(rows, op.id, 1, (row) =>
      replaceAtom(rows, noted(rows, row, { sets: (row.sets ?? 0) + 1 }), op));
  } else if ('count' in op) {
    format(rows, op);
  } else {
    revive(rows, op);
  }
  return undefined;
}

/** Notes which characters are deleted already, so that one undo does not bring them back. */
function countFurtherDrops(rows: TextRows, op: Drop): void {
  eachRow(rows, op.id, op.drop, (row, from, to) => {
    // The join of a deleted block does not count, because its words would come back without it.
    if (row.remains !== undefined && op.block !== undefined) return;
    let [rest, end] = [row, to];
    for (const part of partsBetween(row, from, to).reverse()) {
      end -= sizeOf(part);
      if (typeof part !== 'number') continue;
      const [left, middle = left] = split(rows, split(rows, rest, end + part)[0], end);
      rows.put({ ...middle, drops: (middle.drops ?? 0) + 1 });
      rest = left;
    }
  });
}

function noted(rows: TextRows, row: TextRow, note: Partial<TextRow>): TextRow {
  const changed = { ...row, ...note };
  rows.put(changed);
  return changed;
}

/**
 * A character that lacks an edit which the author has seen, because that edit was refused or rolled
 * back, or comes later after a restore. Any guess of what the author meant would garble the text,
 * whereas a rejected edit can be retried once the other one has arrived.
 */
function missingIn(rows: TextRows, op: Operation): CharId | undefined {
  if (isInsert(op)) return neverTyped(rows, op.after) ?? neverTyped(rows, op.right);
  const { id } = op;
  if ('drop' in op) return neverTyped(rows, id, op.drop);
  if ('set' in op) return (rows.last(id)?.sets ?? 0) < (op.sets ?? 0) ? id : neverTyped(rows, id);
  if ('count' in op) return neverTyped(rows, id, op.count);
  const isUndeleted = op.wasDeleted && isVisible(rows, id) && !rows.last(id)?.wasDeleted;
  return isUndeleted ? id : neverTyped(rows, id, sizeOf(op.revive));
}

/** One of `count` characters from `id` on that the text has never had. */
function neverTyped(rows: TextRows, id: CharId | null = null, count = 1): CharId | undefined {
  if (id === null) return undefined;
  for (let end = offsetOf(id) + count; end > offsetOf(id);) {
    const last = idAt(bunchOf(id), end - 1);
    const row = rows.last(last);
    if (row === undefined || endOf(row) < end) return last;
    end = offsetOf(row.id);
  }
  return undefined;
}

function format(rows: TextRows, op: Format): void {
  const end = offsetOf(op.id) + op.count;
  eachRow(rows, op.id, op.count, (row, from, to) => {
    const marks = changedMarks(row.marks, op.marks);
    if (isMarker(row.parts[0]) || shownIn(row) === 0 || sameValue(marks, row.marks)) return;
    const middle = cutOut(rows, row, from, to);
    rows.put(withContent(middle, middle.parts, marks));

    // What others have typed inside the range follows its left side, as if it had come later.
    const next = op.before !== undefined && to < end ? idAt(bunchOf(op.id), to) : op.before;
    for (const between of rowsUpTo(rows, middle, next) ?? []) {
      if (isMarker(between.parts[0])) break;
      const followed = Object.entries(op.marks)
        .filter(([name]) => sameValue(between.marks?.[name], row.marks?.[name]));
      const own = changedMarks(between.marks, Object.fromEntries(followed));
      if (shownIn(between) > 0) rows.put(withContent(between, between.parts, own));
    }
  });
  if (op.after !== undefined) endMarks(rows, op.after, op);
}

/** The author lets marks end at `last`, so they do not cover what others have typed behind it. */
function endMarks(rows: TextRows, last: CharId, { id, marks }: Format): void {
  const start = rows.last(last);
  const ended = Object.entries(marks).filter(([name, to]) => to === null && start?.marks?.[name]);
  for (const row of (start && rowsUpTo(rows, start, id)) ?? []) {
    const left = changedMarks(row.marks, Object.fromEntries(ended));
    if (!sameValue(left, row.marks)) rows.put(withContent(row, row.parts, left));
  }
}

function revive(rows: TextRows, op: Revive): void {
  const { id, revive: content, marks, block } = op;
  const staysDeleted = ({ drops = 0 }: TextRow): boolean => op.isUndo === true && drops > 0;
  let isAnyBack = false;
  eachRow(rows, id, sizeOf(content), (row) => void (isAnyBack ||= !staysDeleted(row)));
  if (block !== undefined && isAnyBack) reopenBlock(rows, block, rows.last(id));
  let end = offsetOf(id);
  for (const piece of typeof content === 'string' ? chunksOf(content, ROW_CHARS_MAX) : [content]) {
    const start = end;
    end += sizeOf(piece);
    eachRow(rows, idAt(bunchOf(id), start), sizeOf(piece), (row, from, to) => {
      if (staysDeleted(row)) {
        const { drops = 0, ...middle } = cutOut(rows, row, from, to);
        return rows.put({ ...middle, ...(drops > 1 && { drops: drops - 1 }) });
      }
      if (isMarker(piece) && row.remains !== undefined && endOf(row) === offsetOf(row.id) + 1) {
        return reviveBlock(rows, row, piece, op);
      }
      // Another person has brought them back already.
      if (partsBetween(row, from, to).every((part) => typeof part !== 'number')) return;
      const middle = cutOut(rows, row, from, to);
      const part = typeof piece === 'string' ? piece.slice(from - start, to - start) : piece;
      const own = isMarker(part) ? undefined : changedMarks(undefined, marks);
      rows.put({ ...withContent(middle, [part], own), wasDeleted: true });
    });
  }
}

function insert(rows: TextRows, op: Insert): Rejection | undefined {
  const { id, after } = op;
  const [bunch, start] = [bunchOf(id), offsetOf(id)];
  const last = rows.last(idAt(bunch, start + sizeOf(op.add) - 1));
  if (last !== undefined && endOf(last) > start) {
    return op.isRepair ? undefined : reject('text-id-taken', { id });
  }
  const isNext = last !== undefined && endOf(last) === start && after === idAt(bunch, start - 1);
  const named = isNext ? last : rowBehind(rows, after);
  if (named === undefined) return reject('text-deleted');
  const { left, add } = place(rows, named, op);
  const marks = isMarker(add) ? undefined : marksBehind(rows, left, op);

  // Typing fills up the row on the left, and then begins new ones.
  const isFilled = isNext && left.id === named.id && typeof add === 'string' && typeof left.parts[0] !== 'object'
    && sameValue(marks, left.marks) && left.drops === undefined;
  const [first = '', ...pieces]: Piece[] = typeof add === 'string'
    ? chunksOf(add, ROW_CHARS_MAX, isFilled ? ROW_CHARS_MAX - shownIn(left) : 0) : ['', withValidKeep(add)];
  let offset = start + sizeOf(first);
  const nextAt = (at: number): CharId | null =>
    (at < pieces.length ? idAt(bunch, offset) : left.next);
  const parts = first === '' ? left.parts : joined([...left.parts, first]);
  rows.put({ ...left, parts, next: nextAt(0) });
  pieces.forEach((piece, at) => {
    const key = rows.prefix + idAt(bunch, offset);
    offset += sizeOf(piece);
    rows.put(rowOf(key, [piece], nextAt(at + 1), marks));
  });
  return undefined;
}

/**
 * The marks of new characters. They follow what others have done to the marks on their left, except
 * that they get a new mark only inside of it. So a link does not grow beyond its last word.
 */
function marksBehind(rows: TextRows, left: TextRow, { marks, wants }: Insert): Marks | undefined {
  const inherited = changedMarks(left.marks, marks);
  if (wants === undefined) return inherited;
  if (shownIn(left) === 0) return changedMarks(undefined, wants);
  const added = Object.keys(inherited ?? {}).filter((name) => !Object.hasOwn(wants, name));
  if (added.length === 0) return inherited;
  let right: Marks | undefined;
  for (const row of rowsBehind(rows, left)) {
    right = row.marks;
    if (shownIn(row) > 0) break;
  }
  const ended = added.filter((name) => !sameValue(right?.[name], inherited?.[name]));
  return changedMarks(inherited, Object.fromEntries(ended.map((name) => [name, null])));
}

/** The row that ends with `after`. It is split off if that character lies within a row. */
function rowBehind(rows: TextRows, after: CharId | null): TextRow | undefined {
  if (after === null) return rows.get(HEAD);
  const row = rows.last(after);
  return row && split(rows, row, offsetOf(after) + 1)[0];
}

/** Calls `change` for each row that has some of the characters, from the last one to the first. */
function eachRow(
  rows: TextRows, id: CharId, count: number,
  change: (row: TextRow, from: number, to: number) => void,
): void {
  const [bunch, first] = [bunchOf(id), offsetOf(id)];
  for (let end = first + count; end > first;) {
    const row = rows.last(idAt(bunch, end - 1));
    if (row === undefined) return;
    const [from, to] = [Math.max(first, offsetOf(row.id)), Math.min(end, endOf(row))];
    if (from < to) change(row, from, to);
    end = offsetOf(row.id);
  }
}

/** Gives the characters between two offsets a row of their own, and returns it. */
function cutOut(rows: TextRows, row: TextRow, from: number, to: number): TextRow {
  const [left] = split(rows, row, to);
  const [, middle = left] = split(rows, left, from);
  return middle;
}

/** Lets a new row begin at this offset, if that lies within the row. */
function split(rows: TextRows, row: TextRow, offset: number): [left: TextRow, right?: TextRow] {
  if (offset <= offsetOf(row.id) || offset >= endOf(row)) return [row];
  const next = idAt(bunchOf(row.id.slice(rows.prefix.length)), offset);
  const left = withContent({ ...row, next }, partsBetween(row, 0, offset), row.marks);
  const rest = partsBetween(row, offset, Infinity);
  const right = withContent({ ...row, id: rows.prefix + next }, rest, row.marks);
  rows.put(left);
  rows.put(right);
  return [left, right];
}

/** Undefined if no mark is left. */
export function changedMarks(
  marks: Marks | undefined, change: MarksChange | undefined,
): Marks | undefined {
  if (change === undefined) return marks;
  const left = Object.entries({ ...marks, ...change })
    .filter((mark): mark is [string, Attrs] => mark[1] !== null);
  return left.length === 0 ? undefined : Object.fromEntries(left);
}

/** The change that turns one set of marks into the other. Undefined if they are equal. */
export function marksChange(from: Marks = {}, to: Marks = {}): MarksChange | undefined {
  const names = Object.keys({ ...from, ...to }).filter((name) => !sameValue(from[name], to[name]));
  if (names.length === 0) return undefined;
  return Object.fromEntries(names.map((name) => [name, to[name] ?? null]));
}
