/**
 * An editor's undo puts deleted words back at one position. If others have worked there meanwhile,
 * the words may belong on both sides of theirs, or may be back already. The undo then makes copies
 * with new ids, which would double the words as soon as anybody brings back the originals. So the
 * copies are exchanged for the originals, which exist only once.
 */
import { sameValue } from '../../../model/index.js';
import type { TextRange } from './changes.js';
import { charOf, isAlike, joinRuns, withHidden, type Deleted, type Found } from './deleted-chars.js';
import { bunchOf, idAt, isMarker, offsetOf, sizeOf } from './rows.js';
import type { CharId, Piece, TextRow } from './rows.js';
import type { ShownText } from './shown-text.js';

/** An undo or a redo that has just been written. */
export interface Undo {
  /** The ids that it has made. */
  readonly copies: ReadonlySet<CharId>;
  /** The ids that it has brought back. */
  readonly revived: ReadonlySet<CharId>;
  /** Undefined unless the undone edits have deleted this character. */
  deletionOf(id: CharId): Deleted | undefined;
  isOwn(id: CharId): boolean;
}

export interface Exchange {
  /** The last one first. */
  readonly copies: readonly TextRange[];
  /** In the order of the text. Some may be visible already. */
  readonly originals: readonly Found[];
}

interface Char {
  readonly id: CharId;
  readonly row: TextRow;
  readonly position: number;
  /** Undefined if the character is deleted. */
  readonly piece: Piece | undefined;
}

/** Undefined if the copies must stay. It takes as long as the text is. */
export function exchangeFor(shown: ShownText, undo: Undo): Exchange | undefined {
  const chars = charsOf(shown);
  const copies = chars.filter(({ id, piece }) => piece !== undefined && undo.copies.has(id));
  const wanted = chars.flatMap((char) => {
    const deletion = undo.revived.has(char.id) ? undefined : undo.deletionOf(char.id);
    return deletion === undefined ? [] : { char, deletion };
  });
  const letters = copies.filter(({ piece }) => !isMarker(piece));
  const back = wanted.filter(({ char }) => char.piece !== undefined);
  const deletions = wanted.map(({ deletion }) => deletion);
  if (back.length === 0 && (letters.length === 0 || !haveOthersTyped(chars, deletions, undo))) {
    return undefined;
  }

  // The undone edits may also have deleted what they had typed themselves, which stays away.
  const blockCount = copies.length - letters.length;
  const whole = copiesOfAll(shown, copies, deletions);
  const hasBlocks = back.length === wanted.length || whole !== undefined
    || deletions.filter(({ piece }) => isMarker(piece)).length >= blockCount;
  if (letters.length === 0 && !hasBlocks) return undefined;
  let [next, blocksLeft] = [0, hasBlocks ? blockCount : 0];
  // Grouped by position, so that no revived run spans a block that others have begun within it.
  const originals: Found[][] = [];
  for (const { char: { id, position }, deletion } of wanted) {
    const [{ piece }, copy, here] = [deletion, letters[next], originals[position] ??= []];
    if (isMarker(piece)) {
      if (blocksLeft-- > 0) here.push(withHidden({ id, piece }, deletion));
    } else if (copy?.piece !== undefined && isAlike(piece, copy.piece)) {
      next++;
      here.push(withHidden({ id, piece: copy.piece, marks: copy.row.marks }, deletion));
    }
  }
  if (next < letters.length) return undefined;
  const ranges = rangesOf(whole ?? (hasBlocks ? copies : letters));
  return { copies: ranges.reverse(), originals: originals.flatMap(joinRuns) };
}

/**
 * Deleting everything leaves the first marker, so the undo has one more than was deleted. Returns
 * the copies to remove in that case. The first stays if it differs, because it may be an image.
 */
function copiesOfAll(
  shown: ShownText, copies: readonly Char[], deletions: readonly Deleted[],
): readonly Char[] | undefined {
  const [first, ...rest] = copies;
  if (first?.position !== 0 || !isMarker(first.piece) || rest.length !== deletions.length
    || !deletions.every(({ piece }, at) => isAlike(rest[at]?.piece, piece))) return undefined;
  const [kept] = shown.spans(copies.length, copies.length + 1);
  return sameValue(first.piece, kept?.piece) ? copies : rest;
}

/** Where nobody else has worked, the editor's own history knows best what an undo must give. */
function haveOthersTyped(
  chars: readonly Char[], deletions: readonly Deleted[], undo: Undo,
): boolean {
  const indexes = new Map<CharId | undefined, number>(chars.map(({ id }, at) => [id, at]));
  return [...new Set(deletions.map(({ sides }) => sides))].some(({ left, right }) =>
    chars.slice((indexes.get(left) ?? -1) + 1, indexes.get(right))
      .some(({ id, piece }) => piece !== undefined && !undo.isOwn(id) && !undo.revived.has(id)));
}

function charsOf(shown: ShownText): Char[] {
  const chars: Char[] = [];
  let position = 0;
  for (const row of shown.rows()) {
    const first = row.id.slice(shown.prefix.length);
    let offset = offsetOf(first);
    for (const part of row.parts) {
      for (let at = 0; at < sizeOf(part); at++) {
        const piece = typeof part === 'number' ? undefined : charOf(part, at);
        chars.push({ id: idAt(bunchOf(first), offset++), row, position, piece });
        if (piece !== undefined) position++;
      }
    }
  }
  return chars;
}

/** The ids of all characters between two positions, and of those among them that are visible. */
export function idsBetween(
  shown: ShownText, { from, to }: TextRange,
): { readonly all: CharId[]; readonly visible: CharId[] } {
  const chars = charsOf(shown).filter(({ position }) => from <= position && position <= to);
  const visible = chars.filter(({ piece, position }) => piece !== undefined && position < to);
  return { all: chars.map(({ id }) => id), visible: visible.map(({ id }) => id) };
}

function rangesOf(chars: readonly Char[]): TextRange[] {
  const ranges: { from: number; to: number }[] = [];
  for (const { position } of chars) {
    const last = ranges.at(-1);
    if (last?.to === position) last.to++;
    else ranges.push({ from: position, to: position + 1 });
  }
  return ranges;
}
