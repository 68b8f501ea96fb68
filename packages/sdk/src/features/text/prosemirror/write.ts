/** Writes what the user has changed in a document into the shared text. */
import type { Node, Schema } from 'prosemirror-model';
import type { Mappable } from 'prosemirror-transform';
import { sameValue } from '../../../model/index.js';
import { marksChange } from '../machine/apply.js';
import { haveSameTypes, mergeAtoms } from '../machine/blocks.js';
import type { TextChange, TextRange, TextUpdate } from '../machine/changes.js';
import type { MarksChange } from '../machine/edit.js';
import type { Exchange } from '../machine/originals.js';
import { isHighSurrogate, isMarker, plainOf } from '../machine/rows.js';
import type { Atom, BlockMarker, NodeSpec } from '../machine/rows.js';
import type { TextEditor } from '../machine/text-editor.js';
import type { UndoEdit } from '../machine/undo-edit.js';
import { build } from './build.js';
import { pairByDiff } from './diff.js';
import { readable } from './read.js';
import {
  areAlike, countBefore, eachGap, followContent, isCell, isShownAs, pairBuilt, specOf, tokensOf,
  tokensOfSpans, TOP,
} from './tokens.js';
import type { Pairing, Token } from './tokens.js';

type Editor = TextEditor<unknown>;

/** Old tokens of the text from the position `at` on, and the tokens that they become. */
interface Rewrite {
  readonly at: number;
  readonly old: readonly Token[];
  readonly fresh: readonly Token[];
  readonly pairing: Pairing;
  readonly schema: Schema;
  /** True for a fresh marker that other editors may write, too, and that must not be doubled. */
  readonly isRepair: (token: Token) => boolean;
  /** The index of an old marker that its partner replaces, instead of changing it. */
  readonly replaced?: number | undefined;
}

/** Stores what the schema has added to the shown document, or changed in it (build.ts). */
export function writeRepairs(editor: Editor, doc: Node): TextUpdate {
  const { spans, placed } = build(editor.shown.spans(0, editor.shown.length), doc);
  const [stored, fresh] = [tokensOfSpans(spans), tokensOf(doc)];
  const pairs = pairBuilt(tokensOfSpans(placed), fresh);
  // The document lacks only tokens at the end, and those stay in the text.
  const old = stored.slice(0, pairs.length).map((token, at) => {
    const shown = fresh[pairs[at] ?? -1];
    const isKept = isShownAs(token, shown) || (!isMarker(token.piece) && !areAlike(token, shown));
    return (isKept && shown) || token;
  });
  const pairing = pairs.map((partner, at) => (areAlike(old[at], fresh[partner]) ? partner : -1));
  const { schema } = doc.type;
  return rewrite(editor, { at: 0, old, fresh, pairing, schema, isRepair: () => true });
}

/** What the editor's transactions tell about a change. */
interface Steps {
  readonly mapping: Mappable;
  /**
   * The cells that fill up short rows. If each typist stored their own, the other rows would be
   * short in turn, and the table would grow for as long as two people type in it.
   */
  readonly fillers?: ReadonlySet<Node>;
}

/** The shared text must have one token for each token of `before`. */
export function writeChange(
  editor: Editor, before: Node, now: Node, { mapping, fillers }: Steps,
): TextUpdate {
  const { at, old, fresh } = changedTokens(before, now);
  let next = 0;
  const pairing = old.map((token) => {
    const { pos, deleted } = mapping.mapResult(token.pos, 1);
    while (!deleted && (fresh[next]?.pos ?? Infinity) < pos) next++;
    return !deleted && fresh[next]?.pos === pos && areAlike(token, fresh[next]) ? next++ : -1;
  });
  const { undo } = editor;
  // Deleting everything leaves the first block. A diff would match it with any that has no words.
  const isEverything = fresh.length === 1 || (undo !== undefined && old.length === 1);
  const similar = isEverything ? pairing : pairByDiff(old, fresh, pairing);
  const paired = followContent(old, fresh, pairEnds(old, fresh, similar), (first, second) =>
    undo?.hasUndoneWords({ from: at + first + 1, to: at + second }) === true);
  const isRepair = ({ pos }: Token): boolean =>
    fillers !== undefined && fillers.size > 0 && fillers.has(now.resolve(pos).parent);
  const change = { at, old, fresh, pairing: paired, schema: now.type.schema, isRepair };
  if (undo !== undefined) return rewrite(editor, withoutStandIns(undo, change));
  return rewrite(editor, { ...change, replaced: replacedLine(change) });
}

