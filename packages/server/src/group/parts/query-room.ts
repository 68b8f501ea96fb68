/**
 * What the named queries of all groups of a node may take: memory for what each of them remembers,
 * and places for reading spaces from disk.
 */
import type { Sharer } from '../../clients/shares.js';

export interface Tenant {
  readonly user: Sharer;
  /** Ends the query because the node is full. It must call `leave`. */
  giveWay(): void;
}

/** How many spaces queries may read from disk at a time: in all, and for one user. */
const LOADS_MAX = 4;
const LOADS_PER_USER_MAX = 2;
/** A load that takes longer waits for something else, and no longer keeps others waiting. */
const LOAD_MS_MAX = 5_000;

export class QueryRoom {
  readonly #bytesMax: number;
  readonly #users = new Map<Sharer, { bytes: number; readonly queries: Map<Tenant, number> }>();
  /** When each load began, as a time of day. */
  readonly #loads = new Map<Tenant, number>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** Notes what a query takes. If the node is full, the user who takes the most gives way. */
  weigh(query: Tenant, bytes: number): void {
    const own = this.#users.get(query.user) ?? { bytes: 0, queries: new Map<Tenant, number>() };
    const more = bytes - (own.queries.get(query) ?? 0);
    own.queries.set(query, bytes);
    own.bytes += more;
    this.#users.set(query.user, own);
    this.#bytes += more;
    while (this.#bytes > this.#bytesMax) {
      const most = [...this.#users.values()].reduce((a, b) => (b.bytes > a.bytes ? b : a));
      const [oldest] = most.queries.keys();
      (most === own && own.queries.has(query) ? query : oldest)?.giveWay();
    }
  }

  leave(query: Tenant): void {
    const own = this.#users.get(query.user);
    const bytes = own?.queries.get(query);
    if (own === undefined || bytes === undefined) return;
    own.queries.delete(query);
    own.bytes -= bytes;
    this.#bytes -= bytes;
    if (own.queries.size === 0) this.#users.delete(query.user);
  }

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
