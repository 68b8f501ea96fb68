/**
 * What happens when two people use the calendar at once, through its real session, forms, notices
 * and server, but without a browser. The tests in test/product/e2e check that the page shows such
 * results.
 */
// React needs `globalThis.document`, so this file has a process of its own.
import '../../features/text/dom.js';
import { createElement } from 'react';
import { flushSync } from 'react-dom';
import { createRoot } from 'react-dom/client';
import { describe, expect, it } from 'vitest';
import type { Notice } from '../../../packages/examples/calendar/src/session/notices.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';
import { bookingAt, clock, settle, useTeams } from '../../../packages/examples/calendar/src/testing/team.js';
import { extensionOf } from '../../../packages/examples/calendar/src/view/booking/extending.js';
import { formOf, submissionOf, type BookingForm, type Draft } from '../../../packages/examples/calendar/src/view/booking/form.js';
import { useNotices } from '../../../packages/examples/calendar/src/view/status/hooks.js';
import { saveForm } from '../../../packages/examples/calendar/src/view/booking/save-form.js';

const newTeam = useTeams();
const MONDAY = Date.UTC(2031, 4, 12);
const HOUR_MS = 3_600_000;
const slotOn = (day: number, hour: number) => {
  const start = MONDAY + (24 * day + hour) * HOUR_MS;
  return { room: 'room-harbour', start, end: start + HOUR_MS };
};

function noticesOf(session: Session): Notice[] {
  let notices: Notice[] = [];
  const root = createRoot(document.createElement('div'));
  flushSync(() => root.render(createElement(() => {
    notices = useNotices(session).map(({ notice }) => notice);
    return null;
  })));
  root.unmount();
  return notices;
}

function goOffline(...people: readonly Session[]): void {
  for (const { replica } of people) replica.goOffline();
}

/** The bookings of the week, such as `Mon 9 Stand-up`. */
const weekOf = (session: Session): string[] =>
  session.bookingsBetween(MONDAY, slotOn(7, 0).start).map(({ start, title }) =>
    `${new Date(start).toUTCString().slice(0, 3)} ${new Date(start).getUTCHours()} ${title}`);

/** Fills in the form and saves it. With `since`, the whole series changes from that time on. */
function save(session: Session, draft: Draft, type: (form: BookingForm) => Partial<BookingForm>, since?: number): void {
  const shown = formOf(draft, clock);
  const form = { ...shown, ...type(shown) };
  const submission = submissionOf(form, clock);
  if (typeof submission === 'string') throw new Error(submission);
  const together = since === undefined ? [] : session.changeableWith(draft.bookingId ?? '', since);
  session.steps.group({ words: 'Saved' }, () =>
    saveForm(session, { open: { draft, form }, submission, newId: 'new', together, clock }));
}

function draftOn(session: Session, day: number): Draft {
  const [booking] = session.bookingsBetween(slotOn(day, 0).start, slotOn(day + 1, 0).start);
  if (booking === undefined) throw new Error(`Day ${day} has no booking.`);
  const { id, title, notes, room, start, end } = booking;
  return { bookingId: id, title, notes, slot: { room, start, end }, wishes: [] };
}

const FIVE_DAYS = { every: 'day', times: '5', until: '' } as const;
const STAND_UP: Draft = { title: 'Stand-up', notes: '', slot: slotOn(0, 9), wishes: [] };

describe('two people', () => {
  it('who both add a starter room offline end up with one such room', async () => {
    const { ann, ben } = await newTeam();
    for (const { id } of STARTER_ROOMS) ann.removeRoom(id);
    await settle(ann, ben);
    goOffline(ann, ben);
    for (const room of STARTER_ROOMS) for (const person of [ann, ben]) person.addRoom(room);
    await settle(ann, ben);
    expect([ann, ben].map((person) => [person.rooms().length, person.people().length])).toEqual([[4, 2], [4, 2]]);
  });

  it('who write the title and the notes of one booking offline keep both', async () => {
    const { ann, ben } = await newTeam();
    save(ann, STAND_UP, () => ({}));
    await settle(ann, ben);
    goOffline(ann, ben);
    save(ann, draftOn(ann, 0), () => ({ title: 'Planning' }));
    save(ben, draftOn(ben, 0), () => ({ notes: 'Bring maps' }));
    await settle(ann, ben);
    for (const person of [ann, ben]) {
      expect(draftOn(person, 0)).toMatchObject({ title: 'Planning', notes: 'Bring maps', slot: STAND_UP.slot });
    }
  });
});

