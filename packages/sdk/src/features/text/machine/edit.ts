/**
 * The arguments of a text's mutation, and their schema. An operation names characters by their ids
 * and never by positions. So it means the same after other edits, and is never transformed.
 */
import type { StandardSchemaV1 } from '@standard-schema/spec';
import { isRecord } from '../../../protocol/data/any-realm.js';
import { BUNCH_CHARS_MAX, offsetOf } from './rows.js';
import type { Atom, Attrs, BlockMarker, CharId, Marks, Piece } from './rows.js';

/** Null removes a mark. */
export type MarksChange = Readonly<Record<string, Attrs | null>>;

/** Adds characters whose ids begin with `id`. They get the marks of their left neighbour. */
export interface Insert {
  readonly id: CharId;
  readonly add: Piece;
  /** Null: at the start of the text. */
  readonly after: CharId | null;
  /** The visible character that the author typed behind, if `after` is a deleted one. */
  readonly seen?: CharId;
  readonly marks?: MarksChange;
  /** In a rich text: all marks that the author saw on the new characters. */
  readonly wants?: Marks;
  /**
   * What the author saw next, at the edge of a block. For a marker that splits no block, that is
   * the next marker, or null at the end. For words at the start of a block, it is the old start.
   */
  readonly before?: CharId | null;
  /** For a marker that splits a block: the first character of the second half. */
  readonly right?: CharId;
  /** For inline content: the marker of its block. For a marker: the line that it replaces. */
  readonly block?: CharId;
  /** How many ancestors the new block shares with `before`, if that is its later sibling. */
  readonly shares?: number;
  /** The marker `before`, if that continues nodes which the new block closes or opens. */
  readonly was?: BlockMarker;
  /** For a marker that ends a line which the author has typed at the start of a block. */
  readonly line?: Line;
  /** This is a block that the schema demands. Each editor adds it under the same id. */
  readonly isRepair?: true;
}

/** The marker of a block, as the author saw it. */
export interface Line {
  readonly id: CharId;
  readonly was: BlockMarker;
}

/** Deletes `drop` characters of one bunch. */
export interface Drop {
  readonly id: CharId;
  readonly drop: number;
  /** This is a marker whose block the author has emptied, and does not want to join. */
  readonly isWhole?: true;
  /** The marker for words of others in that block, if the block itself must not stay. */
  readonly instead?: BlockMarker;
  /** The next block shall not inherit so many of the nodes that this marker opens. */
  readonly continues?: number;
  /** The marker that opens the innermost of the nodes which it continues instead. */
  readonly opener?: CharId;
  /** For a marker: the marker of the block that its words join. */
  readonly block?: CharId;
  /** For a join: the character that the author saw in front of this marker. */
  readonly after?: CharId;
  /** The last marker that the author saw in front of this one, if that is not `block`. */
  readonly front?: CharId;
  /** This marker as the author saw it, if its words join `block`, or if a block replaces it. */
  readonly was?: BlockMarker;
  /** For the end of a line that is joined again: the line's marker, and this one as it was seen. */
  readonly line?: Line;
}

/** Changes the marks of `count` characters of one bunch. */
export interface Format {
  readonly id: CharId;
  readonly count: number;
  readonly marks: MarksChange;
  /** The next character that the author has changed with these, or null if they were the last. */
  readonly before?: CharId | null;
  /** The character in front of these, if it keeps a mark that they lose. */
  readonly after?: CharId;
}

/** Changes a marker or an inline node, as when a paragraph becomes a heading. */
export interface Replace {
  readonly id: CharId;
  readonly set: Atom;
  /** What the author saw. Only the difference to it is applied. */
  readonly was?: Atom;
  /** The `sets` of the atom's row as the author saw it. If it has fewer, an edit is missing. */
  readonly sets?: number;
  /** The editor has made this change to fit its schema, so it gives way to those of people. */
  readonly isRepair?: true;
  /** The character that the author saw before a marker, unless that was the first one. */
  readonly after?: CharId;
  /** The first character of a marker's block, if it had any. */
  readonly before?: CharId;
  /** If a marker comes to continue more nodes: the marker that opens the innermost of them. */
  readonly opener?: CharId;
}

/**
 * Brings deleted characters back under their old ids, so that anchors find them again. The rows no
 * longer have their content, so the operation carries it, with all its marks.
 */
export interface Revive {
  /** For a marker: the next marker. */
  readonly before?: CharId;
  /** That next marker as the author saw it, if it has opened nodes in this one's stead. */
  readonly heir?: BlockMarker;
  /** For a marker: the marker that opens the innermost node which it continues. */
  readonly opener?: CharId;
  readonly id: CharId;
  readonly revive: Piece;
  /**
   * This takes back only one deletion, so what others have deleted as well stays deleted. A stored
   * undo without it, or a row without `drops`, brings that back too.
   */
  readonly isUndo?: boolean;
  /** The author saw the first character deleted. If it never was, an edit is missing. */
  readonly wasDeleted?: true;
  /** For inline content of a rich text: the marker of its block. */
  readonly block?: CharId;
  readonly marks?: MarksChange;
}

export type Operation = Insert | Drop | Format | Replace | Revive;

