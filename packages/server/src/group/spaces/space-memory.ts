/** Adds up how much memory the open spaces take, and finds the largest one. */
import type { SpaceId } from '@oxbow/sdk/protocol';

export class SpaceMemory {
  readonly #bytes = new Map<SpaceId, number>();
  #sum = 0;

  get sum(): number {
    return this.#sum;
  }

  /** Returns the largest space for which `isFree` returns true. */
  largest(isFree: (space: SpaceId) => boolean): SpaceId | undefined {
    let found: SpaceId | undefined;
    let most = 0;
    for (const [space, bytes] of this.#bytes) {
      if (bytes <= most || !isFree(space)) continue;
      found = space;
      most = bytes;
    }
    return found;
  }

  set(space: SpaceId, bytes: number): void {
    this.#sum += bytes - (this.#bytes.get(space) ?? 0);
    this.#bytes.set(space, bytes);
  }

  delete(space: SpaceId): void {
    this.#sum -= this.#bytes.get(space) ?? 0;
    this.#bytes.delete(space);
  }
}