describe('a notice', () => {
  it('about an alternative names the booking that has the first choice, even if it is the user\'s own', async () => {
    const { ann, ben } = await newTeam();
    ann.book(bookingAt('Sync', 9, ann.me));
    await settle(ann, ben);
    for (const [person, room] of [[ben, 'room-kiln'], [ann, 'room-assembly']] as const) {
      const wanted = bookingAt(`Late in ${room}`, 9, person.me);
      person.book({ ...wanted, orElse: [{ room, start: wanted.start, end: wanted.end }] });
    }
    await settle(ann, ben);
    expect(noticesOf(ben)).toMatchObject([{ text: expect.stringMatching(/^Your first choice, Harbour, .* to “Sync” \(Ann\)\. Kiln is smaller: it has 4 seats instead of 6\.$/) }]);
    expect(noticesOf(ann)).toMatchObject([{ text: expect.stringMatching(/went to your own “Sync”\.$/) }]);
  });

  it('is left out if the user has undone the booking before the server refused it', async () => {
    const { ann, ben } = await newTeam();
    goOffline(ann);
    ben.book({ ...bookingAt('Ben’s', 0, ben.me), ...STAND_UP.slot });
    await settle(ben);
    save(ann, STAND_UP, () => ({}));
    expect(ann.undo()).toMatchObject({ refused: undefined });
    await settle(ann);
    expect([weekOf(ann), noticesOf(ann)]).toEqual([['Mon 9 Ben’s'], []]);
  });

  it('about an invitation to a series counts its dates', async () => {
    const { ann, ben } = await newTeam();
    save(ann, STAND_UP, () => ({ repeat: FIVE_DAYS, invited: [ben.me] }));
    await settle(ann, ben);
    expect(await ben.own.read((tx) => tx.engagement.all(), { timeoutMs: 60_000 })).toHaveLength(5);
    expect(noticesOf(ben)).toMatchObject([{ headline: 'Ann has invited you to “Stand-up” on 5 dates' }]);
  });
});

describe('a series from Monday to Friday', () => {
  async function withSeries() {
    const { ann, ben } = await newTeam();
    save(ann, STAND_UP, () => ({ repeat: FIVE_DAYS }));
    await settle(ann, ben);
    return { ann, ben };
  }
  const onTuesday = ({ slot }: BookingForm) => ({ slot: { ...slot, date: '2031-05-13' } });

  it('can move by a day onto its own dates, except where another booking has the room', async () => {
    const { ann } = await withSeries();
    ann.book({ ...bookingAt('Fair', 0, ann.me), ...slotOn(5, 9) });
    save(ann, draftOn(ann, 0), onTuesday, MONDAY);
    await settle(ann);
    expect(weekOf(ann)).toEqual([...['Mon', 'Tue', 'Wed', 'Thu', 'Fri'].map((day) => `${day} 9 Stand-up`), 'Sat 9 Fair']);
    expect(noticesOf(ann)).toMatchObject([{ headline: expect.stringMatching(/^“Stand-up” was not moved on Mon,? (May 12|12 May),? 2031$/) }]);
  });

  it('keeps the first change if two people move it at once, and tells the other person', async () => {
    const { ann, ben } = await withSeries();
    goOffline(ann, ben);
    // Ann moves Monday’s date to one day later, and Ben moves Wednesday’s to one day earlier.
    save(ann, draftOn(ann, 0), onTuesday, MONDAY);
    save(ben, draftOn(ben, 2), onTuesday, MONDAY);
    await settle(ann);
    await settle(ben, ann);
    expect(weekOf(ann)).toEqual(['Tue', 'Wed', 'Thu', 'Fri', 'Sat'].map((day) => `${day} 9 Stand-up`));
    expect(noticesOf(ben)).toMatchObject([{ headline: expect.stringMatching(/“Stand-up”.*not moved/) }]);
  });

  it('keeps the date that a colleague has changed when its move is undone', async () => {
    const { ann, ben } = await withSeries();
    save(ann, draftOn(ann, 0), ({ slot }) => ({ slot: { ...slot, from: '14:00', to: '15:00' } }), MONDAY);
    await settle(ann, ben);
    save(ben, draftOn(ben, 2), ({ slot }) => ({ slot: { ...slot, from: '15:00', to: '16:00' } }));
    await settle(ben, ann);
    goOffline(ann);
    expect(ann.undo()).toMatchObject({ refused: undefined, except: 'Ben has changed it since.' });
    await settle(ann);
    expect(weekOf(ann)).toEqual(['Mon 9', 'Tue 9', 'Wed 15', 'Thu 9', 'Fri 9'].map((time) => `${time} Stand-up`));
  });
});

