/**
 * How edits of blocks merge. A marker describes its block and all ancestors, so one marker holds
 * what several people may change: the tick of a task, and whether that task is the first of its
 * list. If operations only put and replaced markers, these changes would overwrite each other, and
 * a new block would cut off the words that somebody has just added to the block before it.
 *
 * A marker *opens* the nodes of its path from the index `keep` on. An editor reads the attributes
 * of a node from the marker that opens it.
 */
import { sameValue } from '../../../model/index.js';
import type { Insert, Replace } from './edit.js';
import { HEAD, isMarker, rowsBehind } from './rows.js';
import type { Atom, BlockMarker, NodeSpec, TextRow, TextRows } from './rows.js';

/** A marker in its row, and the row before that. */
interface Found {
  readonly left: TextRow;
  readonly row: TextRow;
  readonly marker: BlockMarker;
}

/** Where a new marker goes, and what it is there. */
interface Placed {
  readonly left: TextRow;
  readonly add: BlockMarker;
}

/**
 * Finds the place of a block that its author has put between two blocks. It goes behind all that
 * others have added to the nodes which it closes. If it has become the first child of a node, it
 * takes over the opening of that node from the next marker. `start` is the row of `op.after`.
 */
export function placeBlock(rows: TextRows, start: TextRow, add: BlockMarker, op: Insert): Placed {
  const { after, before, shares = 0 } = op;
  const isFirstChild = shares > add.keep;
  // The author saw an empty text, so all that is there now stays in front.
  const isLast = after === null && before === null;
  let next: Found | undefined;
  let left = start;
  let isReached = false;
  for (const row of rowsBehind(rows, start)) {
    const [marker] = row.parts;
    isReached ||= row.id === rows.prefix + before;
    if (isMarker(marker) && !isLast) {
      const isSibling = marker.keep <= Math.max(add.keep, shares);
      if (isSibling || (isReached && !isFirstChild)) next = { left, row, marker };
      if (isReached || (isSibling && !isFirstChild)) break;
    }
    left = row;
  }
  if (next === undefined) return { left: left.next === null && !isFirstChild ? left : start, add };
  if (isFirstChild && !isReached) return { left: start, add };

  const { row, marker } = next;
  if (!isReached || sharedTypes(add, marker) < shares) return { left: next.left, add };
  if (marker.keep < shares) rows.put({ ...row, parts: [{ ...marker, keep: shares }] });
  const block = [...marker.block.slice(0, shares), ...add.block.slice(shares)];
  const keep = marker.keep < shares || isFirstChild ? marker.keep : add.keep;
  return { left: next.left, add: { block, keep } };
}

/** The block of `gone` was deleted, so the next marker opens its nodes that have more blocks. */
export function handOnOpening(rows: TextRows, from: TextRow, gone: BlockMarker): void {
  for (const row of rowsBehind(rows, from)) {
    const [marker] = row.parts;
    if (!isMarker(marker)) continue;
    const shared = Math.min(marker.keep, sharedTypes(gone, marker));
    if (shared <= gone.keep) return;
    const block = [...gone.block.slice(0, shared), ...marker.block.slice(shared)];
    return rows.put({ ...row, parts: [{ block, keep: gone.keep }] });
  }
}

/**
 * The author has changed attributes of nodes that the marker in `target` opened. If others have put
 * blocks in front of it meanwhile, one of those opens the nodes now, and must get the change.
 */
export function updateOpeners(rows: TextRows, target: TextRow, { was, set, after }: Replace): void {
  const [now] = target.parts;
  if (!isMarker(was) || !isMarker(set) || !isMarker(now) || now.keep <= was.keep) return;
  const start = typeof after === 'string' ? rows.last(after) : rows.get(HEAD);
  const between: TextRow[] = [];
  for (const row of start === undefined ? [] : rowsBehind(rows, start)) {
    between.unshift(row);
    if (row.id === target.id) break;
  }
  if (between.shift()?.id !== target.id) return;
  let shared = Math.min(now.keep, sharedTypes(was, set));
  for (const row of between) {
    const [marker] = row.parts;
    if (!isMarker(marker)) continue;
    const block = marker.block.map((node, depth) => (was.keep <= depth && depth < shared
      ? withChange(node, was.block[depth], set.block[depth]) : node));
    if (!sameValue(block, marker.block)) rows.put({ ...row, parts: [{ ...marker, block }] });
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
    const { content } = sameValue(was.inline.content, set.inline.content) ? now.inline : set.inline;
    const { type, attrs } = mergeNodes(was.inline, set.inline, now.inline);
    return { inline: { type, ...(attrs && { attrs }), ...(content !== undefined && { content }) } };
  }
  if (!isMarker(was) || !isMarker(set) || !isMarker(now)) return set;

  const [base = [], mine = [], theirs = []] =
    [was, set, now].map(({ block }) => block.slice(0, -1));
  const isMovedByMe = !haveSameTypes(base, mine);
  const isMovedByThem = !haveSameTypes(base, theirs);
  const ancestors = isMovedByMe
    ? mine.map((node, depth) => {
      const old = counterpart(mine, depth, base);
      const other = theirs[counterpart(base, old, theirs)];
      return other === undefined ? node : mergeNodes(base[old] ?? node, node, other);
    })
    : theirs.map((node, depth) => {
      const old = counterpart(theirs, depth, base);
      return withChange(node, base[old], mine[old]);
    });
  const { keep } = isMovedByMe || (!isMovedByThem && set.keep !== was.keep) ? set : now;
  const [old, own, other] = [was.block.at(-1), set.block.at(-1), now.block.at(-1)];
  return old && own && other ? { block: [...ancestors, mergeNodes(old, own, other)], keep } : set;
}

/** A node with a new type takes no attributes from the other side, because it may not have them. */
function mergeNodes(was: NodeSpec, set: NodeSpec, now: NodeSpec): NodeSpec {
  return set.type === was.type ? withChange(now, was, set) : set;
}

/** Gives the node those attributes that differ between `was` and `set`, if it has their type. */
function withChange(node: NodeSpec, was?: NodeSpec, set?: NodeSpec): NodeSpec {
  if (was?.type !== node.type || set?.type !== node.type) return node;
  const attrs = Object.keys({ ...node.attrs, ...set.attrs }).flatMap((name) => {
    const { attrs: from = {} } = sameValue(was.attrs?.[name], set.attrs?.[name]) ? node : set;
    const value = Object.hasOwn(from, name) ? from[name] : undefined;
    return value === undefined ? [] : [[name, value] as const];
  });
  return { type: node.type, ...(attrs.length > 0 && { attrs: Object.fromEntries(attrs) }) };
}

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

const haveSameTypes = (a: readonly NodeSpec[], b: readonly NodeSpec[]): boolean =>
  a.length === b.length && a.every(({ type }, depth) => type === b[depth]?.type);

/** How many ancestors of two blocks have the same types, counted from the outside. */
function sharedTypes({ block: a }: BlockMarker, { block: b }: BlockMarker): number {
  const most = Math.min(a.length, b.length) - 1;
  let count = 0;
  while (count < most && a[count]?.type === b[count]?.type) count++;
  return count;
}
