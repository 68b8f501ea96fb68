/**
 * What the user can do with a notice: dismiss it, accept the result, or try the same again. A
 * notice is about a conflict of the replica, about words in an agenda, about an invitation, or
 * about what somebody else has done to a booking or a meeting of the user.
 */
import type { Conflict } from '@oxbow/sdk';
import { quoted } from '../quote.js';
import { bookable, bookArgs, type Cancelled } from '../shapes.js';
import { noticeOf, type MovedBooking } from './notices.js';
import { attempt, type Opened } from './attempt.js';
import { bookingOf, mishapsOf, type Mishap } from './passages.js';
import { setWordsAside } from './private-words.js';
import {
  cancelledId, cancelledOf, invitationsIn, invitedId, movedId, movedOf, namesOf, newsId, newsIn,
  noticeId, withPeople, withSeen,
} from './reading.js';
import { outlookOfAll, type Outlook, type Repeated, type Session } from './session.js';

type Inbox = Pick<Session, 'accept' | 'dismiss' | 'dismissAll' | 'repeat' | 'retry'>;

/** A notice about something that somebody else did, or about many edits of an agenda. */
interface Told {
  readonly id: string;
  dismiss(): void;
  /** Restores the booking as it was before. An invitation has nothing to restore. */
  readonly restoring?: Asking;
}

/**
 * A change that the user asks for again. `words` describes it in the message after it, for example:
 * "Planning" moved back.
 */
interface Asking {
  readonly words: string;
  readonly isTyping?: true;
  ask(): Outlook;
}

function toldOf(opened: Opened): readonly Told[] {
  const { team, own, me } = opened;
  const cancelled = team.query((tx) => cancelledOf(tx, me)).map((was): Told => ({
    id: cancelledId(was),
    dismiss: () => void team.mutate.dismissCancelled({ id: was.id }),
    restoring: bookAgain(opened, was),
  }));
  const moved = team.query((tx) => movedOf(tx, me)).map((each): Told => ({
    id: movedId(each.was),
    dismiss: () => void team.mutate.dismissMoved({ id: each.was.id, movedAt: each.was.movedAt }),
    restoring: moveBack(opened, each),
  }));
  const invited = own.query(invitationsIn).map((meeting): Told => ({
    id: invitedId(meeting),
    dismiss: () => void own.mutate.dismissInvitation({ id: meeting.id }),
  }));
  const news = own.query(newsIn).map((each): Told => ({
    id: newsId(each),
    dismiss: () => void own.mutate.dismissNews({ id: each.id, at: each.at }),
  }));
  const written = mishapsOf(team.conflicts).map((mishap): Told => ({
    id: mishap.id,
    dismiss: () => mishap.edits.forEach((edit) => edit.dismiss()),
    restoring: writeAgain(opened, mishap),
  }));
  return [...cancelled, ...moved, ...invited, ...news, ...written];
}

export function inboxOf(opened: Opened): Inbox {
  const { team } = opened;
  const toldBy = (id: string): Told | undefined => toldOf(opened).find((each) => each.id === id);
  const conflictOf = (id: string): Conflict | undefined =>
    team.conflicts.find((each) => noticeId(each) === id);
  return {
    accept: (id) => {
      toldBy(id)?.dismiss();
      conflictOf(id)?.dismiss();
    },
    dismiss: (id) => {
      toldBy(id)?.dismiss();
      conflictOf(id)?.dismiss();
    },
    dismissAll: () => {
      toldOf(opened).forEach((each) => each.dismiss());
      [...team.conflicts].forEach((conflict) => conflict.dismiss());
    },
    repeat: (ids) => {
      const told = new Map(toldOf(opened).map((each) => [each.id, each.restoring]));
      const asked = ids.flatMap((id) => {
        const conflict = conflictOf(id);
        return (conflict === undefined ? told.get(id) : askAgain(opened, conflict)) ?? [];
      });
      return asked.length === 0 ? undefined : asOneStep(opened, asked);
    },
    retry: (id, args) => {
      const conflict = conflictOf(id);
      return conflict && attempt(opened, () => {
        const inTeam = 'title' in args ? setWordsAside(opened, args) : args;
        return conflict.retry(withPeople(team, { ...inTeam }));
      });
    },
  };
}

function asOneStep({ steps }: Opened, asked: readonly Asking[]): Repeated {
  const [first = ''] = asked.map((each) => each.words);
  const words = asked.length === 1 ? first : `${first} on ${asked.length} dates`;
  const outlooks = steps.group({ words }, () => asked.map((each) => each.ask()));
  return { words, outlook: outlookOfAll(outlooks), isTyping: asked.some((each) => each.isTyping) };
}

function bookAgain(opened: Opened, was: Cancelled): Asking {
  return {
    words: `${quoted(was.title)} booked again`,
    ask: () => attempt(opened, () => opened.team.mutate.book(bookArgs(was))),
  };
}

function moveBack(opened: Opened, { was, booking }: MovedBooking): Asking {
  const { id, room } = was;
  return {
    words: `${quoted(booking.title)} moved back`,
    ask: () => attempt(opened, () => opened.team.mutate
      .move(withSeen(opened, withPeople(opened.team, { id, room, ...bookable(was) })))),
  };
}

/** The edits name characters by their ids, so they find their places again. */
function writeAgain(opened: Opened, { agendaId, edits }: Mishap): Asking {
  const { title = '' } = bookingOf(opened.team, agendaId);
  return {
    words: `Your words for ${quoted(title)} restored`,
    isTyping: true,
    ask: () => outlookOfAll(edits.map((edit) => attempt(opened, () => edit.retry()))),
  };
}

function askAgain(opened: Opened, conflict: Conflict): Asking {
  const { title } = noticeOf(conflict, namesOf(opened, opened.clock.get()));
  return {
    words: `${title === '' ? 'A change' : quoted(title)} resubmitted`,
    ask: () => attempt(opened, () => conflict.retry()),
  };
}
