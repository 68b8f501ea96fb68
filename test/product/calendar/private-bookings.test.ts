/**
 * The words of a private booking must not reach a colleague. Ben works through the form and the
 * session, and then the tests search the files of his colleagues' stores, which hold all that they
 * ever received. Ann is an administrator, and Cleo is a guest.
 */
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { file } from '@oxbow/sdk/node';
import { openText } from '@oxbow/sdk/text';
import { expect, it, onTestFinished } from 'vitest';
import { feedPath } from '../../../packages/examples/calendar/src/addresses.js';
import { calendarOf } from '../../../packages/examples/calendar/src/calendar-of.js';
import { TEAM } from '../../../packages/examples/calendar/src/rights.js';
import { cancelledNotice, noticeOf } from '../../../packages/examples/calendar/src/session/notices.js';
import { sessionOn } from '../../../packages/examples/calendar/src/session/open.js';
import { withWords } from '../../../packages/examples/calendar/src/session/private-words.js';
import { agendaOf, cancelledId, namesOf, noticeId } from '../../../packages/examples/calendar/src/session/reading.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import type { Booking } from '../../../packages/examples/calendar/src/shapes.js';
import { STARTER_ROOMS } from '../../../packages/examples/calendar/src/starter.js';
import { bookingAt, clock, settle } from '../../../packages/examples/calendar/src/testing/team.js';
import { extensionOf } from '../../../packages/examples/calendar/src/view/booking/extending.js';
import { formOf, submissionOf, type BookingForm, type Draft } from '../../../packages/examples/calendar/src/view/booking/form.js';
import { followed } from '../../../packages/examples/calendar/src/view/booking/open-form.js';
import { saveForm } from '../../../packages/examples/calendar/src/view/booking/save-form.js';
import { startOffice, verdictOn } from './office.js';

const SECRET = { title: 'Secret dismissal', notes: 'Secret severance', isPrivate: true };
const HIDDEN = { title: 'Private', notes: '', isPrivate: true };
const THREE_DAYS = { every: 'day', times: '3', until: '' } as const;

function slotAt(hour: number) {
  const { room, start, end } = bookingAt('', hour, '');
  return { room, start, end };
}

/** The booking as the person's page shows it. */
function shown({ team, own }: Session, id: string): Booking {
  const booking = team.query((tx) => tx.booking.get(id)) ?? expect.unreachable(`${id} is not booked.`);
  return withWords(booking, own.query((tx) => tx.privateWords.get(id)));
}

/** Saves the form of the booking with this id, which is a new one if `draft` has no `bookingId`. */
function save(person: Session, id: string, draft: Draft, typed: Partial<BookingForm>, together: readonly Booking[] = []): void {
  const opened = { draft, form: formOf(draft, clock) };
  const current = draft.bookingId === undefined ? opened : followed(opened, shown(person, id), clock);
  const open = { draft: current.draft, form: { ...current.form, ...typed } };
  const submission = submissionOf(open.form, clock);
  if (typeof submission === 'string') throw new Error(submission);
  person.steps.group({ words: 'Saved' }, () => saveForm(person, { open, submission, newId: id, together, clock }));
}

const BLANK = { title: '', notes: '', slot: slotAt(9), wishes: [] };

const book = (person: Session, id: string, typed: Partial<BookingForm>): void =>
  save(person, id, BLANK, typed);

const edit = (person: Session, id: string, typed: Partial<BookingForm>, together?: readonly Booking[]): void =>
  save(person, id, { ...BLANK, bookingId: id }, typed, together);

async function newOffice() {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-private-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const office = await startOffice();
  const ann = await office.arrive('ann', file(join(folder, 'ann')));
  const ben = await office.arrive('ben');
  const cleo = await office.arrive('cleo', file(join(folder, 'cleo')));
  for (const room of STARTER_ROOMS) ann.addRoom(room);
  await settle(ann, ben, cleo);

  /** Peers get the arguments of Ben's updates in the team's calendar, even of refused ones. */
  const sent = new Set<string>();
  const record = (): void => ben.team.pending().forEach(({ args }) => sent.add(JSON.stringify(args)));
  ben.team.subscribe(record);

  async function sync(): Promise<void> {
    record();
    await ben.own.pending().at(-1)?.receipt?.until('decided');
    await settle(ben, ann, cleo);
    await Promise.all([ann, ben, cleo].map(({ own }) => own.read(() => undefined)));
  }

  /** A public booking shows that the search would have found the words. */
  async function expectNoLeak(): Promise<void> {
    ben.book(bookingAt('Open lunch', 22, ben.me));
    await sync();
    await Promise.all([ann.close(), cleo.close()]);
    const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const stored = files.map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'));
    for (const received of [stored.join(), [...sent].join()]) {
      expect(received.includes('Open lunch')).toBe(true);
      expect(received.match(/Secret.{0,20}/g)).toBeNull();
    }
  }

  return { office, ann, ben, cleo, sync, expectNoLeak };
}

