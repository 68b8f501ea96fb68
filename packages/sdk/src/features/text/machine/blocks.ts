/**
 * How edits of blocks merge. A marker describes its block and all ancestors, so one marker holds
 * what several people may change: the tick of a task, and whether that task is the first of its
 * list. If operations only put and replaced markers, these changes would overwrite each other, and
 * a new block would cut off the words that somebody has just added to the block before it.
 *
 * A marker *continues* the first `keep` nodes of its path, and *opens* the others, which are drawn
 * in brackets. An editor reads the attributes of a node from its *opener*.
 *
 *                   path                       keep       after b is deleted
 *     - Shop     a  [list item p]              0          [list item p]              0
 *       - milk   b  list item [list item p]    2          remains, heir { c, keep: 3 }
 *       - eggs   c  list item list [item p]    3          list item [list item p]    2
 *     - Cook     d  list [item p]              1          list [item p]              1
 *
 * When b is deleted, its *heir* c takes over the opening of the inner list. The row of b keeps its
 * *remains*, so that an undo or the words of another person can bring b back, and reset c to 3.
 *
 * These invariants hold after each operation (test/features/text/checked-rows.ts):
 *
 * 1. No row leaves the chain or changes its place in it.
 * 2. A marker, or its remains, has a row of its own, without marks.
 * 3. A marker opens at least its own block: `keep < block.length`.
 * 4. Remains have no attributes. Their row shows a marker only for words in a deleted cell.
 * 5. An heir comes later in the text, and has continued a node that the deleted marker opened.
 *
 * The markers need not fit a schema or each other, because prosemirror/build.ts mends that. Every
 * field of an operation is a permanent format, so add one only if content is lost or doubled.
 */
import { sameValue } from '../../../model/index.js';
import { invariant } from '../../../protocol/index.js';
import type { Drop, Insert, Line, Replace, Revive } from './edit.js';
import { mergeContent } from './inline-content.js';
import {
  HEAD, isMarker, ROWS_AHEAD_MAX, rowsBehind, rowsUpTo, shownIn, withContent,
} from './rows.js';
import type {
  Atom, BlockMarker, CharId, NodeSpec, Part, Piece, Remains, TextRow, TextRows,
} from './rows.js';

/** A marker in its row, and the row before that. */
interface Found {
  readonly left: TextRow;
  readonly row: TextRow;
  readonly marker: BlockMarker;
}

/** The row behind which a new block goes, and the next marker if the two belong to one node. */
interface Spot {
  readonly left: TextRow;
  readonly sibling?: Found;
}

/** What lies between the place where an author has added a block and that author's next block. */
interface Ahead {
  /** The marker in front of which the new block could go. */
  readonly next: Found | undefined;
  /** The last row that the search has passed. */
  readonly end: TextRow;
  /** True if the search got to the row of the author's next block. */
  readonly isReached: boolean;
  /** The row in front of the author's next block, if nothing visible is left of that. */
  readonly gap: TextRow | undefined;
  /** The key of the later sibling, or of its heir if it was deleted. */
  readonly sibling: string;
}

type BlockInsert = Insert & { readonly add: BlockMarker };

/** The row behind which an insert goes, and what it adds there. */
interface Placed {
  readonly left: TextRow;
  readonly add: Piece;
}

/**
 * A merge may take a marker's `keep` from one author and its path from another. If the marker then
 * continued more nodes than it has, no editor could name it in a valid operation.
 */
export function withValidKeep<P extends Part>(part: P): P | BlockMarker {
  return isMarker(part) && part.keep >= part.block.length
    ? { block: part.block, keep: part.block.length - 1 } : part;
}

/** A marker that is shown again, or deleted anew, starts its count of `drops` afresh. */
const put = (rows: TextRows, { drops: _, ...row }: TextRow): void =>
  rows.put({ ...row, parts: row.parts.map(withValidKeep) });

