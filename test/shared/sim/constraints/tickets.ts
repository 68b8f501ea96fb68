/**
 * Tickets take their keys from a counter, so devices that are apart give the same key to different
 * ones. A ticket says which call has made it, and a stamp adds which ticket its author was looking
 * at. No mutation compares the two, so the rows themselves show an edit that has landed on another
 * row than the one that its author saw. A stub says the same about the ticket to which it refers.
 */
import { mutation, reject, table, unchecked, type ReadTx, type Tx } from '@oxbow/sdk/internal';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { Violation, type Truth } from '../checks/checkers.js';
import type { app } from '../clients/app.js';
import type { Swarm } from '../swarm.js';
import type { Random } from '../world/random.js';

export const OWN_ROW = 'an edit of a pending row lands on that row';
export const OWN_REFERENCE = 'a reference to a pending row points to that row';
export const OWN_ROW_SHOWN = 'a device shows an edit of a pending row only on that row';
export const NO_FALSE_CONFLICT = 'an edit of a row that its insert has made is not refused';

interface Ticket {
  readonly id: string;
  /** The wish of the call that has made it, and the home of that call. */
  readonly maker: number;
  readonly home: string;
  /** The maker of the ticket that the last stamp was meant for, and the home of that stamp. */
  readonly meant?: number;
  readonly stampedIn?: string;
}

interface Issue {
  readonly wish: number;
  readonly isRefused: boolean;
}

interface Stamp {
  readonly wish: number;
  readonly id: string;
  readonly meant: number;
}

interface Stub {
  readonly id: string;
  readonly ticket: string;
  readonly meant: number;
}

/** A counter that only one replica writes, and that is inserted by whichever call finds none. */
interface Tally {
  readonly id: string;
  readonly count: number;
}

export const ticketTables = {
  ticket: table<Ticket>()({ key: 'id' }),
  stub: table<Stub>()({ key: 'id', indexes: { byTicket: ['ticket'] }, references: { ticket: 'ticket' } }),
  tally: table<Tally>()({ key: 'id' }),
};
export type TicketTables = typeof ticketTables;

function issue(tx: Tx<TicketTables>, { wish }: Issue, home: string): void {
  tx.ticket.insert({ id: `t${tx.ticket.scan().count() + 1}`, maker: wish, home });
}

function stamp(tx: Tx<TicketTables>, { id, meant }: Stamp, home: string): void {
  if (tx.ticket.has(id)) tx.ticket.update(id, { meant, stampedIn: home });
}

const define = mutation<TicketTables>();
const server = { check: (_tx: unknown, { isRefused }: Issue) => !isRefused || reject('sold-out') };

export const ticketMutations = {
  issue: define({ args: unchecked<Issue>(), apply: (tx, args, { space }) => issue(tx, args, space), server }),
  stamp: define({ args: unchecked<Stamp>(), apply: (tx, args, { space }) => stamp(tx, args, space) }),
  stampStub: define({
    args: unchecked<Stamp>(),
    apply: (tx, { wish, id, meant }) => tx.stub.insert({ id: `s${wish}`, ticket: id, meant }),
  }),
  tally: define({
    args: unchecked<Issue & { id: string }>(),
    apply(tx, { id }) {
      const tally = tx.tally.get(id);
      if (tally === undefined) tx.tally.insert({ id, count: 1 });
      else tx.tally.update(id, { count: tally.count + 1 });
    },
    server,
  }),
  issueThere: define({
    args: unchecked<Issue & { to: string }>(),
    spaces: ({ to }) => [to],
    apply: (tx, args, { space }) => issue(tx.in(args.to), args, space),
    server,
  }),
  stampThere: define({
    args: unchecked<Stamp & { to: string }>(),
    spaces: ({ to }) => [to],
    apply: (tx, args, { space }) => stamp(tx.in(args.to), args, space),
  }),
};

/**
 * Stamps a pending ticket of any open space, issues a new one, or adds to a tally. In a run with a
 * restore it also stamps the newest ticket, whose insert may be committed and then get lost.
 */
export function drawTicket(
  random: Random, replica: SpaceReplica<typeof app>, { spaces, restore }: Swarm,
): { readonly name: string; readonly args: unknown } {
  const { space: home, layers, ids, nextSeq } = replica.insides.state;
  const to = random.chance(0.7) ? home : random.pick(spaces);
  const wish = random.uint32();
  if (random.chance(0.3)) {
    return { name: 'tally', args: { wish, isRefused: random.chance(0.3), id: `${ids.replica} ${Math.floor(nextSeq / 32)}` } };
  }
  const where = to === home ? {} : { to };
  const suffix = to === home ? '' : 'There';
  // reason: the names of the swarm's spaces are valid IDs.
  const there = to === home ? layers : layers.neighbours?.layersOf(to as typeof home);
  const pending = [...there?.overlay.tentative('ticket') ?? []]
    // reason: these are rows of that table.
    .flatMap(({ key, row }) => (row === null || there?.base.row('ticket', key)?.['maker'] === row['maker'] ? [] : row as unknown as Ticket));
  if (pending.length === 0 && restore !== undefined) {
    // reason: these are rows of that table.
    const committed = [...there?.base.rows('ticket') ?? []].map(([, row]) => row as unknown as Ticket);
    pending.push(...committed.filter(({ id }) => id === `t${committed.length}`));
  }
  if (pending.length === 0 || random.chance(0.4)) {
    return { name: `issue${suffix}`, args: { wish, isRefused: random.chance(0.15), ...where } };
  }
  const { id, maker } = random.pick(pending);
  if (to === home && wish % 4 === 0) return { name: 'stampStub', args: { wish, id, meant: maker } };
  return { name: `stamp${suffix}`, args: { wish, id, meant: maker, ...where } };
}

