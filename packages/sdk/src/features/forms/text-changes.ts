/**
 * Typing a sentence makes dozens of updates, but to its author it is one change. Sent again without
 * the others, one of them would save half a sentence.
 */
import type { Value } from '../../protocol/index.js';
import { isEdit } from '../text/machine/edit.js';
import { passagesOf } from '../text/machine/passages.js';

interface Call {
  readonly name: string;
  readonly args: Value;
}

/** Identifies the text that a call edits. Returns undefined for a call of any other mutation. */
export const textEditedBy = ({ name, args }: Call): string | undefined =>
  (isEdit(args) ? JSON.stringify([name, args.text]) : undefined);

/** Returns what these edits of one text have typed, with each passage on a line of its own. */
export function wordsIn(edits: readonly Call[]): string {
  // With different outcomes, the words of one passage would be split up.
  const alike = edits.map(({ name, args }) =>
    ({ name, args, outcome: { kind: 'unknown' } as const, obstacles: [], dismiss: () => undefined }));
  return passagesOf(alike).map(({ text }) => text).filter((text) => text !== '').join('\n');
}