describe('a guest', () => {
  async function invited() {
    const { ann, ben } = await newTeam();
    ann.book({ ...bookingAt('Sync', 9, ann.me), people: [ann.me, ben.me] });
    await settle(ann, ben);
    await readAll(ben);
    return { ann, ben };
  }

  async function readAll(session: Session): Promise<void> {
    await session.own.read(() => undefined);
    session.dismissAll();
    await session.own.pending().at(-1)?.receipt?.until('decided');
  }

  async function toldTo(session: Session): Promise<string[]> {
    await session.own.read(() => undefined);
    return noticesOf(session).map(({ headline, text }) => `${headline}. ${text}`);
  }

  it('is told once of several moves, with the place that they knew, and then of the cancellation', async () => {
    const { ann, ben } = await invited();
    ann.move({ id: 'Sync', ...slotOn(2, 10) });
    ann.move({ id: 'Sync', ...slotOn(2, 14), room: 'room-kiln' });
    await settle(ann, ben);
    expect(await toldTo(ben)).toEqual([expect.stringMatching(/^Ann moved “Sync” to Kiln, .*\. It was in Harbour, .*9:00/)]);
    expect(await toldTo(ann)).toEqual([]);
    await readAll(ben);
    expect(await toldTo(ben)).toEqual([]);

    ann.cancel('Sync');
    await settle(ann, ben);
    expect(await toldTo(ben)).toEqual([expect.stringMatching(/^Ann has cancelled “Sync”\. It was in Kiln, /)]);
  });

  it('is told of being removed, and only of the new invitation if that is undone', async () => {
    const { ann, ben } = await invited();
    ann.steps.group({ words: 'Changed' }, () => ann.uninvite('Sync', [ben.me]));
    await settle(ann, ben);
    expect(await toldTo(ben)).toEqual([expect.stringMatching(/^Ann has removed you from “Sync”/)]);
    ann.undo();
    await settle(ann, ben);
    expect(await toldTo(ben)).toEqual([expect.stringMatching(/^Ann has invited you to “Sync”/)]);
  });

  it('who declines leaves the booking in place, and its organiser is told until that is undone', async () => {
    const { ann, ben } = await invited();
    ben.steps.group({ words: 'Declined' }, () => ben.uninvite('Sync', [ben.me]));
    await settle(ben, ann);
    expect(ann.booking('Sync')?.booking.declined).toEqual([ben.me]);
    expect(await toldTo(ann)).toEqual([expect.stringMatching(/^Ben has declined “Sync”\. It is in Harbour, /)]);
    expect(await toldTo(ben)).toEqual([]);
    expect(ben.own.query((tx) => tx.engagement.all())).toEqual([]);
    ben.undo();
    await settle(ben, ann);
    expect(await toldTo(ann)).toEqual([]);
  });

  it('who declines does not keep the organiser from cancelling offline', async () => {
    const { ann, ben } = await invited();
    goOffline(ann);
    ann.cancel('Sync');
    ben.uninvite('Sync', [ben.me]);
    await settle(ben, ann);
    expect(ben.booking('Sync')).toBeUndefined();
  });
});

it('a series on the last Friday is extended from its end, with its guests and its rule', async () => {
  const { ann, ben } = await newTeam();
  const draft = { title: 'Retro', notes: '', slot: slotOn(18, 9), wishes: [], invited: [ben.me] };
  save(ann, draft, () => ({ repeat: { every: 'lastWeekday', times: '2', until: '' } }));
  const first = ann.booking('new')?.booking ?? expect.unreachable();
  const extension = extensionOf(ann, first, { every: first.repeats ?? expect.unreachable(), times: '2', until: '' }, 'UTC');
  if (typeof extension === 'string') throw new Error(extension);
  extension.book();
  await settle(ann, ben);
  const dates = ben.series('new', 0);
  expect(dates.map(({ start }) => new Date(start).toISOString().slice(5, 13))).toEqual(['05-30T09', '06-27T09', '07-25T09', '08-29T09']);
  expect(dates.map(({ people }) => people)).toEqual(Array(4).fill([ann.me, ben.me]));
  expect(extensionOf(ann, first, { every: 'week', times: '', until: '2031-08-29' }, 'UTC')).toContain('after the last date');
});

