/** Who can give a booking to a colleague on the production server, and what follows from it. */
import { describe, expect, it } from 'vitest';
import { newsNotice, noticeOf } from '../../../packages/examples/calendar/src/session/notices.js';
import { namesOf, newsIn } from '../../../packages/examples/calendar/src/session/reading.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';
import { bookingAt, clock, settle } from '../../../packages/examples/calendar/src/testing/team.js';
import { startOffice, verdictOn } from './office.js';

/** Ann is the administrator. Ben has a meeting with Cleo at nine, and a booking alone at eleven. */
async function bensBookings() {
  const office = await startOffice();
  const ann = await office.arrive('ann');
  const ben = await office.arrive('ben');
  const cleo = await office.arrive('cleo');
  const dan = await office.arrive('dan');
  for (const room of STARTER_ROOMS) ann.addRoom(room);
  await settle(ann, ben);
  ben.book({ ...bookingAt('meeting', 9, ben.me), people: [ben.me, cleo.me] });
  ben.book(bookingAt('alone', 11, ben.me));
  await settle(ben, ann, cleo, dan);
  return { ann, ben, cleo, dan };
}

async function toldTo(person: Session): Promise<string[]> {
  const news = await person.own.read(newsIn);
  return news.map((each) => newsNotice(each, namesOf(person, clock)).headline);
}

/** The organiser of the meeting according to the person's own calendar, if that has the meeting. */
const organiserFor = (person: Session): Promise<string | undefined> =>
  person.own.read((tx) => tx.engagement.get('meeting')?.by);

describe('a member who calls the mutation directly', () => {
  it('cannot take over a colleague’s booking, whoever the arguments name', async () => {
    const { ann, ben, cleo, dan } = await bensBookings();
    const before = await ann.team.read((tx) => tx.booking.all());
    const people = [ben.me, cleo.me];
    const attempts = [
      cleo.team.mutate.handOver({ id: 'meeting', from: ben.me, to: cleo.me, stays: true, people }),
      dan.team.mutate.handOver({ id: 'meeting', from: ben.me, to: dan.me, stays: false, people }),
      dan.team.mutate.handOver({ id: 'alone', from: ben.me, to: dan.me, stays: false }),
      dan.team.mutate.handOver({ id: 'alone', from: dan.me, to: cleo.me, stays: false }),
      dan.team.mutate.handOver({ id: 'alone', from: ann.me, to: dan.me, stays: false }),
    ];
    expect(await Promise.all(attempts.map(verdictOn))).toEqual(attempts.map(() => 'not-organiser'));
    expect(await verdictOn(dan.own.mutate.handOver({ id: 'alone', from: ben.me, to: dan.me, stays: false }))).toBe('booking-gone');
    expect(await verdictOn(dan.team.mutate.book(bookingAt('alone', 15, dan.me)))).toBe('booking-exists');
    expect(await ann.team.read((tx) => tx.booking.all())).toEqual(before);
    expect(await toldTo(ben)).toEqual([]);
  });

  it('cannot take back or change a booking that they have given away', async () => {
    const { ben, dan } = await bensBookings();
    const given = ben.team.mutate.handOver({ id: 'alone', from: ben.me, to: dan.me, stays: false });
    expect(await verdictOn(given)).toBe('applied');
    expect(await verdictOn(given.undo())).toBe('not-organiser');
    expect(await verdictOn(ben.team.mutate.cancel({ id: 'alone' }))).toBe('not-organiser');
    await settle(dan);
    expect(await verdictOn(dan.team.mutate.edit({ id: 'alone', title: 'Mine' }))).toBe('applied');
  });
});

