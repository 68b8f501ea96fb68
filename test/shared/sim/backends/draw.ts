/**
 * Draws the backends of a run: processes that use `@oxbow/sdk/backend` beside the usual programs.
 * Each of them plays all roles of the run (roles.ts).
 */
import type { Random } from '../world/random.js';

export const ROLE_NAMES = ['locks', 'jobs', 'feed', 'reports'] as const;
export type RoleName = (typeof ROLE_NAMES)[number];

/** Backends may write to this space, and not read it. */
export const HIDDEN = 'hidden';

/** The spaces that only this role uses. Operators do not delete them, and they have no money. */
const SPACES: Readonly<Record<RoleName, readonly string[]>> = {
  locks: ['locks', 'ledger'],
  jobs: ['jobs', 'shop-a', 'shop-b'],
  reports: [],
  feed: ['feeds/copy', HIDDEN],
};

/** Names that end in `EveryMs` give a mean time in ms, for each backend. 0 means never. */
export interface BackendSwarm {
  readonly count: number;
  readonly roles: readonly RoleName[];
  readonly leaseMs: number;
  readonly crashEveryMs: number;
  readonly freezeEveryMs: number;
  readonly partitionEveryMs: number;
  /** How often the date of the machine jumps by some seconds. */
  readonly jumpEveryMs: number;
  readonly skewMs: number;
  /** By how much the speeds of two backends' clocks differ. Leases allow for 0.01. */
  readonly drift: number;
  /** Backends that start before this time lack the table of bookings. Default: none does. */
  readonly newTableAtMs?: number;
  /** The feed gets the right to this space only when it has copied all other spaces. */
  readonly lateSpace?: string;
  /** How much longer a node's own store takes to list heads, even after the faults. Default: 0. */
  readonly listingMs?: number;
}

/** Most runs have one role, because a short run finds more than a crowded one. */
export function drawBackends(random: Random): BackendSwarm {
  const dice = random.fork('roles');
  return {
    count: random.pick([2, 3, 3]),
    roles: dice.chance(0.15) ? ROLE_NAMES : [dice.pick(ROLE_NAMES)],
    leaseMs: random.pick([800, 2_000]),
    crashEveryMs: random.maybe(0.6, 2_000, 6_000),
    freezeEveryMs: random.maybe(0.6, 2_000, 6_000),
    partitionEveryMs: random.maybe(0.5, 3_000, 8_000),
    jumpEveryMs: random.maybe(0.3, 2_000),
    skewMs: random.maybe(0.5, 2_000),
    drift: random.maybe(0.5, 0.009),
  };
}

/** Draws what a running feed gets only later. */
export const drawGrowth = (
  random: Random, turmoilMs: number, spaces: readonly string[],
): Pick<BackendSwarm, 'newTableAtMs' | 'lateSpace'> => ({
  ...(random.chance(0.5) && { newTableAtMs: random.int(0, turmoilMs) }),
  ...(random.chance(0.5) && { lateSpace: random.pick(spaces) }),
});

export const spacesOf = (swarm: BackendSwarm | undefined): readonly string[] =>
  swarm?.roles.flatMap((role) => SPACES[role]) ?? [];
