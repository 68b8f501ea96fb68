/**
 * Decides whether an update may run now in a recovery, and names the reason. The question comes up
 * in three places, because an update's spaces may belong to different leaders: when it arrives in
 * its home, in each of its spaces, and after a trial run with a changed result.
 *
 * docs/internals/identity.md explains the reasons, and transcripts/ has an example of each.
 */

/** A device asks again after a pause that grows up to this. */
export const RETRY_MS_MAX = 5_000;
/** An update skips no commit before the other connected devices have had time to ask. */
const GATHER_MS = 2 * RETRY_MS_MAX;
/** After the period, how long an update waits while no lost commit returns. */
const STALLED_MS_MAX = 600_000;

/** What each reason means for the update. `asks`: it runs if none of its spaces makes it wait. */
export const VERDICTS = {
  'coordination': 'runs',
  'cluster-map': 'runs',
  'held': 'waits',
  'new-work': 'runs',
  'doomed': 'runs',
  'stalled': 'runs',
  'needed-by-lost-commit': 'asks',
  'has-place': 'asks',

  'awaits-right': 'waits',
  'no-right': 'runs',
  'mirrored': 'runs',
  'job-queue': 'runs',
  'prior-is-back': 'runs',
  'reached': 'runs',
  'awaits-commit': 'waits',
  'gathering': 'waits',
  'behind-earlier': 'waits',
  'skips-gap': 'runs',

  'awaits-rows': 'waits',
  'lets-earlier-pass': 'asks',
  'stays-changed': 'runs',
} as const;

export type Reason = keyof typeof VERDICTS;

interface OnArrival {
  readonly at: 'arrival';
  /** What the update was when the server lost its data. */
  readonly was: 'committed' | 'pending' | 'new';
  readonly isCoordination: boolean;
  readonly isClusterMap: boolean;
  readonly isHolding: boolean;
  /** True if a waiting commit has followed this pending update, which so had a commit after all. */
  readonly isNeeded: boolean;
  /** True if it will be rejected wherever it runs, for example after an erasure. */
  readonly isDoomed: boolean;
  /** The longest time since the period for which its device has waited while nothing returned. */
  readonly stalledMs: number;
}

export interface InSpace {
  readonly at: 'space';
  /** `awaited`: the author lacks the right to write, but a lost invitation may still bring it. */
  readonly right: 'granted' | 'awaited' | 'denied';
  /** Set if the device had this space closed, and so may name a commit that never returns. */
  readonly guessesIn?: 'mirrored' | 'job-queue' | undefined;
  /** Whether the preceding update is back, by its ID. Undefined if the number decides. */
  readonly isPriorBack: boolean | undefined;
  /** Whether the lost history has come back up to the number of the preceding commit. */
  readonly isReached: boolean;
  /** How long the space has had waiting updates since the period. Negative until that ends. */
  readonly overtimeMs: number;
  /** Whether an earlier update waits. It is a function, because it searches the whole line. */
  readonly hasEarlier: () => boolean;
}

interface OnChangedResult {
  readonly at: 'changed-result';
  readonly hasPeriodEnded: boolean;
  readonly isHolding: boolean;
  /** True if it has let the earlier updates pass in the spaces that it reads. */
  readonly hasYielded: boolean;
}

export type TurnFacts = OnArrival | InSpace | OnChangedResult;

/** In each of the three places, the first rule that applies decides. */
export function decideTurn(facts: TurnFacts): Reason {
  switch (facts.at) {
    case 'arrival':
      return onArrival(facts);
    case 'space':
      return inSpace(facts);
    case 'changed-result':
      return onChangedResult(facts);
  }
}

function onArrival(facts: OnArrival): Reason {
  const isHeld = facts.isHolding && facts.was !== 'committed';
  // Lost updates may need the rows that the mirror brings, or wait to see a worker's lock.
  if (facts.isCoordination && facts.was !== 'committed') return 'coordination';
  if (facts.isClusterMap) return 'cluster-map';
  if (isHeld && !facts.isNeeded) return 'held';
  if (facts.was === 'new') return 'new-work';
  if (facts.isDoomed) return 'doomed';
  if (facts.stalledMs >= STALLED_MS_MAX) return 'stalled';
  return isHeld ? 'needed-by-lost-commit' : 'has-place';
}

function inSpace(facts: InSpace): Reason {
  // The rights come first, so that a stranger learns nothing about the space.
  if (facts.right === 'awaited') return 'awaits-right';
  if (facts.right === 'denied') return 'no-right';
  if (facts.guessesIn !== undefined) return facts.guessesIn;
  if (facts.isPriorBack === true) return 'prior-is-back';
  if (facts.isPriorBack === undefined && facts.isReached) return 'reached';
  if (facts.overtimeMs < 0) return 'awaits-commit';
  if (facts.overtimeMs < GATHER_MS) return 'gathering';
  return facts.hasEarlier() ? 'behind-earlier' : 'skips-gap';
}

function onChangedResult(facts: OnChangedResult): Reason {
  if (!facts.hasPeriodEnded) return 'awaits-rows';
  // What it has read may be waiting behind a gap, which is only now being skipped.
  return facts.isHolding && !facts.hasYielded ? 'lets-earlier-pass' : 'stays-changed';
}
