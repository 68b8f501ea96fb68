/**
 * One person's editing of a text. It turns each change at a position into operations on ids, which
 * go into the shown rows at once, and into a draft (draft.ts). `write` turns the draft into an
 * update. Changes of others are taken over only while the draft is empty. So the shown rows are
 * always a state of the replica plus the draft, and no position has to be mapped through edits that
 * the replica does not know yet.
 */
import { keyText, type Reader } from '../../../model/index.js';
import { invariant, OxbowError, type Row } from '../../../protocol/index.js';
import { checksum } from '../../../protocol/wire/page.js';
import { firstRows, isInitial, isVisible, marksChange, type InitialText } from './apply.js';
import { sharedTypes } from './blocks.js';
import { changesBetween, type TextUpdate } from './changes.js';
import { DeletedChars, type Sides } from './deleted-chars.js';
import { Draft } from './draft.js';
import { isInsert } from './edit.js';
import type { Insert, MarksChange, Operation, TextEdit } from './edit.js';
import type { RowNode } from './row-tree.js';
import {
  BUNCH_CHARS_MAX, bunchOf, chunksOf, endOf, HEAD, idAt, isMarker, offsetOf, partsBetween, prefixOf,
  ROWS_AHEAD_MAX, sizeOf,
} from './rows.js';
import type { Atom, BlockMarker, CharId, Marks, Piece, Run, TextContent, TextRow } from './rows.js';
import { idOf, ShownText, type RowLookup, type Span } from './shown-text.js';
import { addIds, UndoEdit } from './undo-edit.js';

export interface EditorParts<R> {
  readonly text: string;
  readonly table: string;
  /** A watch on the rows of the text. */
  readonly changed: {
    take(): { kind: 'all' } | { kind: 'changes'; changes: readonly { readonly key: unknown }[] };
  };
  rows(view: 'tentative'): Pick<Reader, 'row'>;
  /** What the text shows while it has no rows. The same value while it is equal. */
  initial(): InitialText | undefined;
  /** At least eight random characters of an id. */
  readonly session: string;
  /** Calls the mutation. */
  mutate(edit: TextEdit): R;
}

/** How many characters one operation adds, deletes or formats at most. */
const OPERATION_CHARS_MAX = 2_048;

/** The marks of the character on the left. */
export const INHERITED = 'inherited';

export class TextEditor<R> {
  readonly shown: ShownText;
  readonly deleted = new DeletedChars();
  /** For own markers: the turn of the edit that has added each. */
  readonly births = new Map<CharId, number>();
  /** Set if the present edit, or the last one, is an undo or a redo. */
  undo: UndoEdit | undefined;
  readonly #parts: EditorParts<R>;
  readonly #draft: Draft;
  /** The next offset of each own bunch. */
  readonly #ends = new Map<string, number>();
  /** For own bunches that were typed at the start of a block: the character that was there. */
  readonly #oldStarts = new Map<string, CharId>();
  /** For own markers that end a line typed at the start of a block: that block's old marker. */
  readonly #lineEnds = new Map<CharId, CharId>();
  #bunchCount = 0;
  /** Set while the replica has no rows of the text. */
  #unborn: { readonly initial: InitialText | undefined } | undefined;

  constructor(parts: EditorParts<R>) {
    this.#parts = parts;
    this.shown = new ShownText(prefixOf(parts.text));
    this.#draft = new Draft(this.shown);
    this.pull();
  }

  get hasDraft(): boolean {
    return this.#draft.last !== undefined;
  }

  /** True if this editor has added the character. */
  isOwn(id: CharId): boolean {
    return this.#ends.has(bunchOf(id));
  }

  /**
   * If `change` throws, the shown rows and the draft are as they were before it. For an undo or a
   * redo, `undone` has the turns of the edits that it takes back, as far as they are known.
   */
  atomically<T>(change: () => T, undone?: ReadonlySet<number>): T {
    this.undo = undone && new UndoEdit(this, undone);
    this.deleted.beginEdit();
    return this.#draft.atomically(change);
  }