/** `start` is the row that ends with `op.after`. */
export function place(rows: TextRows, start: TextRow, op: Insert): Placed {
  const { add, after, before, line } = op;
  // An edit that was made before 0.5 does not name the block of its words.
  const block = op.block ?? (start.remains?.isReplaced && !isMarker(add) ? after : null);
  let left = isMarker(add) ? start : markerOf(rows, start, before);
  if (block !== null && shownIn(left) === 0) {
    reopenBlock(rows, block, start);
    left = rows.get(start.id.slice(rows.prefix.length)) ?? start;
  }
  if (!isMarker(add)) return { left, add };
  if (block !== null) return { left: endOfLine(rows, left, add, before), add };
  if (before !== undefined) return placeBlock(rows, start, add, op);
  if (line !== undefined) return { left: start, add: splitOffLine(rows, add, line, after) };
  return { left: endOfFirstHalf(rows, start, op.right), add };
}

/**
 * What others have typed at the place of a split stays in the first half. Otherwise, if two people
 * split there, those words would end up between the two halves, in a block of their own.
 */
function endOfFirstHalf(rows: TextRows, start: TextRow, right: CharId | undefined): TextRow {
  let end = start;
  for (const row of rowsUpTo(rows, start, right) ?? []) {
    if (isMarker(row.parts[0]) || row.remains !== undefined) break;
    if (shownIn(row) > 0) end = row;
  }
  return end;
}

/**
 * The last row of all that others have written on the empty line `start`, or in its place. The new
 * block `add` goes behind it, so that it does not separate a heading from its sentences.
 */
function endOfLine(
  rows: TextRows, start: TextRow, add: BlockMarker, before: Insert['before'],
): TextRow {
  const line = start.remains?.marker ?? start.parts[0];
  const depth = isMarker(line) ? line.block.length : Infinity;
  let keep = Math.min(add.keep, depth);
  let end = start;
  for (const row of rowsBehind(rows, start)) {
    const [marker] = row.parts;
    // The first block in the place of the line has taken over its openings.
    const isOutside = isMarker(marker) && marker.keep < keep && shownIn(end) > 0;
    if (isOutside || row.id === rows.prefix + before) break;
    if (shownIn(row) === 0) continue;
    // A new item stays with the list above the line, unless words on the line part the two anyway.
    if (end === start && !isMarker(marker)) keep = Math.min(keep, depth - 1);
    end = row;
  }
  return end;
}

/** Places a block that its author has put between two blocks. */
function placeBlock(rows: TextRows, start: TextRow, add: BlockMarker, op: Insert): Placed {
  const { before, was } = op;
  const seen = typeof before === 'string' ? rows.get(before) : undefined;
  // Others have joined the next block to the one before, but the author has cut their node there.
  if (was && seen && !seen.remains && sameValue(seen.parts, [1])) {
    put(rows, { ...seen, parts: [was] });
  }
  const from = start.remains?.isReplaced ? endOfLine(rows, start, add, before) : start;
  const spot = findSpot(rows, from, { ...op, add }, seen?.parts[0]);
  return shareAncestors(rows, spot, add, op);
}

/**
 * A new block goes behind all that others have added to the nodes which it closes. `known` is what
 * the operation has found in the row of the author's next marker.
 */
function findSpot(rows: TextRows, start: TextRow, op: BlockInsert, known?: Part): Spot {
  const { add, shares = 0 } = op;
  const isFirstChild = shares > add.keep;
  const { next, end, isReached, gap, sibling } = lookAhead(rows, start, op, known);
  invariant(isReached || gap === undefined, 'a gap lies in front of a block that was reached');
  // A first child has no earlier siblings to go behind, so without its next block it only passes
  // the words that it would otherwise cut off.
  if (isFirstChild && !isReached) return { left: endOfWords(rows, start) };
  if (next === undefined) {
    const isAtEnd = end.next === null && !isFirstChild;
    return { left: gap ?? (isAtEnd ? end : start) };
  }

  // Behind a deleted sibling, the next marker may begin another cell or list.
  const isOpener = isFirstChild && isMarker(known) && known.keep > shares;
  const isRelated = isReached
    && (next.row.id === sibling || next.marker.keep >= shares || isOpener);
  return { left: gap ?? next.left, ...(isRelated && { sibling: next }) };
}

