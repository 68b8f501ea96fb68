/**
 * How a text is stored. Each character has an id: a *bunch* and an offset, such as `k3f9a2c10/01c`.
 * A bunch is a random name for characters that one editor has typed in a row. A row holds
 * characters with consecutive ids, and names the row that follows it in the text:
 *
 *     { id: 'note-7/', parts: [], next: 'k3f9a2c10/000' }                       the head
 *     { id: 'note-7/k3f9a2c10/000', parts: ['Hello', 2, ' world'], next: null }
 *
 * A number among the parts counts deleted characters. Their ids stay, because an edit that was made
 * offline may name them. The row of an id is the last one at or before its key.
 */
import type { Value } from '../../../protocol/index.js';

/** The empty text is the id of the head. */
export type CharId = string;

/** The attributes of a block, an inline node or a mark. */
export type Attrs = Readonly<Record<string, Value>>;

/** The attributes of each mark, such as `{ strong: {}, link: { href } }`. */
export type Marks = Readonly<Record<string, Attrs>>;

/** The type and attributes of a block or an inline node in rich text. */
export interface NodeSpec {
  readonly type: string;
  readonly attrs?: Attrs | undefined;
}

/**
 * Begins a paragraph, or another innermost block. `block` lists its ancestors and then itself. It
 * shares the first `keep` of them with the block before it.
 */
export interface BlockMarker {
  readonly block: readonly NodeSpec[];
  readonly keep: number;
}

/** An image, a line break or a mention. */
export interface InlineNode {
  readonly inline: NodeSpec & { readonly content?: Value };
}

/**
 * A block marker or an inline node, such as an image. It counts as one character, and is stored in
 * a row of its own.
 */
export type Atom = BlockMarker | InlineNode;

/** Visible content of a text. */
export type Piece = string | Atom;

export type Part = Piece | number;

/** Characters with the same marks, or one atom. */
export interface Run {
  readonly piece: Piece;
  readonly marks?: Marks | undefined;
  /** The ID of the first character, if the run was read from a text. */
  readonly id?: CharId;
}

/** All that a text shows, as plain data. It can be stored in a row or sent as JSON. */
export type TextContent = readonly Run[];

/** What is left of a deleted block, in case that words of others still arrive for it. */
export interface Remains {
  /** The marker that these words get. It has no attributes. */
  readonly marker: BlockMarker;
  /** The marker that has taken over the opening of the block's ancestors, and its `keep` before. */
  readonly heir?: { readonly id: CharId; readonly keep: number };
  /** The `keep` that the block had, unless `marker` has its place. */
  readonly keep?: number;
  /** True if `marker` has the place of the deleted block among its ancestors. */
  readonly isInPlace: boolean;
  /** The block was an empty line, and its author has put a block of another kind in its place. */
  readonly isReplaced?: true;
}

/** A row of a `textTable`. */
export interface TextRow {
  readonly id: string;
  readonly parts: readonly Part[];
  readonly next: CharId | null;
  readonly marks?: Marks;
  /** Only in the row of a marker whose block was deleted. @hidden */
  readonly remains?: Remains;
  /**
   * Only in the row of a marker that was changed: the first character that its author saw.
   * @hidden
   */
  readonly changedFor?: CharId;
  /** Only in the row of an atom: how many `set` operations have named it. @hidden */
  readonly sets?: number;
  /** The row's atom was deleted once, or its characters were deleted and brought back. @hidden */
  readonly wasDeleted?: true;
  /**
   * Only in a row that shows nothing: how often its characters were deleted a further time.
   * @hidden
   */
  readonly drops?: number;
  /** Only in the head, while `deleteText` has left rows. @hidden */
  readonly isDeleted?: true;
  /** Only in the head: the checksum of the initial content, if there was any. @hidden */
  readonly initial?: string;
}

/** The rows of one text. */
export interface TextRows {
  readonly prefix: string;
  get(id: CharId): TextRow | undefined;
  /** The last row of the id's bunch that begins at or before the id. It may end before the id. */
  last(id: CharId): TextRow | undefined;
  /** A new row is put directly after the row whose `next` names it. */
  put(row: TextRow): void;
}

export const HEAD: CharId = '';
/** How many visible characters a row has at most. Each keystroke sends its row to all readers. */
export const ROW_CHARS_MAX = 64;
/** An offset has three digits of base 36, so that keys sort like offsets. */
export const BUNCH_CHARS_MAX = 36 ** 3;

/** The start of all keys of a text. No such start begins with another one. */
export const prefixOf = (text: string): string =>
  `${text.replaceAll('%', '%25').replaceAll('/', '%2F')}/`;

export const idAt = (bunch: string, offset: number): CharId =>
  `${bunch}/${offset.toString(36).padStart(3, '0')}`;

export const bunchOf = (id: CharId): string => id.slice(0, -4);

