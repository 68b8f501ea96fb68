/**
 * A text has only `\n` as a line end, and one token for each character of the document. So a `\r`
 * must leave the document itself. Otherwise `\r\n` would become two line ends for everybody else.
 */
import type { Node } from 'prosemirror-model';
import type { EditorState, Transaction } from 'prosemirror-state';
import { changedRange } from './diff.js';

interface Return {
  readonly pos: number;
  readonly isBeforeLineFeed: boolean;
}

/** Each `\r` in the text nodes that touch the range. Inline nodes keep their content as it is. */
export function returnsIn(doc: Node, from = 0, to = doc.content.size): Return[] {
  const returns: Return[] = [];
  doc.nodesBetween(from, to, ({ text, isInline }, start) => {
    for (const { index } of text?.matchAll(/\r/g) ?? []) {
      const pos = start + index;
      const next = text?.[index + 1] ?? doc.nodeAt(pos + 1)?.text?.[0];
      returns.push({ pos, isBeforeLineFeed: next === '\n' });
    }
    return !isInline;
  });
  return returns;
}

/**
 * The position behind the last lone `\r` that has become a line feed in a document. If the text is
 * streamed, its `\n` may come in a later edit.
 */
const returnEnds = new WeakMap<Node, number>();

/** Call it for all transactions. Returns undefined if their line ends need no mending. */
export function mendLineEnds(
  transactions: readonly Transaction[], before: Node, state: EditorState, isEdit: boolean,
): Transaction | undefined {
  const { doc } = state;
  const awaited = insertedAt(returnEnds.get(before), transactions);
  if (awaited?.isEmpty === true) returnEnds.set(doc, awaited.pos);
  const range = isEdit ? changedRange(before, doc) : undefined;
  if (range === undefined) return undefined;
  const returns = returnsIn(doc, range.start, range.end);
  const isSecondHalf = awaited?.isEmpty === false
    && doc.textBetween(awaited.pos, awaited.pos + 1) === '\n';
  if (returns.length === 0 && !isSecondHalf) return undefined;

  const { tr } = state;
  const last = returns.at(-1);
  for (const { pos, isBeforeLineFeed } of returns.reverse()) {
    if (isBeforeLineFeed) tr.delete(pos, pos + 1);
    else tr.replaceWith(pos, pos + 1, state.schema.text('\n', doc.nodeAt(pos)?.marks));
  }
  if (isSecondHalf) tr.delete(tr.mapping.map(awaited.pos), tr.mapping.map(awaited.pos + 1));
  const isOpen = last?.isBeforeLineFeed === false && last.pos + 1 === range.end;
  if (isOpen) returnEnds.set(tr.doc, tr.mapping.map(range.end));
  return tr;
}

/** Where a position is now, and whether nothing was inserted there. Undefined if it is gone. */
function insertedAt(
  pos: number | undefined, transactions: readonly Transaction[],
): { readonly pos: number; readonly isEmpty: boolean } | undefined {
  if (pos === undefined) return undefined;
  let [from, to] = [pos, pos];
  for (const { mapping } of transactions) {
    if (mapping.mapResult(from, -1).deleted) return undefined;
    [from, to] = [mapping.map(from, -1), mapping.map(to)];
  }
  return { pos: from, isEmpty: from === to };
}
