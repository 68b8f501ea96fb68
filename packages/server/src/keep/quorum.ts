/**
 * A sloppy quorum: a file goes to the first N nodes on the ring of its space that take it,
 * whichever these are now. The members of the space's group would not do, because most of them are
 * away.
 */
import type { FoundFile, NameAndVersion, SpaceId, StoredFile } from '@oxbow/sdk/internal';
import { Ring } from '../cluster/placement/ring.js';
import { hashOf } from '../cluster/placement/space-hash.js';
import { unavailable, type KeepRefusal, type Surroundings } from './surroundings.js';

export class SloppyQuorum {
  readonly #around: Surroundings;
  #ring = { names: '', ring: new Ring([]) };
  #waitingBytes = 0;

  constructor(around: Surroundings) {
    this.#around = around;
  }

  /** Calls `done` when W nodes have the file on disk. `bytes`: about its size. */
  put(stored: StoredFile, bytes: number, done: (refusal?: KeepRefusal) => void): void {
    const { quorum: { n, w }, limits, ask, name } = this.#around;
    const size = Math.max(bytes, limits.fileBytesMin);
    if (this.#waitingBytes + size > limits.waitingBytesMax) {
      return done(unavailable(`Too many files wait at ${name}.`));
    }
    this.#waitingBytes += size;
    const untried = [...this.#nodesOf(stored.space)];
    let [open, copies] = [0, 0];
    let why: KeepRefusal | undefined;
    const askMore = (): void => {
      for (const node of untried.splice(0, n - copies - open)) {
        open += 1;
        ask(node, { kind: 'put', stored }, (answer) => {
          open -= 1;
          why ??= answer?.refusal;
          if (answer !== undefined && answer.refusal === undefined && ++copies === w) done();
          askMore();
        });
      }
      if (open > 0) return;
      this.#waitingBytes -= size;
      if (copies < w) done(why ?? unavailable(`Only ${copies} of the ${w} nodes that must keep a copy have answered.`));
    };
    askMore();
  }

  /** Asks one node after the other, until one has a new file or R have none. */
  find(space: SpaceId, have: readonly NameAndVersion[], done: (found?: FoundFile) => void): void {
    const { quorum: { r }, ask } = this.#around;
    const askNext = ([node, ...others]: readonly string[], left: number): void => {
      if (node === undefined || left === 0) return done();
      ask(node, { kind: 'find', space, have }, (answer) => {
        if (answer?.found !== undefined) done(answer.found);
        else askNext(others, answer === undefined || answer.refusal ? left : left - 1);
      });
    };
    askNext(this.#nodesOf(space), r);
  }

  #nodesOf(space: SpaceId): readonly string[] {
    const nodes = this.#around.nodes();
    const names = nodes.join(' ');
    if (names !== this.#ring.names) this.#ring = { names, ring: new Ring(nodes) };
    return this.#ring.ring.from(hashOf(space));
  }
}
