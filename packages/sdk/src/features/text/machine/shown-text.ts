/**
 * An editor's own copy of the rows of a text: what its user sees. It turns positions into ids and
 * back. The editor writes its keystrokes into the copy at once. Later the copy is made equal to the
 * rows of the replica again, and the editor is told the difference.
 */
import { sameValue } from '../../../model/index.js';
import { changesBetween, type TextChange, type TextRange, type TextUpdate } from './changes.js';
import { RowNode, RowTree } from './row-tree.js';
import { bunchOf, HEAD, idAt, offsetOf, partsBetween, plainOf, sizeOf } from './rows.js';
import type { CharId, Marks, Piece, TextContent, TextRow, TextRows } from './rows.js';

export type RowLookup = (id: CharId) => TextRow | undefined;

/** Visible characters with consecutive ids and the same marks. */
export interface Span {
  readonly node: RowNode;
  /** The offset of the first one in its bunch. */
  readonly offset: number;
  readonly piece: Piece;
  readonly marks: Marks | undefined;
}

/** The id of the span's first character. */
export const idOf = ({ node, offset }: Span): CharId => idAt(bunchOf(node.id), offset);

/** Neighbouring rows that have changed, and what replaces them. Both begin with the same row. */
interface Run {
  readonly nodes: readonly [RowNode, ...RowNode[]];
  readonly rows: readonly TextRow[];
  readonly from: number;
}

export class ShownText implements TextRows {
  readonly prefix: string;
  #tree: RowTree;
  /** The rows of each bunch, by offset. */
  #bunches = new Map<string, RowNode[]>();
  /** The rows that the editor has written since the last comparison. */
  readonly #written = new Set<CharId>();
  #lastPut: RowNode;

  constructor(prefix: string) {
    this.prefix = prefix;
    this.#lastPut = new RowNode(HEAD, { id: prefix, parts: [], next: null });
    this.#tree = new RowTree(this.#lastPut);
  }

  get length(): number {
    return this.#tree.length;
  }

  get(id: CharId): TextRow | undefined {
    return this.#node(id)?.row;
  }

  last(id: CharId): TextRow | undefined {
    return this.#lastNode(id)?.row;
  }

  put(row: TextRow): void {
    const id = this.#idOf(row);
    const node = this.#node(id);
    this.#written.add(id);
    if (node !== undefined) this.#tree.update(node, row);
    this.#lastPut = node ?? this.#insert(row, this.#lastPut);
  }

  /** Takes back a `put`. `before` is undefined if that has added the row. */
  revert(id: CharId, before: TextRow | undefined): void {
    const node = this.#node(id);
    if (node === undefined) return;
    if (before === undefined) this.#remove(node);
    else this.#tree.update(node, before);
  }

  /** All rows in their order. */
  rows(): TextRow[] {
    const rows: TextRow[] = [];
    for (let node: RowNode | undefined = this.#tree.head; node; node = node.next) {
      rows.push(node.row);
    }
    return rows;
  }

  /** The ids of the deleted characters at a position, in their order. */
  deletedAt(position: number): CharId[] {
    const [left] = position === 0 ? [] : this.spans(position - 1, position);
    const ids: CharId[] = [];
    for (let node: RowNode | undefined = left?.node ?? this.#tree.head; node; node = node.next) {
      let offset = node === left?.node ? left.offset + 1 : offsetOf(node.id);
      for (const part of partsBetween(node.row, offset, Infinity)) {
        if (typeof part !== 'number') return ids;
        for (let count = part; count > 0; count--) ids.push(idAt(bunchOf(node.id), offset++));
      }
    }
    return ids;
  }

  /** The visible content between two positions. */
  spans(from: number, to: number): Span[] {
    const spans: Span[] = [];
    let node = from < to ? this.#tree.nodeAt(from) : undefined;
    let at = node === undefined ? to : this.#tree.startOf(node);
    for (; node !== undefined && at < to; node = node.next) {
      const { parts, marks } = node.row;
      let offset = offsetOf(node.id);
      for (const part of parts) {
        const [size, skipped] = [sizeOf(part), Math.max(from - at, 0)];
        if (typeof part !== 'number' && skipped < size && at < to) {
          const piece = typeof part === 'string' ? part.slice(skipped, to - at) : part;
          spans.push({ node, offset: offset + skipped, piece, marks });
        }
        if (typeof part !== 'number') at += size;
        offset += size;
      }
    }
    return spans;
  }

  content(): TextContent {
    return this.spans(0, this.length).map(({ node, offset, piece, marks }) =>
      ({ id: idAt(bunchOf(node.id), offset), piece, ...(marks && { marks }) }));
  }

  slice(from: number, to: number): string {
    return this.spans(from, to).map(({ piece }) => plainOf(piece)).join('');
  }

  /**
   * The position before the character, or with `shift` 1 behind it. A deleted character has one
   * position. Undefined if the text has nothing of the bunch up to this id.
   */
  positionOf(id: CharId, shift: number): number | undefined {
    const node = this.#lastNode(id);
    if (node === undefined) return undefined;
    const before = partsBetween(node.row, 0, offsetOf(id) + shift);
    return this.#tree.startOf(node) + before.map(plainOf).join('').length;
  }

