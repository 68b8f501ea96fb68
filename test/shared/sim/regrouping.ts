/**
 * Draws a run in which a cluster splits and merges its groups while clients write. A step of a
 * regrouping lasts milliseconds, so faults at random times would rarely hit it. Kills are therefore
 * aimed at the steps, and so are most updates. servers/regroupings.ts acts, and
 * checks/regroupings.ts judges.
 */
import { planTable } from '../../../packages/server/src/cluster/placement/plan.js';
import { partitionOf } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { spaceId } from './clients/open-space.js';
import type { Random } from './world/random.js';

/**
 * - `join`: a fourth node gets its share.
 * - `drain`: one of four nodes gives its share back.
 * - `merge`: a cluster that began with one group for each slot gets `oxbow cluster regroup`.
 * - `divide`: a cluster that is in use gets partitions.
 */
export const CHANGES = ['join', 'drain', 'merge', 'divide'] as const;
export type Change = (typeof CHANGES)[number];

/** The steps of a regrouping in their order, by the events that nodes log. */
export const STEPS = [
  'regrouping-started', 'group-prepared', 'partitions-leave', 'source-sealed', 'group-named',
  'group-copied', 'regrouping-ended', 'old-copies-deleted', 'partition-left',
] as const;
export type Step = (typeof STEPS)[number];

export interface Regrouping {
  readonly change: Change;
  /** If set, a second order follows this much later, often before the first is carried out. */
  readonly secondAfterMs: number | undefined;
  /** The steps at which nodes are killed. */
  readonly steps: readonly Step[];
  /** How many kills there are at most. */
  readonly kills: number;
  /** True if the dates of machines are set to wrong ones. */
  readonly hasWrongDates: boolean;
}

export const SLOTS = 8;

export function drawRegrouping(random: Random): Regrouping {
  return {
    change: random.pick(CHANGES),
    secondAfterMs: random.chance(0.1) ? Math.max(1, random.int(0, 2_000)) : undefined,
    steps: [random.pick(STEPS), random.pick(STEPS)],
    kills: random.int(1, 4),
    hasWrongDates: random.chance(0.2),
  };
}

/** Four spaces. A join moves only a quarter of the slots, so two of the spaces are in these. */
export function drawSpaces(random: Random): readonly string[] {
  const nodes = ['n1', 'n2', 'n3', 'n4'].map((name) => ({ name }));
  const plan = { partitions: SLOTS, copies: 3 };
  const last = planTable({ ...plan, nodes: nodes.slice(0, 3) })
    .map((wish, slot) => ({ wish, slots: [slot] }));
  const table = planTable({ ...plan, nodes, last });
  const spaces = new Set<string>();
  while (spaces.size < 4) {
    const name = `team-${random.int(0, 100)}`;
    const [leader] = table[partitionOf(spaceId(name), SLOTS)] ?? [];
    if (spaces.size >= 2 || leader === 'n4') spaces.add(name);
  }
  return [...spaces];
}