  /** For a change that may touch anything. It takes as long as the text is. */
  compared(change: () => void): TextUpdate {
    const { shown } = this;
    const [before, length] = [shown.rows(), shown.length];
    change();
    return { changes: changesBetween(before, shown.rows(), 0), touched: [{ from: 0, to: length }] };
  }

  /**
   * Lets `change` edit an earlier content of this text, and takes over its operations. They merge
   * with what has happened since then, like those of a device that was offline.
   */
  editVersion(base: TextContent, change: (editor: TextEditor<unknown>) => void): TextUpdate {
    const { prefix } = this.shown;
    const rows = new Map([{ id: HEAD, piece: '' }, ...base].map(({ id, piece, marks }: Run, at) => {
      const row = id === undefined ? undefined : this.shown.last(id);
      if (at > 0 && (id === undefined || row === undefined || endOf(row) <= offsetOf(id))) {
        throw new OxbowError('bad-argument', 'The base has characters that this text lacks. Read it again.');
      }
      const [parts, next] = [at === 0 ? [] : [piece], base[at]?.id ?? null];
      return [keyText(prefix + id), { id: prefix + id, parts, next, ...(marks && { marks }) }];
    }));
    const earlier = new TextEditor({
      ...this.#parts, session: `${this.#newBunch()}-`, changed: { take: () => ({ kind: 'all' }) },
      // reason: a row of a text is a row of its table.
      rows: () => ({ row: (_, key) => rows.get(key) as Row | undefined }),
      mutate: ({ ops }) => ops.forEach((op) => this.#draft.add(op)),
    });
    change(earlier);
    return this.compared(() => earlier.write());
  }

  /**
   * Gives deleted characters of one bunch and one block their content again. An undo takes back
   * only this editor's deletion, whereas a restored version overrules everybody's.
   */
  revive(id: CharId, piece: Piece, marks: Marks | undefined, { isUndo } = { isUndo: true }): void {
    let offset = offsetOf(id);
    const at = this.shown.positionOf(id, 0) ?? 0;
    const isInBlock = !isMarker(piece) && isMarker(this.#charAt(0)?.piece);
    const block = isInBlock && this.#blockBefore(at)?.id;
    const next = isMarker(piece) ? nextBlockOf(this.#charAt(at)?.node) : undefined;
    const heir = this.shown.get(id)?.remains?.heir && next?.row.parts[0];
    const context = {
      ...(marks && { marks }), ...(block && { block }), ...(next && { before: next.id }),
      ...(isMarker(heir) && { heir }), ...(isMarker(piece) && this.#openerBefore(at, piece.keep)),
      ...(isUndo && { isUndo }),
    };
    for (const revive of typeof piece === 'string' ? chunksOf(piece, OPERATION_CHARS_MAX) : [piece]) {
      const first = idAt(bunchOf(id), offset);
      const wasDeleted = !isVisible(this.shown, first);
      this.#draft.add({ id: first, revive, ...context, ...(wasDeleted && { wasDeleted }) });
      offset += sizeOf(revive);
    }
  }

  /** `piece` has no `\r`. */
  insert(at: number, piece: Piece, marks: Marks | undefined | typeof INHERITED): void {
    let position = at;
    for (const add of typeof piece === 'string' ? chunksOf(piece, OPERATION_CHARS_MAX) : [piece]) {
      this.#insert(position, add, marks);
      position += sizeOf(add);
    }
  }

  /**
   * `shares`: how many ancestors the new block will share with the one that follows it. `isRepair`:
   * the schema demands the block, so other editors may add it, too.
   */
  insertBlock(at: number, marker: BlockMarker, shares: number, isRepair = false): void {
    const next = this.#charAt(at);
    if (next === undefined) {
      // People who each begin an empty text do not share their first line.
      return isRepair && marker.keep > 0 ? this.#insertRepair(at, marker, { before: null })
        : this.#insert(at, marker, undefined, { before: null });
    }
    if (!isMarker(next.piece)) {
      return this.#insert(at, marker, undefined, this.#lineUpTo(at) ?? { right: idOf(next) });
    }
    // The new block is a first child only if the next one was that so far.
    const most = next.piece.keep < shares ? shares : Math.min(shares, marker.keep);
    const isSibling = most > 0 && most >= marker.keep;
    const place = {
      before: idOf(next), ...(isSibling && { shares: most }),
      ...(next.piece.keep > marker.keep && { was: next.piece }),
    };
    if (isRepair) this.#insertRepair(at, marker, place);
    else this.#insert(at, marker, undefined, place);
  }

  #insertRepair(
    at: number, marker: BlockMarker, place: Pick<Insert, 'before' | 'shares' | 'was'>,
  ): void {
    const name = JSON.stringify([place.before, marker.block.map(({ type }) => type)]);
    const bunch = this.#unusedBunch((count) => `fill-${checksum(name + count)}`);
    const after = this.#sidesOf(at, at).left ?? null;
    this.#draft.add({ id: idAt(bunch, 0), add: marker, after, ...place, isRepair: true });
  }

  /**
   * Puts a new block in the place of the empty one at this position. If the old marker were changed
   * instead, two people who each add an image there would change the same one. The new block comes
   * first, so that it inherits the cell or the quote that the old one has opened.
   */
  replaceLine(at: number, marker: BlockMarker): void {
    const line = this.#charAt(at);
    invariant(line !== undefined && isMarker(line.piece), 'a line begins with a marker');
    const [id, was, sides] = [idOf(line), line.piece, this.#sidesOf(at, at + 1)];
    const add = { ...marker, keep: Math.max(marker.keep, sharedTypes(was, marker)) };
    this.#insert(at + 1, add, undefined, { before: sides.right ?? null, block: id });
    this.deleted.add([line], sides);
    this.#draft.add({ id, drop: 1, isWhole: true, was });
  }

  /**
   * Deletes a range that ends where a block ends, so it joins no blocks. `instead` is the marker
   * for words that others type in the deleted blocks, if those must not stay even then. `nextKeep`
   * is the `keep` that the marker behind the range will have.
   */
  deleteBlocks(
    from: number, to: number, instead: BlockMarker | undefined, nextKeep: number,
  ): void {
    const spans = this.shown.spans(from, to);
    this.deleted.add(spans, this.#sidesOf(from, to));
    this.#drop(spans.filter(({ piece }) => !isMarker(piece)));
    for (const span of spans.filter(({ piece }) => isMarker(piece))) {
      // The next block must not inherit the opening of a node that it will not open.
      const [now] = this.shown.get(idOf(span))?.parts ?? [];
      const next = this.#charAt(from + 1)?.piece;
      const continues = isMarker(now) && isMarker(next)
        ? Math.min(nextKeep, next.keep, sharedTypes(now, next)) : 0;
      const closing = isMarker(now) && continues > now.keep
        && { continues, ...this.#openerBefore(from, continues) };
      this.#draft.add({
        id: idOf(span), drop: 1, isWhole: true, ...(instead && { instead }), ...closing,
      });
    }
  }

  delete(from: number, to: number): void {
    const spans = this.shown.spans(from, to);
    this.deleted.add(spans, this.#sidesOf(from, to));
    const last = spans.findLast(({ piece }) => isMarker(piece));
    const block = last && this.#blockBefore(from)?.id;
    if (block === undefined || !isMarker(last?.piece)) return this.#drop(spans);

    // The words behind the last marker join the block in which the range begins.
    // A line whose words stay is a block like any other, once the others know it.
    const isLine = this.#lineEnds.get(idOf(last)) === (this.#lineEnds.get(block) ?? block)
      && (this.#sidesOf(from, to).left === block || this.#lineUpTo(from) !== undefined);
    const line = isLine && { line: { id: block, was: last.piece } };
    const front = spans.filter(({ piece }) => isMarker(piece)).at(-2);
    // An undo takes back its own break, whatever has come in front of that.
    const after = spans.length === 1 && !this.undo && this.#sidesOf(from, to).left;
    const joins = this.#firstAt(to) && {
      block, ...(front && { front: idOf(front) }), ...(!line && { was: last.piece }),
      ...(after && { after }),
    };
    this.#draft.add({ id: idOf(last), drop: 1, ...joins, ...line });
    this.#drop(spans.filter((span) => span !== last));
  }

  #charAt(at: number): Span | undefined {
    return at < 0 ? undefined : this.shown.spans(at, at + 1)[0];
  }

  #sidesOf(from: number, to: number): Sides {
    const left = this.#charAt(from - 1);
    const right = this.#charAt(to);
    return { left: left && idOf(left), right: right && idOf(right) };
  }

  #drop(spans: readonly Span[]): void {
    for (const span of spans) {
      this.undo?.dropped.push({ id: idOf(span), piece: span.piece, marks: span.marks });
    }
    for (const { id, count } of rangesOf(spans)) {
      const last = this.#draft.last;
      const op = { id, drop: count };
      // Backspace and Delete extend the range of the keystroke before.
      const both = last && 'drop' in last && !last.isWhole && !last.line && !last.block
        && union({ id: last.id, count: last.drop }, { id, count });
      this.#draft.add(op, both ? { id: both.id, drop: both.count } : undefined);
    }
  }

  format(from: number, to: number, marks: MarksChange): void {
    const ranges = rangesOf(this.shown.spans(from, to));
    const left = this.#charAt(from - 1);
    const isCutting = Object.keys(left?.marks ?? {}).some((name) => marks[name] === null);
    ranges.forEach((range, at) => {
      const edge = at === 0 && left && isCutting && { after: idOf(left) };
      this.#draft.add({ ...range, marks, before: ranges[at + 1]?.id ?? null, ...edge });
    });
  }

  replaceAtom(at: number, set: Atom, isRepair = false): void {
    const span = this.#charAt(at);
    if (typeof span?.piece !== 'object') return;
    const left = this.#charAt(at - 1);
    const place = isMarker(set) && { ...(left && { after: idOf(left) }), ...this.#firstAt(at + 1) };
    const was = span.piece;
    // An indented task may as well go below another one, if others have deleted its new parent.
    const opener = isMarker(set) && isMarker(was) && set.keep > was.keep
      && (was.keep === 0 || set.block.length <= was.block.length)
      && this.#openerBefore(at, set.keep);
    const { sets } = span.node.row;
    this.#draft.add({
      id: idOf(span), set, was, ...(sets && { sets }), ...place, ...opener,
      ...(isRepair && { isRepair }),
    });
  }

  /** Names the marker that opens the innermost of the nodes which a block here would continue. */
  #openerBefore(at: number, keep: number): { readonly opener: CharId } | undefined {
    let node = keep === 0 ? undefined : this.#blockBefore(at);
    for (let count = 0; node !== undefined && count < ROWS_AHEAD_MAX; count++) {
      const [marker] = node.row.parts;
      if (isMarker(marker) && marker.keep < keep) return { opener: node.id };
      node = node.previous;
    }
    return undefined;
  }

