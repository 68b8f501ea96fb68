/** One figure of each open space, such as its memory, with their sum and the largest of them. */
import type { SpaceId } from '@oxbow/sdk/internal';

export class SpaceFigures {
  readonly #figures = new Map<SpaceId, number>();
  #sum = 0;
  /** Undefined since the largest figure has shrunk, until somebody asks. */
  #most: number | undefined = 0;

  get sum(): number {
    return this.#sum;
  }

  get most(): number {
    return (this.#most ??= this.#of(this.largest(() => true)));
  }

  /** Returns the largest space for which `isFree` returns true. */
  largest(isFree: (space: SpaceId) => boolean): SpaceId | undefined {
    let found: SpaceId | undefined;
    let most = 0;
    for (const [space, figure] of this.#figures) {
      if (figure <= most || !isFree(space)) continue;
      found = space;
      most = figure;
    }
    return found;
  }

  above(limit: number): SpaceId[] {
    const found: SpaceId[] = [];
    for (const [space, figure] of this.#figures) if (figure > limit) found.push(space);
    return found;
  }

  set(space: SpaceId, figure: number): void {
    const former = this.#of(space);
    this.#sum += figure - former;
    this.#figures.set(space, figure);
    if (this.#most === undefined) return;
    if (figure >= this.#most) this.#most = figure;
    else if (former === this.#most) this.#most = undefined;
  }

  delete(space: SpaceId): void {
    this.set(space, 0);
    this.#figures.delete(space);
  }

  #of(space: SpaceId | undefined): number {
    return space === undefined ? 0 : this.#figures.get(space) ?? 0;
  }
}
