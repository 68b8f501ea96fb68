/**
 * One place in the queue of a lock (rows/tickets.ts), from taking it to leaving it.
 *
 * 1. The owner renews its ticket four times per lease, one call at a time.
 * 2. A lease counts from the call of the last applied renewal, because the answer may be late.
 * 3. A waiter evicts the ticket before its own if it has seen the same count for a whole lease. It
 *    saw that count after the owner's call, so the owner's lease has ended by then.
 *
 * A date can jump, so a waiter measures with timers. But timers stand still while a machine sleeps,
 * so the holder's lease ends when either its timer or its date says so.
 */
import { SteadyClock } from '../../../host/steady-clock.js';
import type { BackendSpace } from '../backend-space.js';
import { LOCK_LOST, type TicketRow } from '../rows/tickets.js';
import { Timers } from '../timers.js';

/** The part of its lease that a holder uses. The rest allows for clocks of different speed. */
const LEASE_USED = 0.99;
const RENEWALS_PER_LEASE = 4;

export interface TicketOptions {
  /** The name of the lock. */
  readonly name: string;
  readonly leaseMs: number;
  readonly label?: string | undefined;
}

export interface TicketEvents {
  /** The ticket is the first, and its lease runs. Called once. */
  held(token: number): void;
  /** The lease of the holder has ended, or the ticket is gone. `code`: that of a rejection. */
  lost(code: string): void;
}

/** The time for which one renewal counts. */
interface Term {
  readonly endsAt: number;
  isOver: boolean;
}

/** A ticket before ours, with the count that we have seen last. */
interface Watch {
  readonly count: number;
  readonly cancel: () => void;
  state: 'fresh' | 'stale' | 'evicted';
}

export class Ticket {
  readonly id: string;
  readonly #space: BackendSpace;
  readonly #options: TicketOptions;
  readonly #events: TicketEvents;
  readonly #steady: SteadyClock;
  readonly #timers: Timers;
  readonly #watches = new Map<string, Watch>();
  readonly #unsubscribe: () => void;
  #phase: 'taking' | 'waiting' | 'holding' | 'ended' = 'taking';
  #term: Term = { endsAt: 0, isOver: true };
  #isRenewed = true;

  constructor(space: BackendSpace, options: TicketOptions, events: TicketEvents) {
    this.id = space.entropy.id();
    this.#space = space;
    this.#options = options;
    this.#events = events;
    this.#steady = new SteadyClock(space.clock);
    this.#timers = new Timers(space.clock);
    this.#renew();
    this.#unsubscribe = space.subscribe(() => this.#look());
  }

  get isHeld(): boolean {
    return this.#phase === 'holding' && this.#hasLease;
  }

  /** Lets the lease run out. */
  stopRenewing(): void {
    this.#isRenewed = false;
  }

  /** Ends all timers and events. The row stays until somebody deletes it. */
  end(): void {
    this.#phase = 'ended';
    this.#timers.cancelAll();
    this.#unsubscribe();
  }

  get #hasLease(): boolean {
    return !this.#term.isOver && this.#steady.now() < this.#term.endsAt;
  }

  #renew(): void {
    if (!this.#isRenewed) return;
    const { id } = this;
    const { name, leaseMs, label = null } = this.#options;
    const calledAt = this.#steady.now();
    const term = this.#beginTerm();
    const answered = (outcome: { readonly kind: string; readonly code?: string }): void => {
      if (this.#phase === 'ended') return;
      if (outcome.kind !== 'applied') return this.#lose(outcome.code ?? LOCK_LOST);
      if (this.#phase === 'taking') this.#phase = 'waiting';
      this.#term = term;
      const pauseMs = calledAt + leaseMs / RENEWALS_PER_LEASE - this.#steady.now();
      this.#timers.after(pauseMs, () => this.#renew());
      this.#watchAll();
      this.#look();
    };
    if (this.#phase !== 'taking') return this.#space.call('oxbowRenew', { id }, answered);
    this.#space.call('oxbowTake', { id, name, leaseMs, label }, answered);
  }

  #beginTerm(): Term {
    const usedMs = this.#options.leaseMs * LEASE_USED;
    const term = { endsAt: this.#steady.now() + usedMs, isOver: false };
    this.#timers.after(usedMs, () => {
      term.isOver = true;
      this.#look();
    });
    return term;
  }

  #look(): void {
    if (this.#phase === 'taking' || this.#phase === 'ended') return;
    const [own, before] = this.#space.query(({ oxbowTicket }) => {
      const row = oxbowTicket.get(this.id);
      const queue = row && oxbowTicket.index('queue').get(row.name).before([row.name, row.token]);
      return [row, queue?.reverse().first()];
    });
    if (own === undefined) return this.#lose(LOCK_LOST);
    if (this.#phase === 'holding') {
      // A restored backup can bring an earlier ticket back.
      if (before !== undefined || !this.#hasLease) this.#lose(LOCK_LOST);
    } else if (before !== undefined) {
      this.#maybeEvict(before);
    } else if (this.#hasLease) {
      this.#phase = 'holding';
      this.#events.held(own.token);
    }
  }

  #maybeEvict(ticket: TicketRow): void {
    const watch = this.#watch(ticket);
    if (watch.state !== 'stale') return;
    watch.state = 'evicted';
    // If the ticket is still there afterwards, a whole lease begins again.
    this.#space.call('oxbowLeave', { id: ticket.id, count: watch.count }, () => {
      if (this.#watches.get(ticket.id) === watch) this.#watches.delete(ticket.id);
    });
  }

  /**
   * Only the ticket before ours is watched at each commit, and the others at each renewal. So if
   * many processes have died together, they do not cost a lease each.
   */
  #watchAll(): void {
    const { name } = this.#options;
    const queue = this.#space.query((tx) => tx.oxbowTicket.index('queue').get(name).all());
    const earlier = queue.slice(0, Math.max(0, queue.findIndex(({ id }) => id === this.id)));
    const ids = new Set(earlier.map(({ id }) => id));
    for (const [id, { cancel }] of this.#watches) {
      if (ids.has(id)) continue;
      cancel();
      this.#watches.delete(id);
    }
    for (const ticket of earlier) this.#watch(ticket);
  }

  #watch({ id, leaseMs }: TicketRow): Watch {
    const count = this.#space.query((tx) => tx.oxbowCount.get(id)?.count ?? 0);
    const known = this.#watches.get(id);
    if (known?.count === count) return known;
    known?.cancel();
    const cancel = this.#timers.after(leaseMs, () => {
      watch.state = 'stale';
      this.#look();
    });
    const watch: Watch = { count, cancel, state: 'fresh' };
    this.#watches.set(id, watch);
    return watch;
  }

  #lose(code: string): void {
    this.end();
    this.#events.lost(code);
  }
}