  /**
   * Calls the mutation with the draft, if there is one, and several times if it is long. Returns
   * the last result. If a call throws, the rest of the draft is gone.
   */
  write(): R | undefined {
    const { text, mutate } = this.#parts;
    const initial = this.shown.get(HEAD)?.initial;
    const results = this.#draft.take().map((ops) =>
      mutate({ text, ops, ...(initial && ops.some(namesInitial) && { initial }) }));
    return results.at(-1);
  }

  /** Takes over what has changed in the replica, also by the rejection of own edits. */
  pull(): TextUpdate | undefined {
    invariant(!this.hasDraft, 'the draft is written before a pull');
    const { shown } = this;
    const news = this.#parts.changed.take();
    const stored = this.#lookup();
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
    const update = shown.compare(ids, stored);
    // Others are in reach, so they will know these words as the start of their block.
    if (update !== undefined) this.#oldStarts.clear();
    return update;
  }

  /** Shows an empty text, whatever the replica has. */
  clear(): TextUpdate | undefined {
    const head: TextRow = { id: this.shown.prefix, parts: [], next: null };
    return this.shown.compareAll((id) => (id === HEAD ? head : undefined));
  }

  #insert(
    at: number, add: Piece, wanted: Marks | undefined | typeof INHERITED,
    place?: Pick<Insert, 'before' | 'shares' | 'was' | 'line' | 'right' | 'block'>,
  ): void {
    const left = this.#charAt(at - 1);
    const wants = wanted === INHERITED || isMarker(add) ? undefined : wanted ?? {};
    const marks = wants && marksChange(left?.marks, wants);
    const seen = left === undefined ? null : idOf(left);
    const { bunch, offset, isContinued } = this.#takeIds(left, sizeOf(add), wanted === INHERITED);
    const id = idAt(bunch, offset);
    const after = isContinued ? idAt(bunch, offset - 1) : seen;
    this.#noteAdded(id, add, place?.line);

    const isTypedOn = isContinued && after === seen && marks === undefined;
    const longer = isTypedOn ? extendInsert(this.#draft.last, id, add) : undefined;
    if (longer !== undefined) return this.#draft.add({ id, add, after }, longer);

    const start = wants && isMarker(left?.piece) ? this.#firstAt(at) : undefined;
    if (start !== undefined) this.#oldStarts.set(bunch, start.before);
    const block = wants && left && blockOf(left.node);
    this.#draft.add({
      id, add, after, ...(marks && { marks }), ...(wants && { wants }), ...place,
      ...start,
      ...(block && { block: block.id }),
      ...(seen !== null && seen !== after && { seen }),
    });
  }

  /** Reserves ids for `size` new characters behind `left`, in its bunch if that is possible. */
  #takeIds(
    left: Span | undefined, size: number, isPlain: boolean,
  ): { readonly bunch: string; readonly offset: number; readonly isContinued: boolean } {
    const isContinued = left !== undefined && this.#canContinue(left, size, isPlain);
    const bunch = isContinued ? bunchOf(left.node.id) : this.#newBunch();
    const offset = isContinued ? endOf(left.node.row) : 0;
    this.#ends.set(bunch, offset + size);
    return { bunch, offset, isContinued };
  }

  /**
   * Typing goes on at the end of an own bunch. In plain text it also does behind characters that
   * Backspace has deleted. In rich text, a block that somebody adds behind those would take the new
   * words.
   */
  #canContinue({ node, offset }: Span, size: number, isPlain: boolean): boolean {
    const bunch = bunchOf(node.id);
    const end = endOf(node.row);
    const hasRoom = this.#ends.get(bunch) === end && end + size <= BUNCH_CHARS_MAX;
    if (!hasRoom || this.#lastRowOf(bunch) !== node.row) return false;
    const behind = partsBetween(node.row, offset + 1, end);
    return behind.every((part) => isPlain && typeof part === 'number');
  }

  /** Remembers what a later undo or deletion must know about an own insert. */
  #noteAdded(id: CharId, add: Piece, line: Insert['line']): void {
    if (this.undo !== undefined) addIds(this.undo.copies, id, add);
    if (isMarker(add)) this.births.set(id, this.deleted.turn);
    if (line) this.#lineEnds.set(id, this.#lineEnds.get(line.id) ?? line.id);
  }

  /** Names the character that begins the content of a block, unless that block is empty. */
  #firstAt(at: number): { readonly before: CharId } | undefined {
    const first = this.#charAt(at);
    return first === undefined || isMarker(first.piece) ? undefined : { before: idOf(first) };
  }

  /** Names the marker of the block, if this editor has typed all that stands before `at` in it. */
  #lineUpTo(at: number): Pick<Insert, 'line'> | undefined {
    const left = this.#charAt(at - 1);
    let isTypedInFront = false;
    for (let node = left?.node; node !== undefined; node = node.previous) {
      const [was] = node.row.parts;
      if (isMarker(was)) return isTypedInFront ? { line: { id: node.id, was } } : undefined;
      const oldStart = this.#oldStarts.get(bunchOf(node.id));
      isTypedInFront ||= oldStart !== undefined && (this.shown.positionOf(oldStart, 0) ?? 0) >= at;
    }
    return undefined;
  }

  /** The marker of the block that has the character before the position. */
  markerBefore(at: number): BlockMarker | undefined {
    const marker = this.#blockBefore(at)?.row.parts[0];
    return isMarker(marker) ? marker : undefined;
  }

  #blockBefore(at: number): RowNode | undefined {
    const left = this.#charAt(at - 1);
    return left && blockOf(left.node);
  }

  #newBunch(): string {
    return this.#unusedBunch(() => this.#parts.session + (this.#bunchCount++).toString(36));
  }

  /** Any writer can use any id, including those that this editor would take next. */
  #unusedBunch(nameOf: (count: number) => string): string {
    for (let count = 0; ; count++) {
      const bunch = nameOf(count);
      if (this.#lastRowOf(bunch) === undefined) return bunch;
    }
  }

  #lastRowOf(bunch: string): TextRow | undefined {
    return this.shown.last(idAt(bunch, BUNCH_CHARS_MAX - 1));
  }

  #lookup(): RowLookup {
    const { table } = this.#parts;
    const rows = this.#parts.rows('tentative');
    // reason: only the text's mutation writes rows with such keys.
    return (id) => rows.row(table, keyText(this.shown.prefix + id)) as TextRow | undefined;
  }
}

