/**
 * Rejections as errors. A rejection normally waits in its space's `conflicts` until somebody looks,
 * but a store in memory takes that list with it. So the replica notes which rejections the app has
 * been given, and `close` fails for the others.
 */
import type { AppDefinition } from '../model/index.js';
import { sharedCopy } from '../model/values/working-copy.js';
import { OxbowError, updateKey } from '../protocol/index.js';
import type { RejectedUpdate, SpaceId, UpdateId } from '../protocol/index.js';
import * as limits from '../protocol/data/limits.js';
import type { ConflictRecord } from '../replica/outcomes/conflict.js';
import type { SpaceReplica } from '../replica/space/space.js';

/** The error `update-rejected`, for the first of `count` rejected updates. */
export function updateRejected(
  { name, outcome }: Pick<RejectedUpdate, 'name' | 'outcome'>, count = 1,
): OxbowError {
  const others = count > 1 ? ` It is the first of ${count} rejected updates.` : '';
  const message = `'${name}' was rejected: ${outcome.code}.${others}`;
  return Object.assign(new OxbowError('update-rejected', message, { cause: outcome }), { outcome });
}

/** Returns undefined if the list is empty. */
export function errorOfRejected(rejected: readonly RejectedUpdate[]): OxbowError | undefined {
  const [first] = rejected;
  return first && Object.assign(updateRejected(first, rejected.length), { rejected });
}

interface InMemory<A extends AppDefinition> {
  readonly space: SpaceId;
  readonly replica: Pick<SpaceReplica<A>, 'conflicts' | 'askedFor'>;
}

export class UnreadRejections {
  /** The keys of the updates whose final outcome the app has been given, oldest first. */
  readonly #given = new Map<SpaceId, Set<string>>();
  /** The rejections of the spaces that have left the memory. */
  readonly #stored = new Map<SpaceId, readonly RejectedUpdate[]>();

  give(space: SpaceId, id: UpdateId): void {
    const given = this.#given.get(space) ?? new Set();
    this.#given.set(space, given.add(updateKey(id)));
    // The list of conflicts drops its oldest ones at the same size.
    for (const oldest of given) {
      if (given.size <= limits.conflictsMax) return;
      given.delete(oldest);
    }
  }

  /** The app has read this list of conflicts. Those that have left it need no note any more. */
  giveAll(space: SpaceId, conflicts: readonly ConflictRecord[]): void {
    this.#given.delete(space);
    for (const { id } of conflicts) this.give(space, id);
  }

  /** Call it when a space leaves the memory. `isKept`: its conflicts are on a disk. */
  noteDropped<A extends AppDefinition>(dropped: InMemory<A>, isKept: boolean): void {
    const rejected = isKept ? [] : rejectedIn(dropped);
    if (rejected.length > 0) {
      this.#stored.set(dropped.space, rejected);
    } else {
      this.#stored.delete(dropped.space);
      this.#given.delete(dropped.space);
    }
  }

  list<A extends AppDefinition>(inMemory: Iterable<InMemory<A>>): RejectedUpdate[] {
    const all = new Map(this.#stored);
    for (const open of inMemory) all.set(open.space, rejectedIn(open));
    return [...all.values()].flat()
      .filter(({ space, id }) => !this.#given.get(space)?.has(updateKey(id)));
  }
}

function rejectedIn<A extends AppDefinition>({ space, replica }: InMemory<A>): RejectedUpdate[] {
  return replica.conflicts().flatMap((record) => {
    const { id, name, outcome } = record;
    if (outcome.kind !== 'rejected') return [];
    return { space, id, name, args: sharedCopy(replica.askedFor(record)), outcome };
  });
}
