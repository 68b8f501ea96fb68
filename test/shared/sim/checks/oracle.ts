/**
 * Computes in the simplest way what a replica should show: it copies the committed rows, and runs
 * every pending update on the copy, in order. The replica itself does this in a faster way, and
 * must show the same rows.
 */
import {
  execute, keyText, refusalByNeeds, Tables, updateKey, type CommitEntry, type Effect, type Needs,
  type Outcome, type ReadTx, type Standing, type UpdateId,
} from '@oxbow/sdk/internal';
import { keptCommitsWith } from '../../../../packages/sdk/src/replica/log/kept-by-id.js';
import type { LogEntry } from '../../../../packages/sdk/src/replica/log/log.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { OVER_SPACES, type app } from '../clients/app.js';
import type { StockTables } from '../constraints/app.js';
import type { SheetTables } from '../saves/app.js';
import { checkShownTickets, type TicketTables } from '../constraints/tickets.js';
import { canonical, checkEqualRows, Violation, type RowsByTable, type Truth } from './checkers.js';
import { PagedTable } from '../../../../packages/sdk/src/replica/disk/paged-table.js';

type SimTx = ReadTx<typeof app>;

export function committedRows(space: SpaceReplica<typeof app>): RowsByTable {
  return space.query((tx: SimTx) => rowsOf(tx), { view: 'committed' });
}

export function tentativeRows(space: SpaceReplica<typeof app>): RowsByTable {
  return space.query((tx: SimTx) => rowsOf(tx), { view: 'tentative' });
}

/** Leaves out the rows that these effects write. */
export function withoutRows(rows: RowsByTable, effects: readonly Effect[]): RowsByTable {
  const isWritten = (table: string, key: string): boolean =>
    effects.some((effect) => effect.table === table && effect.key === keyText(key));
  return Object.fromEntries(Object.entries(rows)
    .map(([table, all]) => [table, all.filter(([key]) => !isWritten(table, key))]));
}

function rowsOf(tx: SimTx & Partial<ReadTx<StockTables & SheetTables & TicketTables>>): RowsByTable {
  return {
    ...(tx.item && { item: tx.item.all().map((row) => [row.id, row] as const) }),
    ...(tx.shelf && { shelf: tx.shelf.all().map((row) => [row.id, row] as const) }),
    ...(tx.sheet && { sheet: tx.sheet.all().map((row) => [row.id, row] as const) }),
    ...(tx.tally && { tally: tx.tally.all().map((row) => [row.id, row] as const) }),
    ...(tx.stub && { stub: tx.stub.all().map((row) => [row.id, row] as const) }),
    ...(tx.ticket && { ticket: tx.ticket.all().map((row) => [row.id, row] as const) }),
    booking: tx.booking.all().map((row) => [row.id, row] as const),
    counter: tx.counter.all().map((row) => [row.id, row] as const),
    pin: tx.pin.all().map((row) => [row.id, row] as const),
    purse: tx.purse.all().map((row) => [row.id, row] as const),
    list: tx.list.all().map((row) => [row.id, row] as const),
    found: tx.found.all().map((row) => [row.id, row] as const),
    member: tx.member.all().map((row) => [row.id, row] as const),
    card: tx.card.all().map((row) => [row.id, row] as const),
    body: tx.body.all().map((row) => [row.id, row] as const),
  };
}

/**
 * Runs the pending updates of a space again, and compares the results with what the replica shows.
 */
export function checkViews(
  space: SpaceReplica<typeof app>, client: { readonly name: string; readonly user: string | null },
  truth: Truth,
): void {
  checkLookups(space, client.name);
  checkShownTickets(space, client.name);
  const { app: ofClient } = space.insides.state.runner;
  const tables = new Tables(ofClient);
  for (const [table, rows] of Object.entries(committedRows(space))) {
    // reason: rows of the replica's own query.
    tables.apply(rows.map(([key, row]) => ({ table, key, row: row as Record<string, unknown> })));
  }
  const updates = new Map(space.tentative.map((update) => [updateKey(update.id), update]));
  const replayedOutcomes = new Map<string, Outcome>();
  const pending = new Map(space.pending().map((each) => [updateKey(each.id), each]));
  for (const entry of space.insides.state.layers.log.all) {
    const { update } = entry;
    const repeated = entry.isPart ? undefined : repeatedOutcome(space, entry, client.name, truth);
    // An update over several spaces also depends on the other spaces, which are not here. So does
    // an answer to one. Take over the result that the replica has computed.
    if (entry.isPart || OVER_SPACES.has(update.name) || update.name === 'answer') {
      tables.apply(entry.execution.effects);
      continue;
    }
    const shown = pending.get(updateKey(update.id));
    if (shown === undefined) throw new Error('what is in the log is pending');
    const { id, own, outcome } = shown;
    const standingOf = (of: UpdateId): Standing => {
      const key = updateKey(of);
      // If an update with this id is still pending here, look at that one. After a replica was
      // copied, the committed update with the same id may be another one.
      const settled = updates.has(key) ? undefined : truth.get(key);
      // A client that got all rows at once knows nothing of replicas that the server has retired.
      const isSettled = settled !== undefined && settled.csn <= space.head.csn
        && (space.wasOurs(of.replica) || space.settledSeq(of.replica) > 0);
      const found = isSettled ? settled.outcome : replayedOutcomes.get(key);
      // If the replica has forgotten the outcome, the undo stays as it was shown.
      const isKnown = !isSettled || space.insides.state.refusals.standingOf(of) !== 'unknown';
      const staysAsShown = !isKnown && own && update.needs?.undoes !== undefined;
      if (found?.kind === 'rejected' && !staysAsShown) return 'refused';
      return !staysAsShown && isOutdatedBy(update.needs, of, found) ? 'changed' : 'stands';
    };
    // The replica may have forgotten the outcome of the other update, since it does not remember
    // every outcome for ever.
    const isForgotten = outcome.kind === 'rejected' && outcome.code === 'dependency-unknown';
    const refusal = isForgotten || isRefusedAnew(outcome, update.needs, truth, space.insides.state.ids.moved)
      || update.order?.isOvertaken === true
      ? outcome : refusalByNeeds(update.needs, standingOf);
    const execution = execute(ofClient, tables, {
      update, user: own ? client.user : entry.user, side: 'client', dev: false,
      refusal: repeated ?? refusal, space: space.insides.state.space,
      // `checkShownTickets` tests whether the replica has found the right rows here.
      missed: entry.missed,
      // Updates are hidden if their author has signed two under one number
      // (features/peers/machine/space/rivals.ts).
      ...(entry.parsed?.kind === 'unknown' && { parsed: entry.parsed }),
    });
    tables.apply(execution.effects);
    replayedOutcomes.set(updateKey(id), execution.outcome);
    mustAgree(`${client.name} ${updateKey(id)}`, outcome, execution.outcome);
  }
  const rows = tentativeRows(space);
  const replayed = Object.fromEntries(Object.keys(rows).map((table) => [table, [...tables.rows(table)]]));
  checkEqualRows(rows, replayed, `the tentative view of ${client.name} is a replay of its log`);
}