/** Appends `add` to `op`, if both are text and `id` directly follows the ids of `op`. */
function extendInsert(op: Operation | undefined, id: CharId, add: Piece): Insert | undefined {
  if (op === undefined || !isInsert(op)) return undefined;
  if (typeof op.add !== 'string' || typeof add !== 'string') return undefined;
  const nextId = idAt(bunchOf(op.id), offsetOf(op.id) + op.add.length);
  return nextId === id ? { ...op, add: op.add + add } : undefined;
}

/** The row of the marker that begins the block of this row. */
function blockOf(start: RowNode): RowNode | undefined {
  let node: RowNode | undefined = start;
  while (node !== undefined && !isMarker(node.row.parts[0])) node = node.previous;
  return node;
}

/** The first row with a marker from this one on. */
function nextBlockOf(start: RowNode | undefined): RowNode | undefined {
  let node = start;
  while (node !== undefined && !isMarker(node.row.parts[0])) node = node.next;
  return node;
}

interface IdRange {
  readonly id: CharId;
  readonly count: number;
}

function rangesOf(spans: readonly Span[]): IdRange[] {
  const ranges: IdRange[] = [];
  for (const { node, offset, piece } of spans) {
    const range = { id: idAt(bunchOf(node.id), offset), count: sizeOf(piece) };
    const last = ranges.at(-1);
    const both = last && union(last, range);
    if (both !== undefined) ranges.pop();
    ranges.push(both ?? range);
  }
  return ranges;
}

function namesInitial(op: Operation): boolean {
  const id = isInsert(op) ? op.after : op.id;
  return id !== null && isInitial(bunchOf(id));
}

/** Undefined unless the ranges touch each other. */
function union(a: IdRange, b: IdRange): IdRange | undefined {
  const [low, high] = a.id < b.id ? [a, b] : [b, a];
  const count = a.count + b.count;
  const isJoined = idAt(bunchOf(low.id), offsetOf(low.id) + low.count) === high.id;
  return isJoined && count <= OPERATION_CHARS_MAX ? { id: low.id, count } : undefined;
}
