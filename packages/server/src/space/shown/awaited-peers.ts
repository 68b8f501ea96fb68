/**
 * Lets an update wait for the updates of peers that its author had seen. Usually its device brings
 * those along. But in a new history, or after the server has given one back, only their own authors
 * can. Those may be gone for good, so the wait has a bound, and overtaken.ts covers the latecomers.
 */
import {
  byReplica, isOfKey, limits, type ReplicaId, type SpaceId, type Update, type UpdateId,
} from '@oxbow/sdk/internal';

/** Within this time, every device that is online has connected again. */
export const PEERS_MS = 2 * limits.reconnectMsMax;
/** An edit of a text waits longer, because it would be rejected without the peer's characters. */
export const TYPISTS_MS = 600_000;
export const PEERS_RETRY_MS = 2_000;
/** A device that is online sends a waiting update more often than this. */
export const PAUSE_MAX_MS = 6_000;
const KNOWN_MAX = 10_000;

/** How long a courier's update waits for its author's earlier one in another space. */
const CARRIED_MS = 10_000;
const CARRIED_MAX = 256;
/** The most waits that a group remembers for all its spaces that are not in memory. */
const PARKED_MAX = 4 * KNOWN_MAX;

/** Since when the updates of one space have waited. */
interface Waits {
  /** For carried updates, by their signatures. A new link must not begin anew. */
  readonly carried: Map<string, { readonly spentMs: number; readonly askedAtMs: number }>;
  /** For each awaited replica, the update that was first missed, and when. */
  readonly missed: Map<ReplicaId, { readonly seq: number; readonly at: number }>;
}

export class AwaitedPeers {
  /** Undefined until an update has waited. */
  waits: Waits | undefined;
  readonly #hasReached: (first: UpdateId) => boolean;
  /** When the updates of a replica have last been told to wait. */
  readonly #waitedAt = new Map<ReplicaId, number>();

  constructor(hasReached: (first: UpdateId) => boolean) {
    this.#hasReached = hasReached;
  }

  /** Counts only the time in which couriers keep asking, because an outage delays all spaces. */
  mayCarriedWait(signature: string, elapsedMs: number): boolean {
    const { carried } = this.waits ??= noWaits();
    const last = carried.get(signature) ?? { spentMs: 0, askedAtMs: elapsedMs };
    const spentMs = last.spentMs + Math.min(elapsedMs - last.askedAtMs, PAUSE_MAX_MS);
    const [oldest = signature] = carried.set(signature, { spentMs, askedAtMs: elapsedMs }).keys();
    if (carried.size > CARRIED_MAX) carried.delete(oldest);
    return spentMs < CARRIED_MS;
  }

  /** Work that was only shown from an unsigned file is not awaited within one history. */
  awaitedBy({ formerly, context }: Update): [ReplicaId, number][] {
    return byReplica(context.awaited ?? {}).slice(0, limits.awaitedMax)
      .filter(([replica, seq]) => !this.#hasReached({ replica, seq }))
      .filter(([replica]) => formerly ?? isOfKey(replica));
  }

  mustWait(update: Update, now: number, waitMs: number): boolean {
    if (update.context.awaited === undefined) return false;
    const expected = this.awaitedBy(update).filter(([replica, seq]) => {
      // A peer that is here, and waits for a third one, must be the first to give up.
      const isHere = now - (this.#waitedAt.get(replica) ?? 0) < 5 * PEERS_RETRY_MS;
      return Math.abs(now - this.#missedAt({ replica, seq }, now)) < (isHere ? 2 : 1) * waitMs;
    });
    if (expected.length === 0) return false;
    keep(this.#waitedAt, (update.formerly ?? update.id).replica, now);
    return true;
  }

  /** The wait begins anew whenever the replica has brought what was missed. */
  #missedAt({ replica, seq }: UpdateId, now: number): number {
    const { missed } = this.waits ??= noWaits();
    const known = missed.get(replica);
    if (known !== undefined && !this.#hasReached({ replica, seq: known.seq })) return known.at;
    keep(missed, replica, { seq, at: now });
    return now;
  }
}

/**
 * Keeps the waits of spaces that have left the memory. A space does so between the visits of its
 * only user, whose wait would otherwise start again each time.
 */
export class ParkedWaits {
  readonly #bySpace = new Map<SpaceId, Waits>();
  #size = 0;

  park(space: SpaceId, peers: AwaitedPeers): void {
    const { waits } = peers;
    if (waits === undefined) return;
    peers.waits = undefined;
    this.take(space);
    this.#bySpace.set(space, waits);
    this.#size += sizeOf(waits);
    for (const oldest of this.#bySpace.keys()) {
      if (this.#size <= PARKED_MAX) return;
      this.take(oldest);
    }
  }

  take(space: SpaceId): Waits | undefined {
    const waits = this.#bySpace.get(space);
    if (waits !== undefined) this.#size -= sizeOf(waits);
    this.#bySpace.delete(space);
    return waits;
  }
}

const noWaits = (): Waits => ({ carried: new Map(), missed: new Map() });
const sizeOf = ({ carried, missed }: Waits): number => carried.size + missed.size;

function keep<T>(all: Map<ReplicaId, T>, replica: ReplicaId, value: T): void {
  const [oldest] = all.set(replica, value).keys();
  if (oldest !== undefined && all.size > KNOWN_MAX) all.delete(oldest);
}
