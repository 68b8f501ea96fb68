/**
 * Keeps the order of a file's updates across spaces while they are imported (rescue.ts). An update
 * waits only briefly for a predecessor that isn't on the device (`SendOrder`).
 * So a space must not be imported without the spaces of the file whose updates it follows.
 */
import { OxbowError, type SpaceId, type Update } from '../../protocol/index.js';
import { lacksRight } from '../../replica/primitives/stall.js';

export class FileOrder {
  /** For each space of the file, the others in which its updates have predecessors. */
  readonly #followed: ReadonlyMap<SpaceId, Set<SpaceId>>;
  readonly #failures = new Map<SpaceId, unknown>();

  constructor(spaces: readonly { readonly space: SpaceId }[]) {
    this.#followed = new Map(spaces.map(({ space }) => [space, new Set()]));
  }

  /** Notes updates that the importer is going to send. */
  add(home: SpaceId, updates: readonly Update[]): void {
    for (const { space, ofPeer } of updates.flatMap(({ order }) => order?.follows ?? [])) {
      const isInFile = ofPeer === undefined && space !== home && this.#followed.has(space);
      if (isInFile) this.#followed.get(home)?.add(space);
    }
  }

  followsOthers(home: SpaceId): boolean {
    return (this.#followed.get(home)?.size ?? 0) > 0;
  }

  /** A right may never return, so updates overtake those that lack one, as on their own device. */
  noteFailure(space: SpaceId, error: unknown): void {
    if (!(error instanceof OxbowError && lacksRight(error))) this.#failures.set(space, error);
  }

  /** Errors: that of a space whose updates must go first, and which has failed. */
  mustNotOvertake(home: SpaceId): void {
    const earlier = new Set(this.#followed.get(home));
    for (const space of earlier) {
      if (this.#failures.has(space)) throw heldBack(home, space, this.#failures.get(space));
      for (const next of this.#followed.get(space) ?? []) earlier.add(next);
    }
  }
}

function heldBack(home: SpaceId, failed: SpaceId, cause: unknown): unknown {
  if (!(cause instanceof OxbowError)) return cause;
  const message = `The updates of '${home}' were not imported, because they follow those of '${failed}'.`;
  return new OxbowError(cause.code, `${message} ${cause.message}`, { cause });
}