/** The arguments of a `textMutation`. `openText` makes them. */
export interface TextEdit {
  /** The id of the text. */
  readonly text: string;
  readonly ops: readonly Operation[];
  /**
   * The checksum of the initial content that the author saw, if an operation names part of it.
   * @hidden
   */
  readonly initial?: string;
}

export const TEXT_ID_CHARS_MAX = 100;
const BLOCK_DEPTH_MAX = 200;

type Fields = Readonly<Record<string, unknown>>;

const isFields = (value: unknown): value is Fields =>
  typeof value === 'object' && value !== null && isRecord(value);

export const isCharId = (value: unknown): value is CharId =>
  typeof value === 'string' && /^[\w-]{1,24}\/[\da-z]{3}$/.test(value);

export const isTextId = (value: unknown): value is string =>
  typeof value === 'string' && value !== '' && value.length <= TEXT_ID_CHARS_MAX;

const isWhole = (value: unknown, least: number, most: number): boolean =>
  typeof value === 'number' && Number.isInteger(value) && least <= value && value <= most;

const isNode = (value: unknown): boolean => isFields(value) && typeof value['type'] === 'string'
  && (value['attrs'] === undefined || isFields(value['attrs']));

function isAtom(value: unknown): boolean {
  if (!isFields(value)) return false;
  if (!('block' in value)) return isNode(value['inline']);
  const { block, keep } = value;
  return Array.isArray(block) && block.length <= BLOCK_DEPTH_MAX && block.every(isNode)
    && isWhole(keep, 0, block.length - 1);
}

export const isPiece = (value: unknown, charsMax: number): boolean => (typeof value === 'string'
  ? isWhole(value.length, 1, charsMax) && !value.includes('\r') : isAtom(value));

export const isMarksChange = (value: unknown): boolean =>
  isFields(value) && Object.values(value).every((attrs) => attrs === null || isFields(attrs));

const isMarkerValue = (value: unknown): boolean => isAtom(value) && 'block' in Object(value);

/** The optional fields that say what the author saw, with the check of each. */
const CONTEXT: Readonly<Record<string, (value: unknown) => boolean>> = {
  seen: isCharId,
  block: isCharId,
  front: isCharId,
  right: isCharId,
  before: (value) => value === null || isCharId(value),
  shares: (value) => isWhole(value, 0, BLOCK_DEPTH_MAX),
  wants: (value) => isFields(value) && Object.values(value).every(isFields),
  line: (value) => isFields(value) && isCharId(value['id']) && isMarkerValue(value['was']),
  instead: isMarkerValue,
  heir: isMarkerValue,
  opener: isCharId,
  continues: (value) => isWhole(value, 0, BLOCK_DEPTH_MAX),
  was: isAtom,
  sets: Number.isInteger,
};
const CONTEXT_CHECKS = Object.entries(CONTEXT);

/** The name of the first wrong field. */
function mistakeIn(op: unknown): string | undefined {
  if (!isFields(op) || !isCharId(op['id'])) return 'id';
  const { id, add, after, drop, count, marks, set, revive } = op;
  const wrong = CONTEXT_CHECKS
    .find(([name, isValid]) => op[name] !== undefined && !isValid(op[name]));
  if (wrong !== undefined) return wrong[0];
  const room = BUNCH_CHARS_MAX - offsetOf(id);
  if ('revive' in op && !isPiece(revive, room)) return 'revive';
  const isAfterWrong = after !== undefined && !isCharId(after);
  if ('drop' in op) return !isWhole(drop, 1, room) ? 'drop' : isAfterWrong ? 'after' : undefined;
  if ('set' in op) return !isAtom(set) ? 'set' : isAfterWrong ? 'after' : undefined;
  if ((marks !== undefined || 'count' in op) && !isMarksChange(marks)) return 'marks';
  if ('count' in op) return !isWhole(count, 1, room) ? 'count' : isAfterWrong ? 'after' : undefined;
  if ('revive' in op) return undefined;
  if (!isPiece(add, room)) return 'add';
  return after === null || isCharId(after) ? undefined : 'after';
}

/** The path to the first wrong value. Empty if the value is an edit. */
export function mistakeInEdit(value: unknown): (string | number)[] {
  if (!isFields(value) || !isTextId(value['text'])) return ['text'];
  const { ops, initial = '' } = value;
  if (typeof initial !== 'string') return ['initial'];
  if (!Array.isArray(ops)) return ['ops'];
  for (const [at, op] of ops.entries()) {
    const field = mistakeIn(op);
    if (field !== undefined) return ['ops', at, field];
  }
  return [];
}

export const isEdit = (value: unknown): value is TextEdit => mistakeInEdit(value).length === 0;

/** The schema of the arguments of a {@link textMutation}. */
export type EditSchema = StandardSchemaV1<TextEdit, TextEdit>;

export const editSchema = (): EditSchema => ({
  '~standard': {
    version: 1,
    vendor: 'oxbow',
    validate: (value) => (isEdit(value) ? { value } : {
      issues: [{ path: mistakeInEdit(value), message: 'not valid in an edit of a text' }],
    }),
  },
});

/** An operation with several of these fields is of the first kind, as in `mistakeIn`. */
export const isInsert = (op: Operation): op is Insert =>
  !('drop' in op || 'set' in op || 'count' in op || 'revive' in op);