/** The last visible row of the block in which `start` lies, or `start` if none follows it. */
function endOfWords(rows: TextRows, start: TextRow): TextRow {
  let end = start;
  for (const row of rowsBehind(rows, start)) {
    if (isMarker(row.parts[0])) break;
    if (shownIn(row) > 0) end = row;
  }
  return end;
}

/** Walks from `start` to the first marker that the new block must not pass. */
function lookAhead(rows: TextRows, start: TextRow, op: BlockInsert, known?: Part): Ahead {
  const { add, after, before, shares = 0, was } = op;
  const isFirstChild = shares > add.keep;
  // The author saw an empty text, so all that is there now stays in front.
  const isLast = after === null && before === null;
  // Blocks that have taken over an opening from the author's next block belong to that one.
  const lent = isMarker(known) && was && known.keep > was.keep ? was.keep : 0;
  let next: Found | undefined;
  let left = start;
  let isReached = false;
  let gap: TextRow | undefined;
  let sibling = rows.prefix + before;
  for (const row of rowsBehind(rows, start)) {
    const [marker] = row.parts;
    if (row.id === rows.prefix + before) {
      isReached = true;
      gap = left;
    }
    if (!isMarker(marker) && shownIn(row) > 0) gap = undefined;
    const heir = row.id === sibling && !isMarker(marker) ? row.remains?.heir : undefined;
    if (heir !== undefined && heir.keep >= shares) sibling = rows.prefix + heir.id;
    if (isMarker(marker) && !isLast) {
      const isSibling = marker.keep <= Math.max(add.keep, shares, lent);
      if (isSibling || (isReached && !isFirstChild)) next = { left, row, marker };
      if (isReached || (isSibling && !isFirstChild)) break;
    }
    left = row;
  }
  return { next, end: left, isReached, gap, sibling };
}

/**
 * Gives a new block the ancestors that it shares with its next sibling, as those are now. If it has
 * become the first child of one, it takes over the opening from the sibling.
 */
function shareAncestors(rows: TextRows, spot: Spot, add: BlockMarker, op: Insert): Placed {
  const { left, sibling } = spot;
  if (sibling === undefined) return { left, add };
  const { row, marker } = sibling;
  const { shares = 0, was } = op;
  // A nested list that others have moved outwards is not the list of the new block.
  const isOutdented = marker.keep < shares
    && Math.max(marker.block.length, add.block.length) < (was?.block.length ?? 0);
  // Others may have given the list of the author's next item another type.
  const isSameList = row.id === rows.prefix + op.before && isRetyped(add, marker);
  if (isOutdented || (sharedTypes(add, marker) < shares && !isSameList)) return { left, add };
  if (marker.keep < shares) put(rows, { ...row, parts: [{ ...marker, keep: shares }] });
  const block = [...marker.block.slice(0, shares), ...add.block.slice(shares)];
  return Math.min(marker.keep, add.keep) < shares
    ? { left: sibling.left, add: { ...marker, block } } : { left, add: { ...add, block } };
}

/**
 * Deletes a block whose author has deleted all the words that they saw in it. If others have typed
 * there, their words keep a block of their own instead of running into the block before.
 */
export function dropBlock(rows: TextRows, row: TextRow, op: Drop): void {
  const { instead, was } = op;
  // If others have replaced the only line of a deleted cell, their blocks must not keep that cell.
  const line = instead && row.remains?.isReplaced && takeOpeningBack(rows, row, row.remains.marker);
  const now = line ?? row.parts[0];
  if (!isMarker(now)) return;
  // An edit that was made before 0.6 has turned the same empty line into a block of its own.
  if (isMarker(was) && isRemade(was, now)) return;
  let nextId: CharId | undefined;
  let [hasWords, isOwn] = [false, true];
  for (const one of rowsBehind(rows, row)) {
    const [marker] = one.parts;
    isOwn &&= !isMarker(marker);
    hasWords ||= isOwn && shownIn(one) > 0;
    if (line && isMarker(marker) && marker.keep >= line.block.length - 1) continue;
    // What is left of another deleted cell must not become a cell by inheriting from this one.
    if (isMarker(marker) && !(instead && one.remains && marker.keep === marker.block.length - 1)) {
      nextId = one.id.slice(rows.prefix.length);
      break;
    }
  }
  if (hasWords && instead === undefined) return;
  const { continues = 0, opener } = op;
  const gone = { ...now, keep: Math.max(now.keep, keepBehind(rows, opener, row, continues)) };
  const next = nextId === undefined ? undefined : rows.get(nextId);
  const heir = next && handOnOpening(rows, gone, next);
  const { block, keep } = instead ?? gone;
  const marker = { block: block.map(({ type }) => ({ type })), keep };
  const remains = {
    marker, isInPlace: instead === undefined, ...(heir && { heir }),
    ...(instead && { keep: gone.keep }), ...(was && { isReplaced: true as const }),
  };
  put(rows, { ...row, parts: [hasWords ? marker : 1], remains });
}

