/**
 * Keeps a server on a copy of the data from deleting the files of the original, if they lie outside
 * of that data. A copy has the cluster's id, so it must be recognised in other ways:
 *
 * 1. The data notes its site, which differs in a copied folder or database.
 * 2. An image of a disk even has the same site. So the server keeps raising a number, the
 *    *generation*, first in its data and then in the store of files. A copy falls behind the store.
 *
 * Data that was only moved looks like a copy. So a copy may still add files, which destroys none.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { Done, Found } from './chunk-store.js';

export interface GenerationParts {
  /** The store of files, for messages. */
  readonly url: string;
  /** Both find undefined if nothing was written yet. */
  readStore(done: Found<number>): void;
  readData(done: Found<OwnGeneration>): void;
  writeStore(generation: number, done: Done): void;
  /** Also notes the present site. It never lowers the number, because nodes may share the data. */
  writeData(generation: number, done: Done): void;
}

export interface OwnGeneration {
  readonly generation: number;
  /** True if it was written at another site. */
  readonly isElsewhere: boolean;
}

/** The former owner may be one step ahead of the store, or take a step at this moment. */
const ADOPTION_STEP = 1_000;

export class Generation {
  readonly #parts: GenerationParts;

  constructor(parts: GenerationParts) {
    this.#parts = parts;
  }

  get url(): string {
    return this.#parts.url;
  }

  /** Errors: `files-data-copied`, and those of the store and the data. */
  mustBeOriginal(done: Done): void {
    this.#read(done, (isCopy) => done(isCopy ? this.#copied() : undefined));
  }

  /** Leaves all copies behind that were made until now. Errors: as `mustBeOriginal`. */
  advance(done: Done): void {
    this.#read(done, (isCopy, next) => (isCopy ? done(this.#copied()) : this.#write(next, done)));
  }

  /** Makes this data the original. */
  adopt(done: Done): void {
    this.#read(done, (_, next) => this.#write(next + ADOPTION_STEP, done));
  }

  /** Reads in the opposite order of `#write`, so that the original never seems to be behind. */
  #read(fail: Done, then: (isCopy: boolean, next: number) => void): void {
    this.#parts.readStore((stored = 0, error) => {
      if (error !== undefined) return fail(error);
      this.#parts.readData((own, failure) => {
        if (failure !== undefined) return fail(failure);
        const { generation = 0, isElsewhere = false } = own ?? {};
        then(isElsewhere || generation < stored, Math.max(generation, stored + 1));
      });
    });
  }

  #write(generation: number, done: Done): void {
    this.#parts.writeData(generation, (error) =>
      (error === undefined ? this.#parts.writeStore(generation, done) : done(error)));
  }

  #copied(): OxbowError {
    return new OxbowError(
      'files-data-copied',
      `This server deletes no files in ${this.url}, because its data was copied, moved or rolled back, or a copy has ` +
        'taken its place. If it is the real server, stop the others and run `oxbow files adopt`.',
    );
  }
}
