/**
 * A ProseMirror document as the flat sequence that a shared text stores. Each character and each
 * inline node is one token. Each innermost block begins with a marker, which lists its ancestors.
 * So Enter inserts one token, "make a heading" changes one, and all characters keep their ids.
 */
import type { Mark, Node, NodeType } from 'prosemirror-model';
import { copyValue, sameValue } from '../../../model/index.js';
import type { Value } from '../../../protocol/index.js';
import { isMarker, type Marks, type NodeSpec, type Piece, type Run } from '../machine/rows.js';

export interface Token {
  /** One code unit, a marker, or an inline node. */
  readonly piece: Piece;
  readonly marks: Marks | undefined;
  /** Its position in the document. -1 for a token of the shared text. */
  readonly pos: number;
}

/** Where a child stands in a document. */
export interface Place {
  readonly pos: number;
  readonly path: readonly NodeSpec[];
  /** How many nodes of `path` contain an earlier block. */
  readonly keep: number;
}

export const TOP: Place = { pos: 0, path: [], keep: 0 };

/** Also true for a header. `prosemirror-tables` and Tiptap give these roles. */
export const isCell = (type: NodeType | undefined): boolean =>
  /cell$/.test(type?.spec['tableRole'] ?? '');

const isInnermost = (node: Node): boolean => node.inlineContent || node.childCount === 0;

/** The tokens of the children from `from` up to `to`. `place` is that of the first of them. */
export function tokensOf(parent: Node, place = TOP, from = 0, to = parent.childCount): Token[] {
  const tokens: Token[] = [];
  const walk = (node: Node, its: Place, first: number, end: number): void => {
    const { pos: start, path } = its;
    for (let at = first, pos = start; at < end; pos += node.child(at++).nodeSize) {
      const child = node.child(at);
      if (child.isInline) {
        addInline(tokens, child, pos);
        continue;
      }
      const keep = at === first ? its.keep : path.length;
      const inner = { pos: pos + 1, path: [...path, specOf(child)], keep };
      if (isInnermost(child)) {
        tokens.push({ piece: { block: inner.path, keep: inner.keep }, marks: undefined, pos });
      }
      walk(child, inner, 0, child.childCount);
    }
  };
  walk(parent, place, from, to);
  return tokens;
}

function addInline(tokens: Token[], node: Node, pos: number): void {
  const marks = marksOf(node.marks);
  if (node.text === undefined) {
    const content = node.childCount > 0 && { content: node.content.toJSON() };
    tokens.push({ piece: { inline: { ...specOf(node), ...content } }, marks, pos });
  }
  const text = node.text?.replaceAll('\r', '\n') ?? '';
  for (let at = 0; at < text.length; at++) {
    tokens.push({ piece: text.charAt(at), marks, pos: pos + at });
  }
}

export function tokensOfSpans(spans: readonly Run[]): Token[] {
  const tokens: Token[] = [];
  for (const { piece, marks } of spans) {
    for (const one of typeof piece === 'string' ? piece.split('') : [piece]) {
      tokens.push({ piece: one, marks, pos: -1 });
    }
  }
  return tokens;
}

const isDefault = ({ type }: Node | Mark, name: string, value: Value): boolean =>
  sameValue(value, type.spec.attrs?.[name]?.default);

/**
 * A default is stored like any other value, because the app's next version may have another one.
 * That leaves out defaults which mean "not set", and those that are no data. An editor of 0.4
 * writes every marker with a default anew, which would take back the ticks and columns of others.
 */
function isStoredDefault(name: string, value: Value): boolean {
  if (value === null || value === false || name === 'colspan' || name === 'rowspan') return false;
  try {
    copyValue(value);
    return true;
  } catch {
    return false;
  }
}

export function specOf(node: Node | Mark): NodeSpec {
  const own = Object.entries(node.attrs).filter(([name, value]) =>
    value !== undefined && (!isDefault(node, name, value) || isStoredDefault(name, value)));
  return { type: node.type.name, ...(own.length > 0 && { attrs: Object.fromEntries(own) }) };
}

/**
 * A mark that may overlap with its own kind, such as a comment, has its attributes in its name.
 * The name lacks the defaults, so that editors of all releases agree on it.
 */
function marksOf(marks: readonly Mark[]): Marks | undefined {
  if (marks.length === 0) return undefined;
  return Object.fromEntries(marks.map((mark) => {
    const { type, attrs = {} } = specOf(mark);
    if (mark.type.excludes(mark.type)) return [type, attrs];
    const chosen = Object.entries(attrs).filter(([name, value]) => !isDefault(mark, name, value));
    return [`${type} ${JSON.stringify(Object.fromEntries(chosen))}`, attrs];
  }));
}

/** The type of an innermost block that the schema lacks. It is shown as the default block. */
export const UNKNOWN_BLOCK = '';

