/** Says, before the user leaves or clears a device, whether it has changes that no other one has. */
import { usePending } from '@oxbow/sdk/react';
import { useEffect, useState } from 'react';
import { copiesOf, type Copies } from '../session/copies.js';
import type { Session } from '../session/session.js';
import { plural } from '../time/clock.js';
import { useNearby } from './hooks.js';
import { listed } from './names.js';

type Answer = Copies | 'asking' | 'unknown';

/** Asks again whenever a change or a device has come or gone. */
export function useCopies(session: Session): Answer {
  const [answer, setAnswer] = useState<Answer>('asking');
  const waiting = usePending(session.team).length;
  const people = useNearby(session).join();
  useEffect(() => {
    let isOutdated = false;
    setAnswer('asking');
    void copiesOf(session).catch((): Answer => 'unknown').then((next) => isOutdated || setAnswer(next));
    return () => {
      isOutdated = true;
    };
  }, [session, waiting, people]);
  return answer;
}

export const isNothingLost = (answer: Answer): boolean =>
  typeof answer === 'object' && answer.onlyHere === 0;

function inWords(answer: Answer): string {
  if (answer === 'asking') return 'Asking the connected devices what they have …';
  if (answer === 'unknown') return 'The other devices could not be asked. Some changes may be only on this one.';
  const { onlyHere, asked } = answer;
  if (onlyHere > 0) {
    const are = `${plural(onlyHere, 'change')} ${onlyHere === 1 ? 'is' : 'are'}`;
    return `${are} only on this device. Connect with another device first, so that it gets a copy.`;
  }
  return asked.length === 0
    ? 'No change is only on this device.'
    : `No change is only on this device. It has compared its changes with ${listed(asked)}.`;
}

export function OnlyHere({ answer }: { readonly answer: Answer }) {
  return (
    <p
      role="status"
      className={answer === 'asking' || isNothingLost(answer) ? 'hint' : 'because'}
      data-testid="only-here"
      data-count={typeof answer === 'object' ? answer.onlyHere : undefined}
    >
      {inWords(answer)}
    </p>
  );
}
