/** A process that wants a lock. Whenever it loses its ticket, it takes a new one. */
import { OxbowError } from '../../../protocol/index.js';
import { isLasting, mustBeWithin, type BackendSpace } from '../backend-space.js';
import { LOCK_LOST } from '../rows/tickets.js';
import { Ticket, type TicketOptions } from './ticket.js';

export const LEASE_MS = 10_000;
const LEASE_MS_MAX = 86_400_000;
const NAME_CHARS_MAX = 200;
/** `stop` waits this long for the server. If the ticket stays, a waiter evicts it. */
const LEAVE_WAIT_MS = 1_000;

/** One time of holding a lock. */
export interface Lease {
  readonly name: string;
  /** What `holds` checks. */
  readonly ticket: string;
  /** The fencing token: each holder of this lock has a higher one than all before it. */
  readonly token: number;
  /** Whether the lease still runs. It may end right after you have looked. */
  readonly isHeld: boolean;
}

export interface CandidateEvents {
  elected(lease: Lease): void;
  /** The lease has ended (`lock-lost`). The candidate queues again, unless it is stopped here. */
  deposed(error: OxbowError): void;
  /** The server will never give the lock. The candidate has ended. */
  failed(error: OxbowError): void;
}

export class Candidate {
  readonly #space: BackendSpace;
  readonly #options: TicketOptions;
  readonly #events: CandidateEvents;
  #ticket: Ticket | undefined;
  #isElected = false;
  #cancelTimer: (() => void) | undefined;

  /** Errors: `bad-argument`. */
  constructor(space: BackendSpace, options: TicketOptions, events: CandidateEvents) {
    mustBeWithin('leaseMs', options.leaseMs, 100, LEASE_MS_MAX);
    mustBeShort('The name of a lock', options.name);
    if (options.label !== undefined) mustBeShort('`label`', options.label);
    this.#space = space;
    this.#options = options;
    this.#events = events;
    this.#take();
  }

  /** The present lease is the last one, and is not extended. */
  stopRenewing(): void {
    this.#ticket?.stopRenewing();
  }

  /** Gives up the lock, or the place in the queue. No event follows. */
  stop(done: () => void): void {
    const ticket = this.#ticket;
    this.abandon();
    if (ticket === undefined) return done();
    let isDone = false;
    const end = (): void => {
      this.#cancelTimer?.();
      if (!isDone) done();
      isDone = true;
    };
    this.#cancelTimer = this.#space.clock.after(LEAVE_WAIT_MS, end);
    this.#space.call('oxbowLeave', { id: ticket.id }, end);
  }

  /** Like `stop`, for a space that is closed. The ticket stays until a waiter evicts it. */
  abandon(): void {
    this.#ticket?.end();
    this.#ticket = undefined;
    this.#cancelTimer?.();
  }

  #take(): void {
    const { name } = this.#options;
    const ticket: Ticket = new Ticket(this.#space, this.#options, {
      held: (token) => {
        this.#isElected = true;
        this.#events.elected({
          name, token, ticket: ticket.id,
          get isHeld() {
            return ticket.isHeld;
          },
        });
      },
      lost: (code) => this.#lost(ticket, code),
    });
    this.#ticket = ticket;
  }

  #lost({ id }: Ticket, code: string): void {
    const space = this.#space;
    const { name, leaseMs } = this.#options;
    const wasElected = this.#isElected;
    this.#isElected = false;
    this.#ticket = undefined;
    if (!isLasting(code)) {
      space.call('oxbowLeave', { id });
      const isRefused = code !== LOCK_LOST && code !== 'space-deleted';
      if (isRefused) space.report(space.refused(code));
      this.#cancelTimer = space.clock.after(isRefused ? leaseMs : 0, () => this.#take());
    }
    if (wasElected) {
      this.#events.deposed(new OxbowError(
        'lock-lost',
        `The lease of the lock '${name}' in '${space.id}' has ended, so another process may hold it. If this happens often, raise \`leaseMs\`.`,
      ));
    }
    if (isLasting(code)) this.#events.failed(space.refused(code));
  }
}

function mustBeShort(what: string, text: unknown): void {
  if (typeof text === 'string' && text !== '' && text.length <= NAME_CHARS_MAX) return;
  throw new OxbowError('bad-argument', `${what} must be a text of 1 to ${NAME_CHARS_MAX} characters.`);
}
