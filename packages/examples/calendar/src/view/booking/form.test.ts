import { describe, expect, it } from 'vitest';
import { Clock } from '../../time/clock.js';
import {
  availability, beginningAt, blockerOf, formOf, moved, oddityOf, slotOfText, submissionOf, type BookingForm,
} from './form.js';

const berlin = new Clock('Europe/Berlin', 'en-GB');
const start = Date.parse('2026-05-04T08:00Z');
const HOUR = 3_600_000;
const slot = { room: 'blue', start, end: start + HOUR };
const form = (patch: Partial<BookingForm> = {}): BookingForm => ({
  ...formOf({ title: 'Sync', notes: '', slot, wishes: [{ ...slot, room: 'green' }] }, berlin),
  ...patch,
});

describe('the booking form', () => {
  it('returns the same times with which it was opened', () => {
    expect(submissionOf(form(), berlin)).toEqual({
      title: 'Sync',
      notes: '',
      slot,
      orElse: [{ ...slot, room: 'green' }],
      dates: [], invited: [],
    });
  });

  it('puts an end that is not after the start on the next day', () => {
    const late = slotOfText({ room: 'blue', date: '2026-05-04', from: '23:00', to: '01:00' }, berlin);
    expect(late?.end).toBe(Date.parse('2026-05-04T23:00Z'));
  });

  it('keeps the length when the start changes, also over midnight and a clock change', () => {
    const text = { room: 'blue', date: '2026-05-04', from: '09:00', to: '10:30' };
    const later = (from: string, date = text.date) =>
      beginningAt({ ...text, date }, from, { lengthMs: 1.5 * HOUR, clock: berlin }).to;
    expect(later('14:00')).toBe('15:30');
    expect(later('23:00')).toBe('00:30');
    expect(later('01:30', '2026-03-29')).toBe('04:00');
    expect(later('')).toBe('10:30');
  });

  it('gives alternatives the length of the first choice', () => {
    const longer = form({ slot: { room: 'blue', date: '2026-05-04', from: '10:00', to: '12:30' } });
    expect(submissionOf(longer, berlin)).toMatchObject({
      orElse: [{ room: 'green', start, end: start + 2.5 * HOUR }],
    });
  });

  it('says what is missing', () => {
    expect(submissionOf(form({ title: '  ' }), berlin)).toBe('Give the booking a title.');
    expect(
      submissionOf(form({ slot: { room: 'blue', date: '', from: '10:00', to: '11:00' } }), berlin),
    ).toContain('day');
    expect(
      submissionOf(form({ wishes: [{ key: 'a', room: 'blue', date: '', from: '' }] }), berlin),
    ).toContain('alternative');
    const repeat = { every: 'week', times: '', until: '' } as const;
    expect(submissionOf(form({ repeat }), berlin)).toContain('when the series ends');
    expect(submissionOf(form({ repeat: { ...repeat, until: '2026-05-03' } }), berlin))
      .toBe('The end date is before the first booking.');
  });

  it('knows what blocks the chosen time, but ignores the booking itself', () => {
    const other = { ...slot, id: 'b', title: 'B', by: 'ada', notes: '', createdAt: 0 };
    expect(availability(slot, [other], undefined)).toEqual({ free: false, by: other });
    expect(availability(slot, [other], 'b')).toEqual({ free: true });
  });

  it('knows when neither the first choice nor any alternative is free', () => {
    const other = (id: string, room: string) =>
      ({ ...slot, room, id, title: id, by: 'ada', notes: '', createdAt: 0 });
    const asked = { title: 'Sync', notes: '', slot, orElse: [{ ...slot, room: 'green' }], dates: [], invited: [] };
    const [blue, green] = [other('b', 'blue'), other('g', 'green')];
    expect(blockerOf(asked, undefined, () => [blue])).toBeUndefined();
    expect(blockerOf(asked, undefined, () => [green, blue])).toBe(blue);
    expect(blockerOf(asked, 'b', () => [green, blue])).toBeUndefined();
    const dates = [slot, { ...slot, start: slot.end, end: slot.end + HOUR }];
    expect(blockerOf({ ...asked, dates }, undefined, () => [blue, green])).toBeUndefined();
  });

  it('moves an alternative up and down, but not out of the list', () => {
    expect(moved(['a', 'b', 'c'], 1, -1)).toEqual(['b', 'a', 'c']);
    expect(moved(['a', 'b', 'c'], 1, 1)).toEqual(['a', 'c', 'b']);
    expect(moved(['a', 'b'], 0, -1)).toEqual(['a', 'b']);
  });
});