/**
 * The author joins the block in `row` to the one before. If others have put a block between the
 * two, the words stay where they are, rather than run into a stranger's sentence or a ticked task.
 * They also stay if others have changed a type or an attribute that the join would delete.
 */
export function isJoinBlocked(rows: TextRows, row: TextRow, op: Drop): boolean {
  const { id, block, front, was, after } = op;
  const [now] = row.parts;
  const end = after === undefined ? undefined : rows.last(after);
  if (end && isMarker(now)) {
    const isWrapped = isMarker(was) && was.block.length === 1 && now.block.length > 1;
    if (isWrapped || markerOf(rows, end, id) !== end) return true;
  }
  if (was && isMarker(now) && haveSameTypes(was.block.slice(0, -1), now.block.slice(0, -1))) {
    const opened = Math.max(was.keep, now.keep);
    if (!sameValue(was.block.slice(opened), now.block.slice(opened))) return true;
  }
  const seen = block === undefined ? undefined : rows.get(front ?? block);
  if (seen === undefined || block === undefined) return false;
  const [between] = markerOf(rows, seen, id).parts;
  return isMarker(between) && [seen, rows.get(block), row].every((one) => {
    const [marker] = one?.parts ?? [];
    return !isMarker(marker) || !sameValue(marker.block, between.block);
  });
}

/** Lets the marker in `row` open those nodes of `gone` that it continues. */
function handOnOpening(rows: TextRows, gone: BlockMarker, row: TextRow): Remains['heir'] {
  const [marker] = row.parts;
  if (!isMarker(marker)) return undefined;
  const shared = Math.min(marker.keep, sharedTypes(gone, marker));
  if (shared <= gone.keep) return undefined;
  const block = [...gone.block.slice(0, shared), ...marker.block.slice(shared)];
  put(rows, { ...row, parts: [{ block, keep: gone.keep }] });
  return { id: row.id.slice(rows.prefix.length), keep: shared };
}

/** Puts a marker back into the row of a deleted block, and takes the opening back from its heir. */
export function reviveBlock(
  rows: TextRows, row: TextRow, seen: BlockMarker, op: Revive,
): void {
  const { before, heir } = op;
  const opener = takeOpeningBack(rows, row, seen, before);
  // What others have changed in the nodes that the heir has opened stays with those nodes.
  const lent = opener === seen ? 0 : row.remains?.heir?.keep ?? 0;
  // If the block has survived because others typed in it, it keeps the attributes that they set.
  const [now] = row.parts;
  const bare = row.remains?.marker.block.at(-1);
  const stayed = isMarker(now) ? now.block.at(-1) : undefined;
  const nodes = seen.block.map((node, depth) => {
    if (depth < lent) return withRetyping(node, heir?.block[depth], opener.block[depth]);
    return depth === seen.block.length - 1 ? withChange(node, bare, stayed) : node;
  });
  const marker = { block: nodes, keep: keepBehind(rows, op.opener, row, seen.keep) };
  // Others may have made the block open more nodes than its author knew.
  const block = [...opener.block.slice(0, marker.keep), ...marker.block.slice(marker.keep)];
  const revived = opener.keep < marker.keep ? { block, keep: opener.keep } : marker;
  put(rows, withContent(row, [revived], undefined));
}