describe('the extension of a series', () => {
  /** Ben declines some of five dates. Returns the people of a sixth that copies the first. */
  async function peopleAfter(declined: readonly string[], isInvitedAgain = false) {
    const { ann, ben } = await newTeam();
    save(ann, STAND_UP, () => ({ repeat: FIVE_DAYS, invited: [ben.me] }));
    await settle(ann, ben);
    for (const id of declined) ben.uninvite(id, [ben.me]);
    await settle(ben, ann);
    const first = ann.booking('new')?.booking ?? expect.unreachable();
    const extension = extensionOf(ann, first, { ...FIVE_DAYS, times: '1' }, 'UTC');
    if (typeof extension === 'string') throw new Error(extension);
    extension.book(isInvitedAgain ? [ben.me] : []);
    await settle(ann, ben);
    const { by, people = [by] } = ben.series('new', 0)[5] ?? expect.unreachable();
    return people.map(ann.nameOf);
  }

  it('invites a guest who has declined only an earlier date', async () => {
    expect(await peopleAfter(['new'])).toEqual(['Ann', 'Ben']);
  });

  it('leaves out a guest who has declined the last date, unless the user invites them again', async () => {
    expect(await peopleAfter(['new-4', 'new-5'])).toEqual(['Ann']);
    expect(await peopleAfter(['new-4', 'new-5'], true)).toEqual(['Ann', 'Ben']);
  });
});

describe('a change that is made offline while a colleague changes the same thing', () => {
  type Change = (person: Session, id: string) => unknown;
  const { room } = slotOn(0, 9);
  const cancel: Change = (person, id) => person.cancel(id);
  const cancelSeries: Change = (person, id) => person.cancelSeries([id]);
  const writeNotes: Change = (person, id) => person.edit({ id, notes: `By ${person.me}` });
  const moveTo = (hour: number): Change => (person, id) => person.move({ id, ...slotOn(0, hour) });
  const renameRoom: Change = (person) => person.editRoom({ id: 'spare', name: `Room of ${person.me}` });
  const invite: Change = (person, id) => person.invite(id, ['cem']);
  const both = (...changes: Change[]): Change => (person, id) => changes.forEach((change) => change(person, id));
  const moveNextDoor: Change = (person, id) => person.move({ id, ...slotOn(0, 9), room: 'spare' });

  async function apart(hers: Change, his: Change, isUndone: boolean) {
    const { ann, ben } = await newTeam();
    const booking = { ...bookingAt('Sync', 0, ann.me), ...slotOn(0, 9) };
    ann.book(booking);
    ann.addRoom({ ...STARTER_ROOMS.find(({ id }) => id === room) ?? expect.unreachable(), id: 'spare', name: 'Spare' });
    await settle(ann, ben);
    goOffline(ann);
    ann.steps.group({ words: 'Changed' }, () => hers(ann, booking.id));
    if (isUndone) expect(ann.undo()).toMatchObject({ refused: undefined });
    his(ben, booking.id);
    await settle(ben);
    const shown = () => [ben.rooms(), ben.bookingsBetween(MONDAY, slotOn(7, 0).start)
      .map(({ title, notes, room: where, start, people }) => ({ title, notes, where, start, people }))];
    const before = shown();
    await settle(ann, ben);
    expect(shown()).toEqual(before);
    return ann;
  }

  it.for<[string, Change, Change]>([
    ['a cancellation, beside new notes', cancel, writeNotes],
    ['a cancellation, beside a move', cancel, moveTo(11)],
    ['a cancellation, beside a cancellation', cancel, cancel],
    ['the cancellation of a series, beside new notes', cancelSeries, writeNotes],
    ['new notes', writeNotes, writeNotes],
    ['a move', moveTo(10), moveTo(11)],
    ['a new room and then a new time, beside a new time', both(moveNextDoor, (person, id) =>
      person.move({ id, ...slotOn(0, 10), room: 'spare' })), moveTo(11)],
    ['an invitation', invite, invite],
    ['a new name of a room', renameRoom, renameRoom],
    ['the removal of a room, beside a new name', (person) => person.removeRoom('spare'), renameRoom],
  ])('leaves their work alone if it is undone: %s', async ([, hers, his]) => {
    const ann = await apart(hers, his, true);
    expect(ann.team.conflicts.filter(({ changed }) => changed)).toEqual([]);
  });

  it('is refused with a notice that repeats what was typed', async () => {
    const ann = await apart(writeNotes, writeNotes, false);
    expect(noticesOf(ann)).toMatchObject([{ text: `Ben has changed it since. You wrote: By ${ann.me}` }]);
  });

  it('needs no notice if both have done the same', async () => {
    expect(noticesOf(await apart(invite, invite, false))).toEqual([]);
  });
});
