/**
 * Copies of the database that share its bucket. A copy is not a whole server: it runs the real
 * sweep with the real generation, and finds every folder unused, as if its spaces were deleted.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { Generation, type OwnGeneration } from '../../../../packages/server/src/files/generation.js';
import { deleteUnused } from '../../../../packages/server/src/files/one-store.js';
import { Violation } from '../checks/checkers.js';
import type { Random } from '../world/random.js';
import type { Process } from '../world/world.js';

const ADVANCE_MS = 1_000;
const CALL_MS = 20;

interface Data {
  own: OwnGeneration;
}

export class CopiedData {
  readonly #random: Random;
  readonly #original: Data = { own: { generation: 0, isElsewhere: false } };
  readonly #copies: Data[] = [];
  #inBucket = 0;

  constructor(random: Random) {
    this.#random = random;
  }

  /** For a node of the original. Its calls take time, and are lost in a crash. */
  generationOf({ name, clock }: Process): Generation {
    const generation = this.#generationOf(this.#original, (task) =>
      void clock.after(this.#random.exponential(CALL_MS), task));
    const advance = (): void => generation.advance((error) => {
      if (error !== undefined) throw new Violation('the original is not taken for a copy', name);
      clock.after(ADVANCE_MS, advance);
    });
    advance();
    return generation;
  }

  /** Either a copy at another site, or an image of the disk. */
  copy(): void {
    this.#copies.push({ own: { ...this.#original.own, isElsewhere: this.#random.chance(0.5) } });
  }

  /** An image starts only when the original has left it behind, as the manual demands. */
  startCopies(space: SpaceId, places: readonly string[]): void {
    const deleteFolder = (): never => {
      throw new Violation('a server on copied data deletes no file', space);
    };
    for (const data of this.#copies.filter(({ own }) => own.isElsewhere || own.generation < this.#inBucket)) {
      const generation = this.#generationOf(data, (task) => task());
      generation.advance(() => deleteUnused(
        { generation, store: { deleteFolder }, ask: (_space, _order, done) => done({ files: [], places }) },
        space, places, () => undefined));
    }
  }

  #generationOf(data: Data, later: (task: () => void) => void): Generation {
    return new Generation({
      url: 'the bucket',
      readStore: (done) => later(() => done(this.#inBucket)),
      readData: (done) => later(() => done(data.own)),
      writeStore: (generation, done) => later(() => {
        this.#inBucket = generation;
        done();
      }),
      writeData: (generation, done) => later(() => {
        data.own = { generation: Math.max(generation, data.own.generation), isElsewhere: false };
        done();
      }),
    });
  }
}
