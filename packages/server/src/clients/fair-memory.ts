/**
 * An amount of memory that all users share. Refusing whoever comes last would let one user shut out
 * the others, so when it is full, the user who takes the most gives way.
 */
import type { Sharer } from './shares.js';

export interface Tenant {
  readonly user: Sharer;
  /** Frees the tenant's memory because the node is full. It must call `leave`. */
  giveWay(): void;
}

export class FairMemory {
  readonly bytesMax: number;
  readonly #users = new Map<Sharer, { bytes: number; readonly tenants: Map<Tenant, number> }>();
  #bytes = 0;

  constructor(bytesMax: number) {
    this.bytesMax = bytesMax;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /** Notes what a tenant takes now. It may have to give way itself before this returns. */
  weigh(tenant: Tenant, bytes: number): void {
    const own = this.#users.get(tenant.user) ?? { bytes: 0, tenants: new Map<Tenant, number>() };
    const more = bytes - (own.tenants.get(tenant) ?? 0);
    own.tenants.set(tenant, bytes);
    own.bytes += more;
    this.#users.set(tenant.user, own);
    this.#bytes += more;
    while (this.#bytes > this.bytesMax) {
      const most = [...this.#users.values()].reduce((a, b) => (b.bytes > a.bytes ? b : a));
      const [oldest] = most.tenants.keys();
      const ofLargestUser = most === own && own.tenants.has(tenant) ? tenant : oldest;
      if (ofLargestUser !== undefined) this.nextToGiveWay(ofLargestUser, most.bytes).giveWay();
    }
  }

  /** Gets a tenant of the user who takes the most, and all that this user takes. */
  protected nextToGiveWay(ofLargestUser: Tenant, _usersBytes: number): Tenant {
    return ofLargestUser;
  }

  leave(tenant: Tenant): void {
    const own = this.#users.get(tenant.user);
    const bytes = own?.tenants.get(tenant);
    if (own === undefined || bytes === undefined) return;
    own.tenants.delete(tenant);
    own.bytes -= bytes;
    this.#bytes -= bytes;
    if (own.tenants.size === 0) this.#users.delete(tenant.user);
  }
}
