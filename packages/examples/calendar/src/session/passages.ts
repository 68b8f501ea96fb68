/**
 * Tells an author about words that did not get into an agenda as they were typed. Each edit is a
 * conflict of its own, and typing makes hundreds. The author gets one notice for each agenda and
 * reason, with all the words.
 */
import { openText, passagesOf, type Passage } from '@oxbow/sdk/text';
import { rowOfAgenda } from '../agenda-id.js';
import { quoted } from '../quote.js';
import { takesPart } from '../shapes.js';
import { datesText, listed, plainReason, type Names, type Notice } from './notices.js';
import { noticeId, type Team } from './reading.js';

type Edit = Team['conflicts'][number];

/** The edits of one agenda that have met the same fate. */
export interface Mishap extends Pick<Passage, 'kind' | 'code'> {
  /** The id of the notice. */
  readonly id: string;
  readonly agendaId: string;
  readonly passages: readonly Passage<Edit>[];
  /** Oldest first. */
  readonly edits: readonly Edit[];
}

export function mishapsOf(conflicts: readonly Edit[]): readonly Mishap[] {
  const groups = new Map<string, [Passage<Edit>, ...Passage<Edit>[]]>();
  for (const passage of passagesOf(conflicts)) {
    const key = `${passage.kind} ${passage.code} ${passage.id}`;
    if (groups.get(key)?.push(passage) === undefined) groups.set(key, [passage]);
  }
  return [...groups.values()].flatMap((passages) => {
    const [{ id: agendaId, kind, code }] = passages;
    const own = new Set(passages.flatMap((passage) => passage.conflicts));
    const edits = conflicts.filter((conflict) => own.has(conflict));
    const [first] = edits;
    if (first === undefined) return [];
    return { id: `agenda ${noticeId(first)}`, agendaId, kind, code, passages, edits };
  });
}

/** The conflicts have only the start of a displaced passage. The agenda has all of it. */
function wordsOf(team: Team, { agendaId, kind, passages }: Mishap): string {
  const agenda = kind === 'displaced' ? openText(team, 'writeAgenda', agendaId) : undefined;
  const words = passages.map((passage) => {
    const { from = 0, to = 0 } = agenda?.rangeOf(passage) ?? {};
    return (agenda?.slice(from, to) || passage.text).replaceAll('\ufffc', '\n').trim();
  });
  agenda?.close();
  return words.filter((text) => text !== '').join('\n');
}

function reasonOf({ kind, code = '', passages }: Mishap, names: Names): string {
  if (kind === 'displaced') {
    const others = new Set(passages.flatMap(({ by }) => by).filter((user) => user !== names.me));
    const who = listed([...others].map(names.personName));
    const cause = who === '' ? 'The text that you were adding to is gone.'
      : `${who} deleted the passage you were editing.`;
    return `${cause} Your words are still in the agenda.`;
  }
  return code === 'booking-gone'
    ? 'The booking was cancelled or refused.' : plainReason(code, names.decider);
}

/** What this device knows of the agenda's booking, which may be cancelled or refused. */
export function bookingOf(team: Team, agendaId: string) {
  const booking = team.query((tx) => rowOfAgenda(tx.booking, agendaId));
  const refused = team.conflicts
    .flatMap((each) => (each.name === 'book' && each.args.id === agendaId ? each.args : []));
  const known = booking ?? team.query((tx) => rowOfAgenda(tx.formerAgenda, agendaId)) ?? refused[0];
  return { booking, title: known?.title };
}

export function mishapNotice(team: Team, mishap: Mishap, names: Names): Notice {
  const { kind, code, agendaId } = mishap;
  const { booking, title } = bookingOf(team, agendaId);
  const day = booking?.seriesId === undefined ? '' : ` on ${datesText([booking.start], names)}`;
  const agenda = title === undefined ? 'an agenda' : `the agenda of ${quoted(title)}${day}`;
  const words = wordsOf(team, mishap);
  const what = words === '' ? 'Your changes' : 'Your words';
  const isUnsure = code === 'unknown';
  const refused = isUnsure ? `may be missing from ${agenda}` : `are not in ${agenda}`;
  const mayWrite = booking !== undefined && !booking.isPrivate && takesPart(booking, names.me);
  return {
    kind: kind === 'displaced' ? 'moved' : 'refused',
    headline: `${what} ${kind === 'displaced' ? `have moved in ${agenda}` : refused}`,
    text: reasonOf(mishap, names),
    passage: { words, hasAgenda: booking !== undefined },
    isUndone: kind === 'refused' && !isUnsure && mayWrite,
    bookingId: booking?.id, title: title ?? '', notes: '',
    wanted: undefined, again: undefined, got: undefined, seriesId: undefined, slot: undefined,
  };
}