/**
 * Returns `marker` with the nodes that the next block has opened in its stead. If several blocks
 * were deleted, the opening has passed through all of them, also through those that have stayed for
 * the words of others. `before` is the next marker that the author saw.
 */
function takeOpeningBack(
  rows: TextRows, row: TextRow, marker: BlockMarker, before?: CharId,
): BlockMarker {
  let heir = row.remains?.heir;
  for (const one of rowsBehind(rows, row)) {
    if (heir === undefined) break;
    const { id } = heir;
    const [next] = one.parts;
    const isHeir = one.id === rows.prefix + id;
    // A new first child has taken the opening from the heir, as far as that continues its nodes.
    const [named] = rows.get(id)?.parts ?? [];
    const keep = isHeir ? heir.keep : Math.min(heir.keep, isMarker(named) ? named.keep : 0);
    const isUnseen = one.remains !== undefined && (!isHeir || id !== before);
    const hasOpening = isMarker(next) && next.keep < keep
      && [marker, row.remains?.marker ?? marker].some((own) => sharedTypes(own, next) >= keep);
    if (!isMarker(next) || (isUnseen && !hasOpening)) {
      const later = one.remains?.heir;
      if (isHeir) heir = later && { id: later.id, keep: Math.min(later.keep, keep) };
      continue;
    }
    if (!hasOpening) break;
    put(rows, { ...one, parts: [{ ...next, keep }] });
    const block = [...next.block.slice(0, keep), ...marker.block.slice(keep)];
    return { block, keep: Math.min(marker.keep, next.keep) };
  }
  return marker;
}

/**
 * Words have arrived in the row `place` for the block with this marker. If that was deleted, they
 * get a new one, unless another block begins in front of them.
 */
export function reopenBlock(rows: TextRows, id: CharId, place: TextRow | undefined): void {
  const row = rows.get(id);
  if (row?.remains === undefined || !sameValue(row.parts, [1])) return;
  if (markerOf(rows, row, place?.id.slice(rows.prefix.length)) !== row) return;
  const { marker, isInPlace } = row.remains;
  if (!isInPlace) return put(rows, { ...row, parts: [marker] });
  put(rows, withContent(row, [takeOpeningBack(rows, row, marker)], undefined));
}

/**
 * The row of the marker that now begins the block of the character `first`. For the author that was
 * `start`, but others may have typed whole lines in front of the character.
 */
const markerOf = (rows: TextRows, start: TextRow, first: CharId | null | undefined): TextRow =>
  rowsUpTo(rows, start, first)?.findLast(({ parts }) => isMarker(parts[0])) ?? start;

/**
 * The author has typed a line at the start of a block, and ends it with the marker `add`. The old
 * marker now begins the new line, so what others have done to it moves to `add`, which is returned.
 */
function splitOffLine(
  rows: TextRows, add: BlockMarker, line: Line, after: CharId | null,
): BlockMarker {
  const { id, was } = line;
  const named = rows.get(id);
  const row = named && markerOf(rows, named, after);
  const now = row?.parts[0];
  // Others have joined the block's old words to the block before, but did not mean the new line.
  if (row && !row.remains && sameValue(row.parts, [1])) put(rows, { ...row, parts: [was] });
  if (row === undefined || !isMarker(now) || sameValue(now, was)) return add;
  // Whoever has seen the line's words in this block has meant them, too.
  const seen = row.changedFor === undefined ? undefined : rows.last(row.changedFor);
  const last = after === null ? undefined : rows.last(after);
  const words = [...rowsUpTo(rows, row, after) ?? [], last];
  if (seen !== undefined && words.some((one) => one?.id === seen.id)) return add;
  const [first, rest] = divide(was, now, was, add);
  if (!sameValue(first, now)) put(rows, { ...row, parts: [first] });
  return rest;
}