/**
 * Finds a line that keeps none of its characters and becomes another kind of block, as when the
 * user types "## " or adds an image. A line that changes together with other blocks does not count,
 * and neither does one that is only indented.
 */
function replacedLine({ old, fresh, pairing }: Rewrite): number | undefined {
  const [line, second] = pairing.flatMap((partner, at) => {
    const [was, is] = [old[at]?.piece, fresh[partner]?.piece];
    if (!isMarker(was) || !isMarker(is) || haveSameTypes(was.block, is.block)) return [];
    return { at, isIndented: was.keep > 0 && is.keep > was.keep };
  });
  if (line === undefined || second !== undefined || line.isIndented) return undefined;
  let end = line.at + 1;
  while (pairing[end] === -1 && !isMarker(old[end]?.piece)) end++;
  const isEmptied = end === old.length || (isMarker(old[end]?.piece) && pairing[end] !== -1);
  return isEmptied ? line.at : undefined;
}

/**
 * An undo may both remove a new block and bring back an old one beside it. That looks as if the old
 * words had come into the new block, but others know them in their own one, which must return.
 */
function withoutStandIns(undo: UndoEdit, change: Rewrite): Rewrite {
  const { at, old, fresh } = change;
  const pairing = [...change.pairing];
  const ofWords = [...pairing];
  for (let i = old.length - 1, hasWords = false; i >= 0; i--) {
    const isBlock = isMarker(old[i]?.piece);
    if (isBlock && !hasWords) ofWords[i] = -1;
    hasWords = !isBlock && (hasWords || pairing[i] !== -1);
  }
  eachGap(ofWords, fresh.length, ({ from, to, start, end }) => {
    const added = fresh.slice(start, end);
    const isInDoubt = pairing.slice(from, to).some((partner) => partner >= 0)
      && added.some(({ piece }) => !isMarker(piece));
    if (isInDoubt && undo.hasOriginals({ from: at + from, to: at + to }, added)) {
      pairing.fill(-1, from, to);
    }
  });
  return { ...change, pairing };
}

/** Exchanges the copies that an undo has made for their originals (machine/originals.ts). */
export function writeExchange(editor: Editor, exchange: Exchange, schema: Schema): TextUpdate {
  const { shown } = editor;
  return editor.compared(() => {
    for (const range of exchange.copies) remove(editor, range, schema);
    for (const { id, piece, marks } of exchange.originals) {
      const row = shown.get(id);
      const [now] = row?.parts ?? [];
      if (!isMarker(piece) || !isMarker(now) || row?.remains !== undefined) {
        editor.revive(id, piece, marks);
        continue;
      }
      // A block that has stayed for the words of others may have lost its attributes.
      const bare = { ...piece, block: piece.block.map(({ type }) => ({ type })) };
      ensureAtom(editor, shown.positionOf(id, 0) ?? 0, mergeAtoms(bare, piece, now));
    }
  });
}

/** The tokens of the fewest neighbouring blocks that contain all differences. */
function changedTokens(before: Node, now: Node): Pick<Rewrite, 'at' | 'old' | 'fresh'> {
  let [a, b, at, place] = [before, now, 0, TOP];
  for (;;) {
    const shared = Math.min(a.childCount, b.childCount);
    let [first, rest, { pos }] = [0, 0, place];
    while (first < shared && a.child(first) === b.child(first)) pos += a.child(first++).nodeSize;
    const lastOf = (parent: Node): Node => parent.child(parent.childCount - 1 - rest);
    while (first + rest < shared && lastOf(a) === lastOf(b)) rest++;
    at += countBefore(a, first);
    place = { pos, path: place.path, keep: first === 0 ? place.keep : place.path.length };
    const [x, y] = [a.maybeChild(first), b.maybeChild(first)];
    const isOne = a.childCount === b.childCount && first + rest === shared - 1;
    if (isOne && x && y && x.sameMarkup(y) && hasBlocks(x) && hasBlocks(y)) {
      [a, b, place] = [x, y, { pos: pos + 1, path: [...place.path, specOf(x)], keep: place.keep }];
      continue;
    }
    // The marker of a child says whether that is the first one.
    if (first === 0 && rest > 0) rest--;
    const tokensIn = (parent: Node): Token[] =>
      tokensOf(parent, place, first, parent.childCount - rest);
    return { at, old: tokensIn(a), fresh: tokensIn(b) };
  }
}

