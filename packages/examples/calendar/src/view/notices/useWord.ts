/**
 * The message that appears after each action of the user. It says that the action is done and can
 * be undone, or why it may not work. It disappears after some seconds, but not while the user
 * points at it or has the focus there.
 */
import { useEffect, useState } from 'react';
import { scrollToBooking } from '../basics/focus.js';
import { useNotices } from '../status/hooks.js';
import type { Act, Outlook, Repeated, Session, Turning } from '../../session/session.js';
import type { Board } from '../board/useBoard.js';

const WORD_MS = 8_000;

/** A message, perhaps with a button. */
export interface Word {
  readonly text: string;
  /** Replaces `text` as soon as the device is online. */
  readonly onlineText?: string;
  /** What the button next to the message does. */
  readonly turn: 'undo' | 'redo' | undefined;
  /**
   * Set if the user has closed a form with typed text in it: opens the form again. Escape is easily
   * pressed by mistake.
   */
  readonly back?: () => void;
}

interface Circumstances {
  readonly isOnline: boolean;
  readonly decider: Session['decider'];
  /** The reason why the step cannot be undone. */
  readonly stuck?: string | undefined;
}

function wordOf(words: string, outlook: Outlook, circumstances: Circumstances): Word {
  const { isOnline, decider, stuck } = circumstances;
  switch (outlook.kind) {
    case 'rejected':
      if (outlook.isUnwritten)
        return { text: `That cannot be done. ${outlook.reason ?? ''}`.trim(), turn: undefined };
      return {
        text:
          `This will probably be refused. ${outlook.reason ?? ''} ` +
          `The ${decider} decides when it gets your change.`,
        turn: undefined,
      };
    case 'alternative':
      return {
        text: `Your first choice looks taken, so one of your alternatives was booked instead.${outlook.caveat ?? ''}`,
        turn: 'undo',
      };
    case 'merged': {
      // Only `bookSeries` leaves dates out without a reason, and it does so if the room is taken.
      const { reason } = outlook;
      const except = reason === undefined ? 'dates that look taken.' : `some dates. ${reason}`;
      return { text: `${words}, except for ${except}`, turn: 'undo' };
    }
    default: {
      const rest = stuck === undefined ? '' : ` ${stuck}`;
      const turn = stuck === undefined ? 'undo' : undefined;
      const onlineText = `${words}.${rest}`;
      if (isOnline) return { text: onlineText, turn };
      const when = decider === 'server' ? 'you are online' : `the ${decider} has it`;
      return { text: `${words}. It becomes final when ${when}.${rest}`, onlineText, turn };
    }
  }
}

function turnedWord(turning: Turning | undefined, by: 'undo' | 'redo'): Word {
  if (turning === undefined) {
    return { text: by === 'undo' ? 'Nothing to undo.' : 'Nothing to redo.', turn: undefined };
  }
  const { words, refused, except } = turning;
  if (refused !== undefined) {
    const text = `${by === 'undo' ? 'Not undone' : 'Not redone'}: ${words}. ${refused}`;
    return { text, turn: undefined };
  }
  const rest = except === undefined ? '' : ` Some of it may be refused: ${except}`;
  return by === 'undo'
    ? { text: `Undone: ${words}.${rest}`, turn: 'redo' }
    : { text: `Redone: ${words}.${rest}`, turn: 'undo' };
}

/**
 * The present message, and the actions that show one. If a notice about the same change arrives,
 * the message disappears.
 */
export function useWord(session: Session, isOnline: boolean, follow: Board['follow']) {
  const { decider } = session;
  const notices = useNotices(session).length;
  const [said, setSaid] = useState<{ readonly word: Word; readonly notices: number }>();
  const [isHeld, hold] = useState(false);
  useEffect(() => {
    if (said === undefined || isHeld) return;
    const timer = setTimeout(() => setSaid(undefined), WORD_MS);
    return () => clearTimeout(timer);
  }, [said, isHeld]);
  if (isOnline && said?.word.onlineText !== undefined)
    setSaid({ ...said, word: { text: said.word.onlineText, turn: said.word.turn } });
  const say = (word: Word): void => setSaid({ word, notices });
  const act: Act = (words, doIt, stuck) => {
    const outlook = session.steps.group({ words, stuck }, doIt);
    if (outlook !== undefined) say(wordOf(words, outlook, { isOnline, decider, stuck }));
  };
  const isAnswered = said !== undefined && notices > said.notices;
  // Remove the message for good, so that it does not return when the notice is dismissed.
  useEffect(() => {
    if (isAnswered) setSaid(undefined);
  }, [isAnswered]);
  const turn = (by: 'undo' | 'redo'): void => {
    const turning = session[by]();
    say(turnedWord(turning, by));
    const changed = turning?.bookings ?? [];
    follow(changed);
    if (changed[0] !== undefined) scrollToBooking(changed[0].id, changed[0]);
  };
  const offer = (back: () => void): void =>
    say({
      text: 'Closed without saving.',
      turn: undefined,
      back: () => {
        setSaid(undefined);
        back();
      },
    });
  return {
    word: isAnswered ? undefined : said?.word,
    act,
    offer,
    tell: (text: string) => say({ text, turn: undefined }),
    repeated: ({ words, outlook, isTyping }: Repeated) => {
      const isWritten = isTyping && outlook.kind !== 'rejected';
      say(isWritten
        ? { text: `${words}.`, turn: undefined } : wordOf(words, outlook, { isOnline, decider }));
    },
    hold,
    undo: () => turn('undo'),
    redo: () => turn('redo'),
  };
}
