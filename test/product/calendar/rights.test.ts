/**
 * What the calendar's production server lets its members do. The tests call the mutations directly,
 * because the page wouldn't even offer most of this.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Receipt } from '@oxbow/sdk';
import { openText, textOf } from '@oxbow/sdk/text';
import ical from 'node-ical';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { feedPath } from '../../../packages/examples/calendar/src/addresses.js';
import { calendarOf } from '../../../packages/examples/calendar/src/calendar-of.js';
import { datesOf } from '../../../packages/examples/calendar/src/repeat.js';
import { TEAM } from '../../../packages/examples/calendar/src/rights.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';
import { bookingAt, settle } from '../../../packages/examples/calendar/src/testing/team.js';
import { startOffice, verdictOn, Visitor } from './office.js';

const PATIENCE = { timeout: 60_000 };
const HOUR_MS = 3_600_000;
const ROOM = { id: 'loft', name: 'Loft', colour: '#123456', capacity: 3 };

async function officeOfThree() {
  const office = await startOffice();
  const ann = await office.arrive('ann');
  const ben = await office.arrive('ben');
  const cleo = await office.arrive('cleo');
  for (const room of STARTER_ROOMS) ann.addRoom(room);
  await settle(ann, ben, cleo);
  return { office, ann, ben, cleo };
}

const timesAt = (hour: number) => {
  const { start, end } = bookingAt('', hour, '');
  return { start, end };
};

describe('a member', () => {
  it('cannot manage rooms or roles, or change the booking of a colleague', async () => {
    const { ann, ben, cleo } = await officeOfThree();
    const people = [ben.me, cleo.me];
    ben.book({ ...bookingAt('meeting', 9, ben.me), people });
    ben.book(bookingAt('alone', 11, ben.me));
    await settle(ben, cleo);
    const before = cleo.team.query((tx) => [tx.room.all(), tx.booking.all(), tx.member.all()]);

    const { mutate } = cleo.team;
    const forAdmins = [
      mutate.addRoom(ROOM),
      mutate.editRoom({ id: 'room-kiln', name: 'Mine' }),
      mutate.removeRoom({ id: 'room-kiln' }),
      mutate.setRole({ id: ann.me, role: 'removed' }),
      cleo.own.mutate.addRoom(ROOM),
    ];
    const forOrganisers = [
      mutate.move({ id: 'meeting', ...timesAt(15), people }),
      mutate.edit({ id: 'meeting', title: 'Mine', people }),
      mutate.invite({ id: 'meeting', by: ben.me, people: [ann.me] }),
      mutate.invite({ id: 'alone', by: ben.me, people: [cleo.me] }),
      mutate.uninvite({ id: 'meeting', by: ben.me, people }),
      mutate.beginMove({ moveId: 'm', ids: ['alone'] }),
      mutate.cancel({ id: 'meeting', people }),
      mutate.cancelSeries({ ids: ['alone'] }),
    ];
    const inOthersName = [mutate.book(bookingAt('forged', 13, ben.me)), mutate.setRole({ id: cleo.me, role: 'admin' })];

    expect(await Promise.all(forAdmins.map(verdictOn))).toEqual(forAdmins.map(() => 'admins-only'));
    expect(await Promise.all(forOrganisers.map(verdictOn))).toEqual(forOrganisers.map(() => 'not-organiser'));
    expect(await Promise.all(inOthersName.map(verdictOn))).toEqual(['forbidden', 'forbidden']);
    expect(await ann.team.read((tx) => [tx.room.all(), tx.booking.all(), tx.member.all()])).toEqual(before);
    expect(cleo.cancel('alone')).toMatchObject({ isUnwritten: true, reason: expect.stringContaining('Only its organiser') });
  });

  it('cannot push a colleague’s booking aside by claiming to move together with it', async () => {
    const { ben, cleo } = await officeOfThree();
    ben.book(bookingAt('his', 9, ben.me));
    const moveId = ben.beginMove(['his']);
    cleo.book(bookingAt('hers', 11, cleo.me));
    await settle(ben, cleo);
    expect(await verdictOn(cleo.team.mutate.move({ id: 'hers', ...timesAt(9), moveId }))).toBe('room-taken');
  });

  it('invites, declines, rejoins and writes an agenda, but reads no other personal calendar', async () => {
    const { ann, ben, cleo } = await officeOfThree();
    ben.book({ ...bookingAt('meeting', 9, ben.me), people: [ben.me, cleo.me] });
    await settle(ben, cleo);
    expect(await cleo.own.read((tx) => tx.engagement.get('meeting')?.invitedBy)).toBe(ben.me);

    const agenda = openText(cleo.team, 'writeAgenda', 'meeting');
    agenda.splice(0, 0, 'Budget');
    agenda.flush();
    cleo.uninvite('meeting', [cleo.me]);
    await settle(cleo, ben);
    agenda.close();
    expect(ben.booking('meeting')?.booking.declined).toEqual([cleo.me]);
    cleo.invite('meeting', [cleo.me]);
    await settle(cleo, ben);
    expect(ben.booking('meeting')?.booking).toMatchObject({ people: [ben.me, cleo.me], declined: [] });
    expect(ben.team.query((tx) => textOf(tx.agenda, 'meeting'))).toBe('Budget');

    for (const curious of [ann, ben]) {
      const hers = await curious.replica.open(calendarOf(cleo.me));
      await expect.poll(() => hers.health.stalled?.code, PATIENCE).toMatch(/^(access-ended|forbidden)$/);
      expect(hers.query((tx) => tx.engagement.all())).toEqual([]);
    }
  });
});

describe('an administrator', () => {
  it('changes every booking and appoints others, but never the own role', async () => {
    const { office, ann, ben } = await officeOfThree();
    ben.book(bookingAt('his', 9, ben.me));
    await settle(ben, ann);
    expect(await verdictOn(ann.team.mutate.move({ id: 'his', ...timesAt(10) }))).toBe('applied');
    expect(await verdictOn(ann.team.mutate.cancel({ id: 'his' }))).toBe('applied');
    expect(await verdictOn(ann.team.mutate.setRole({ id: ann.me, role: 'member' }))).toBe('forbidden');
    expect(await verdictOn(ann.team.mutate.setRole({ id: ben.me, role: 'admin' }))).toBe('applied');
    expect(await verdictOn(ben.team.mutate.setRole({ id: ann.me, role: 'member' }))).toBe('applied');

    // The settings still name Ann, but they have appointed her once already.
    const again = await office.arrive('ann');
    expect(await verdictOn(again.team.mutate.addRoom(ROOM))).toBe('admins-only');
  });

  it('removes a colleague from the server, from peers and from their feeds', async () => {
    const { office, ann, ben } = await officeOfThree();
    const feed = await newFeed(office.origin, ben, 'room-harbour');
    ben.replica.goOffline();
    ben.book(bookingAt('late', 9, ben.me));
    ann.setRole(ben.me, 'removed');
    ann.book(bookingAt('secret', 11, ann.me));
    await settle(ann);

    ben.replica.goOnline();
    await expect.poll(() => [ben.team.health.stalled?.code, ben.own.health.stalled?.code], PATIENCE).toEqual(['access-ended', 'access-ended']);
    expect(ben.team.query((tx) => [...tx.room.all(), ...tx.booking.all()])).toEqual([]);
    expect(await ann.team.read((tx) => tx.booking.has('late'))).toBe(false);
    expect((await fetch(feed)).status).toBe(404);
    const revoked = () => JSON.parse(readFileSync(join(office.data, 'peers.json'), 'utf8')).revoked;
    await expect.poll(revoked, PATIENCE).toEqual([{ user: ben.me, at: expect.any(String) }]);
    office.provider.claims.set('new account', { email: 'ben@example.com' });
    for (const login of ['ben@example.com', 'new account'])
      expect((await new Visitor(office.origin).signIn(login)).search).toBe('?refused=removed');

    ann.setRole(ben.me, 'member');
    await expect.poll(() => ann.booking('late')?.committed, PATIENCE).toBe(true);
    expect((await fetch(feed)).status).toBe(404);
  });
});

it('the token of the office program reads the team’s calendar, and can do nothing else', async () => {
  const { office, ann } = await officeOfThree();
  const program = await office.connect(readFileSync(join(office.data, 'office-token'), 'utf8').trim());
  const team = await program.open(TEAM);
  expect(await team.read((tx) => tx.room.all())).toHaveLength(STARTER_ROOMS.length);
  expect(team.right).toBe('r');
  const personal = await program.open(calendarOf(ann.me));
  await expect.poll(() => personal.health.stalled?.code, PATIENCE).toBe('forbidden');
});

async function newFeed(origin: string, owner: Session, room?: string): Promise<string> {
  owner.addFeed(room);
  await owner.own.pending().at(-1)?.receipt?.until('decided');
  const feed = owner.own.query((tx) => tx.feed.all().find((each) => each.room === room)) ?? expect.fail();
  const address = origin + feedPath(owner.me, feed.id);
  expect((await fetch(address)).headers.get('content-type')).toBe('text/calendar; charset=utf-8');
  return address;
}

/** The events of a feed as node-ical reads them, which shares no code with the writer. */
async function eventsAt(address: string) {
  const parts = Object.values(ical.sync.parseICS(await (await fetch(address)).text()));
  return parts.flatMap((part) => (part?.type === 'VEVENT' ? [part] : [])).sort((a, b) => +a.start - +b.start);
}

