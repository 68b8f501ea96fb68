/**
 * Introduces replicas to each other, so that they can connect directly and go on when this server
 * is away. Only replicas take part that the server has certified and that have asked for it. The
 * server passes their messages on without reading them.
 *
 * A replica can have a fixed address, where others reach it without an introduction. They must know
 * it before the server is lost, so they are told at once.
 */
import {
  limits, type FixedAddress, type PeerMessage, type ReplicaId, type Signal, type SpaceId,
} from '@oxbow/sdk/internal';

/** The connection of a replica that wants to be introduced. */
export interface Present {
  readonly replica: ReplicaId;
  send(message: PeerMessage): void;
}

export class Introductions {
  readonly #spaces = new Map<SpaceId, Ring>();

  /** Tells the replica who else is present, and from now on tells others of it. */
  add(space: SpaceId, guest: Present): void {
    const ring = this.#spaces.get(space) ?? new Ring();
    this.#spaces.set(space, ring);
    ring.add(guest);
    const [replicas, fingers] = [ring.around(guest.replica), ring.fingersOf(guest.replica)];
    guest.send({ kind: 'present', space, replicas, ...(fingers.length > 0 && { fingers }) });
  }

  /** Does nothing if the receiver is no longer present. The sender tries another replica then. */
  pass(sender: Present, { space, to, text }: Signal): void {
    const ring = this.#spaces.get(space);
    if (ring?.get(sender.replica) !== sender) return;
    ring.get(to)?.send({ kind: 'signal', space, from: sender.replica, to, text });
  }

  /** Tells all who are present how to reach the sender at its fixed address. */
  announce(sender: Present, { space, text }: FixedAddress): void {
    const ring = this.#spaces.get(space);
    const { replica } = sender;
    if (ring?.get(replica) !== sender || !ring.setAddress(replica, text)) return;
    ring.tell({ kind: 'address', space, replica, text });
  }

  /** The fixed addresses that the replica should know. */
  addressesFor(replica: ReplicaId, space: SpaceId): readonly FixedAddress[] {
    const known = [...this.#spaces.get(space)?.addresses ?? []];
    return known.filter(([of]) => of !== replica)
      .map(([of, text]) => ({ kind: 'address', space, replica: of, text }));
  }

  delete(space: SpaceId, guest: Present): void {
    const ring = this.#spaces.get(space);
    if (ring?.get(guest.replica) !== guest) return;
    ring.delete(guest.replica);
    if (ring.size === 0) this.#spaces.delete(space);
  }
}

/**
 * The replicas that are present in one space, in the order of their ids. Each one connects with the
 * replicas before and after it, so all of them are connected. A third link, to a finger, keeps the
 * ring in one piece when members vanish together with the server.
 */
class Ring {
  readonly #guests = new Map<ReplicaId, Present>();
  readonly #order: ReplicaId[] = [];
  readonly #addresses = new Map<ReplicaId, string>();

  get size(): number {
    return this.#order.length;
  }

  get(replica: ReplicaId): Present | undefined {
    return this.#guests.get(replica);
  }

  add(guest: Present): void {
    const { replica } = guest;
    if (!this.#guests.has(replica)) this.#order.splice(this.#placeOf(replica), 0, replica);
    this.#guests.set(replica, guest);
  }

  delete(replica: ReplicaId): void {
    if (this.#guests.delete(replica)) this.#order.splice(this.#placeOf(replica), 1);
    this.#addresses.delete(replica);
  }

  get addresses(): ReadonlyMap<ReplicaId, string> {
    return this.#addresses;
  }

  /** Returns false if that is not new, or if the space has too many fixed addresses. */
  setAddress(replica: ReplicaId, text: string): boolean {
    const present = this.#addresses.get(replica);
    const isFull = present === undefined && this.#addresses.size >= limits.fixedAddressesMax;
    if (present === text || isFull) return false;
    this.#addresses.set(replica, text);
    return true;
  }

  /** Sends the message to all but the replica that it is about. */
  tell(message: FixedAddress): void {
    for (const [replica, guest] of this.#guests) {
      if (replica !== message.replica) guest.send(message);
    }
  }

  /** The nearest others, as many before the replica as after it. */
  around(replica: ReplicaId): readonly ReplicaId[] {
    const count = Math.min(limits.presentMax, this.size - 1);
    const from = this.#placeOf(replica) - Math.floor(count / 2);
    const near = Array.from({ length: count + 1 }, (_, i) =>
      this.#order.at((from + i) % this.size) ?? replica);
    return near.filter((one) => one !== replica);
  }

  /** The members after a half, a quarter, an eighth … of the ring, but not the next one. */
  fingersOf(replica: ReplicaId): readonly ReplicaId[] {
    const place = this.#placeOf(replica);
    const fingers: ReplicaId[] = [];
    for (let step = this.size >> 1; step > 1; step >>= 1) {
      fingers.push(this.#order[(place + step) % this.size] ?? replica);
    }
    return fingers;
  }

  /** Where the replica is, or where it belongs. */
  #placeOf(replica: ReplicaId): number {
    let [from, to] = [0, this.#order.length];
    while (from < to) {
      const middle = (from + to) >> 1;
      if ((this.#order[middle] ?? '') < replica) from = middle + 1;
      else to = middle;
    }
    return from;
  }
}
