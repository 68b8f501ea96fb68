/** Writes what the user has changed in a document into the shared text. */
import type { Node } from 'prosemirror-model';
import type { Mappable } from 'prosemirror-transform';
import { sameValue } from '../../../model/index.js';
import { marksChange } from '../machine/apply.js';
import type { TextChange, TextUpdate } from '../machine/changes.js';
import type { MarksChange } from '../machine/edit.js';
import { isHighSurrogate, plainOf } from '../machine/rows.js';
import type { TextEditor } from '../machine/text-editor.js';
import {
  areAlike, countBefore, eachGap, pairWithin, specOf, tokensOf, tokensOfSpans, TOP,
} from './tokens.js';
import type { Pairing, Token } from './tokens.js';

type Editor = TextEditor<unknown>;

/** Old tokens of the text from the position `at` on, and the tokens that they become. */
interface Rewrite {
  readonly at: number;
  readonly old: readonly Token[];
  readonly fresh: readonly Token[];
  readonly pairing: Pairing;
}

/** Stores what the schema has added to the shown document, or changed in it (build.ts). */
export function writeRepairs(editor: Editor, doc: Node): TextUpdate {
  const old = tokensOfSpans(editor.shown.spans(0, editor.shown.length));
  const fresh = tokensOf(doc);
  const pairing = pairWithin(old, fresh) ?? pairEnds(old, fresh, old.map(() => -1));
  return rewrite(editor, { at: 0, old, fresh, pairing });
}

/** The shared text must have exactly the tokens of `before`. */
export function writeChange(
  editor: Editor, before: Node, now: Node, mapping: Mappable,
): TextUpdate {
  const { at, old, fresh } = changedTokens(before, now);
  let next = 0;
  const pairing = old.map((token) => {
    const { pos, deleted } = mapping.mapResult(token.pos, 1);
    while (!deleted && (fresh[next]?.pos ?? Infinity) < pos) next++;
    return !deleted && fresh[next]?.pos === pos && areAlike(token, fresh[next]) ? next++ : -1;
  });
  return rewrite(editor, { at, old, fresh, pairing: pairEnds(old, fresh, pairing) });
}

/** The tokens of the fewest neighbouring blocks that contain all differences. */
function changedTokens(before: Node, now: Node): Omit<Rewrite, 'pairing'> {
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

/** Goes from left to right, so the text before the present token is final. */
function rewrite(editor: Editor, { at, old, fresh, pairing }: Rewrite): TextUpdate {
  const changes: TextChange[] = [];
  let format: { readonly from: number; to: number; readonly marks: MarksChange } | undefined;
  const endFormat = (): void => {
    if (format !== undefined) editor.format(format.from, format.to, format.marks);
    format = undefined;
  };
  eachGap(pairing, fresh.length, ({ from, to, start, end }) => {
    if (from < to || start < end) {
      endFormat();
      const added = fresh.slice(start, end);
      editor.delete(at + start, at + start + to - from);
      insert(editor, at + start, added);
      changes.push({ from: at + from, to: at + to, insert: added.map(({ piece }) => plainOf(piece)).join('') });
    }
    const [was, is] = [old[to], fresh[end]];
    if (was === undefined || is === undefined) return;
    if (typeof is.piece === 'object' && !sameValue(was.piece, is.piece)) editor.replaceAtom(at + end, is.piece);
    const marks = was.marks === is.marks ? undefined : marksChange(was.marks, is.marks);
    if (!sameValue(marks, format?.marks)) endFormat();
    if (marks !== undefined) (format ??= { from: at + end, to: 0, marks }).to = at + end + 1;
  });
  endFormat();
  return { changes, touched: [{ from: at, to: at + old.length }] };
}

function insert(editor: Editor, at: number, tokens: readonly Token[]): void {
  if (editor.undelete(at, tokens)) return;
  let text = '';
  tokens.forEach(({ piece, marks }, i) => {
    if (typeof piece !== 'string') return editor.insert(at + i, piece, marks);
    text += piece;
    const next = tokens[i + 1];
    if (typeof next?.piece === 'string' && next.marks === marks) return;
    editor.insert(at + i + 1 - text.length, text, marks);
    text = '';
  });
}