/** The line's end in `row` is being deleted, so what has moved there returns to the line. */
export function joinLine(rows: TextRows, row: TextRow, { id, was }: Line): void {
  const first = rows.get(id);
  const [now, line] = [row.parts[0], first?.parts[0]];
  if (first === undefined || !isMarker(now) || !isMarker(line) || sameValue(was, now)) return;
  if (line.block.at(-1)?.type !== was.block.at(-1)?.type) return;
  const { block } = mergeMarkers(was, now, line);
  put(rows, { ...first, parts: [{ block, keep: Math.min(line.keep, block.length - 1) }] });
}

/** Applies the change of a marker or of an inline node, which is in `row`. */
export function replaceAtom(rows: TextRows, row: TextRow, op: Replace): void {
  const [now] = row.parts;
  if (typeof now !== 'object') {
    if (op.isRepair) return;
    // The block's words may live on behind a line that was typed in front of them and deleted.
    const heir = markerOf(rows, row, op.before);
    if (heir !== row && op.was !== undefined) replaceAtom(rows, heir, op);
    else if (row.remains?.isReplaced) changeReplaced(rows, row, row.remains, op);
    return;
  }
  const { was = now } = op;
  if (op.isRepair && !sameValue(was, now)) return;
  const set = isMarker(op.set)
    ? { ...op.set, keep: keepBehind(rows, op.opener, row, op.set.keep) } : op.set;
  updateOpeners(rows, row, isMarker(now) ? atPresentDepth(op, now) : op);
  const later = markerOf(rows, row, op.before);
  const [other] = later.parts;
  if (later !== row && isMarker(was) && isMarker(set) && isMarker(now) && isMarker(other)) {
    const [line, rest] = divide(was, set, now, other);
    // If the author has changed the block for words that are still here, those are no new line.
    const isOld = sameValue(was, now) && row.changedFor !== undefined
      && rowsUpTo(rows, row, row.changedFor)?.every(({ parts }) => !isMarker(parts[0]));
    put(rows, { ...row, parts: [isOld ? set : line] });
    return put(rows, { ...later, parts: [rest] });
  }
  const atom = mergeAtoms(was, set, now);
  // An author who has not seen the last change says nothing about the words for which it was meant.
  const changedFor = sameValue(was, now) ? op.before : row.changedFor;
  const changed = withContent(row, [atom], isMarker(atom) ? undefined : row.marks);
  const { remains } = row;
  put(rows, { ...changed, ...(changedFor && { changedFor }), ...(remains && { remains }) });
}

/**
 * The author has changed an empty line that others have replaced. An edit that was made before 0.6
 * adds an image that way, so the line comes back for it. A change of the cell around it goes to
 * the heir.
 */
function changeReplaced(rows: TextRows, row: TextRow, remains: Remains, op: Replace): void {
  const { set, was = remains.marker } = op;
  if (!isMarker(set) || !isMarker(was)) return;
  // If the author saw words here, others have joined them to the block before, and that join holds.
  if (op.before === undefined && isRemade(was, set)) reopenBlock(rows, op.id, row);
  const id = haveSameTypes(was.block, set.block) ? remains.heir?.id : op.id;
  const target = id === undefined ? undefined : rows.get(id);
  if (target && isMarker(target.parts[0])) replaceAtom(rows, target, { ...op, was });
}

/** True if a block has got another type, or further ancestors. */
const isRemade = ({ block: was }: BlockMarker, { block: is }: BlockMarker): boolean =>
  was.at(-1)?.type !== is.at(-1)?.type || is.length > was.length;

/**
 * The author lets the block in `target` continue `keep` nodes, and saw the marker `opener` open the
 * innermost of them. If others have deleted all earlier blocks of such a node, the block must open
 * it, or else its cells would join another row. Returns how many nodes it can continue.
 */