/** True if the document's token `shown` says all that the schema can read of the `stored` one. */
export function isShownAs(stored: Token, shown: Token | undefined): boolean {
  if (isMarker(stored.piece) && stored.piece.block.at(-1)?.type === UNKNOWN_BLOCK) {
    return isMarker(shown?.piece);
  }
  return sameValue(stored.piece, shown?.piece) && sameValue(stored.marks, shown?.marks);
}

/** True if one can become the other and keep its id. */
export function areAlike(a: Token | undefined, b: Token | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  if (typeof a.piece === 'string' || typeof b.piece === 'string') return a.piece === b.piece;
  return isMarker(a.piece) === isMarker(b.piece);
}

/** For each token of one list, the index of the same token in another list, or -1. It rises. */
export type Pairing = readonly number[];

/**
 * Tokens of the old list from `from` up to `to` were replaced by those from `start` up to `end`.
 */
export interface Gap {
  readonly from: number;
  readonly to: number;
  readonly start: number;
  readonly end: number;
}

/** The gap before each pair, and the one at the end. Most are empty. */
export function eachGap(pairing: Pairing, newLength: number, use: (gap: Gap) => void): void {
  let [from, start] = [0, 0];
  for (let to = 0; to <= pairing.length; to++) {
    const end = pairing[to] ?? newLength;
    if (end < 0) continue;
    use({ from, to, start, end });
    [from, start] = [to + 1, end + 1];
  }
}

/**
 * Lets each marker stay with the first remaining character of its block. After Enter at the start
 * of a task, ProseMirror regards the empty task as the old one, but what others do to the task is
 * meant for the one with the words. `isReturning` tells whether an undo brings words back between
 * two old markers. Those words then begin the block, and keep their marker.
 */
export function followContent(
  old: readonly Token[], fresh: readonly Token[], known: Pairing,
  isReturning?: (first: number, second: number) => boolean,
): Pairing {
  const pairing = [...known];
  /** For each list: the last marker, unless a paired character has followed it. */
  let [oldMarker, freshMarker, next] = [-1, -1, 0];
  /** The old marker that was paired last. */
  let taken = -1;
  known.forEach((partner, at) => {
    for (; next <= partner; next++) if (isMarker(fresh[next]?.piece)) freshMarker = next;
    if (isMarker(old[at]?.piece)) {
      [oldMarker, taken] = [at, partner < 0 ? taken : at];
    } else if (partner >= 0) {
      const isTaken = pairing[taken] === freshMarker;
      const stays = isTaken && taken < oldMarker && partner > freshMarker + 1
        && isReturning?.(taken, oldMarker) === true;
      if (oldMarker >= 0 && freshMarker >= 0 && !stays) {
        if (isTaken) pairing[taken] = -1;
        pairing[oldMarker] = freshMarker;
      }
      [oldMarker, freshMarker] = [-1, -1];
    }
  });
  return pairing;
}

/**
 * Pairs the tokens of a text with those of the document that was built from it (build.ts), which
 * has additional markers.
 */
export function pairBuilt(stored: readonly Token[], built: readonly Token[]): Pairing {
  const pairing: number[] = [];
  built.forEach((token, at) => {
    const next = stored[pairing.length];
    if (next !== undefined && isMarker(next.piece) === isMarker(token.piece)) pairing.push(at);
  });
  return followContent(stored, built, pairing);
}

const sizes = new WeakMap<Node, number>();

/** How many tokens the node has. */
export function countOf(node: Node): number {
  if (node.isInline) return node.text?.length ?? 1;
  let count = sizes.get(node);
  if (count === undefined) {
    count = Number(isInnermost(node)) + countBefore(node, node.childCount);
    sizes.set(node, count);
  }
  return count;
}

/** How many tokens the children before this index have. */
export function countBefore(parent: Node, index: number): number {
  let count = 0;
  for (let at = 0; at < index; at++) count += countOf(parent.child(at));
  return count;
}

/** How many tokens stand before a position of the document. */
export function indexAt(doc: Node, pos: number): number {
  const $pos = doc.resolve(pos);
  let count = 0;
  for (let depth = 0; depth <= $pos.depth; depth++) {
    const node = $pos.node(depth);
    count += countBefore(node, $pos.index(depth));
    if (!node.inlineContent) continue;
    return count + Number(depth > 0) + (depth === $pos.depth ? $pos.textOffset : 0);
  }
  return count;
}

/** The position of the document behind so many tokens. */
export function posAt(doc: Node, index: number): number {
  let [node, pos, left] = [doc, 0, index];
  for (let at = 0; left > 0 && at < node.childCount;) {
    const child = node.child(at++);
    if (left > countOf(child) || (!child.isText && (child.isLeaf || child.isInline))) {
      [pos, left] = [pos + child.nodeSize, left - countOf(child)];
    } else if (child.isText) {
      return pos + left;
    } else {
      [node, pos, left, at] = [child, pos + 1, left - Number(isInnermost(child)), 0];
    }
  }
  return pos;
}
