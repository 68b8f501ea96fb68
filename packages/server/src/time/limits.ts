/**
 * All durations and tolerances of the cluster's time, in microseconds. Most of them follow from how
 * long a sample counts, so that they always fit together.
 */
import { invariant } from '@oxbow/sdk/internal';

export interface TimeLimits {
  /** How often a node asks each timekeeper for its clock. The host must call `tick` this often. */
  readonly askEveryUs: number;
  /** A sample counts for this long after the question for it was sent. */
  readonly sampleLifeUs: number;
  /** How many samples of one timekeeper a node remembers. */
  readonly samplesMax: number;
  /**
   * By how much the clocks of two running nodes may differ in speed, in millionths. This is the
   * assumption on which the order of timestamps rests.
   */
  readonly driftPpm: number;
  /**
   * A timekeeper whose clock may have changed answers nobody for this long. Then no sample of its
   * earlier clock counts any more. It is a little longer than `sampleLifeUs`, because two nodes
   * measure the two durations.
   */
  readonly silenceUs: number;
  /**
   * How long a timekeeper waits for a majority of the others after its silence. Then it assumes
   * that the whole cluster has restarted. It does not wait if all others say that they are silent.
   */
  readonly othersUs: number;
  /** How long it waits for the rest of them, if those that answer disagree about the date. */
  readonly disputeUs: number;
  /** A clock, a ceiling or a timestamp that is further ahead than this comes from a wrong date. */
  readonly wrongDateUs: number;
  /** A wall clock that moves by more than this against the monotonic clock has jumped. */
  readonly jumpUs: number;
  /** How long a wall clock must stay where it has jumped, before a node believes it. */
  readonly jumpDoubtedUs: number;
  /** A wider interval is useless, because commits would wait too long for it. */
  readonly widthMaxUs: number;
  /** A timekeeper that is further off than this sets its clock anew. Smaller errors are slewed. */
  readonly offUs: number;
  /** How long a leader waits for samples after a start or a sleep, before it goes on without. */
  readonly patienceUs: number;
  /** How long a change of the timekeepers waits for clocks. */
  readonly changeWaitMaxUs: number;
}

/** The limits that do not follow from the others. */
export type TimeChoices =
  Pick<TimeLimits, 'askEveryUs' | 'sampleLifeUs' | 'driftPpm' | 'widthMaxUs' | 'offUs'>;

export function timeLimitsOf(choices: TimeChoices): TimeLimits {
  const { sampleLifeUs: life, askEveryUs, driftPpm } = choices;
  invariant(3 * askEveryUs <= life, 'a sample outlasts two lost questions');
  invariant(driftPpm <= 51_000, 'the silence and the ceiling allow for clocks that differ by 5 %');
  return {
    ...choices, samplesMax: 8, silenceUs: 1.06 * life, othersUs: 2 * life, wrongDateUs: 10 * life,
    patienceUs: 5 * life, changeWaitMaxUs: 10 * life, disputeUs: 30 * life, jumpUs: 2 * life,
    jumpDoubtedUs: 300 * life,
  };
}

export const timeLimits: TimeLimits = timeLimitsOf({
  askEveryUs: 125_000, sampleLifeUs: 1_000_000, driftPpm: 1_000, widthMaxUs: 100_000, offUs: 1_000,
});
