/**
 * Checks each committed edit of the rich text (clients/block-typist.ts). A second implementation of
 * the merge would repeat its mistakes, so this compares the characters before and after the edit
 * with what any merge must preserve, whatever others have done since the author saw the text.
 */
import type { TextEdit } from '@oxbow/sdk/text';
import type { Drop, Insert, Replace } from '../../../../packages/sdk/src/features/text/machine/edit.js';
import type { BlockMarker } from '../../../../packages/sdk/src/features/text/machine/rows.js';
import { FIRST_BLOCKS, RICH_TEXT } from '../clients/app.js';
import { canonical, rowsAfter, Violation, type Truth } from './checkers.js';
import { applyEdit, charsFrom, charsIn, type Char } from './text.js';

interface Step {
  readonly before: readonly Char[];
  readonly after: readonly Char[];
  must(holds: boolean, promise: string): void;
}

const indexIn = (chars: readonly Char[], id: string | null | undefined): number => chars.findIndex((char) => char.id === id);
const markerIn = (chars: readonly Char[], id: string | undefined): BlockMarker | undefined => chars[indexIn(chars, id)]?.marker;
const isLetter = ({ text, marker }: Char): boolean => text !== '' && marker === undefined;
const lettersOf = (chars: readonly Char[]): string => chars.filter(isLetter).map(({ id, text }) => id + text).sort().join();

/** The id of the last marker in front of a character. */
const blockOf = (chars: readonly Char[], id: string): string | undefined =>
  chars.slice(0, indexIn(chars, id)).findLast(({ marker }) => marker !== undefined)?.id;

const keepsWordsInBlocks = ({ before, after }: Step): boolean =>
  after.filter(isLetter).every(({ id }) => blockOf(before, id) === blockOf(after, id));

export function checkBlocks(truth: Truth, space: string): void {
  const charsAt = (csn: number): Char[] =>
    charsIn(rowsAfter(truth.entries.slice(0, csn)), RICH_TEXT, space) ?? charsFrom('0/000', FIRST_BLOCKS);
  for (const { csn, body, effects } of truth.present) {
    // An edit that was not applied may still write rows of the server, as in `.overtaken`.
    if (body?.name !== 'write' || effects.every(({ table }) => table.startsWith('.'))) continue;
    // reason: the mutation has accepted these arguments.
    const edit = body.args as unknown as TextEdit;
    if (edit.text !== RICH_TEXT) continue;
    const [before, after] = [charsAt(csn - 1), charsAt(csn)];
    const must = (holds: boolean, promise: string): void => {
      if (!holds) throw new Violation(promise, `${space} at ${csn}: ${canonical(edit.ops)}\n${canonical(before)}\n${canonical(after)}`);
    };
    checkEdit({ before, after, must }, edit);
  }
}

function checkEdit(step: Step, edit: TextEdit): void {
  const { before, after, must } = step;
  const meant = [...before];
  applyEdit(meant, edit);
  must(lettersOf(after) === lettersOf(meant), 'an edit of blocks neither loses nor doubles words');
  const old = new Set(before.map(({ id }) => id));
  must(after.flatMap(({ id }) => (old.has(id) ? id : [])).join() === [...old].join(), 'characters keep their order');
  must(after.every(({ marker }) => !marker || marker.keep < marker.block.length), 'a marker opens its own block');

  const [first, op] = [edit.ops[0], edit.ops.at(-1)];
  if (first && 'add' in first && op && 'drop' in op && op.isWhole) return checkReplacement(step, first);
  if (op !== undefined && 'drop' in op && op.isWhole) return checkRemoval(step, op);
  // Only the restore of a version has several operations, apart from these two.
  if (op === undefined || edit.ops.length > 1) return;
  if ('add' in op) checkInsert(step, op);
  else if ('set' in op) checkChange(step, op);
  else if ('drop' in op) checkJoin(step, op);
}

function checkRemoval(step: Step, { id }: Drop): void {
  const { after, must } = step;
  must(keepsWordsInBlocks(step), 'words of others in a deleted block keep their block');
  const hasWords = after.some((char) => isLetter(char) && blockOf(after, char.id) === id);
  must(hasWords || markerIn(after, id) === undefined, 'a deleted block without words is gone');
}

function checkReplacement(step: Step, op: Insert): void {
  const { before, after, must } = step;
  const others = before.filter(({ id, marker }) => marker !== undefined && id !== op.block);
  must([op, ...others].every(({ id }) => markerIn(after, id)), 'everybody keeps the block that they put on an empty line');
  if (markerIn(before, op.block) && (op.before === null || markerIn(before, op.before))) {
    must(keepsWordsInBlocks(step), 'a new block takes no words from the block before it');
  }
}

function checkInsert(step: Step, op: Insert): void {
  const { before, after, must } = step;
  const [left, at] = [indexIn(after, op.after), indexIn(after, op.id)];
  if (typeof op.add === 'string') {
    // Words at the start of a block go behind the lines that others have typed there.
    const isAtStart = after[at - 1]?.marker !== undefined && left < at && at < indexIn(after, op.before);
    return must(at === left + 1 || isAtStart, 'words stand where they were typed');
  }
  const right = op.right === undefined ? Infinity : indexIn(after, op.right);
  must(after[at]?.marker !== undefined && left < at && (at < right || at === left + 1), 'a block begins where it was added');
  if (op.before === null || markerIn(before, op.before) !== undefined) {
    must(keepsWordsInBlocks(step), 'a new block takes no words from the block before it');
  }
}

function checkJoin({ before, after, must }: Step, { id, block, was }: Drop): void {
  const isAsSeen = blockOf(before, id) === block && canonical(markerIn(before, id)) === canonical(was);
  if (isAsSeen) must(markerIn(after, id) === undefined, 'two blocks that nobody has changed are joined');
}

function checkChange(step: Step, op: Replace): void {
  const { before, after, must } = step;
  must(keepsWordsInBlocks(step), 'a change of a block moves no words');
  // The change is meant for the block's words, so it follows them if they have another marker now.
  // A restore may have lost the first of them.
  const isAhead = op.before !== undefined && indexIn(before, op.before) >= 0
    && indexIn(before, blockOf(before, op.before)) > indexIn(before, op.id);
  const id = isAhead ? blockOf(before, op.before) : op.id;
  const [was, set, found, merged] = [op.was, op.set, markerIn(before, id), markerIn(after, id)]
    .map((atom) => (atom && 'block' in atom ? atom.block.at(-1) : undefined));
  if (!was || !set || !found) return;
  const promise = 'a change of a block sets what its author has changed, and nothing else';
  must(merged?.type === (set.type === was.type ? found : set).type, promise);
  for (const name of Object.keys({ ...was.attrs, ...set.attrs, ...found.attrs })) {
    const source = set.attrs?.[name] === was.attrs?.[name] ? found : set;
    must(merged?.attrs?.[name] === source.attrs?.[name], promise);
  }
}
