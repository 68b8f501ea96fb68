/**
 * One person's editing of a text. Each change goes into the shown rows at once, and into a draft.
 * `write` turns the draft into one update. Changes of others are taken over only while the draft is
 * empty. So the shown rows are always a state of the replica plus the draft, and no position has to
 * be mapped through edits that the replica does not know yet.
 */
import { keyText, type Reader } from '../../../model/index.js';
import { invariant } from '../../../protocol/index.js';
import type { View } from '../../../replica/space/live.js';
import { applyOperation, firstRows, isInitial, marksChange } from './apply.js';
import type { InitialText, TextRows } from './apply.js';
import type { TextUpdate } from './changes.js';
import { isInsert, type Insert, type MarksChange, type Operation, type TextEdit } from './edit.js';
import type { RowNode } from './row-tree.js';
import {
  BUNCH_CHARS_MAX, bunchOf, chunksOf, endOf, HEAD, idAt, isMarker, offsetOf, partsBetween, prefixOf,
  sizeOf,
} from './rows.js';
import type { Atom, CharId, Marks, Piece, TextRow } from './rows.js';
import { ShownText, type RowLookup } from './shown-text.js';

export interface EditorParts<R> {
  readonly text: string;
  readonly table: string;
  /** A watch on the rows of the text. */
  readonly changed: {
    take(): { kind: 'all' } | { kind: 'changes'; changes: readonly { readonly key: unknown }[] };
  };
  rows(view: View): Reader;
  /** What the text shows while it has no rows. The same value while it is equal. */
  initial(): InitialText | undefined;
  /** At least eight random characters of an id. */
  readonly session: string;
  /** Calls the mutation. */
  mutate(edit: TextEdit): R;
}

/**
 * A draft is written when its rows have about this many chars. That is far below the limits of an
 * update, even if others have cut the text into more rows meanwhile.
 */
const DRAFT_UNITS_MAX = 200_000;
const ROW_UNITS = 200;
/** How many characters one operation adds, deletes or formats at most. */
const OPERATION_CHARS_MAX = 2_048;

/** The marks of the character on the left. */
export const INHERITED = 'inherited';

export class TextEditor<R> {
  readonly shown: ShownText;
  readonly #parts: EditorParts<R>;
  /** `shown`, but it weighs what is written. */
  readonly #rows: TextRows;
  #draft: Operation[] = [];
  #units = 0;
  /** The next offset of each own bunch. */
  readonly #ends = new Map<string, number>();
  /** For bunches that were not committed: the nearest committed character on their left. */
  readonly #grounds = new Map<string, CharId | undefined>();
  /** Set while the replica has no rows of the text. */
  #unborn: { readonly initial: InitialText | undefined } | undefined;

