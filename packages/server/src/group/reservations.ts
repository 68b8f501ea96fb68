/**
 * Keeps a backend from starving. `transact` is optimistic: it fails if a row changes within a round
 * trip, so it never succeeds on a row that changes more often than that. After some failures the
 * backend therefore reserves its spaces. A reservation is a short lease, during which updates of
 * other clients wait at their connections.
 *
 * A reservation is only a help: the rows are still compared, so it does no harm if a reservation is
 * refused, ends early or is lost with the leader.
 */
import type { ReplicaId, SpaceId } from '@oxbow/sdk/internal';
import type { Wait } from './group-transactions.js';

/** The longest time for which other clients wait. */
export const RESERVED_MS = 1_000;

interface Reservation {
  readonly holder: ReplicaId;
  readonly sinceMs: number;
  untilMs: number;
}

export class Reservations {
  readonly #now: () => number;
  /** Also has reservations that have ended a moment ago. The oldest comes first. */
  readonly #bySpace = new Map<SpaceId, Reservation>();

  /** `now`: a time in ms that never decreases. */
  constructor(now: () => number) {
    this.#now = now;
  }

  /**
   * Does nothing while the space is reserved, and for as long again afterwards. So other clients
   * have it for at least half of the time.
   */
  reserve(space: SpaceId, holder: ReplicaId): void {
    const now = this.#now();
    for (const [other, { sinceMs }] of this.#bySpace) {
      if (now - sinceMs < 2 * RESERVED_MS) break;
      this.#bySpace.delete(other);
    }
    const last = this.#bySpace.get(space);
    if (last !== undefined && now < last.untilMs + (last.untilMs - last.sinceMs)) return;
    this.#bySpace.delete(space);
    this.#bySpace.set(space, { holder, sinceMs: now, untilMs: now + RESERVED_MS });
  }

  release(space: SpaceId, holder: ReplicaId): void {
    const reservation = this.#bySpace.get(space);
    if (reservation?.holder !== holder) return;
    reservation.untilMs = Math.min(reservation.untilMs, this.#now());
  }

  /** Undefined if this replica may write to the space now. */
  waitFor(space: SpaceId, replica: ReplicaId): Wait | undefined {
    const reservation = this.#bySpace.get(space);
    const isOver = (one: Reservation): boolean => this.#now() >= one.untilMs;
    if (reservation === undefined || isOver(reservation)) return undefined;
    // Two backends may each have reserved a space that the other one needs. So holders never wait.
    for (const one of this.#bySpace.values()) {
      if (one.holder === replica && !isOver(one)) return undefined;
    }
    return {
      get isOver() {
        return isOver(reservation);
      },
    };
  }
}