describe('the form on a day on which the clocks change', () => {
  const on = (date: string, from: string, to: string) => ({ room: 'blue', date, from, to });
  const hours = (text: ReturnType<typeof on> & { fromFold?: 'first' | 'second'; toFold?: 'first' | 'second' }) => {
    const found = slotOfText(text, berlin);
    return found && [new Date(found.start).toISOString().slice(11, 16), (found.end - found.start) / HOUR];
  };

  it('refuses an hour that the clocks skip, and says why', () => {
    const inGap = form({ slot: on('2026-03-29', '02:30', '03:30') });
    expect(submissionOf(inGap, berlin)).toBe(
      'There is no 02:30 on that day, because the clocks go forward.',
    );
    expect(submissionOf(form({ slot: on('2026-03-29', '01:30', '02:30') }), berlin)).toContain('no 02:30');
    expect(hours(on('2026-03-29', '01:30', '03:30'))).toEqual(['00:30', 1]);
  });

  it('takes the first one if the clocks show a time twice, unless the user chooses, and puts the end after the start', () => {
    const text = on('2026-10-25', '02:30', '03:30');
    expect(hours(text)).toEqual(['00:30', 2]);
    expect(hours({ ...text, fromFold: 'second' })).toEqual(['01:30', 1]);
    expect(hours(on('2026-10-25', '02:45', '02:15'))).toEqual(['00:45', 0.5]);
    expect(hours(on('2026-10-25', '01:00', '02:30'))).toEqual(['23:00', 1.5]);
    expect(hours({ ...on('2026-10-25', '01:00', '02:30'), toFold: 'second' })).toEqual(['23:00', 2.5]);
    expect(oddityOf('2026-10-25', '02:30', berlin)).toMatchObject({ kind: 'fold', names: ['CEST', 'CET'] });
    expect(oddityOf('2026-10-25', '03:30', berlin)).toBeUndefined();
  });

  it('returns the same time with which it was opened, also in an hour that comes twice', () => {
    for (const iso of ['2026-10-25T00:30Z', '2026-10-25T01:30Z', '2026-10-24T23:30Z']) {
      for (const length of [0.5, 1, 2]) {
        const asked = { room: 'blue', start: Date.parse(iso), end: Date.parse(iso) + length * HOUR };
        const opened = formOf({ title: 'x', notes: '', slot: asked, wishes: [] }, berlin);
        expect(slotOfText(opened.slot, berlin), `${iso} ${length}`).toEqual(asked);
      }
    }
  });

  it('reads a whole day in the time zone of the booking, and shows it as one when it is opened', () => {
    const day = (date: string, allDay = 'Europe/Berlin') => ({ ...on(date, '10:00', '11:00'), allDay });
    expect(hours(day('2026-03-28'))).toEqual(['23:00', 24]);
    expect(hours(day('2026-03-29'))).toEqual(['23:00', 23]);
    expect(hours(day('2026-10-25'))).toEqual(['22:00', 25]);
    expect(hours(day('2026-11-01', 'America/New_York'))).toEqual(['04:00', 25]);
    // In Santiago this day begins at one o'clock.
    expect(hours(day('2026-09-06', 'America/Santiago'))).toEqual(['04:00', 23]);
    const text = day('2026-10-25', 'America/New_York');
    const whole = slotOfText(text, berlin);
    if (whole === undefined) throw new Error('It has no times.');
    const opened = formOf({ title: 'x', notes: '', zone: text.allDay, slot: whole, wishes: [] }, berlin);
    expect(opened.slot).toMatchObject({ date: text.date, allDay: text.allDay });
  });

  it('makes an alternative to a whole day a whole day, too', () => {
    const slot = { ...on('2027-03-27', '10:00', '11:00'), allDay: 'Europe/Berlin' };
    const wishes = [{ key: 'a', room: 'blue', date: '2027-03-28', from: '00:00' }];
    expect(submissionOf(form({ slot, wishes }), berlin)).toMatchObject({
      orElse: [{ start: Date.parse('2027-03-27T23:00Z'), end: Date.parse('2027-03-28T22:00Z') }],
    });
  });

  it('has no times for a day that the time zone has skipped', () => {
    const apia = new Clock('Pacific/Apia', 'en-GB');
    expect(slotOfText(on('2011-12-30', '10:00', '11:00'), apia)).toBeUndefined();
    expect(oddityOf('2011-12-30', '10:00', apia)?.kind).toBe('gap');
  });
});
