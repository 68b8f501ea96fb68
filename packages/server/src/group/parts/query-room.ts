/**
 * What the named queries of all groups of a node may take: memory for what each of them remembers,
 * and places for reading spaces from disk.
 */
import { FairMemory, type Tenant } from '../../clients/fair-memory.js';

/** How many spaces queries may read from disk at a time: in all, and for one user. */
const LOADS_MAX = 4;
const LOADS_PER_USER_MAX = 2;
/** A load that takes longer waits for something else, and no longer keeps others waiting. */
const LOAD_MS_MAX = 5_000;

export class QueryRoom extends FairMemory {
  /** When each load began, as a time of day. */
  readonly #loads = new Map<Tenant, number>();

  /** True if no user may begin a load now. */
  isBusy(now: number): boolean {
    for (const [query, sinceMs] of this.#loads) {
      if (Math.abs(now - sinceMs) > LOAD_MS_MAX) this.#loads.delete(query);
    }
    return this.#loads.size >= LOADS_MAX;
  }

  /** Returns false if the query must wait. Otherwise it must call `endLoad` after its run. */
  beginLoad(query: Tenant, now: number): boolean {
    if (this.isBusy(now)) return false;
    const own = [...this.#loads.keys()].filter(({ user }) => user === query.user);
    if (own.length >= LOADS_PER_USER_MAX) return false;
    this.#loads.set(query, now);
    return true;
  }

  /** Returns true if a place has become free. */
  endLoad(query: Tenant): boolean {
    return this.#loads.delete(query);
  }
}
