/** What operators see of the cluster's time. */
import type { MemberId } from '../paxos/data/ballot.js';

export interface TimeFigures {
  /** How exactly this node knows the cluster's time. Undefined: it does not know it. */
  readonly widthMs: number | undefined;
  /** How long the last commits waited after they were chosen. Most of them do not wait at all. */
  readonly waitP99Ms: number;
  /**
   * True if this node cannot put its commits into the right order with those of other groups, or
   * could not do so a moment ago.
   */
  readonly isUnbound: boolean;
  /** True if updates are refused while `isUnbound` is true. See `ClusterOptions.strictTime`. */
  readonly isStrict: boolean;
  /** The voters whose clocks are certainly wrong. */
  readonly clocksOff: readonly MemberId[];
  /** Undefined: no voter has told its wall clock lately. */
  readonly civil: CivilFigures | undefined;
}

/** How the cluster's time compares with UTC. */
export interface CivilFigures {
  /** How far it is ahead of UTC, as far as the voters know. */
  readonly aheadMs: number;
  /** By how much it differs from UTC at most. Undefined: nobody knows UTC exactly. */
  readonly boundMs: number | undefined;
  /** The voter that knows UTC best. Undefined: UTC is taken from the wall clocks of all voters. */
  readonly source: MemberId | undefined;
}