describe('a feed', () => {
  /** Nine o'clock in Berlin on the Saturday before the clocks go forward. */
  const SATURDAY = Date.parse('2027-03-27T08:00Z');
  const first = { room: 'room-kiln', start: SATURDAY, end: SATURDAY + HOUR_MS };

  // A feed leaves out what is long past.
  beforeEach(() => {
    vi.useFakeTimers({ toFake: ['Date'], now: SATURDAY, shouldAdvanceTime: true });
    return () => void vi.useRealTimers();
  });

  it('has the right times across a clock change, and keeps the UID of a date that moves', async () => {
    const { office, ben, cleo } = await officeOfThree();
    const common = { by: ben.me, people: [ben.me, cleo.me], title: 'Plan; ü, \\ 会議', notes: 'One\nEND:VEVENT', zone: 'Europe/Berlin', seriesId: 'plan' };
    for (const [index, slot] of datesOf(first, { every: 'day', times: '3', until: '' }, common.zone).entries())
      ben.book({ ...common, ...slot, id: `plan-${index}` });
    await settle(ben, cleo);
    const address = await newFeed(office.origin, cleo);

    const events = await eventsAt(address);
    expect(events.map(({ start, end }) => `${start.toISOString()} ${end?.toISOString()}`)).toEqual([
      '2027-03-27T08:00:00.000Z 2027-03-27T09:00:00.000Z',
      '2027-03-28T07:00:00.000Z 2027-03-28T08:00:00.000Z',
      '2027-03-29T07:00:00.000Z 2027-03-29T08:00:00.000Z',
    ]);
    expect(events[0]).toMatchObject({ summary: common.title, description: common.notes, location: 'Kiln', alarms: [{ trigger: '-PT10M' }] });

    ben.move({ id: 'plan-0', room: 'room-harbour', start: SATURDAY + 96 * HOUR_MS, end: SATURDAY + 97 * HOUR_MS });
    cleo.uninvite('plan-1', [cleo.me]);
    await settle(ben, cleo);
    const after = await eventsAt(address);
    expect(after.map(({ uid }) => uid)).toEqual([events[2]?.uid, events[0]?.uid]);
    expect([after[1]?.start.toISOString(), after[1]?.location]).toEqual(['2027-03-31T08:00:00.000Z', 'Harbour']);
  });

  it('raises SEQUENCE with each change, also if the clock goes back or the booking is booked again', async () => {
    const { office, ben } = await officeOfThree();
    const booking = { ...bookingAt('review', 0, ben.me), ...first };
    const address = await newFeed(office.origin, ben);
    async function sequenceAfter(receipt: Receipt): Promise<number> {
      expect(await verdictOn(receipt)).toBe('applied');
      const [event] = await eventsAt(address);
      return Number(event?.sequence);
    }

    // These are the arguments of a page that knows nothing of revisions.
    const { mutate } = ben.team;
    expect(await sequenceAfter(mutate.book(booking))).toBe(0);
    expect(await sequenceAfter(mutate.move({ id: 'review', ...timesAt(9) }))).toBe(1);
    const inFile = { ...timesAt(11), changedAt: SATURDAY - HOUR_MS };
    expect(await sequenceAfter(mutate.move({ id: 'review', ...timesAt(11), inFile }))).toBe(2);
    expect(await sequenceAfter(mutate.edit({ id: 'review', title: 'Retro' }))).toBe(3);
    mutate.cancel({ id: 'review' });
    expect(await sequenceAfter(mutate.book(booking))).toBe(4);
  });

  it('raises SEQUENCE and LAST-MODIFIED whenever the location or the organiser changes', async () => {
    const { office, ann, ben, cleo } = await officeOfThree();
    const people = [ann.me, ben.me];
    const booking = { ...bookingAt('review', 0, ann.me), ...first, people };
    const address = await newFeed(office.origin, ann);
    const { mutate } = ann.team;
    expect(await verdictOn(mutate.book(booking))).toBe('applied');
    async function mustRevise(location: string, change: () => Receipt): Promise<void> {
      const [before] = await eventsAt(address);
      vi.setSystemTime(Date.now() + 2_000);
      expect(await verdictOn(change())).toBe('applied');
      const [after] = await eventsAt(address);
      expect(after?.location ?? '').toBe(location);
      expect(Number(after?.sequence)).toBeGreaterThan(Number(before?.sequence));
      expect(Number(after?.lastmodified)).toBeGreaterThan(Number(before?.lastmodified));
    }

    const row = ann.team.query((tx) => tx.booking.get('review'));
    await mustRevise('Oven', () => mutate.editRoom({ id: 'room-kiln', name: 'Oven' }));
    await mustRevise('Forge', () => mutate.editRoom({ id: 'room-kiln', name: 'Forge' }));
    expect(ann.team.query((tx) => tx.booking.get('review'))).toEqual(row);
    await mustRevise('Harbour', () => mutate.move({ id: 'review', room: 'room-harbour', people }));
    await mustRevise('Port', () => mutate.editRoom({ id: 'room-harbour', name: 'Port' }));
    await mustRevise('Loft', () => {
      mutate.addRoom(ROOM);
      mutate.cancel({ id: 'review', people });
      return mutate.book({ ...booking, room: ROOM.id, start: SATURDAY - HOUR_MS, end: SATURDAY });
    });
    await mustRevise('Loft', () => mutate.handOver({ id: 'review', from: ann.me, to: cleo.me, stays: true, people }));
    await mustRevise('', () => mutate.removeRoom({ id: ROOM.id }));
    await mustRevise('Loft', () => mutate.addRoom(ROOM));
  });

  it('of a room has everybody’s bookings there, and ends when it is revoked', async () => {
    const { office, ann, ben, cleo } = await officeOfThree();
    ann.book({ ...bookingAt('in the kiln', 0, ann.me), ...first });
    ben.book({ ...bookingAt('elsewhere', 0, ben.me), ...first, room: 'room-orchard' });
    await settle(ann, ben);
    const ofRoom = await newFeed(office.origin, ben, 'room-kiln');
    const ofMeetings = await newFeed(office.origin, ben);
    expect((await eventsAt(ofRoom)).map(({ summary }) => summary)).toEqual(['in the kiln']);
    expect((await eventsAt(ofMeetings)).map(({ summary }) => summary)).toEqual(['elsewhere']);
    expect((await fetch(ofRoom.replace(ben.me, cleo.me))).status).toBe(404);

    const id = ofRoom.slice(-36, -4);
    expect(await verdictOn(ben.own.mutate.removeFeed({ id }))).toBe('applied');
    expect([(await fetch(ofRoom)).status, (await fetch(ofMeetings)).status]).toEqual([404, 200]);
    await office.restart({ ALLOWED: 'cleo@example.com' });
    expect((await fetch(ofMeetings)).status).toBe(404);
  });
});
