/**
 * A text has no place for marks on blocks, or for the attributes of the top node. The author's
 * editor goes on showing them, so without a report nobody would notice that the others lack them.
 */
import type { Node } from 'prosemirror-model';
import { sameValue } from '../../../model/index.js';
import { OxbowError } from '../../../protocol/index.js';
import type { SharedText } from '../shared-text.js';
import { changedRange } from './diff.js';

const reported = new WeakMap<SharedText, Set<string>>();

/** Reports each mark and attribute once for an open text, and not with every keystroke. */
export function reportUnstored(text: SharedText, before: Node, now: Node): void {
  const report = (what: string, cure: string): void => {
    const known = reported.get(text) ?? new Set();
    if (known.has(what)) return;
    reported.set(text, known.add(what));
    text.report(new OxbowError('text-not-stored', `A shared text cannot store ${what}. ${cure}`));
  };
  for (const [name, value] of Object.entries(now.attrs)) {
    if (sameValue(value, before.attrs[name])) continue;
    report(`the attribute "${name}" of the document`, 'Keep it in a row of your own.');
  }
  const range = changedRange(before, now);
  if (range === undefined) return;
  now.nodesBetween(range.start, range.end, ({ isBlock, type, marks }) => {
    for (const mark of isBlock ? marks : []) {
      report(`the mark "${mark.type.name}" on the block "${type.name}"`, 'Use an attribute of the block.');
    }
    return isBlock;
  });
}