export const SHOWN_ONCE = 'a pending update is not shown on top of its own commit';

/**
 * The outcome of the commit that has already settled this pending update under another id. The
 * replica must notice such a commit if it still keeps it, and may remember one that it has dropped.
 */
function repeatedOutcome(
  space: SpaceReplica<typeof app>, entry: LogEntry, client: string, truth: Truth,
): Outcome | undefined {
  const { update, firstId, repeats, execution: { effects } } = entry;
  const where = `${client} ${updateKey(update.id)}`;
  const isOfUpdate = ({ id, user, body }: CommitEntry): boolean =>
    updateKey(id) !== updateKey(update.id) && updateKey(body?.formerly ?? id) === updateKey(firstId)
    && body?.name === update.name && body.at === update.at && (entry.user ?? user) === user;
  const { state } = space.insides;
  const kept = keptCommitsWith(firstId, state)
    .find((commit) => state.kept.at(commit.csn) !== undefined && isOfUpdate(commit));
  if (kept !== undefined && effects.length > 0) {
    throw new Violation(SHOWN_ONCE, `${where} is committed as ${updateKey(kept.id)}`);
  }
  if (repeats === undefined) return undefined;
  const commit = kept ?? truth.get(updateKey(repeats.id));
  if (commit !== undefined && isOfUpdate(commit)) return commit.outcome;
  throw new Violation('a pending update is hidden only by its own commit', `${where} by ${updateKey(repeats.id)}`);
}

/** A large table skips pages for a lookup, and counts without reading its rows. */
function checkLookups(space: SpaceReplica<typeof app>, name: string): void {
  if (!(space.insides.state.layers.base.get('booking') instanceof PagedTable)) return;
  const bookings = space.query((tx: SimTx) => tx.booking.all());
  for (const room of new Set(bookings.map((one) => one.room))) {
    const counted = space.query((tx: SimTx) => tx.booking.index('bySlot').get(room).count());
    const { length } = bookings.filter((one) => one.room === room);
    if (counted !== length) throw new Violation('an index counts the rows that the table has', `${name}, ${room}: ${counted} of ${length}`);
  }
}

/** True if these are the needs of an undo of `id`, which was made for another outcome. */
function isOutdatedBy(needs: Needs | undefined, id: UpdateId, outcome: Outcome | undefined): boolean {
  if (needs?.undoes === undefined || outcome === undefined) return false;
  return updateKey(needs.undoes) === updateKey(id)
    && canonical(outcome) !== canonical(needs.undoneAs ?? { kind: 'applied' });
}

/**
 * True if the update on which this one depends got a new id, and its outcome under that id is the
 * reason for this rejection. A replica learns this from the single commits, but not if it has
 * received all rows instead.
 */
function isRefusedAnew(
  outcome: Outcome, needs: Needs | undefined, truth: Truth, moved: ReadonlyMap<string, UpdateId>,
): boolean {
  if (outcome.kind !== 'rejected') return false;
  const isOutdated = outcome.code === 'undo-outdated';
  if (!isOutdated && !outcome.code.startsWith('dependency-')) return false;
  // reason: a rejection with such a code names the update that it depends on.
  const needed = outcome.detail as unknown as UpdateId;
  // An imported update may have had an id here that is neither its first nor that of its commit.
  const movedTo = moved.get(updateKey(needed));
  const commit = movedTo && truth.get(updateKey(movedTo));
  return [...truth.allIssuedAnew(updateKey(needed)), ...(commit ? [commit] : [])].some(({ outcome: anew }) =>
    (isOutdated ? isOutdatedBy(needs, needed, anew) : anew.kind === 'rejected'));
}

function mustAgree(where: string, shown: Outcome, replayed: Outcome): void {
  if (canonical(shown) === canonical(replayed)) return;
  throw new Violation('tentative outcomes are those of a replay', `${where}: ${canonical(shown)} / ${canonical(replayed)}`);
}