const hasBlocks = (node: Node): boolean => node.isBlock && node.firstChild?.isBlock === true;

/**
 * Also pairs the tokens that are alike at both ends of each gap. ProseMirror replaces the opening
 * of a block to change its type, and an app may replace a whole document by a similar one.
 */
export function pairEnds(old: readonly Token[], fresh: readonly Token[], known: Pairing): Pairing {
  const pairing = [...known];
  eachGap(known, fresh.length, ({ from, to, start, end }) => {
    const most = Math.min(to - from, end - start);
    let [first, rest] = [0, 0];
    while (first < most && areAlike(old[from + first], fresh[start + first])) first++;
    if (first > 0 && isHighSurrogate(old[from + first - 1]?.piece)) first--;
    while (first + rest < most && areAlike(old[to - 1 - rest], fresh[end - 1 - rest])) rest++;
    if (rest > 0 && isHighSurrogate(old[to - 1 - rest]?.piece)) rest--;
    for (let i = 0; i < first; i++) pairing[from + i] = start + i;
    for (let i = 1; i <= rest; i++) pairing[to - i] = end - i;
  });
  return pairing;
}

/**
 * Goes from left to right, so the text before the present token is final. It writes only the
 * differences between the tokens, which leaves alone what the schema cannot read of the text.
 */
function rewrite(editor: Editor, given: Rewrite): TextUpdate {
  const { at, old, fresh, pairing, schema, isRepair, replaced } = given;
  const changes: TextChange[] = [];
  let format: { readonly from: number; to: number; readonly marks: MarksChange } | undefined;
  /** The marker for the replaced line. It waits until the next gap has emptied that line. */
  let line: BlockMarker | undefined;
  const endFormat = (): void => {
    if (format !== undefined) editor.format(format.from, format.to, format.marks);
    format = undefined;
  };
  eachGap(pairing, fresh.length, ({ from, to, start, end }) => {
    const [was, is] = [old[to], fresh[end]];
    // Adding or deleting blocks may change the marker behind them, so it is read first.
    const stored = typeof is?.piece === 'string' ? undefined : atomAt(editor, at + start + to - from);
    const wanted = stored && typeof was?.piece === 'object' && typeof is?.piece === 'object'
      ? mergeAtoms(was.piece, is.piece, withoutFormer(stored, was.piece, is.piece, schema))
      : stored;
    const range = { from: at + start, to: at + start + to - from };
    const lineCount = Number(line !== undefined);
    const removed = editor.shown.spans(range.from - lineCount, range.to);
    const added = fresh.slice(start, end);
    const nextKeep = isMarker(wanted) ? wanted.keep : 0;
    if (from < to || start < end) endFormat();
    if (from < to) {
      remove(editor, range, schema, added.some(({ piece }) => isMarker(piece)) ? 0 : nextKeep);
    }
    if (line !== undefined) {
      editor.replaceLine(range.from - 1, line);
      ensureAtom(editor, range.from - 1, line);
    }
    if (removed.length > 0 && !readable(removed, schema).isKnown) {
      editor.deleted.noteShown(removed, old.slice(from - lineCount, to));
    }
    if (from < to || start < end) {
      insert(editor, at + start, added, { nextKeep, isRepair });
      changes.push({ from: at + from, to: at + to, insert: added.map(({ piece }) => plainOf(piece)).join('') });
    }
    line = to === replaced && isMarker(wanted) ? wanted : undefined;
    // Also if the other operations have done it already, because a replica of 0.4 needs this one.
    const isChanged = wanted !== undefined && !sameValue(wanted, stored);
    if (wanted && !line && (isChanged || !sameValue(wanted, atomAt(editor, at + end)))) {
      editor.replaceAtom(at + end, wanted, isChanged && is !== undefined && isRepair(is));
    }
    if (was === undefined || is === undefined) return;
    const marks = was.marks === is.marks ? undefined : marksChange(was.marks, is.marks);
    if (!sameValue(marks, format?.marks)) endFormat();
    if (marks !== undefined) (format ??= { from: at + end, to: 0, marks }).to = at + end + 1;
  });
  endFormat();
  return { changes, touched: [{ from: at, to: at + old.length }] };
}

