/**
 * A lock is a queue of tickets, and the first ticket holds it. The server keeps no timer and no
 * session for a lock. It only runs these mutations in order, and the processes time the leases
 * (locks/ticket.ts).
 *
 * A waiter that gives up within a lease never sees one end. So the server also notes its monotonic
 * clock at each renewal, and evicts the tickets that have expired when the next one is taken.
 */
import { reject, table, type ReadTx, type ServerContext, type Tx } from '../../../model/index.js';
import { backendMutation } from './backend-mutation.js';

export const LOCK_LOST = 'lock-lost';

/** @hidden */
export interface TicketRow {
  readonly id: string;
  /** The name of the lock. */
  readonly name: string;
  readonly token: number;
  readonly leaseMs: number;
  readonly user: string | null;
  readonly label: string | null;
}

/** @hidden */
export interface CountRow {
  readonly id: string;
  readonly count: number;
  /** A moment at which the ticket had this count already. */
  readonly since?: ServerContext['uptime'];
}

export const ticketTables = {
  oxbowTicket: table<TicketRow>()({ key: 'id', indexes: { queue: ['name', 'token'] } }),
  /**
   * How often each ticket was renewed, and the last token. If the count stood in the ticket, each
   * renewal would disturb a `transact` that checks the lock.
   */
  oxbowCount: table<CountRow>()({ key: 'id' }),
};

export type TicketTables = typeof ticketTables;
type TicketsTx = Pick<ReadTx<TicketTables>, 'oxbowTicket'>;

const LAST_TOKEN = 'last token';
/** The server waits a little longer than a lease, because its clock may be the faster one. */
const LEASES_TO_EXPIRE = 1.1;
const EXPIRED_AT_ONCE = 200;
const define = backendMutation<TicketTables>();

export const ticketMutations = {
  oxbowTake: define<Omit<TicketRow, 'token' | 'user'>>((tx, ticket, { serverNow, uptime }) => {
    if (uptime !== undefined) evictExpired(tx, ticket.name, uptime);
    // The date keeps tokens growing after a restore or a deletion has taken the last one back.
    const token = Math.max(serverNow, (tx.oxbowCount.get(LAST_TOKEN)?.count ?? 0) + 1);
    tx.oxbowCount.put({ id: LAST_TOKEN, count: token });
    tx.oxbowTicket.put({ ...ticket, token, user: tx.user });
    tx.oxbowCount.put({ id: ticket.id, count: 0, since: uptime });
  }),
  oxbowRenew: define<{ id: string }>((tx, { id }, { uptime }) => {
    const count = tx.oxbowCount.get(id)?.count;
    if (count === undefined) return reject(LOCK_LOST);
    return tx.oxbowCount.put({ id, count: count + 1, since: uptime });
  }),
  /** With `count`, it evicts another's ticket, unless that was renewed since. */
  oxbowLeave: define<{ id: string; count?: number }>((tx, { id, count }) => {
    if (count !== undefined && tx.oxbowCount.get(id)?.count !== count) return;
    tx.oxbowTicket.delete(id);
    tx.oxbowCount.delete(id);
  }),
};

function evictExpired(
  tx: Tx<TicketTables>, name: string, now: NonNullable<CountRow['since']>,
): void {
  const queue = tx.oxbowTicket.index('queue').get(name).limit(EXPIRED_AT_ONCE).all();
  for (const { id, leaseMs } of queue) {
    const { count = 0, since } = tx.oxbowCount.get(id) ?? {};
    if (since?.run !== now.run) {
      // A moment of another clock says nothing here, so the lease counts from now.
      tx.oxbowCount.put({ id, count, since: now });
    } else if (now.ms - since.ms > leaseMs * LEASES_TO_EXPIRE) {
      tx.oxbowTicket.delete(id);
      tx.oxbowCount.delete(id);
    }
  }
}

const firstOf = (tx: TicketsTx, name: string): TicketRow | undefined =>
  tx.oxbowTicket.index('queue').get(name).first();

/**
 * Returns true if the author of this update holds the lock. Call it in `transact` or in a `server`
 * rule, with the `tx` of the lock's space, so that the server refuses writes from a process that
 * has lost the lock. A mutation needs only `{ ticket: lock.ticket }` in its arguments.
 */
export function holds(
  tx: TicketsTx & { readonly user: string | null }, lock: { readonly ticket: string },
): boolean {
  const ticket = tx.oxbowTicket.get(lock.ticket);
  // All readers of the space know the ticket, so it counts only for its own user.
  if (ticket === undefined || ticket.user !== tx.user) return false;
  return firstOf(tx, ticket.name)?.id === ticket.id;
}

/** The process that holds a lock, or that held it last and has not been replaced yet. */
export interface Holder {
  readonly user: string | null;
  /** The `label` that the process gave. */
  readonly label: string | null;
  readonly token: number;
}

/**
 * Returns the process that holds a lock, or undefined if the lock is free. Call it in a query. The
 * lock that `work` takes is named `jobs`.
 */
export function holderOf(tx: TicketsTx, name: string): Holder | undefined {
  const first = firstOf(tx, name);
  return first && { user: first.user, label: first.label, token: first.token };
}
