/** Runs what a button asks for, one thing at a time, and keeps the reason if it fails. */
import { useState } from 'react';
import { problemOf } from './words.js';

export interface Action {
  readonly isBusy: boolean;
  /** Why the last action has failed, in words for the user. */
  readonly problem: string | undefined;
  /** `act` may resolve with a problem that it has found by itself. */
  run(act: () => Promise<string | void>): void;
}

export function useAction(): Action {
  const [isBusy, beBusy] = useState(false);
  const [problem, say] = useState<string>();
  const run: Action['run'] = (act) => {
    if (isBusy) return;
    say(undefined);
    beBusy(true);
    void act().catch(problemOf).then((found) => {
      say(found ?? undefined);
      beBusy(false);
    });
  };
  return { isBusy, problem, run };
}