it('a private meeting has its words on the organiser’s devices only, through edits, moves and undos', async () => {
  const { office, ann, ben, cleo, sync, expectNoLeak } = await newOffice();
  book(ben, 'talk', { ...SECRET, invited: [cleo.me] });
  await sync();
  expect(shown(cleo, 'talk')).toMatchObject(HIDDEN);

  edit(ben, 'talk', { title: 'Secret warning' });
  expect(shown(ben, 'talk')).toMatchObject({ ...SECRET, title: 'Secret warning' });
  expect(ben.undo()).toMatchObject({ refused: undefined });
  ben.move({ id: 'talk', ...slotAt(14) });
  ben.steps.group({ words: 'Cancelled' }, () => ben.cancel('talk'));
  ben.undo();
  await sync();
  ann.book(bookingAt('clash', 14, ann.me));
  const curious = await ann.replica.open(calendarOf(ben.me));
  await expect.poll(() => curious.health.stalled?.code).toMatch(/^(access-ended|forbidden)$/);

  const phone = await office.arrive('ben');
  await phone.own.read(() => undefined);
  expect(shown(phone, 'talk')).toMatchObject({ ...SECRET, ...slotAt(14) });
  await expectNoLeak();
});

it('a private series stays private when it is edited, extended and handed over', async () => {
  const { ben, cleo, sync, expectNoLeak } = await newOffice();
  book(ben, 'daily', { ...SECRET, repeat: THREE_DAYS });
  edit(ben, 'daily', { notes: 'Secret lawyer' }, ben.series('daily', 0));
  const extension = extensionOf(ben, shown(ben, 'daily'), THREE_DAYS, 'UTC');
  if (typeof extension === 'string') throw new Error(extension);
  extension.book();
  const ids = ben.series('daily', 0).map(({ id }) => id);
  expect(ids.map((id) => shown(ben, id))).toMatchObject(Array(6).fill({ ...SECRET, notes: 'Secret lawyer' }));

  for (const id of ids) ben.handOver(id, cleo.me, false);
  await sync();
  expect(ids.map((id) => shown(cleo, id))).toMatchObject(Array(6).fill({ ...HIDDEN, by: cleo.me }));
  await expectNoLeak();
});

it('words that are typed together with the tick stay private, also on the public dates of a series', async () => {
  const { ben, cleo, sync, expectNoLeak } = await newOffice();
  book(ben, 'daily', { title: 'Talk', notes: 'Bring maps', repeat: THREE_DAYS, invited: [cleo.me] });
  edit(ben, 'daily', { title: 'Secret warning', isPrivate: true });
  edit(ben, 'daily', { notes: 'Secret lawyer' }, ben.series('daily', 0));
  await sync();
  expect(cleo.series('daily', 0)).toMatchObject(Array(3).fill(HIDDEN));
  expect(cleo.own.query((tx) => tx.engagement.all())).toMatchObject(Array(3).fill({ title: 'Private' }));
  expect(shown(ben, 'daily-2')).toMatchObject({ title: 'Talk', notes: 'Secret lawyer' });

  ben.undo();
  ben.undo();
  await sync();
  expect(cleo.series('daily', 0)).toMatchObject(Array(3).fill({ title: 'Talk', notes: 'Bring maps', isPrivate: false }));
  await expectNoLeak();
});

it('removing the tick gives the words to the team, and an undo hides them again', async () => {
  const { ben, cleo, sync } = await newOffice();
  book(ben, 'talk', SECRET);
  edit(ben, 'talk', { isPrivate: false });
  await sync();
  expect(shown(cleo, 'talk')).toMatchObject({ ...SECRET, isPrivate: false });
  ben.undo();
  await sync();
  expect([shown(cleo, 'talk'), shown(ben, 'talk')]).toMatchObject([HIDDEN, SECRET]);
});

