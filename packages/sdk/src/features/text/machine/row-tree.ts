/**
 * The rows of a text in their order, with the position of each. It is a splay tree (Sleator and
 * Tarjan 1985) in which each node counts the visible characters below it. The row that was used
 * last is the root, so typing at one place takes the same time in a text of any length.
 */
import { shownIn, type CharId, type TextRow } from './rows.js';

export class RowNode {
  readonly id: CharId;
  row: TextRow;
  /** How many characters of the row are visible. */
  shown: number;
  /** The same for this node and all below it. */
  sum: number;
  left: RowNode | undefined;
  right: RowNode | undefined;
  up: RowNode | undefined;
  /** The neighbours in the text. */
  previous: RowNode | undefined;
  next: RowNode | undefined;

  constructor(id: CharId, row: TextRow) {
    this.id = id;
    this.row = row;
    this.sum = this.shown = shownIn(row);
  }
}

export class RowTree {
  readonly head: RowNode;
  #root: RowNode;

  constructor(head: RowNode) {
    this.#root = this.head = head;
  }

  get length(): number {
    return this.#root.sum;
  }

  /** The position of the row's first character. */
  startOf(node: RowNode): number {
    this.#splay(node);
    return node.left?.sum ?? 0;
  }

  /** The row with the character at this position. Undefined at the end. */
  nodeAt(position: number): RowNode | undefined {
    let rest = position;
    for (let node: RowNode | undefined = this.#root; node !== undefined;) {
      const before = node.left?.sum ?? 0;
      if (rest < before) {
        node = node.left;
      } else if (rest >= before + node.shown) {
        rest -= before + node.shown;
        node = node.right;
      } else {
        this.#splay(node);
        return node;
      }
    }
    return undefined;
  }

  update(node: RowNode, row: TextRow): void {
    this.#splay(node);
    node.row = row;
    node.shown = shownIn(row);
    count(node);
  }

  insert(node: RowNode, previous: RowNode): void {
    this.#splay(previous);
    node.right = previous.right;
    if (node.right) node.right.up = node;
    previous.right = undefined;
    count(previous);
    node.left = previous;
    previous.up = this.#root = node;
    count(node);
    node.previous = previous;
    node.next = previous.next;
    if (node.next) node.next.previous = node;
    previous.next = node;
  }

  /** The head cannot be removed. */
  remove(node: RowNode): void {
    this.#splay(node);
    const { left, right, previous, next } = node;
    if (left === undefined || previous === undefined) return;
    left.up = undefined;
    this.#splay(previous);
    previous.right = right;
    if (right) right.up = previous;
    count(previous);
    previous.next = next;
    if (next) next.previous = previous;
  }

  #splay(node: RowNode): void {
    for (let up = node.up; up !== undefined; up = node.up) {
      if (up.up !== undefined) rotate((up.up.left === up) === (up.left === node) ? up : node);
      rotate(node);
    }
    this.#root = node;
  }
}

function count(node: RowNode): void {
  node.sum = (node.left?.sum ?? 0) + node.shown + (node.right?.sum ?? 0);
}

/** Lifts the node above its parent. */
function rotate(node: RowNode): void {
  const { up } = node;
  if (up === undefined) return;
  const moved = up.left === node ? node.right : node.left;
  if (up.left === node) {
    up.left = moved;
    node.right = up;
  } else {
    up.right = moved;
    node.left = up;
  }
  if (moved) moved.up = up;
  node.up = up.up;
  if (node.up?.left === up) node.up.left = node;
  else if (node.up) node.up.right = node;
  up.up = node;
  count(up);
  count(node);
}
