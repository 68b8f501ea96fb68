/**
 * Consistent hashing: all hashes form a ring, and each node has many points on it, its virtual
 * nodes. So the share of a node consists of many small pieces. If the node leaves, its pieces go to
 * different neighbours (Karger et al., STOC'97; DeCandia et al., "Dynamo", SOSP'07 §4.2).
 *
 * On such a ring, some nodes get more than others. So plan.ts uses the ring only for a cluster's
 * first table, and to decide between nodes that are equally good.
 */
import { RING, hashOf } from './space-hash.js';

const POINTS = 128;

interface Point {
  readonly at: number;
  readonly node: string;
}

export class Ring {
  readonly #points: readonly Point[];
  readonly #nodes: number;

  constructor(nodes: readonly string[]) {
    this.#nodes = nodes.length;
    this.#points = nodes
      .flatMap((node) => Array.from({ length: POINTS }, (_, i) => ({ at: hashOf(`${node}#${i}`), node })))
      .sort((a, b) => a.at - b.at || (a.node < b.node ? -1 : 1));
  }

  /** All nodes, in the order in which their points come clockwise from `at`. */
  from(at: number): readonly string[] {
    const found = new Set<string>();
    const first = this.#firstFrom(at % RING);
    for (let i = 0; found.size < this.#nodes; i++) {
      const point = this.#points[(first + i) % this.#points.length];
      if (point !== undefined) found.add(point.node);
    }
    return [...found];
  }

  /** The number of points before `at`. */
  #firstFrom(at: number): number {
    let [low, high] = [0, this.#points.length];
    while (low < high) {
      const middle = low + high >> 1;
      if ((this.#points[middle]?.at ?? RING) < at) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
