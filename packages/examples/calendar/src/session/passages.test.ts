import { openText } from '@oxbow/sdk/text';
import { expect, it, onTestFinished, vi } from 'vitest';
import { agendaIdOf } from '../agenda-id.js';
import { searchBookings } from './search.js';
import { AGENDA_KEPT_MS } from '../shapes.js';
import { bookingAt, clock, settle, useTeams } from '../testing/team.js';
import { mishapNotice, mishapsOf } from './passages.js';
import { agendaOf, namesOf } from './reading.js';
import type { Session } from './session.js';

const newTeam = useTeams();

const read = ({ team }: Session, id = 'Launch'): string => team.query((tx) => agendaOf(tx, id));

/** Makes an update of each character. */
function type({ team }: Session, at: number, chars: string, id = 'Launch'): void {
  const text = openText(team, 'writeAgenda', agendaIdOf(id));
  [...chars].forEach((char, n) => {
    text.splice(at + n, 0, char);
    text.flush();
  });
  text.close();
}

const toldTo = (person: Session) => mishapsOf(person.team.conflicts).map((mishap) =>
  ({ id: mishap.id, ...mishapNotice(person.team, mishap, namesOf(person, clock)) }));

async function meeting(id = 'Launch') {
  const { ann, ben } = await newTeam();
  ann.book({ ...bookingAt(id, 9, ann.me), people: [ann.me, ben.me] });
  type(ann, 0, 'Dates. Tests.', id);
  await settle(ann, ben);
  ben.replica.goOffline();
  return { ann, ben };
}

it('an author whose passage was deleted gets one notice, with all the words', async () => {
  const { ann, ben } = await meeting();
  type(ben, 13, ' We need testers.');
  const text = openText(ann.team, 'writeAgenda', 'Launch');
  text.splice(6, 7);
  text.close();
  await settle(ann, ben);
  expect([read(ann), read(ben)]).toEqual(['Dates. We need testers.', 'Dates. We need testers.']);
  expect(toldTo(ben)).toMatchObject([{
    text: 'Ann deleted the passage you were editing. Your words are still in the agenda.',
    passage: { words: 'We need testers.' }, isUndone: false,
  }]);
  expect(toldTo(ann)).toEqual([]);
  ben.accept(toldTo(ben)[0]?.id ?? '');
  expect(ben.team.conflicts).toEqual([]);
});

it('words for a cancelled meeting are shown in one notice, and can be written again after an undo', async () => {
  const { ann, ben } = await meeting();
  type(ben, 13, ' Budget.');
  type(ben, 0, 'Welcome. ');
  ann.steps.group({ words: 'cancelled' }, () => ann.cancel('Launch'));
  await settle(ann, ben);
  expect(ben.team.conflicts.length).toBe(17);
  expect(toldTo(ben)).toMatchObject([{
    headline: 'Your words are not in the agenda of “Launch”',
    passage: { words: 'Budget.\nWelcome.', hasAgenda: false }, isUndone: false,
  }]);
  ann.undo();
  await settle(ann, ben);
  expect([read(ann), toldTo(ben)[0]?.isUndone]).toEqual(['Dates. Tests.', true]);
  ben.repeat(toldTo(ben).map(({ id }) => id));
  await settle(ben, ann);
  expect([read(ann), ben.team.conflicts]).toEqual(['Welcome. Dates. Tests. Budget.', []]);
});

it('a person who was removed from the meeting cannot write, and keeps their words', async () => {
  const { ann, ben } = await meeting();
  type(ben, 0, 'Mine. ');
  ann.uninvite('Launch', [ben.me]);
  await settle(ann, ben);
  expect(read(ben)).toBe('Dates. Tests.');
  expect(toldTo(ben)).toMatchObject([{
    text: 'Only the organiser and guests can edit this agenda.', passage: { words: 'Mine.' },
  }]);
});

it('bookings with long ids that begin alike have agendas of their own, which the search finds', async () => {
  const [first, second] = [`${'x'.repeat(150)}1`, `${'x'.repeat(150)}2`];
  const { ann, ben } = await meeting(first);
  ben.book(bookingAt(second, 10, ben.me));
  type(ben, 0, 'Café', second);
  await settle(ben, ann);
  const agendas = new Map([first, second].map((id) => [id, read(ann, id)]));
  expect([...agendas.values()]).toEqual(['Dates. Tests.', 'Café']);
  const result = [...searchBookings(ann.team, 'cafe', { now: 0, max: 9 })].at(-1);
  expect(result?.found.map(({ booking }) => booking.id)).toEqual([second]);
});

it('the agenda of a cancelled booking is deleted by a cancellation a month later', async () => {
  const { ann } = await meeting();
  const cancelAnother = async (id: string): Promise<string> => {
    ann.book(bookingAt(id, 12, ann.me));
    ann.cancel(id);
    await settle(ann);
    return read(ann);
  };
  ann.cancel('Launch');
  expect(await cancelAnother('soon')).toBe('Dates. Tests.');
  const now = Date.now;
  const later = vi.spyOn(Date, 'now').mockImplementation(() => now() + AGENDA_KEPT_MS + 1_000);
  onTestFinished(() => later.mockRestore());
  await cancelAnother('late');
  expect(ann.team.query((tx) => [tx.agenda.all(), tx.formerAgenda.all()])).toEqual([[], []]);
});