/** Also takes the key of a row. */
export const offsetOf = (id: CharId): number => parseInt(id.slice(-3), 36);

export const sizeOf = (part: Part): number =>
  (typeof part === 'number' ? part : typeof part === 'string' ? part.length : 1);

export const isMarker = (part: Part | undefined): part is BlockMarker =>
  typeof part === 'object' && 'block' in part;

/** How many characters of the row are visible. */
export function shownIn({ parts }: TextRow): number {
  let shown = 0;
  for (const part of parts) if (typeof part !== 'number') shown += sizeOf(part);
  return shown;
}

/** A row without visible characters has no marks, because a link or a comment is content, too. */
export function rowOf(
  id: string, parts: readonly Part[], next: CharId | null, marks: Marks | undefined,
): TextRow {
  const row = { id, parts, next };
  return marks === undefined || shownIn(row) === 0 ? row : { ...row, marks };
}

/** The row with other content. It still tells what has happened to its characters before. */
export function withContent(
  row: TextRow, parts: readonly Part[], marks: Marks | undefined,
): TextRow {
  const { id, next, sets, wasDeleted, drops } = row;
  const changed = rowOf(id, parts, next, marks);
  if (!sets && !wasDeleted && !drops) return changed;
  return {
    ...changed, ...(sets && { sets }), ...(wasDeleted && { wasDeleted }),
    ...(drops && shownIn(changed) === 0 && { drops }),
  };
}

/** How far an operation looks ahead. That bounds what it reads, also in a chain with a loop. */
export const ROWS_AHEAD_MAX = 1_000;

/** The rows that follow `start` in the text. */
export function* rowsBehind(rows: TextRows, start: TextRow): Generator<TextRow> {
  let { next } = start;
  for (let count = 0; count < ROWS_AHEAD_MAX && next !== null; count++) {
    const row = rows.get(next);
    if (row === undefined) return;
    yield row;
    next = row.next;
  }
}

/** The rows between `start` and the row of a later character. Undefined if that is not ahead. */
export function rowsUpTo(
  rows: TextRows, start: TextRow, id: CharId | null | undefined,
): TextRow[] | undefined {
  const end = typeof id === 'string' ? rows.last(id) : undefined;
  if (end === undefined || end.id === start.id) return undefined;
  const between: TextRow[] = [];
  for (const row of rowsBehind(rows, start)) {
    if (row.id === end.id) return between;
    between.push(row);
  }
  return undefined;
}

/** The offset after the row's last character. */
export function endOf({ id, parts }: TextRow): number {
  let end = offsetOf(id);
  for (const part of parts) end += sizeOf(part);
  return end;
}

/** The part as plain text with one char for each position. */
export function plainOf(part: Part): string {
  if (typeof part === 'object') return isMarker(part) ? '\n' : '\ufffc';
  return typeof part === 'string' ? part : '';
}

/** The parts of a row between two offsets of its bunch. */
export function partsBetween({ id, parts }: TextRow, from: number, to: number): Part[] {
  const found: Part[] = [];
  let at = offsetOf(id);
  for (const part of parts) {
    const [start, end] = [Math.max(from - at, 0), Math.min(to - at, sizeOf(part))];
    at += sizeOf(part);
    if (start >= end) continue;
    if (typeof part === 'number') found.push(end - start);
    else found.push(typeof part === 'string' ? part.slice(start, end) : part);
  }
  return found;
}

/** Joins neighbouring texts, and neighbouring counts. */
export function joined(parts: readonly Part[]): Part[] {
  const all: Part[] = [];
  for (const part of parts) {
    const last = all.at(-1);
    if (typeof part === 'string' && typeof last === 'string') all[all.length - 1] = last + part;
    else if (typeof part === 'number' && typeof last === 'number') all[all.length - 1] = last + part;
    else all.push(part);
  }
  return all;
}

export const isHighSurrogate = (char: unknown): boolean =>
  typeof char === 'string' && (char.charCodeAt(0) & 0xfc00) === 0xd800;

export const isLowSurrogate = (char: unknown): boolean =>
  typeof char === 'string' && (char.charCodeAt(0) & 0xfc00) === 0xdc00;

/**
 * Cuts the text into chunks of at most `max` chars, and never within a surrogate pair. The first
 * chunk has at most `room` chars, and may be empty.
 */
export function chunksOf(text: string, max: number, room = max): string[] {
  const chunks: string[] = [];
  for (let at = 0, end = room; at < text.length; at = end, end += max) {
    if (end < text.length && isHighSurrogate(text[end - 1])) end -= 1;
    chunks.push(text.slice(at, end));
  }
  return chunks;
}

/** Editors turn `\r\n` into one position, so a text has only `\n`. */
export const withLineFeeds = (text: string): string => text.replace(/\r\n?/g, '\n');
