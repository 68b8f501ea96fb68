/**
 * Draws the database of a run whose nodes use the PostgreSQL engine, and the faults of these nodes.
 * A dead node is noticed only after five seconds, so these runs are longer than those of a Paxos
 * group, and their faults are rarer and last longer.
 */
import {
  NO_FAULTS, type DatabaseFaults,
} from '../../../packages/server/src/engine/postgres/testing/memory-database.js';
import type { Outage } from './outage.js';
import type { Restore, ServerSwarm, Swarm } from './swarm.js';
import type { Random } from './world/random.js';

/**
 * What happens to the home or the lender of a loan. In the last two, the loan ends while the home
 * still tries to write: the lender takes it back, or is taken over.
 */
const LOAN_FAULTS = ['crash', 'freeze', 'stop', 'cut', 'cut-off', 'taken-back', 'taken-over'] as const;
export type LoanFault = (typeof LOAN_FAULTS)[number];

/** Names that end in `EveryMs` give a mean time in ms. 0 means never. */
export interface DatabaseSwarm {
  readonly partitions: number;
  readonly together: readonly string[];
  readonly faults: DatabaseFaults;
  /**
   * True: failovers lose nothing, and the nodes were told so. False: the run has one failover, to
   * the state of `Swarm.restore`.
   */
  readonly isSynchronous: boolean;
  readonly hasTimelines: boolean;
  readonly crashEveryMs: number;
  /** How often the database is away, for up to 30 s. */
  readonly outageEveryMs: number;
  /** How often a synchronous standby is promoted. */
  readonly failoverEveryMs: number;
  /** By how much the clock of a standby may differ from that of its primary. */
  readonly skewMs: number;
  /** Probability that a failover kills all nodes, too. */
  readonly killsAll: number;
  /** How often one node cannot reach the database for a while. */
  readonly cutOffEveryMs: number;
  /** How often a node is taken for dead although it runs. Safety must not depend on that guess. */
  readonly suspectEveryMs: number;
  /** Probability that a vote is followed by one of `loanFaults`. */
  readonly hitsLoans: number;
  readonly loanFaults: readonly LoanFault[];
  /**
   * Probability that a node is frozen while it loads a space, or that an old `trim` arrives then.
   */
  readonly hitsLoads: number;
  /** How often another program locks the rows of a space, and how often the disk is full. */
  readonly lockEveryMs?: number;
  readonly fullEveryMs?: number;
  /** About how long the disk stays full. Default: two seconds. */
  readonly fullMs?: number;
}

/** What servers/database-outage.ts can cause. */
export const DATABASE_OUTAGES: readonly Outage[] = ['node', 'link', 'direction', 'majority', 'proxy'];

export function drawDatabase(random: Random, partitions: number): DatabaseSwarm {
  const isSynchronous = random.chance(0.7);
  const failoverEveryMs = isSynchronous ? random.maybe(0.5, 4_000, 10_000) : 0;
  return {
    partitions, isSynchronous, failoverEveryMs,
    together: random.pick([[], [], ['third'], ['t*']]),
    hasTimelines: random.chance(0.8),
    faults: {
      ...NO_FAULTS,
      travelMs: random.pick([0.2, 2, 10]), runMs: random.pick([0.5, 5, 30]),
      slow: random.maybe(0.4, 0.005, 0.03), slowMs: random.pick([300, 3_000]),
      lostBefore: random.maybe(0.3, 0.01, 0.05), lostAfter: random.maybe(0.4, 0.01, 0.05),
      late: random.maybe(0.4, 0.01, 0.05), lateMs: random.pick([500, 15_000]),
      conflict: random.maybe(0.3, 0.02, 0.1), silent: random.maybe(0.3, 0.1),
    },
    crashEveryMs: random.maybe(0.3, 3_000, 10_000),
    outageEveryMs: random.maybe(0.2, 15_000),
    skewMs: random.maybe(0.5, 50, 2_000),
    killsAll: random.pick([0, 0.5]),
    cutOffEveryMs: random.maybe(0.3, 8_000),
    hitsLoans: random.maybe(0.5, 0.05, 0.3),
    loanFaults: [random.pick(LOAN_FAULTS), random.pick(LOAN_FAULTS)],
    suspectEveryMs: random.maybe(0.3, 1_500, 5_000),
    hitsLoads: random.maybe(0.3, 0.2),
  };
}

/** The standby has what the primary had at `backupAtMs`. */
export function drawLoss(random: Random, turmoilMs: number): Restore {
  const restoreAfterMs = random.pick([0, 30, 300, 3_000]);
  return {
    backupAtMs: random.int(0, turmoilMs - restoreAfterMs), restoreAfterMs, deaf: random.pick([0, 0, 0.5]),
  };
}

/** The faults that nodes without a disk can have. */
export const drawDisklessServers = (random: Random): Partial<ServerSwarm> => {
  const commandEveryMs = random.maybe(0.4, 2_000, 6_000);
  return {
    commandEveryMs, spares: commandEveryMs === 0 ? 0 : 2,
    driftPpm: random.pick([0, 200]),
    crashEveryMs: random.maybe(0.4, 5_000, 12_000), crashMany: random.maybe(0.3, 0.3),
    downMs: random.pick([200, 2_000, 8_000]),
    pauseEveryMs: random.maybe(0.4, 4_000, 10_000),
    stopEveryMs: random.maybe(0.3, 2_000, 6_000),
    cutEveryMs: random.maybe(0.4, 2_000, 6_000),
    eraseEveryMs: random.maybe(0.15, 1_500, 4_000),
  };
};

/** Users work more slowly in these long runs, so that a run costs no more than a short one. */
export function slowedDown(swarm: Swarm): Swarm {
  const { mutateEveryMs, programs, money } = swarm;
  return {
    ...swarm,
    mutateEveryMs: mutateEveryMs * 2 + 400,
    programs: { ...programs, readEveryMs: programs.readEveryMs * 4 },
    money: { ...money, swapEveryMs: money.swapEveryMs * 4, countEveryMs: money.countEveryMs * 3 },
  };
}