describe('a meeting that is handed over', () => {
  it('moves to the calendar of the new organiser, who is told until they dismiss the notice', async () => {
    const { ben, cleo, dan } = await bensBookings();
    ben.handOver('meeting', dan.me, false);
    await settle(ben, dan);
    expect(dan.booking('meeting')?.booking).toMatchObject({ by: dan.me, people: [dan.me, cleo.me], revision: 1 });
    expect(await Promise.all([ben, cleo, dan].map(organiserFor))).toEqual([undefined, dan.me, dan.me]);
    expect(await toldTo(dan)).toEqual([`${dan.nameOf(ben.me)} has handed “meeting” over to you`]);
    expect(await toldTo(ben)).toEqual([]);
    const [newsOfGuest] = await cleo.own.read(newsIn);
    await settle(cleo);
    expect(newsOfGuest && newsNotice(newsOfGuest, namesOf(cleo, clock))).toMatchObject({
      headline: `${dan.nameOf(ben.me)} has handed “meeting” over to ${dan.nameOf(dan.me)}`,
      text: expect.stringContaining(`. ${dan.nameOf(dan.me)} is now its organiser.`),
    });
    dan.dismissAll();
    await dan.own.pending().at(-1)?.receipt?.until('decided');
    expect(await toldTo(dan)).toEqual([]);
  });

  it('keeps the old organiser as a guest if they want that', async () => {
    const { ben, cleo } = await bensBookings();
    ben.handOver('meeting', cleo.me, true);
    await settle(ben, cleo);
    expect(cleo.booking('meeting')?.booking).toMatchObject({ by: cleo.me, people: [cleo.me, ben.me] });
    expect(await organiserFor(ben)).toBe(cleo.me);
  });

  it('to the administrator who does it is told as taking over', async () => {
    const { ann, ben } = await bensBookings();
    ann.handOver('meeting', ann.me, false);
    await settle(ann, ben);
    expect(await toldTo(ben)).toEqual([`${ben.nameOf(ann.me)} has taken over “meeting”`]);
  });

  it('by an administrator is news to both organisers, and an undo restores its guests', async () => {
    const { ann, ben, cleo } = await bensBookings();
    ann.steps.group({ words: 'Handed over' }, () => ann.handOver('meeting', cleo.me, false));
    await settle(ann, ben, cleo);
    expect(ann.booking('meeting')?.booking).not.toHaveProperty('people');
    expect(await Promise.all([ben, cleo].map(organiserFor))).toEqual([undefined, undefined]);
    expect(await toldTo(ben)).toEqual([`${ben.nameOf(ann.me)} has handed “meeting” over to ${ben.nameOf(cleo.me)}`]);
    expect(await toldTo(cleo)).toEqual([expect.stringMatching(/over to you$/)]);

    ann.undo();
    await settle(ann);
    expect(ann.booking('meeting')?.booking).toMatchObject({ by: ben.me, people: [ben.me, cleo.me] });
    expect(await Promise.all([ben, cleo].map(organiserFor))).toEqual([ben.me, ben.me]);
  });

  it('is refused if the new organiser has another meeting, or a guest has joined meanwhile', async () => {
    const { ann, ben, cleo, dan } = await bensBookings();
    const asked = { id: 'meeting', from: ben.me, to: dan.me, stays: false, people: [ben.me, cleo.me] };
    dan.book({ ...bookingAt('other', 9, dan.me), room: 'room-kiln', people: [dan.me, ann.me] });
    await settle(dan);
    expect(await verdictOn(ben.team.mutate.handOver(asked))).toBe('people-busy');

    dan.cancel('other');
    await settle(dan, ann);
    ann.invite('meeting', [ann.me]);
    await settle(ann);
    expect(await verdictOn(ben.team.mutate.handOver(asked))).toBe('changed-since');
  });
});

describe('a handover that would put a colleague into two places', () => {
  it.for([
    ['a meeting', 'a booking without guests'],
    ['a booking without guests', 'a meeting'],
    ['a booking without guests', 'a booking without guests'],
  ])('is refused: %s, while they have %s', async ([given, theirs]) => {
    const { ann, ben, dan } = await bensBookings();
    const [id, hour] = given === 'a meeting' ? ['meeting', 9] : ['alone', 11];
    const guests = theirs === 'a meeting' && { people: [dan.me, ann.me] };
    dan.book({ ...bookingAt('other', hour, dan.me), room: 'room-kiln', ...guests });
    await settle(dan, ben);
    ben.handOver(id, dan.me, false);
    await settle(ben);
    expect(ben.booking(id)?.booking.by).toBe(ben.me);
    expect(ben.team.conflicts.map((conflict) => noticeOf(conflict, namesOf(ben, clock)))).toMatchObject([{
      headline: `“${id}” was not handed over`,
      text: `${ben.nameOf(dan.me)} has another meeting at that time.`,
    }]);
  });

  it('is allowed if they do it themselves, so an organiser of two rooms can undo a handover', async () => {
    const { ann, dan } = await bensBookings();
    ann.book(bookingAt('first', 15, ann.me));
    ann.book({ ...bookingAt('second', 15, ann.me), room: 'room-kiln' });
    ann.steps.group({ words: 'Handed over' }, () => ann.handOver('second', dan.me, false));
    await settle(ann);
    expect(ann.booking('second')?.booking.by).toBe(dan.me);
    ann.undo();
    await settle(ann);
    expect(ann.booking('second')?.booking.by).toBe(ann.me);
  });
});

it('a member cannot move the end of a colleague’s series', async () => {
  const { ben, dan } = await bensBookings();
  ben.book({ ...bookingAt('weekly', 15, ben.me), seriesId: 'weekly' });
  dan.book(bookingAt('own', 16, dan.me));
  await settle(ben, dan);
  const from = dan.seriesRow('weekly') ?? expect.unreachable();
  const series = { from, to: { ...from, last: 0 } };
  const { moveSeriesEnd, cancel } = dan.team.mutate;
  expect(await verdictOn(moveSeriesEnd({ ids: ['weekly'], series }))).toBe('not-organiser');
  moveSeriesEnd({ ids: ['own'], series });
  cancel({ id: 'own', series });
  await settle(dan);
  expect(dan.seriesRow('weekly')).toEqual(from);
});

it('the booking of a removed member can go to a colleague, but none can go to them or to a stranger', async () => {
  const { ann, ben, dan } = await bensBookings();
  ann.setRole(ben.me, 'removed');
  const { handOver } = ann.team.mutate;
  expect(await verdictOn(handOver({ id: 'alone', from: ben.me, to: dan.me, stays: false }))).toBe('applied');
  for (const to of [ben.me, 'stranger'])
    expect(await verdictOn(handOver({ id: 'alone', from: dan.me, to, stays: false }))).toBe('not-a-colleague');
});