/**
 * After a merge, a block may have an attribute of its former type, which editors do not show. It
 * must not appear when the user gives the block that type again.
 */
function withoutFormer(stored: Atom, was: Atom, is: Atom, schema: Schema): Atom {
  if (!isMarker(stored) || !isMarker(was) || !isMarker(is)) return stored;
  const [own, old, now] = [stored, was, is].map(({ block }) => block.at(-1));
  if (own?.attrs === undefined || old?.type === now?.type) return stored;
  const has = (node: NodeSpec | undefined, name: string): boolean =>
    Object.hasOwn(schema.nodes[node?.type ?? '']?.spec.attrs ?? {}, name);
  const attrs = Object.entries(own.attrs).filter(([name]) => has(old, name) || !has(now, name));
  const node = { type: own.type, ...(attrs.length > 0 && { attrs: Object.fromEntries(attrs) }) };
  return { ...stored, block: [...stored.block.slice(0, -1), node] };
}

/**
 * Words that others type in a deleted block keep that block. A cell must not stay, because it would
 * shift the columns of its row. Its words become a paragraph behind the block before it.
 */
function remove(editor: Editor, { from, to }: TextRange, schema: Schema, nextKeep = 0): void {
  const next = atomAt(editor, to);
  if (!isMarker(next) && to < editor.shown.length) return editor.delete(from, to);
  const cellIn = ({ block }: BlockMarker): number =>
    block.findLastIndex(({ type }) => isCell(schema.nodes[type]));
  const markers = editor.shown.spans(from, to).map(({ piece }) => piece).filter(isMarker);
  const cell = markers.find((marker) => marker.keep <= cellIn(marker));
  const isCellGone = cell !== undefined && (!isMarker(next) || next.keep <= cellIn(cell));
  const ancestors = (isCellGone && editor.markerBefore(from)?.block.slice(0, -1)) || [];
  const block = [...ancestors, ...cell?.block.slice(-1) ?? []].map(({ type }) => ({ type }));
  const instead = isCellGone ? { block, keep: ancestors.length } : undefined;
  editor.deleteBlocks(from, to, instead, nextKeep);
}

function atomAt(editor: Editor, at: number): Atom | undefined {
  const piece = editor.shown.spans(at, at + 1)[0]?.piece;
  return typeof piece === 'object' ? piece : undefined;
}

function ensureAtom(editor: Editor, at: number, atom: Atom): void {
  if (!sameValue(atomAt(editor, at), atom)) editor.replaceAtom(at, atom);
}

/** `nextKeep`: the `keep` that the marker behind the tokens will have. */
function insert(
  editor: Editor, at: number, tokens: readonly Token[],
  { nextKeep, isRepair }: { readonly nextKeep: number } & Pick<Rewrite, 'isRepair'>,
): void {
  if (editor.undo?.undelete(at, tokens)) {
    // A block that comes back may have taken over openings which the editor does not show.
    return tokens.forEach(({ piece }, i) => {
      const stored = isMarker(piece) ? atomAt(editor, at + i) : undefined;
      if (!isMarker(piece) || !isMarker(stored) || stored.keep === piece.keep) return;
      if (stored.block.length === piece.block.length) editor.replaceAtom(at + i, piece);
    });
  }
  const shares = new Map<number, number>();
  for (let i = tokens.length - 1, least = nextKeep; i >= 0; i--) {
    const piece = tokens[i]?.piece;
    if (!isMarker(piece)) continue;
    shares.set(i, least);
    least = Math.min(least, piece.keep);
  }
  let text = '';
  tokens.forEach((token, i) => {
    const { piece, marks } = token;
    if (isMarker(piece)) {
      editor.insertBlock(at + i, piece, shares.get(i) ?? 0, isRepair(token));
      return ensureAtom(editor, at + i, piece);
    }
    if (typeof piece !== 'string') return editor.insert(at + i, piece, marks);
    text += piece;
    const next = tokens[i + 1];
    if (typeof next?.piece === 'string' && next.marks === marks) return;
    editor.insert(at + i + 1 - text.length, text, marks);
    text = '';
  });
}