  constructor(parts: EditorParts<R>) {
    const shown = new ShownText(prefixOf(parts.text));
    this.#parts = parts;
    this.shown = shown;
    this.#rows = {
      prefix: shown.prefix, get: (id) => shown.get(id), last: (id) => shown.last(id),
      put: (row) => {
        const isPlain = row.marks === undefined && typeof row.parts[0] !== 'object';
        this.#units += ROW_UNITS + row.id.length + (isPlain ? 0 : JSON.stringify(row).length);
        shown.put(row);
      },
    };
    this.pull();
  }

  get hasDraft(): boolean {
    return this.#draft.length > 0;
  }

  /** `piece` has no `\r`. */
  insert(at: number, piece: Piece, marks: Marks | undefined | typeof INHERITED): void {
    let position = at;
    for (const add of typeof piece === 'string' ? chunksOf(piece, OPERATION_CHARS_MAX) : [piece]) {
      this.#insert(position, add, marks);
      position += sizeOf(add);
    }
  }

  delete(from: number, to: number): void {
    for (const { id, count } of this.#ranges(from, to)) {
      const last = this.#draft.at(-1);
      const op = { id, drop: count };
      // Backspace and Delete extend the range of the keystroke before.
      const both = last && 'drop' in last && union({ id: last.id, count: last.drop }, { id, count });
      this.#run(op, both ? { id: both.id, drop: both.count } : undefined);
    }
  }

  format(from: number, to: number, marks: MarksChange): void {
    for (const range of this.#ranges(from, to)) this.#run({ ...range, marks });
  }

  replaceAtom(at: number, set: Atom): void {
    for (const { id } of this.#ranges(at, at + 1)) this.#run({ id, set });
  }

  /** Calls the mutation with the draft, if there is one. If that throws, the draft is gone. */
  write(): R | undefined {
    const ops = this.#draft;
    [this.#draft, this.#units] = [[], 0];
    return ops.length === 0 ? undefined : this.#parts.mutate({ text: this.#parts.text, ops });
  }

  /** Takes over what has changed in the replica, also by the rejection of own edits. */
  pull(): TextUpdate | undefined {
    invariant(!this.hasDraft, 'the draft is written before a pull');
    const { shown } = this;
    const news = this.#parts.changed.take();
    const stored = this.#lookup('tentative');
    const unborn = this.#unborn;
    if (stored(HEAD) === undefined) {
      const initial = this.#parts.initial();
      const first = new Map(firstRows(shown.prefix, initial ?? '').map((row) => [row.id, row]));
      const lookup: RowLookup = (id) => first.get(shown.prefix + id);
      this.#unborn = { initial };
      const isKnown = unborn !== undefined && unborn.initial === initial;
      return isKnown ? shown.compare([], lookup) : shown.compareAll(lookup);
    }
    this.#unborn = undefined;
    if (news.kind === 'all' || unborn !== undefined) return shown.compareAll(stored);
    const ids = news.changes.map(({ key }) => String(key).slice(shown.prefix.length));
    return shown.compare(ids, stored);
  }

  #insert(at: number, add: Piece, wanted: Marks | undefined | typeof INHERITED): void {
    const [left] = at === 0 ? [] : this.shown.spans(at - 1, at);
    const marks = wanted === INHERITED || isMarker(add)
      ? undefined : marksChange(left?.marks, wanted);
    const seen = left === undefined ? null : idAt(bunchOf(left.node.id), left.offset);

    // Typing goes on in an own bunch, also behind characters that Backspace has deleted.
    const end = left && this.#ends.get(bunchOf(left.node.id));
    const isContinued = left !== undefined && end === endOf(left.node.row)
      && end + sizeOf(add) <= BUNCH_CHARS_MAX
      && partsBetween(left.node.row, left.offset + 1, end).every((part) => typeof part === 'number');
    const [bunch, offset] = isContinued
      ? [bunchOf(left.node.id), end] : [this.#parts.session + this.#ends.size.toString(36), 0];
    const [id, after] = [idAt(bunch, offset), isContinued ? idAt(bunch, offset - 1) : seen];
    this.#ends.set(bunch, offset + sizeOf(add));

    const last = this.#draft.at(-1);
    if (isContinued && after === seen && marks === undefined && last && isInsert(last)
      && typeof add === 'string' && typeof last.add === 'string'
      && idAt(bunchOf(last.id), offsetOf(last.id) + last.add.length) === id) {
      return this.#run({ id, add, after }, { ...last, add: last.add + add });
    }
    const ground = left && after !== null ? this.#groundOf(left.node, after) : undefined;
    if (!isContinued) this.#grounds.set(bunch, ground);
    const op: Insert = {
      id, add, after, ...(marks && { marks }),
      ...(seen !== null && seen !== after && { seen }),
      ...(ground !== undefined && ground !== after && { or: ground }),
    };
    this.#run(op);
  }

  /** The nearest committed character at or before `id`, which lies in `start`. */
  #groundOf(start: RowNode, id: CharId): CharId | undefined {
    const committed = this.#lookup('committed');
    for (let node = start; node.previous !== undefined; node = node.previous) {
      const bunch = bunchOf(node.id);
      if (isInitial(bunch) || committed(idAt(bunch, 0)) !== undefined) {
        return node === start ? id : idAt(bunch, endOf(node.row) - 1);
      }
      if (this.#grounds.has(bunch)) return this.#grounds.get(bunch);
    }
    return undefined;
  }

  /** `joined`: replaces the last operation of the draft, and does both. */
  #run(op: Operation, joined?: Operation): void {
    invariant(applyOperation(this.#rows, op) === undefined, 'an editor makes valid operations');
    if (joined !== undefined) this.#draft.pop();
    this.#draft.push(joined ?? op);
    if (this.#units > DRAFT_UNITS_MAX) this.write();
  }

  #ranges(from: number, to: number): IdRange[] {
    const ranges: IdRange[] = [];
    for (const { node, offset, piece } of this.shown.spans(from, to)) {
      const range = { id: idAt(bunchOf(node.id), offset), count: sizeOf(piece) };
      const last = ranges.at(-1);
      const both = last && union(last, range);
      if (both !== undefined) ranges.pop();
      ranges.push(both ?? range);
    }
    return ranges;
  }

  #lookup(view: View): RowLookup {
    const { table } = this.#parts;
    const rows = this.#parts.rows(view);
    // reason: only the text's mutation writes rows with such keys.
    return (id) => rows.row(table, keyText(this.shown.prefix + id)) as TextRow | undefined;
  }
}

interface IdRange {
  readonly id: CharId;
  readonly count: number;
}

/** Undefined unless the ranges touch each other. */
function union(a: IdRange, b: IdRange): IdRange | undefined {
  const [low, high] = a.id < b.id ? [a, b] : [b, a];
  const count = a.count + b.count;
  const isJoined = idAt(bunchOf(low.id), offsetOf(low.id) + low.count) === high.id;
  return isJoined && count <= OPERATION_CHARS_MAX ? { id: low.id, count } : undefined;
}
