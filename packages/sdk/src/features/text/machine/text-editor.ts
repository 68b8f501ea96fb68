/**
 * One person's editing of a text. Each change goes into the shown rows at once, and into a draft.
 * `write` turns the draft into an update. Changes of others are taken over only while the draft is
 * empty. So the shown rows are always a state of the replica plus the draft, and no position has to
 * be mapped through edits that the replica does not know yet.
 */
import { copyValue, keyText, type Reader } from '../../../model/index.js';
import { invariant, OxbowError, type Row } from '../../../protocol/index.js';
import { checksum } from '../../../protocol/wire/page.js';
import { applyOperation, firstRows, isInitial, marksChange } from './apply.js';
import type { InitialText } from './apply.js';
import { sharedTypes } from './blocks.js';
import { changesBetween, type TextRange, type TextUpdate } from './changes.js';
import { DeletedChars, type Found, type Sides } from './deleted-chars.js';
import { isInsert } from './edit.js';
import type { Insert, MarksChange, Operation, TextEdit } from './edit.js';
import { idsBetween, type Undo } from './originals.js';
import type { RowNode } from './row-tree.js';
import {
  BUNCH_CHARS_MAX, bunchOf, chunksOf, endOf, HEAD, idAt, isMarker, offsetOf, partsBetween, prefixOf,
  ROWS_AHEAD_MAX, sizeOf,
} from './rows.js';
import type {
  Atom, BlockMarker, CharId, Marks, Piece, Run, TextContent, TextRow, TextRows,
} from './rows.js';
import { ShownText, type RowLookup, type Span } from './shown-text.js';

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

/**
 * A draft is cut into updates whose rows have about this many chars. That is far below the limits
 * of an update, even if others have cut the text into more rows meanwhile.
 */
const DRAFT_UNITS_MAX = 200_000;
const ROW_UNITS = 200;
/** No update could carry a longer operation, or write more for one. */
const OPERATION_TEXT_MAX = 1_000_000;
const OPERATION_UNITS_MAX = 1_500_000;
/** How many characters one operation adds, deletes or formats at most. */
const OPERATION_CHARS_MAX = 2_048;

/** The marks of the character on the left. */
export const INHERITED = 'inherited';