it('a notice about a private booking has its words and its tick, so another try is private too', async () => {
  const { ann, ben, cleo, sync, expectNoLeak } = await newOffice();
  cleo.book(bookingAt('first', 9, cleo.me));
  await settle(cleo);
  book(ben, 'talk', SECRET);
  await sync();
  const conflict = ben.team.conflicts[0] ?? expect.unreachable();
  expect(noticeOf(conflict, namesOf(ben, clock))).toMatchObject(SECRET);
  save(ben, 'talk', { ...BLANK, ...SECRET, slot: slotAt(11), settles: noticeId(conflict), again: 'book' }, { title: 'Secret retry' });
  await sync();

  ann.cancel('talk');
  await settle(ann, ben);
  const cancelled = ben.team.query((tx) => tx.cancelled.get('talk')) ?? expect.unreachable();
  expect(cancelledNotice(cancelled, namesOf(ben, clock))).toMatchObject({ ...SECRET, title: 'Secret retry' });
  ben.repeat([cancelledId(cancelled)]);
  expect(shown(ben, 'talk')).toMatchObject({ ...SECRET, title: 'Secret retry' });
  await expectNoLeak();
});

it('no feed has the words, not even that of the organiser', async () => {
  const { office, ben, sync } = await newOffice();
  book(ben, 'talk', SECRET);
  ben.addFeed(undefined);
  ben.addFeed('room-harbour');
  await sync();
  const feeds = ben.own.query((tx) => tx.feed.all());
  const texts = await Promise.all(feeds.map(async ({ id }) => (await fetch(office.origin + feedPath(ben.me, id))).text()));
  expect(texts).toEqual(Array(2).fill(expect.stringContaining('SUMMARY:Private')));
  expect(texts.join()).not.toContain('Secret');
});

it('an update that would give words to a private booking can’t be made, or the server refuses it', async () => {
  const { ben, cleo, sync, expectNoLeak } = await newOffice();
  const { mutate } = ben.team;
  const booking = { ...bookingAt('talk', 9, ben.me), ...SECRET };
  const series = { notes: SECRET.notes, bookings: [{ ...slotAt(9), id: 'talk', by: ben.me, title: 'Private', isPrivate: true }] };
  expect(() => mutate.book(booking)).toThrow('belong in the personal calendar');
  expect(() => mutate.bookSeries(series)).toThrow('belong in the personal calendar');
  expect(() => mutate.edit({ id: 'talk', ...SECRET })).toThrow('belong in the personal calendar');

  book(ben, 'talk', { ...SECRET, invited: [cleo.me] });
  await sync();
  // An older page doesn't know that the booking is private.
  expect(await verdictOn(mutate.edit({ id: 'talk', title: 'Renamed', people: [ben.me, cleo.me] }))).toBe('booking-private');
  expect(await verdictOn(mutate.keepPrivateWords({ ids: ['talk'], title: 'Misplaced', notes: '' }))).toBe('forbidden');
  await expectNoLeak();
});

it('a private booking gets no agenda, and a booking with an agenda does not become private', async () => {
  const { ann, ben, sync } = await newOffice();
  book(ben, 'talk', SECRET);
  ben.book(bookingAt('open', 11, ben.me));
  for (const id of ['talk', 'open']) {
    const agenda = openText(ben.team, 'writeAgenda', id);
    agenda.splice(0, 0, 'Budget');
    agenda.flush();
    agenda.close();
  }
  edit(ben, 'open', { isPrivate: true });
  await sync();
  expect(ben.team.conflicts.map(({ outcome }) => outcome)).toMatchObject([{ code: 'booking-private' }, { code: 'has-agenda' }]);
  expect(ann.team.query((tx) => [agendaOf(tx, 'talk'), agendaOf(tx, 'open')])).toEqual(['', 'Budget']);
});

it('a calendar without a server drops the words, because a colleague’s device would hold them', async () => {
  const { ben } = await newOffice();
  const zone = { get: () => clock, subscribe: () => () => undefined };
  const member = await sessionOn(ben.replica, 'confirming device', { space: TEAM, me: ben.me, clock: zone, hasRoles: true });
  book(member, 'talk', SECRET);
  edit(member, 'talk', { title: 'Secret warning' });
  expect(shown(member, 'talk')).toMatchObject(HIDDEN);
  expect(JSON.stringify([...member.team.pending(), ...member.own.pending()].map(({ args }) => args))).not.toContain('Secret');
});
