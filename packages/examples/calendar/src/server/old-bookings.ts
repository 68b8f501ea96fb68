/**
 * Deletes the bookings that ended more than KEEP_MONTHS ago, with everything that belongs to them.
 * The server and each device hold the whole calendar in memory, so it can't grow for ever.
 *
 * These are transactions and not cancellations, because nobody should be told of them. Each one is
 * small, and reads again what it deletes, so a booking that somebody has just moved is safe.
 */
import { randomUUID } from 'node:crypto';
import type { Tx } from '@oxbow/sdk';
import { deleteText } from '@oxbow/sdk/text';
import { agendaIdOf } from '../agenda-id.js';
import { bookingPages } from '../booking-pages.js';
import { calendarOf } from '../calendar-of.js';
import { TEAM } from '../rights.js';
import { bookingsOfSeries } from '../series.js';
import type { Booking } from '../shapes.js';
import type { tables } from '../tables.js';
import type { Backend } from './members.js';

type Rows = Pick<Tx<typeof tables>, keyof typeof tables>;

/** Deletes some rows that are older than `limit`. Returns false if there were none. */
type Batch = (tx: Rows, limit: number) => boolean;

/** With these two, even the longest keys fit into one transaction. */
const BATCH_SIZE = 200;
const AGENDA_ROWS_MAX = 800;
const DAY_MS = 86_400_000;
const PATIENCE = { timeoutMs: 60_000 };

/** If the earlier month has no such day, this returns its last one. */
export function monthsBefore(time: number, months: number): number {
  const date = new Date(time);
  const day = date.getUTCDate();
  date.setUTCMonth(date.getUTCMonth() - months);
  if (date.getUTCDate() !== day) date.setUTCDate(0);
  return date.getTime();
}

function firstOf<Row>(rows: Iterable<Row>, isOld: (row: Row) => boolean): Row[] {
  const found: Row[] = [];
  for (const row of rows) if (isOld(row) && found.push(row) === BATCH_SIZE) break;
  return found;
}

/** What is left of a long agenda becomes a former agenda, with which a later batch goes on. */
function deleteAgendas(tx: Rows, old: readonly Pick<Booking, 'id' | 'title'>[]): void {
  const rowsMax = Math.floor(AGENDA_ROWS_MAX / old.length);
  for (const { id, title } of old) {
    const isGone = deleteText(tx.agenda, agendaIdOf(id), rowsMax);
    if (!isGone) tx.formerAgenda.put({ id, title, cancelledAt: 0 });
    else if (tx.formerAgenda.has(id)) tx.formerAgenda.delete(id);
  }
}

const bookings: Batch = (tx, limit) => {
  const old = firstOf(tx.booking.index('byStart').before([limit]), ({ end }) => end < limit);
  for (const { id } of old) {
    tx.booking.delete(id);
    if (tx.moved.has(id)) tx.moved.delete(id);
  }
  deleteAgendas(tx, old);
  return old.length > 0;
};

const cancelledBookings: Batch = (tx, limit) => {
  const old = firstOf(tx.cancelled.scan(), ({ end }) => end < limit);
  for (const { id } of old) tx.cancelled.delete(id);
  deleteAgendas(tx, old);
  return old.length > 0;
};

/** A series stays while it has a booking, which may have been moved beyond its end. */
const series: Batch = (tx, limit) => {
  const dates = firstOf(tx.cancelledDate.scan(), ({ end, inFile }) =>
    Math.max(end, inFile?.end ?? 0) < limit);
  const ended = firstOf(tx.series.scan(), ({ id, last }) =>
    last < limit && bookingsOfSeries(tx, id).length === 0);
  for (const { id } of dates) tx.cancelledDate.delete(id);
  for (const { id } of ended) tx.series.delete(id);
  return dates.length + ended.length > 0;
};

/** An agenda stays while a notice still offers to book its meeting again. */
const formerAgendas: Batch = (tx, limit) => {
  const cancelledBefore = tx.formerAgenda.index('byAge').before([limit]);
  const old = firstOf(cancelledBefore, ({ id }) => !tx.cancelled.has(id));
  deleteAgendas(tx, old);
  return old.length > 0;
};

const personalRows: Batch = (tx, limit) => {
  const begunBefore = tx.engagement.index('byStart').before([limit]);
  const meetings = firstOf(begunBefore, ({ end }) => end < limit);
  const news = firstOf(tx.news.scan(), ({ slot }) => slot.end < limit);
  const handOvers = firstOf(tx.handOver.scan(), ({ slot }) => slot.end < limit);
  for (const { id } of handOvers) tx.handOver.delete(id);
  for (const { id } of meetings) tx.engagement.delete(id);
  for (const { id } of news) tx.news.delete(id);
  return meetings.length + news.length + handOvers.length > 0;
};

/** Deletes the private words with these ids, unless they are recent: their booking may yet come. */
const privateWords = (ids: readonly string[]): Batch => (tx, limit) => {
  const unused = new Set(ids);
  const old = firstOf(tx.privateWords.scan(), (row) => unused.has(row.id) && row.writtenAt < limit);
  for (const { id } of old) tx.privateWords.delete(id);
  return old.length > 0;
};

export async function deleteOldBookings(
  backend: Backend, months: number, signal: AbortSignal,
): Promise<void> {
  const team = await backend.open(TEAM);
  const members = await team.read((tx) => tx.member.all(), PATIENCE);
  // A server whose clock is years ahead must not empty the calendar. The devices' clocks have dated
  // the bookings, so time counts as passed only if somebody has booked since.
  let lastBookedAt = 0;
  for (const page of bookingPages(team))
    lastBookedAt = Math.max(lastBookedAt, ...page.map(({ createdAt }) => createdAt));
  const limit = monthsBefore(Math.min(Date.now(), lastBookedAt), months);

  async function repeat(space: string, batch: Batch): Promise<void> {
    while (!signal.aborted) {
      const options = { id: randomUUID(), ...PATIENCE };
      const done = await backend.transact([space], options, (spaces) =>
        batch(spaces.in(space), limit));
      if (done.kind !== 'applied') throw new Error(`A deletion in ${space} was not saved (${done.kind}).`);
      if (!done.result) return;
    }
  }

  for (const batch of [bookings, cancelledBookings, series, formerAgendas])
    await repeat(TEAM, batch);
  // Private words stay while the team's calendar has their booking, or may get it back.
  const isGone = (id: string): boolean =>
    !team.query((tx) => tx.booking.has(id) || tx.cancelled.has(id) || tx.formerRevision.has(id));
  for (const { id } of members) {
    const own = calendarOf(id);
    const words = await backend.read([own], (spaces) => spaces.in(own).privateWords.all());
    const unused = words.map((row) => row.id).filter(isGone);
    if (unused.length > 0) await repeat(own, privateWords(unused));
    await repeat(own, personalRows);
  }
}

/** Deletes old bookings now and once a day. Returns a function that stops this. */
export function keepDeleting(
  backend: Backend, months: number, onError: (error: unknown) => void,
): () => Promise<void> {
  const stopping = new AbortController();
  const run = (): Promise<void> =>
    deleteOldBookings(backend, months, stopping.signal).catch(onError);
  let running = run();
  const timer = setInterval(() => void (running = running.then(run)), DAY_MS);
  return () => {
    clearInterval(timer);
    stopping.abort();
    return running;
  };
}
