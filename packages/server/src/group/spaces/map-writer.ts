/**
 * Writes to the map of a partitioned cluster, which says which group of nodes has which partition.
 * The map is a space of group 0, so its leader does this. The writer uses the map like a client: it
 * opens the space, calls a mutation, and leaves.
 */
import type { ReplicaId, Update } from '@oxbow/sdk/internal';
import type { SpaceActor } from '../../space/actor.js';
import type { Author } from '../../space/ledger/author.js';
import type { Guest } from './space-directory.js';

export interface MapChange {
  readonly name: string;
  readonly args: unknown;
}

/** What the writer needs of its group. */
export interface MapGroup {
  want(writer: MapWriter): void;
  leave(writer: MapWriter): void;
  execute(actor: SpaceActor, update: Update, author: Author): void;
  readonly now: () => number;
}

// reason: only this file makes the id, and it is a valid one.
const WRITER = 'oxbow-leader' as ReplicaId;
const AUTHOR: Author = { replica: WRITER, user: null, mayWrite: true };

export class MapWriter implements Guest {
  readonly user = null;
  readonly #group: MapGroup;
  #changes: MapChange[] = [];

  constructor(group: MapGroup) {
    this.#group = group;
  }

  write(change: MapChange): void {
    this.#changes.push(change);
    if (this.#changes.length === 1) this.#group.want(this);
  }

  /**
   * Drops the changes that wait for the map. Call this when another server may lead. Spaces that a
   * change gives away may be open again later.
   */
  forget(): void {
    this.#changes = [];
  }

  spaceReady(actor: SpaceActor): void {
    const changes = this.#changes;
    this.#changes = [];
    for (const { name, args } of changes) {
      const seq = (actor.newestOf(WRITER)?.seq ?? 0) + 1;
      this.#group.execute(actor, {
        id: { replica: WRITER, seq }, lamport: seq, context: { csn: actor.chosenCsn, vector: {} },
        name, version: 1, args, at: Math.max(0, Math.trunc(this.#group.now())),
      }, AUTHOR);
    }
    this.#group.leave(this);
  }

  /** The caller sees in the map that nothing has changed, and writes again. */
  spaceRefused(): void {
    this.#changes = [];
  }
}
