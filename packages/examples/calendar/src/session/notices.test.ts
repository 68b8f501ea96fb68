import { describe, expect, it } from 'vitest';
import { Clock } from '../time/clock.js';
import { cancelledNotice, missedNotice, movedNotice, noticeOf, type Names } from './notices.js';

const start = new Date(2026, 4, 4, 10).getTime();
const slot = { room: 'blue', start, end: start + 3_600_000 };
const planning = { id: 'b1', title: 'Planning', by: 'ada', notes: '', createdAt: 0, seriesId: 's', ...slot };
const names: Names = {
  me: 'bo',
  now: new Date(2026, 0, 1, 12).getTime(),
  clock: new Clock('Europe/Berlin', 'en-GB'),
  rooms: [
    { id: 'blue', name: 'Blue', colour: '#0000ff', capacity: 4 },
    { id: 'green', name: 'Green', colour: '#00ff00', capacity: 4 },
  ],
  personName: (id) => ({ ada: 'Ada' })[id] ?? id,
  booking: (id) => (id === 'b1' ? planning : undefined),
  bookingIn: () => undefined,
};

describe('a notice', () => {
  it('says where a booking has moved, and what the first choice was', () => {
    const notice = noticeOf(
      {
        name: 'book',
        args: {
          id: 'x',
          title: 'Sync',
          ...slot,
          orElse: [{ start: 1, end: 2 }, { room: 'green' }],
        },
        outcome: { kind: 'alternative', index: 1 },
      },
      names,
    );
    expect(notice).toMatchObject({ kind: 'moved', got: { ...slot, room: 'green' }, wanted: slot });
    expect(notice.headline).toMatch(/^“Sync” moved to Green, /);
    expect(notice.text).toMatch(/^Your first choice, Blue, /);
  });

  it('says who got the wanted room instead of the user, or which booking stands there', () => {
    const args = { id: 'x', title: 'Sync', ...slot, orElse: [{ room: 'green' }] };
    const facts = { name: 'book', args, outcome: { kind: 'alternative', index: 0 } };
    const there = { id: 'y', title: 'Retro', by: 'ada', notes: '', createdAt: 0, ...slot };
    const asked: unknown[] = [];
    const bookingIn = (by: string): Names['bookingIn'] => (wanted) => {
      asked.push(wanted);
      return { ...there, by };
    };
    const told = (by: string, obstacles: readonly { user: string | null }[] = []) =>
      noticeOf({ ...facts, obstacles }, { ...names, bookingIn: bookingIn(by) }).text;
    expect(told('ada')).toMatch(/ went to “Retro” \(Ada\)\.$/);
    expect(told('bo')).toMatch(/ went to your own “Retro”\.$/);
    expect(told('bo', [{ user: 'bo' }])).toMatch(/ went to your own “Retro”\.$/);
    expect(told('bo', [{ user: 'cem' }, { user: 'ada' }])).toMatch(/ went to cem and Ada\.$/);
    expect(noticeOf(facts, names).text).toMatch(/ went to someone else\.$/);
    // The booking does not block itself.
    expect(asked[0]).toEqual({ ...slot, self: 'x' });
  });

  it('gives the reason in general words if a rejection has come without its detail', () => {
    const args = { id: 'x', title: 'Sync', ...slot, people: ['ada'] };
    const told = (code: string) => noticeOf({ name: 'book', args, outcome: { kind: 'rejected', code } }, names).text;
    expect(['room-taken', 'people-busy'].map(told))
      .toEqual(['The room is taken at that time.', 'Someone has another meeting at that time.']);
  });

  it('says who was busy and when, also if the user is among them', () => {
    const told = (name: string, args: object, people: string[]) =>
      noticeOf({ name, args, outcome: { kind: 'rejected', code: 'people-busy', detail: { people } } }, names);
    const refused = told('book', { id: 'x', title: 'Sync', ...slot, people: ['bo', 'ada', 'cem'] }, ['ada']);
    expect(refused).toMatchObject({
      headline: '“Sync” was not booked', invited: ['ada', 'cem'], busy: ['ada'], wanted: slot,
    });
    expect(refused.text).toMatch(/^Ada has another meeting at that time: Mon 4 May, .+–.+\.$/);
    const uninvited = told('invite', { id: 'b1', by: 'ada', people: ['cem', 'bo'] }, ['cem', 'bo']);
    expect(uninvited).toMatchObject({
      headline: 'You and cem were not invited to “Planning”', invited: ['cem', 'bo'], wanted: slot,
    });
    expect(uninvited.text).toMatch(/^You and cem have another meeting at that time/);
  });

  it('repeats what the user had typed for a booking that is gone', () => {
    const gone = { kind: 'rejected', code: 'booking-gone' };
    const notice = noticeOf({ name: 'edit', args: { id: 'b1', notes: 'Bring the plans' }, outcome: gone }, names);
    expect(notice.text).toBe('Someone has cancelled this booking in the meantime. You wrote: Bring the plans');
  });

  it('says who has made a change that prevents an undo', () => {
    const told = (detail: object) => noticeOf({
      name: 'edit', args: { id: 'b1', title: 'Old' },
      outcome: { kind: 'rejected', code: 'changed-since', detail },
    }, names).text;
    expect(told({ by: 'ada' })).toBe('Ada has changed it since.');
    for (const detail of [{ by: 'bo' }, { by: null }, {}])
      expect(told(detail)).toBe('It has been changed since.');
  });

  it('says what blocks a missed date of a series, and has the details for another try', () => {
    const booking = { id: 'x-2', by: 'bo', title: 'Sync', notes: 'Bring maps', seriesId: 'x', ...slot };
    const blocker = { ...booking, id: 'y', title: 'Retro', by: 'ada', createdAt: 0 };
    const missed = { booking, code: 'room-taken', blocker };
    const notice = missedNotice(missed, names);
    expect(notice).toMatchObject({
      headline: '“Sync” was not booked', again: 'book', wanted: slot, notes: 'Bring maps', seriesId: 'x',
    });
    expect(notice.text).toMatch(/^Blue is taken by “Retro” \(Ada\), /);
    expect(missedNotice({ ...missed, blocker: undefined }, names).text)
      .toMatch(/^Blue, Mon 4 May, .* was taken, but is free now\.$/);
    expect(missedNotice({ booking, code: 'room-unknown', blocker: undefined }, names).text)
      .toBe('That room no longer exists.');
  });

  it('shows a day of another year with its year', () => {
    const facts = {
      name: 'book',
      args: { id: 'x', title: 'Sync', ...slot, orElse: [{ room: 'green' }] },
      outcome: { kind: 'alternative', index: 0 },
    };
    const nextYear = { ...names, now: new Date(2025, 11, 31, 12).getTime() };
    expect(noticeOf(facts, names).headline).not.toContain('2026');
    expect(noticeOf(facts, nextYear).headline).toMatch(/ 4 May 2026, /);
    expect(noticeOf(facts, nextYear).text).toMatch(/ 4 May 2026, /);
  });

  it('says which booking was in the way of a refused one, and whose it is', () => {
    const detail = { id: 'b2', title: 'Stand-up', by: 'ada', ...slot };
    const notice = noticeOf(
      {
        name: 'book',
        args: { id: 'x', title: 'Sync', ...slot, orElse: [{ room: 'green' }] },
        outcome: { kind: 'rejected', code: 'room-taken', detail },
      },
      names,
    );
    expect(notice.headline).toBe('“Sync” was not booked');
    expect(notice.text).toMatch(
      /^Blue is taken by “Stand-up” \(Ada\), .* None of your alternatives worked either\.$/,
    );
  });

  it('names the booking that was cancelled before the move, if its title is known', () => {
    const gone = (id: string) =>
      noticeOf(
        {
          name: 'move',
          args: { id, ...slot },
          outcome: { kind: 'rejected', code: 'booking-gone', detail: { id } },
        },
        names,
      );
    expect(gone('b1').headline).toBe('“Planning” was not moved');
    expect(gone('b9')).toMatchObject({ headline: 'A booking was not moved', title: '' });
    expect(gone('b1').text).toContain('cancelled');
  });

  it('shows the present place of one date of a series, not the wanted one', () => {
    const args = { id: 'b1', ...slot, room: 'green' };
    const detail = { id: 'b2', title: 'Retro', by: 'ada', ...slot };
    const notice = noticeOf({ name: 'move', args, outcome: { kind: 'rejected', code: 'room-taken', detail } }, names);
    expect(notice).toMatchObject({ seriesId: 's', slot, wanted: { ...slot, room: 'green' } });
  });

  it('uses the times of the booking if a move named only a room', () => {
    const args = { id: 'b1', room: 'green', orElse: [{ room: 'blue' }] };
    const notice = noticeOf({ name: 'move', args, outcome: { kind: 'alternative', index: 0 } }, names);
    expect(notice).toMatchObject({ kind: 'moved', wanted: { ...slot, room: 'green' }, got: slot });
  });

  it('uses the title from the time of the move if the booking is gone', () => {
    const outcome = { kind: 'rejected', code: 'booking-gone', detail: { id: 'b9' } };
    const attempt = [
      { table: 'moved', row: { id: 'b9', by: 'ada', ...slot } },
      { table: 'booking', row: { id: 'b9', title: 'Sync', notes: 'Bring maps', ...slot } },
    ];
    const notice = noticeOf({ name: 'move', args: { id: 'b9', ...slot }, outcome, attempt }, names);
    expect(notice).toMatchObject({
      headline: '“Sync” was not moved', title: 'Sync', notes: 'Bring maps',
    });
  });

  it('does not call an update refused if its result is no longer known', () => {
    const facts = {
      name: 'book',
      args: { id: 'x', title: 'Sync', ...slot },
      outcome: { kind: 'unknown' },
    };
    expect(noticeOf(facts, names).headline).toBe('“Sync” was decided while you were away');
  });

  it('says what a restored server has forgotten, and offers to do it again', () => {
    const forgotten = (name: string, args: object, was: { kind: string; index?: number }) =>
      noticeOf({ name, args, outcome: { kind: 'rolled-back', was } }, names);
    const booked = forgotten('book', { id: 'x', title: 'Sync', ...slot }, { kind: 'applied' });
    expect(booked).toMatchObject({ isUndone: true, again: undefined, got: slot });
    expect(booked.headline).toBe('“Sync” is no longer booked');
    expect(booked.text).toMatch(/^The server was restored from a backup that is older than this\./);
    const args = { id: 'b1', ...slot, orElse: [{ room: 'green' }] };
    const moved = forgotten('move', args, { kind: 'alternative', index: 0 });
    expect(moved.headline).toBe('“Planning” is where it was before');
    expect(moved.got).toEqual({ ...slot, room: 'green' });
    expect(forgotten('addRoom', { id: 'r' }, { kind: 'applied' }).headline).toBe(
      'A room was undone',
    );
  });

  it('says which booking was cancelled, and by whom', () => {
    const booking = { id: 'x', title: 'Sync', by: 'bo', notes: '', createdAt: 0, ...slot };
    const notice = cancelledNotice({ ...booking, cancelledBy: 'ada', cancelledAt: 1 }, names);
    expect(notice.headline).toBe('Ada has cancelled “Sync”');
    expect(notice.text).toMatch(/^You had booked Blue, /);
  });

  it('says from where to where somebody has moved a booking, and whether it can go back', () => {
    const booking = { id: 'x', title: 'Sync', by: 'bo', notes: '', createdAt: 0, ...slot, room: 'green' };
    const was = { id: 'x', by: 'bo', ...slot, movedBy: 'ada', movedAt: 1 };
    const free = movedNotice({ was, booking, blocker: undefined }, names);
    expect(free).toMatchObject({ isUndone: true, wanted: slot, got: { ...slot, room: 'green' } });
    expect(free.headline).toMatch(/^Ada moved “Sync” to Green, /);
    expect(free.text).toMatch(/^It was in Blue, [^.]*\.$/);
    const blocker = { ...booking, ...slot, id: 'y', title: 'Review', by: 'ada' };
    const taken = movedNotice({ was, booking, blocker }, names);
    expect(taken.isUndone).toBe(false);
    expect(taken.text).toMatch(/“Review” \(Ada\) is there now\.$/);
    const gone = movedNotice({ was: { ...was, room: 'red' }, booking, blocker: undefined }, names);
    expect(gone.isUndone).toBe(false);
    expect(gone.text).toMatch(/^It was in a room that was removed, /);
  });

  it('says how many future bookings keep a room from being removed', () => {
    const outcome = { kind: 'rejected', code: 'room-booked', detail: { count: 2 } };
    expect(noticeOf({ name: 'removeRoom', args: { id: 'blue' }, outcome }, names)).toMatchObject({
      headline: '“Blue” was not removed',
      text: 'This room still has 2 future bookings. Move or cancel them first.',
    });
  });

  it('is shown even if its details cannot be read', () => {
    const args = { id: 'x', ...slot, start: Number.NaN, orElse: [{ room: 'green' }] };
    const notice = noticeOf({ name: 'book', args, outcome: { kind: 'alternative', index: 0 } }, names);
    expect(notice).toMatchObject({ headline: 'One of your changes did not work', wanted: undefined });
  });

  it('names the error code if there is no text for it', () => {
    const notice = noticeOf(
      { name: 'edit', args: { id: 'b1' }, outcome: { kind: 'rejected', code: 'odd' } },
      names,
    );
    expect(notice.text).toContain('(odd)');
  });
});
