/** Says whether this device has changes that no other one has, before it is left or cleared. */
import { usePending } from '@oxbow/sdk/react';
import { useEffect, useState } from 'react';
import { copiesOf, type Copies } from '../../session/copies.js';
import type { Session } from '../../session/session.js';
import { plural } from '../../time/clock.js';
import { useNearby } from '../status/hooks.js';
import { listed } from '../basics/names.js';

type Answer = Copies | 'asking' | 'unknown';

const AGAIN_MS = 2_000;

/** Asks again when a change or a device has come or gone, and while copies may be on their way. */
export function useCopies(session: Session): Answer {
  const [answer, setAnswer] = useState<Answer>('asking');
  const waiting = usePending(session.team).length;
  const people = useNearby(session).join();
  useEffect(() => {
    let isOutdated = false;
    let timer: ReturnType<typeof setTimeout> | undefined;
    const ask = async (): Promise<void> => {
      const next = await copiesOf(session).catch((): Answer => 'unknown');
      if (isOutdated) return;
      setAnswer(next);
      if (!isNothingLost(next)) timer = setTimeout(() => void ask(), AGAIN_MS);
    };
    setAnswer('asking');
    void ask();
    return () => {
      isOutdated = true;
      clearTimeout(timer);
    };
  }, [session, waiting, people]);
  return answer;
}

export const isNothingLost = (answer: Answer): boolean =>
  typeof answer === 'object' && answer.onlyHere === 0;

function inWords(answer: Answer): string {
  if (answer === 'asking') return 'Checking the connected devices…';
  if (answer === 'unknown') return 'The other devices could not be checked, so some changes may exist only on this one.';
  const { onlyHere, asked } = answer;
  if (onlyHere > 0) {
    const are = `${plural(onlyHere, 'change')} ${onlyHere === 1 ? 'is' : 'are'}`;
    return `${are} only on this device. Connect with another device first, so that it gets a copy.`;
  }
  return asked.length === 0
    ? 'Every change has a copy on another device.'
    : `Every change has a copy on another device. This was checked with ${listed(asked)}.`;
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
