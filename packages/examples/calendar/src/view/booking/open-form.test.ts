import { describe, expect, it } from 'vitest';
import { cancelledId } from '../../session/reading.js';
import type { Booking } from '../../shapes.js';
import { Clock } from '../../time/clock.js';
import { formOf, submissionOf, type BookingForm, type SlotText } from './form.js';
import { changedGuests, changedIn, followed, type OpenForm } from './open-form.js';

const HOUR = 3_600_000;
const clock = new Clock('Europe/Berlin', 'en-GB');
const start = Date.parse('2026-05-04T07:00Z');
const booking: Booking = {
  id: 'b', room: 'blue', start, end: start + HOUR, title: 'Sync', notes: '', by: 'bob', createdAt: 0,
};

function opened(typed: Partial<BookingForm> = {}, slot: Partial<SlotText> = {}): OpenForm {
  const { id, title, notes, room, end } = booking;
  const draft = { bookingId: id, title, notes, slot: { room, start, end }, wishes: [] };
  const form = formOf(draft, clock);
  return { draft, form: { ...form, ...typed, slot: { ...form.slot, ...slot } } };
}

describe('the form of a booking that somebody else changes meanwhile', () => {
  const moved = { ...booking, start: start + 5 * HOUR, end: start + 6 * HOUR, notes: 'Bring maps' };

  it('gets the tick for a private booking, but never loses it', () => {
    const hidden = followed(opened(), { ...booking, isPrivate: true }, clock);
    expect(hidden.form.isPrivate).toBe(true);
    expect(changedIn(hidden, clock).privacy).toBe(false);
    const published = followed({ ...hidden, form: { ...hidden.form, notes: 'Secret' } }, booking, clock);
    expect(published.form).toMatchObject({ notes: 'Secret', isPrivate: true });
  });

  it('keeps what the user typed, updates the rest, and saves only the typed parts', () => {
    const now = followed(opened({ title: 'Planning' }), moved, clock);
    expect(now.form).toMatchObject({
      title: 'Planning', notes: 'Bring maps', slot: { from: '14:00', to: '15:00' },
    });
    expect(changedIn(now, clock)).toEqual({ title: true, notes: false, privacy: false, slot: false, guests: false });
  });

  it('updates start and end together, and the room and the day separately', () => {
    const longer = followed(opened({}, { to: '11:30' }), { ...moved, room: 'green' }, clock);
    expect(longer.form.slot).toMatchObject({ room: 'green', from: '09:00', to: '11:30' });
    const elsewhere = followed(opened({}, { room: 'green' }), moved, clock);
    expect(elsewhere.form.slot).toMatchObject({ room: 'green', from: '14:00', to: '15:00' });
    expect(changedIn(elsewhere, clock).slot).toBe(true);
  });

  it('keeps the people whom the user has added or removed, and updates the others', () => {
    const open = opened();
    const typed = {
      draft: { ...open.draft, invited: ['ann', 'cal'] }, form: { ...open.form, invited: ['cal', 'dee'] },
    };
    const now = followed(typed, { ...booking, people: ['bob', 'ann', 'cal', 'eve'] }, clock);
    expect(now.form.invited).toEqual(['cal', 'eve', 'dee']);
    expect(changedGuests(now)).toEqual({ joining: ['dee'], leaving: ['ann'] });
  });

  it('books a cancelled booking again', () => {
    const { draft, form } = followed(opened({ title: 'Planning' }), undefined, clock);
    expect(draft.bookingId).toBeUndefined();
    expect(draft.because).toContain('cancelled');
    expect(draft).toMatchObject({ settles: cancelledId(booking), refusedId: booking.id });
    expect(form.title).toBe('Planning');
  });

  it('keeps the same instant if the device has arrived in another time zone', () => {
    const there = new Clock('Asia/Kolkata', 'en-GB');
    const landed = followed(opened({ title: 'Planning' }), booking, there);
    expect(landed.form.slot).toMatchObject({ from: '12:30', to: '13:30' });
    expect(changedIn(landed, there)).toEqual({ title: true, notes: false, privacy: false, slot: false, guests: false });
    const typed = followed(opened({}, { from: '23:00', to: '23:30' }), booking, there);
    expect(typed.form.slot).toMatchObject({ date: '2026-05-05', from: '02:30', to: '03:00' });
    const { title, notes, slot, wishes } = opened().draft;
    const fresh = followed({ ...opened(), draft: { title, notes, slot, wishes } }, undefined, there);
    expect(fresh.form.slot.from).toBe('12:30');
  });

  it('keeps the date of a new whole day and its alternatives in another time zone', () => {
    const { title, notes, slot } = opened().draft;
    const draft = { title, notes, slot, wishes: [] };
    const wishes = [{ key: 'a', room: 'blue', date: '2026-05-05', from: '00:00' }];
    const there = new Clock('America/New_York', 'en-GB');
    const { form } = followed({ ...opened({ wishes }, { allDay: clock.zone }), draft }, undefined, there);
    expect(submissionOf(form, there)).toMatchObject({
      slot: { start: Date.parse('2026-05-04T04:00Z'), end: Date.parse('2026-05-05T04:00Z') },
      orElse: [{ start: Date.parse('2026-05-05T04:00Z') }],
    });
  });

  it('does not count seconds, which it cannot show, as a change', () => {
    const odd = { ...booking, start: start + 20_000 };
    expect(changedIn(followed(opened(), odd, clock), clock).slot).toBe(false);
  });
});
