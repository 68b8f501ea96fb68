/** What the setting KEEP_MONTHS deletes on the calendar's production server, and what it leaves. */
import { openText } from '@oxbow/sdk/text';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { agendaIdOf } from '../../../packages/examples/calendar/src/agenda-id.js';
import { monthsBefore } from '../../../packages/examples/calendar/src/server/old-bookings.js';
import { agendaOf } from '../../../packages/examples/calendar/src/session/reading.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';
import { settle } from '../../../packages/examples/calendar/src/testing/team.js';
import { startOffice } from './office.js';

const PATIENCE = { timeout: 60_000 };
const HOUR_MS = 3_600_000;
const DAY_MS = 24 * HOUR_MS;
const today = Math.floor(Date.now() / DAY_MS) * DAY_MS;

function bookingOf({ me }: Session, id: string, daysAgo: number) {
  const start = today - daysAgo * DAY_MS;
  return { id, title: 'Meeting', by: me, notes: '', room: 'room-kiln', start, end: start + HOUR_MS };
}

function writeAgenda({ team }: Session, id: string, words: string, times = 1): void {
  const text = openText(team, 'writeAgenda', agendaIdOf(id));
  for (let time = 0; time < times; time++) {
    text.splice(0, 0, words);
    text.flush();
  }
  text.close();
}

const bookingIds = ({ team }: Session): string[] => team.query((tx) => tx.booking.all().map(({ id }) => id));

async function openOffice() {
  const office = await startOffice();
  const ann = await office.arrive('ann');
  for (const room of STARTER_ROOMS) ann.addRoom(room);
  await settle(ann);
  return { office, ann };
}

describe('KEEP_MONTHS', () => {
  it('deletes old bookings with their agendas, notices and personal entries, and nothing else', async () => {
    const { office, ann } = await openOffice();
    const ben = await office.arrive('ben');
    const people = [ben.me, ann.me];
    ben.book({ ...bookingOf(ben, 'old', 400), people });
    ben.book({ ...bookingOf(ben, 'cancelled', 401), people });
    ben.book({ ...bookingOf(ben, 'recent', 360), people });
    ben.book(bookingOf(ben, 'coming', -7));
    ben.bookSeries({ notes: '', bookings: Array.from({ length: 450 }, (_, n) => bookingOf(ben, `date ${n}`, 500 + n)) });
    for (const id of ['old', 'cancelled', 'recent', 'date 7', 'date 8']) writeAgenda(ben, id, 'Budget');
    await settle(ben, ann);
    ann.cancel('cancelled');
    ann.move({ ...bookingOf(ben, 'old', 402) });
    await settle(ann, ben);
    await office.restart();
    await settle(ann, ben);
    expect(bookingIds(ann)).toHaveLength(453);

    await office.restart({ KEEP_MONTHS: '12' });
    for (const { own } of [ann, ben])
      await expect.poll(() => own.query((tx) => tx.engagement.all().map(({ id }) => id)), PATIENCE).toEqual(['recent']);
    await settle(ann);
    expect(bookingIds(ann)).toEqual(['coming', 'recent']);
    expect(ann.team.query((tx) => [...tx.cancelled.all(), ...tx.moved.all(), ...tx.formerAgenda.all()])).toEqual([]);
    expect(ann.team.query((tx) => tx.agenda.all().filter(({ id }) => !id.startsWith('recent/')))).toEqual([]);
    expect(ann.team.query((tx) => agendaOf(tx, 'recent'))).toBe('Budget');
    expect(office.warnings).toEqual([]);
  });

  it('deletes the private words and the news of a handover only together with their booking', async () => {
    const { office, ann } = await openOffice();
    const ben = await office.arrive('ben');
    vi.useFakeTimers({ toFake: ['Date'], now: today - 400 * DAY_MS, shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    ben.book({ ...bookingOf(ben, 'old', 399), isPrivate: true });
    ben.book({ ...bookingOf(ben, 'coming', -7), isPrivate: true });
    vi.useRealTimers();
    ann.book(bookingOf(ann, 'given', 398));
    ann.handOver('given', ben.me, false);
    await settle(ben, ann);
    const idsOfBen = () => ben.own.query((tx) =>
      [...tx.privateWords.all().map(({ id }) => id), ...tx.handOver.all().map(({ bookingId }) => bookingId)]);
    await expect.poll(idsOfBen, PATIENCE).toEqual(['coming', 'old', 'given']);

    await office.restart({ KEEP_MONTHS: '12' });
    await expect.poll(idsOfBen, PATIENCE).toEqual(['coming']);
    expect(office.warnings).toEqual([]);
  });

  it('deletes old cancelled dates, and a series once it has no booking left', async () => {
    const { office, ann } = await openOffice();
    for (const [seriesId, days] of [['over', [402, 401]], ['running', [400, 7, 6]]] as const)
      ann.bookSeries({ notes: '', bookings: days.map((ago) => ({ ...bookingOf(ann, `${ago}`, ago), seriesId })) });
    for (const id of ['401', '400', '6']) ann.cancel(id);
    await settle(ann);
    const rowIds = () => ann.team.query((tx) => [...tx.series.all(), ...tx.cancelledDate.all()].map(({ id }) => id));
    expect(rowIds()).toHaveLength(5);

    await office.restart({ KEEP_MONTHS: '12' });
    await expect.poll(rowIds, PATIENCE).toEqual(['running', '6']);
    expect(office.warnings).toEqual([]);
  });

  it('deletes an agenda that is too long for one transaction', async () => {
    const { office, ann } = await openOffice();
    const id = '/'.repeat(200);
    ann.book(bookingOf(ann, id, 400));
    writeAgenda(ann, id, 'Minutes. '.repeat(2_000), 20);
    await settle(ann);
    expect(ann.team.query((tx) => tx.agenda.scan().count())).toBeGreaterThan(5_000);
    await office.restart({ KEEP_MONTHS: '12' });
    await expect.poll(() => ann.team.query((tx) => tx.agenda.scan().count()), PATIENCE).toBe(0);
    expect(ann.team.query((tx) => [...tx.booking.all(), ...tx.formerAgenda.all()])).toEqual([]);
    expect(office.warnings).toEqual([]);
  });

  it('keeps recent bookings if the clock of the server is years ahead', async () => {
    const { office, ann } = await openOffice();
    const ben = await office.arrive('ben');
    ann.book({ ...bookingOf(ann, 'old', 400), people: [ann.me, ben.me] });
    ann.book(bookingOf(ann, 'recent', 30));
    await settle(ann);

    vi.useFakeTimers({ toFake: ['Date'], now: Date.now() + 3_000 * DAY_MS, shouldAdvanceTime: true });
    onTestFinished(() => void vi.useRealTimers());
    await office.restart({ KEEP_MONTHS: '12' });
    await ann.visitor.signIn('ann@example.com');
    // Personal calendars come last.
    await expect.poll(() => ann.own.query((tx) => tx.engagement.all()), PATIENCE).toEqual([]);
    await settle(ann);
    expect(bookingIds(ann)).toEqual(['recent']);
  });

  it('counts back to the end of a month that is shorter', () => {
    expect(monthsBefore(Date.UTC(2027, 2, 31), 1)).toBe(Date.UTC(2027, 1, 28));
    expect(monthsBefore(Date.UTC(2027, 0, 15), 14)).toBe(Date.UTC(2025, 10, 15));
  });
});
