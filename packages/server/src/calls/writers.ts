/**
 * The replica ids under which a node writes the calls of its users. A space remembers each id for
 * ever, so an id is used again and again, even with another token. But only one link may use it at
 * a time, because the leader gives each call the next number of its id. So a link borrows an id
 * while it has calls under way, and never returns one whose call may still be running.
 */
import type { ReplicaId } from '@oxbow/sdk/internal';
import { callLimits } from './limits.js';

export class Writers {
  readonly #newId: () => ReplicaId;
  /** The user who has called last comes last. */
  readonly #free = new Map<string | null, ReplicaId[]>();

  constructor(newId: () => ReplicaId) {
    this.#newId = newId;
  }

  borrow(user: string | null): ReplicaId {
    return this.#free.get(user)?.pop() ?? this.#newId();
  }

  giveBack(user: string | null, id: ReplicaId): void {
    const ids = this.#free.get(user) ?? [];
    this.#free.delete(user);
    this.#free.set(user, [...ids, id]);
    if (this.#free.size <= callLimits.writersMax) return;
    const [oldest = user] = this.#free.keys();
    this.#free.delete(oldest);
  }
}
