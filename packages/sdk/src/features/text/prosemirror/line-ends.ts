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

/** Undefined if the edit since `before` has brought no `\r`. */
export function mendLineEnds(before: Node, state: EditorState): Transaction | undefined {
  const { doc } = state;
  const range = changedRange(before, doc);
  const returns = range === undefined ? [] : returnsIn(doc, range.start, range.end);
  if (returns.length === 0) return undefined;
  const { tr } = state;
  for (const { pos, isBeforeLineFeed } of returns.reverse()) {
    if (isBeforeLineFeed) tr.delete(pos, pos + 1);
    else tr.replaceWith(pos, pos + 1, state.schema.text('\n', doc.nodeAt(pos)?.marks));
  }
  return tr;
}