function keepBehind(
  rows: TextRows, opener: CharId | undefined, target: TextRow, keep: number,
): number {
  let [id, alive] = [opener, keep];
  let gone: Remains | undefined;
  for (let count = 0; id !== undefined && count < ROWS_AHEAD_MAX; count++) {
    const row = rows.get(id);
    if (row?.id === target.id) break;
    const [marker] = row?.parts ?? [];
    if (row?.remains !== undefined && !(isMarker(marker) && marker.keep < alive)) {
      gone = row.remains;
      [id, alive] = [gone.heir?.id, Math.min(alive, gone.heir?.keep ?? 0)];
      continue;
    }
    if (!row || !gone?.heir || !isMarker(marker) || !rowsUpTo(rows, target, id)) return alive;
    // The opening has passed to a later block.
    put(rows, { ...row, parts: [{ ...marker, keep: Math.max(marker.keep, gone.heir.keep) }] });
    break;
  }
  return gone === undefined ? keep : Math.min(keep, gone.keep ?? gone.marker.keep);
}

/**
 * A block has been split into a new `line` and the `rest`, which has its old words. The change from
 * `was` to `set` is meant for those words, so the line gets it only in the nodes that both share.
 */
function divide(
  was: BlockMarker, set: BlockMarker, line: BlockMarker, rest: BlockMarker,
): [line: BlockMarker, rest: BlockMarker] {
  const isMoved = !haveSameTypes(was.block.slice(0, -1), set.block.slice(0, -1));
  // Counted from the end, the nodes that only the rest has.
  const own = isMoved ? -1 : Math.min(rest.keep - was.block.length, -1);
  const outer = { block: [...set.block.slice(0, own), ...was.block.slice(own)], keep: set.keep };
  // If the block was moved into other ancestors, both parts go there side by side.
  const keep = isMoved ? Math.max(rest.keep + set.block.length - was.block.length, 0) : was.keep;
  const inner = { block: set.block, keep: Math.min(keep, set.block.length - 1) };
  return [mergeMarkers(was, outer, line), mergeMarkers(was, inner, rest)];
}

/** Restates a change of attributes for a block that others have indented or outdented. */
function atPresentDepth(op: Replace, now: BlockMarker): Replace {
  const { was, set } = op;
  if (!isMarker(was) || !isMarker(set) || !haveSameTypes(was.block, set.block)) return op;
  const shift = now.block.length - was.block.length;
  if (shift === 0) return op;
  return { ...op, was: { ...now, keep: was.keep + shift }, set: mergeMarkers(was, set, now) };
}

/**
 * The author has changed attributes of nodes that the marker in `target` opened. If others have put
 * blocks in front of it meanwhile, one of those opens the nodes now, and must get the change.
 */
function updateOpeners(rows: TextRows, target: TextRow, op: Replace): void {
  const { id, was, set, after } = op;
  const [now] = target.parts;
  if (!isMarker(was) || !isMarker(set) || !isMarker(now) || now.keep <= was.keep) return;
  const start = typeof after === 'string' ? rows.last(after) : rows.get(HEAD);
  const between = start && [start, ...rowsUpTo(rows, start, id) ?? []];
  let shared = isRetyped(was, set) ? now.keep : Math.min(now.keep, sharedTypes(was, set));
  for (const row of between?.reverse() ?? []) {
    const [marker] = row.parts;
    if (!isMarker(marker)) continue;
    const block = marker.block.map((node, depth) => (was.keep <= depth && depth < shared
      ? withRetyping(node, was.block[depth], set.block[depth]) : node));
    if (!sameValue(block, marker.block)) put(rows, { ...row, parts: [{ ...marker, block }] });
    shared = Math.min(shared, marker.keep);
  }
}

/**
 * A three-way merge: the author has changed `was` into `set`, and others have changed it into
 * `now`. The ancestors, the block's own type and each attribute merge separately. If both sides
 * have changed the same one, the author wins.
 */
export function mergeAtoms(was: Atom, set: Atom, now: Atom): Atom {
  if (sameValue(was, now)) return set;
  if (sameValue(was, set)) return now;
  if (!isMarker(was) && !isMarker(set) && !isMarker(now)) {
    const content = mergeContent(was.inline.content, set.inline.content, now.inline.content);
    const { type, attrs } = mergeNodes(was.inline, set.inline, now.inline);
    return { inline: { type, ...(attrs && { attrs }), ...(content !== undefined && { content }) } };
  }
  return isMarker(was) && isMarker(set) && isMarker(now) ? mergeMarkers(was, set, now) : set;
}