  /**
   * Takes over the rows with these ids, and those that the editor has written. Undefined if nothing
   * was different, as after the editor's own keystrokes.
   */
  compare(ids: readonly CharId[], lookup: RowLookup): TextUpdate | undefined {
    const changed = new Map<CharId, TextRow | undefined>();
    for (const id of [...ids, ...this.#written]) {
      const [node, row] = [this.#node(id), lookup(id)];
      if (!sameValue(node?.row, row)) changed.set(id, row);
      // Share the replica's object, to save memory.
      else if (node !== undefined && row !== undefined) node.row = row;
    }
    this.#written.clear();
    if (changed.size === 0) return undefined;
    const runs = this.#runsOf(changed);
    if (runs === undefined) return this.compareAll(lookup);
    const changes: TextChange[] = [];
    const touched: TextRange[] = [];
    for (const { nodes, rows, from } of runs) {
      const before = nodes.map(({ row }) => row);
      for (const change of changesBetween(before, rows, from)) changes.push(change);
      touched.push({ from, to: nodes.reduce((to, { shown }) => to + shown, from) });
      for (const node of nodes.slice(1)) this.#remove(node);
    }
    for (const { nodes: [first], rows } of runs) this.#replace(first, rows);
    return { changes, touched };
  }

  /** Takes over all rows. That takes as long as the text is. */
  compareAll(lookup: RowLookup): TextUpdate {
    const { length } = this;
    const before = this.rows();
    // A set, so that damaged rows cause no endless loop.
    const chain = new Set<TextRow>();
    for (let row = lookup(HEAD); row && !chain.has(row);) {
      chain.add(row);
      row = row.next === null ? undefined : lookup(row.next);
    }
    const rows = [...chain];
    this.#written.clear();
    this.#bunches = new Map();
    this.#tree = new RowTree(new RowNode(HEAD, { id: this.prefix, parts: [], next: null }));
    this.#replace(this.#tree.head, rows);
    const touched = [{ from: 0, to: length }];
    if (length > 0) return { changes: changesBetween(before, rows, 0), touched };
    const insert = this.slice(0, this.length);
    return { changes: insert === '' ? [] : [{ from: 0, to: 0, insert }], touched };
  }

  /** In the order of the text. Undefined if rows that have not changed are at another place now. */
  #runsOf(changed: ReadonlyMap<CharId, TextRow | undefined>): Run[] | undefined {
    const runs = new Map<RowNode, Run>();
    const unused = new Map(changed);
    for (const id of changed.keys()) {
      const first = this.#node(id);
      if (first === undefined || (first.previous && changed.has(first.previous.id))) continue;
      const nodes: [RowNode, ...RowNode[]] = [first];
      let behind = first.next;
      for (; behind && changed.has(behind.id); behind = behind.next) nodes.push(behind);
      const rows: TextRow[] = [];
      let next: CharId | null = id;
      for (let row = unused.get(id); row !== undefined && next !== null;) {
        unused.delete(next);
        rows.push(row);
        next = row.next;
        row = next === null ? undefined : unused.get(next);
      }
      if (rows.length === 0 || next !== (behind?.id ?? null)) return undefined;
      runs.set(first, { nodes, rows, from: this.#tree.startOf(first) });
    }
    if ([...unused.values()].some((row) => row !== undefined)) return undefined;
    return [...runs.values()].sort((a, b) => a.from - b.from || (isBefore(a, b) ? -1 : 1));
  }

  #replace(first: RowNode, rows: readonly TextRow[]): void {
    let previous = first;
    rows.forEach((row, at) => {
      if (at === 0) this.#tree.update(first, row);
      else previous = this.#insert(row, previous);
    });
  }

  #insert(row: TextRow, previous: RowNode): RowNode {
    const node = new RowNode(this.#idOf(row), row);
    const bunch = this.#bunches.get(bunchOf(node.id));
    if (bunch === undefined) this.#bunches.set(bunchOf(node.id), [node]);
    else bunch.splice(countUpTo(bunch, node.id), 0, node);
    this.#tree.insert(node, previous);
    return node;
  }

  #remove(node: RowNode): void {
    const bunch = this.#bunches.get(bunchOf(node.id)) ?? [];
    bunch.splice(countUpTo(bunch, node.id) - 1, 1);
    if (bunch.length === 0) this.#bunches.delete(bunchOf(node.id));
    this.#tree.remove(node);
  }

  #node(id: CharId): RowNode | undefined {
    const node = id === HEAD ? this.#tree.head : this.#lastNode(id);
    return node?.id === id ? node : undefined;
  }

  #lastNode(id: CharId): RowNode | undefined {
    const bunch = this.#bunches.get(bunchOf(id));
    return bunch?.[countUpTo(bunch, id) - 1];
  }

  #idOf({ id }: TextRow): CharId {
    return id.slice(this.prefix.length);
  }
}

/** How many rows of a bunch begin at or before the id. */
function countUpTo(bunch: readonly RowNode[], id: CharId): number {
  let [low, high] = [0, bunch.length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((bunch[middle]?.id ?? '') <= id) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** For two runs at one position. The earlier one reaches the other over rows that show nothing. */
function isBefore({ nodes: [first] }: Run, { nodes: [other] }: Run): boolean {
  let node: RowNode | undefined = first;
  while (node !== undefined && node !== other && node.shown === 0) node = node.next;
  return node === other;
}