export class TextEditor<R> {
  readonly shown: ShownText;
  readonly #parts: EditorParts<R>;
  /** `shown`, but it weighs what is written. */
  readonly #rows: TextRows;
  /** The operations of each update that the draft will become. */
  #draft: Operation[][] = [];
  /** The weight of the last of these updates. */
  #units = 0;
  /** What `atomically` must do if its change fails, the last step first. */
  #rollback: (() => void)[] | undefined;
  readonly #deleted = new DeletedChars();
  /** The next offset of each own bunch. */
  readonly #ends = new Map<string, number>();
  /** For own bunches that were typed at the start of a block: the character that was there. */
  readonly #oldStarts = new Map<string, CharId>();
  /** For own markers that end a line typed at the start of a block: that block's old marker. */
  readonly #lineEnds = new Map<CharId, CharId>();
  /** For own markers: the turn of the edit that has added each. */
  readonly #births = new Map<CharId, number>();
  /** Set if the present edit, or the last one, is an undo or a redo. */
  #undo: {
    turns: ReadonlySet<number>; copies: Set<CharId>; revived: Set<CharId>; deleted: Found[];
  } | undefined;
  #bunchCount = 0;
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
        const id = row.id.slice(shown.prefix.length);
        const before = shown.get(id);
        shown.put(row);
        this.#rollback?.push(() => shown.revert(id, before));
      },
    };
    this.pull();
  }

  get hasDraft(): boolean {
    return this.#draft.length > 0;
  }

  /** The number of the last edit. */
  get turn(): number {
    return this.#deleted.turn;
  }

  /** Undefined unless the last edit was an undo or a redo that has made new ids. */
  get lastUndo(): Undo | undefined {
    const undo = this.#undo;
    if (undo === undefined || undo.copies.size === 0) return undefined;
    return {
      ...undo, deletionOf: (id) => this.#deleted.deletedIn(undo.turns, id),
      isOwn: (id) => this.#ends.has(bunchOf(id)),
    };
  }

  /** The words of others that the last undo or redo has deleted, unless it may have moved them. */
  get undoneOfOthers(): readonly Found[] {
    const { copies, deleted = [] } = this.#undo ?? {};
    return copies?.size === 0
      ? deleted.filter(({ id, piece }) => !isMarker(piece) && !this.#ends.has(bunchOf(id))) : [];
  }

  /**
   * If `change` throws, the shown rows and the draft are as they were before it. For an undo or a
   * redo, `undone` has the turns of the edits that it takes back, as far as they are known.
   */
  atomically<T>(change: () => T, undone?: ReadonlySet<number>): T {
    this.#undo = undone && { turns: undone, copies: new Set(), revived: new Set(), deleted: [] };
    const units = this.#units;
    const rollback: (() => void)[] = this.#rollback = [];
    this.#deleted.beginEdit();
    try {
      return change();
    } catch (error) {
      for (const step of rollback.reverse()) step();
      this.#units = units;
      throw error;
    } finally {
      this.#rollback = undefined;
    }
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
      mutate: ({ ops }) => ops.forEach((op) => this.#run(op)),
    });
    change(earlier);
    return this.compared(() => earlier.write());
  }

  /**
   * During an undo, brings back the characters that this editor has deleted last at the position,
   * if they are what the runs say. Otherwise it does nothing and returns false.
   */
  undelete(at: number, runs: readonly Run[]): boolean {
    const undo = this.#undo;
    if (undo === undefined || runs.length === 0) return false;
    const ids = this.shown.deletedAt(at);
    const found = undo.turns.size === 0 ? this.#deleted.find(ids, runs)
      : this.#deleted.findAmong(ids.filter((id) => this.#deleted.deletedIn(undo.turns, id)), runs);
    return this.#bringBack(found, undo.revived);
  }

  /**
   * The same for words of a plain text that are back already, wholly or in part, because of another
   * person's undo or a restored version. Only the missing ones are added.
   */
  undeleteRest(at: number, words: string): boolean {
    if (this.#undo === undefined) return false;
    const around = { from: at - words.length, to: at + words.length };
    const { all, visible } = idsBetween(this.shown, around);
    const turns = this.#deleted.turnsOf(visible);
    const ids = all.filter((id) => this.#deleted.deletedIn(turns, id));
    return this.#bringBack(this.#deleted.findAmong(ids, [{ piece: words }]), this.#undo.revived);
  }

  /** True during an undo of edits that have deleted words between these positions. */
  hasUndoneWords(range: TextRange): boolean {
    return this.#undoneIn(range).some(({ piece }) => !isMarker(piece));
  }

  /**
   * True during an undo that can make the runs from what the undone edits have deleted in the
   * range, if the blocks in that range were added later than the deleted ones.
   */
  hasOriginals(range: TextRange, runs: readonly Run[]): boolean {
    const found = this.#deleted.findAmong(this.#undoneIn(range).map(({ id }) => id), runs) ?? [];
    const lastBorn = found.reduce((last, { id }) => Math.max(last, this.#births.get(id) ?? 0), 0);
    return found.length > 0 && this.shown.spans(range.from, range.to)
      .every((span) => !isMarker(span.piece) || (this.#births.get(idOf(span)) ?? 0) > lastBorn);
  }

  get isUndoing(): boolean {
    return this.#undo !== undefined;
  }

  #undoneIn({ from, to }: TextRange): Found[] {
    const turns = this.#undo?.turns;
    if (turns === undefined) return [];
    return Array.from({ length: to - from + 1 }, (_, at) => this.shown.deletedAt(from + at)).flat()
      .flatMap((id) => {
        const deleted = this.#deleted.deletedIn(turns, id);
        return deleted === undefined ? [] : { id, piece: deleted.piece };
      });
  }

  #bringBack(found: readonly Found[] | undefined, revived: Set<CharId>): boolean {
    const ids = new Set<CharId>();
    for (const { id, piece, marks } of found ?? []) {
      this.revive(id, piece, marks);
      addIds(ids, id, piece);
    }
    for (const id of ids) revived.add(id);
    this.#deleted.noteUndone(ids);
    return found !== undefined;
  }

  /** See `DeletedChars.noteShown`. */
  noteShown(spans: readonly Span[], runs: readonly Run[]): void {
    this.#deleted.noteShown(spans, runs);
  }

  /** Gives deleted characters of one bunch and one block their content again. */
  revive(id: CharId, piece: Piece, marks: Marks | undefined): void {
    let offset = offsetOf(id);
    const at = this.shown.positionOf(id, 0) ?? 0;
    const isInBlock = !isMarker(piece) && isMarker(this.#charAt(0)?.piece);
    const block = isInBlock && this.#blockBefore(at)?.id;
    const next = isMarker(piece) ? nextBlockOf(this.#charAt(at)?.node) : undefined;
    const heir = this.shown.get(id)?.remains?.heir && next?.row.parts[0];
    const context = {
      ...(marks && { marks }), ...(block && { block }), ...(next && { before: next.id }),
      ...(isMarker(heir) && { heir }), ...(isMarker(piece) && this.#openerBefore(at, piece.keep)),
    };
    for (const revive of typeof piece === 'string' ? chunksOf(piece, OPERATION_CHARS_MAX) : [piece]) {
      this.#run({ id: idAt(bunchOf(id), offset), revive, ...context });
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
    if (next === undefined) return this.#insert(at, marker, undefined, { before: null });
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
    if (!isRepair) return this.#insert(at, marker, undefined, place);
    const name = JSON.stringify([place.before, marker.block.map(({ type }) => type)]);
    const bunch = this.#unusedBunch((count) => `fill-${checksum(name + count)}`);
    const after = this.#sidesOf(at, at).left ?? null;
    this.#run({ id: idAt(bunch, 0), add: marker, after, ...place, isRepair });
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
    this.#deleted.add(spans, this.#sidesOf(from, to));
    this.#drop(spans.filter(({ piece }) => !isMarker(piece)));
    for (const span of spans.filter(({ piece }) => isMarker(piece))) {
      // The next block must not inherit the opening of a node that it will not open.
      const [now] = this.shown.get(idOf(span))?.parts ?? [];
      const next = this.#charAt(from + 1)?.piece;
      const continues = isMarker(now) && isMarker(next)
        ? Math.min(nextKeep, next.keep, sharedTypes(now, next)) : 0;
      const closing = isMarker(now) && continues > now.keep
        && { continues, ...this.#openerBefore(from, continues) };
      this.#run({
        id: idOf(span), drop: 1, isWhole: true, ...(instead && { instead }), ...closing,
      });
    }
  }

  delete(from: number, to: number): void {
    const spans = this.shown.spans(from, to);
    this.#deleted.add(spans, this.#sidesOf(from, to));
    const last = spans.findLast(({ piece }) => isMarker(piece));
    const block = last && this.#blockBefore(from)?.id;
    if (block === undefined || !isMarker(last?.piece)) return this.#drop(spans);

    // The words behind the last marker join the block in which the range begins.
    // A line whose words stay is a block like any other, once the others know it.
    const isLine = this.#lineEnds.get(idOf(last)) === (this.#lineEnds.get(block) ?? block)
      && (this.#sidesOf(from, to).left === block || this.#lineUpTo(from) !== undefined);
    const line = isLine && { line: { id: block, was: last.piece } };
    const front = spans.filter(({ piece }) => isMarker(piece)).at(-2);
    const joins = this.#firstAt(to)
      && { block, ...(front && { front: idOf(front) }), ...(!line && { was: last.piece }) };
    this.#run({ id: idOf(last), drop: 1, ...joins, ...line });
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
      this.#undo?.deleted.push({ id: idOf(span), piece: span.piece, marks: span.marks });
    }
    for (const { id, count } of rangesOf(spans)) {
      const last = this.#draft.at(-1)?.at(-1);
      const op = { id, drop: count };
      // Backspace and Delete extend the range of the keystroke before.
      const both = last && 'drop' in last && !last.isWhole && !last.line && !last.block
        && union({ id: last.id, count: last.drop }, { id, count });
      this.#run(op, both ? { id: both.id, drop: both.count } : undefined);
    }
  }

  format(from: number, to: number, marks: MarksChange): void {
    const ranges = rangesOf(this.shown.spans(from, to));
    const left = this.#charAt(from - 1);
    const isCutting = Object.keys(left?.marks ?? {}).some((name) => marks[name] === null);
    ranges.forEach((range, at) => {
      const edge = at === 0 && left && isCutting && { after: idOf(left) };
      this.#run({ ...range, marks, before: ranges[at + 1]?.id ?? null, ...edge });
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
    this.#run({ id: idOf(span), set, was, ...place, ...opener, ...(isRepair && { isRepair }) });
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
    const draft = this.#draft;
    const initial = this.shown.get(HEAD)?.initial;
    [this.#draft, this.#units] = [[], 0];
    const results = draft.map((ops) =>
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

  #insert(
    at: number, add: Piece, wanted: Marks | undefined | typeof INHERITED,
    place?: Pick<Insert, 'before' | 'shares' | 'was' | 'line' | 'right'>,
  ): void {
    const left = this.#charAt(at - 1);
    const wants = wanted === INHERITED || isMarker(add) ? undefined : wanted ?? {};
    const marks = wants && marksChange(left?.marks, wants);
    const seen = left === undefined ? null : idOf(left);

    // Typing goes on in an own bunch. In plain text it also does behind characters that Backspace
    // has deleted. In rich text, a block that somebody adds behind those would take the new words.
    const end = left && this.#ends.get(bunchOf(left.node.id));
    const isContinued = left !== undefined && end === endOf(left.node.row)
      && end + sizeOf(add) <= BUNCH_CHARS_MAX
      && this.#lastRowOf(bunchOf(left.node.id)) === left.node.row
      && partsBetween(left.node.row, left.offset + 1, end)
        .every((part) => typeof part === 'number' && wanted === INHERITED);
    const [bunch, offset] = isContinued
      ? [bunchOf(left.node.id), end] : [this.#newBunch(), 0];
    const [id, after] = [idAt(bunch, offset), isContinued ? idAt(bunch, offset - 1) : seen];
    this.#ends.set(bunch, offset + sizeOf(add));
    if (this.#undo !== undefined) addIds(this.#undo.copies, id, add);
    if (isMarker(add)) this.#births.set(id, this.turn);
    if (place?.line) this.#lineEnds.set(id, this.#lineEnds.get(place.line.id) ?? place.line.id);

    const last = this.#draft.at(-1)?.at(-1);
    if (isContinued && after === seen && marks === undefined && last && isInsert(last)
      && typeof add === 'string' && typeof last.add === 'string'
      && idAt(bunchOf(last.id), offsetOf(last.id) + last.add.length) === id) {
      return this.#run({ id, add, after }, { ...last, add: last.add + add });
    }
    const start = wants && isMarker(left?.piece) ? this.#firstAt(at) : undefined;
    if (start !== undefined) this.#oldStarts.set(bunch, start.before);
    const block = wants && left && blockOf(left.node);
    this.#run({
      id, add, after, ...(marks && { marks }), ...(wants && { wants }), ...place,
      ...start,
      ...(block && { block: block.id }),
      ...(seen !== null && seen !== after && { seen }),
    });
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

  /** `joined`: replaces the last operation of the draft, and does both. */
  #run(op: Operation, joined?: Operation): void {
    const before = this.#units;
    invariant(applyOperation(this.#rows, op) === undefined, 'an editor makes valid operations');
    mustFitUpdate(op, this.#units - before);
    const ops = this.#draft.at(-1);
    if (ops === undefined || this.#units > DRAFT_UNITS_MAX) {
      this.#units -= before;
      this.#draft.push([op]);
      this.#rollback?.push(() => this.#draft.pop());
      return;
    }
    const replaced = joined === undefined ? [] : ops.splice(-1);
    ops.push(joined ?? op);
    this.#rollback?.push(() => ops.splice(-1, 1, ...replaced));
  }

  #lookup(): RowLookup {
    const { table } = this.#parts;
    const rows = this.#parts.rows('tentative');
    // reason: only the text's mutation writes rows with such keys.
    return (id) => rows.row(table, keyText(this.shown.prefix + id)) as TextRow | undefined;
  }
}

const idOf = ({ node, offset }: Span): CharId => idAt(bunchOf(node.id), offset);

function addIds(ids: Set<CharId>, first: CharId, piece: Piece): void {
  for (let at = 0; at < sizeOf(piece); at++) ids.add(idAt(bunchOf(first), offsetOf(first) + at));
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

/** `units`: the weight of the rows that it has written. Errors: `bad-value`, `value-too-large`. */
function mustFitUpdate(op: Operation, units: number): void {
  if (units > OPERATION_UNITS_MAX || JSON.stringify(op).length > OPERATION_TEXT_MAX) {
    throw new OxbowError(
      'value-too-large',
      'An edit was taken back, because a node or a mark in it is too large. Store pictures as files.',
    );
  }
  // reason: this checks whether it is a value.
  copyValue(op as never);
}

/** Undefined unless the ranges touch each other. */
function union(a: IdRange, b: IdRange): IdRange | undefined {
  const [low, high] = a.id < b.id ? [a, b] : [b, a];
  const count = a.count + b.count;
  const isJoined = idAt(bunchOf(low.id), offsetOf(low.id) + low.count) === high.id;
  return isJoined && count <= OPERATION_CHARS_MAX ? { id: low.id, count } : undefined;
}