const isMisplaced = ({ maker, meant = maker }: Ticket): boolean => meant !== maker;

/** `deeds` counts what the commits have met. The server surely keeps the last `keptCount` ones. */
export function checkTickets(truth: Truth, space: string, deeds: Record<string, number>, keptCount: number): void {
  const tickets = new Map<string, Ticket>();
  /** The commit that has made each ticket. */
  const issued = new Map<string, { readonly csn: number; readonly replica: string }>();
  /** For each tally, the replicas that have written it. A reissued update may be that of a copy. */
  const talliers = new Map<unknown, Set<string>>();
  for (const { csn, id: { replica }, body, outcome, effects } of truth.entries) {
    if (body?.name === 'tally' && body.args !== null) {
      // reason: these are the arguments of `tally`.
      const { id } = body.args as Tally;
      const writers = talliers.get(id) ?? new Set();
      if (outcome.kind !== 'rejected') talliers.set(id, writers.add(body.formerly ? 'unknown' : replica));
      else if (outcome.code === 'row-not-inserted' && !body.formerly && [...writers].every((one) => one === replica)) {
        throw new Violation(NO_FALSE_CONFLICT, `${space} ${csn} for the tally ${id}`);
      }
    }
    for (const { table: name, row } of effects) {
      if (name === 'stub' && row !== null && tickets.get(String(row['ticket']))?.maker !== row['meant']) {
        throw new Violation(OWN_REFERENCE, `${space} ${csn} writes ${JSON.stringify(row)}`);
      }
      if (name !== 'ticket' || row === null) continue;
      // reason: this is a row of that table.
      const ticket = row as unknown as Ticket;
      if (isMisplaced(ticket)) throw new Violation(OWN_ROW, `${space} ${csn} writes ${JSON.stringify(ticket)}`);
      if (tickets.get(ticket.id)?.maker !== ticket.maker) issued.set(ticket.id, { csn, replica });
      tickets.set(ticket.id, ticket);
    }
    if (!body?.name.startsWith('stamp')) continue;
    const result = outcome.kind === 'rejected' ? outcome.code : outcome.kind;
    const deed = `${body.name}: ${result}`;
    deeds[deed] = (deeds[deed] ?? 0) + 1;
    // After a restore or with a copy, which both give the update a new ID, a conflict is allowed.
    if (result !== 'row-not-inserted' || body.args === null || body.formerly !== undefined) continue;
    // reason: these are the arguments of `stamp`.
    const { id, meant } = body.args as Stamp;
    const insert = issued.get(id);
    // If neither the author nor the server has the commit of another replica, it may be a copy's.
    if (insert !== undefined && insert.replica !== replica && csn - insert.csn > keptCount) continue;
    if (tickets.get(id)?.maker === meant) throw new Violation(NO_FALSE_CONFLICT, `${space} ${csn} for ${id}`);
  }
}

/** The commits of two spaces arrive apart, so this leaves out the edits that involve another. */
export function checkShownTickets(replica: SpaceReplica<typeof app>, client: string): void {
  const { space } = replica.insides.state;
  // reason: the app has this table only in some worlds.
  const shown = replica.query((tx) => (tx as unknown as Partial<ReadTx<TicketTables>>).ticket?.all() ?? []);
  const stamps = replica.tentative.filter(({ name, edits }) => name === 'stamp' && edits?.every((edit) => edit.space === space));
  // reason: these are the arguments of `stamp`.
  const meants = new Set(stamps.map(({ args }) => (args as Stamp).meant));
  // Only the server can tell that a restore has lost the committed row of an edit.
  for (const { name, args, edits } of replica.tentative) {
    // reason: these are the arguments of `stamp`.
    if (name === 'stamp' && edits === undefined) meants.delete((args as Stamp).meant);
  }
  const wrong = shown.find((ticket) => isMisplaced(ticket) && ticket.stampedIn === space && meants.has(ticket.meant ?? 0));
  if (wrong !== undefined) throw new Violation(OWN_ROW_SHOWN, `${client} shows ${JSON.stringify(wrong)} in ${space}`);
}