function mergeMarkers(was: BlockMarker, set: BlockMarker, now: BlockMarker): BlockMarker {
  const [base = [], mine = [], theirs = []] =
    [was, set, now].map(({ block }) => block.slice(0, -1));
  // Giving a list another type moves no block, so it leaves the place that others have chosen.
  const isMovedByMe = !haveSameTypes(base, mine) && !isRetyped(was, set);
  const isMovedByThem = !haveSameTypes(base, theirs) && !isRetyped(was, now);
  const ancestors = isMovedByMe
    ? mine.map((node, depth) => {
      const old = counterpart(mine, depth, base);
      const other = theirs[counterpart(base, old, theirs)];
      return other === undefined ? node : mergeNodes(base[old] ?? node, node, other);
    })
    : theirs.map((node, depth) => {
      const old = isMovedByThem ? counterpart(theirs, depth, base) : depth;
      return withRetyping(node, base[old], mine[old]);
    });
  const { keep } = isMovedByMe || (!isMovedByThem && set.keep !== was.keep) ? set : now;
  const [old, own, other] = [was.block.at(-1), set.block.at(-1), now.block.at(-1)];
  return old && own && other ? { block: [...ancestors, mergeNodes(old, own, other)], keep } : set;
}

/** True if the block is where it was, but an ancestor has another type, as in a numbered list. */
const isRetyped = (was: BlockMarker, is: BlockMarker): boolean => was.keep === is.keep
  && was.block.length === is.block.length && sharedTypes(was, is) < was.block.length - 1;

/** If only one side has changed the type, the attributes still merge. Editors skip the odd ones. */
function mergeNodes(was: NodeSpec, set: NodeSpec, now: NodeSpec): NodeSpec {
  if (set.type !== was.type && now.type !== was.type && set.type !== now.type) return set;
  const attrs = Object.keys({ ...now.attrs, ...set.attrs }).flatMap((name) => {
    const { attrs: from = {} } = sameValue(was.attrs?.[name], set.attrs?.[name]) ? now : set;
    const value = Object.hasOwn(from, name) ? from[name] : undefined;
    return value === undefined ? [] : [[name, value] as const];
  });
  const { type } = set.type === was.type ? now : set;
  return { type, ...(attrs.length > 0 && { attrs: Object.fromEntries(attrs) }) };
}

/** Gives the node those attributes that differ between `was` and `set`, if it has their type. */
const withChange = (node: NodeSpec, was?: NodeSpec, set?: NodeSpec): NodeSpec =>
  (was?.type === node.type && set?.type === node.type ? mergeNodes(was, set, node) : node);

/** The same, but the node also takes a new type of `set`. */
const withRetyping = (node: NodeSpec, was?: NodeSpec, set?: NodeSpec): NodeSpec =>
  (was && set && was.type !== set.type ? mergeNodes(was, set, node) : withChange(node, was, set));

/**
 * The index in `other` of the node that `path` has at `depth`, or -1. Paths are matched from the
 * inside first, because a task that is indented stays the same task.
 */
function counterpart(path: readonly NodeSpec[], depth: number, other: readonly NodeSpec[]): number {
  const most = Math.min(path.length, other.length);
  let inner = 0;
  while (inner < most && path.at(-1 - inner)?.type === other.at(-1 - inner)?.type) inner++;
  if (depth >= path.length - inner) return depth + other.length - path.length;
  const isOuter = depth < most - inner
    && haveSameTypes(path.slice(0, depth + 1), other.slice(0, depth + 1));
  return isOuter ? depth : -1;
}

export const haveSameTypes = (a: readonly NodeSpec[], b: readonly NodeSpec[]): boolean =>
  a.length === b.length && a.every(({ type }, depth) => type === b[depth]?.type);

/** How many ancestors of two blocks have the same types, counted from the outside. */
export function sharedTypes({ block: a }: BlockMarker, { block: b }: BlockMarker): number {
  const most = Math.min(a.length, b.length) - 1;
  let count = 0;
  while (count < most && a[count]?.type === b[count]?.type) count++;
  return count;
}
