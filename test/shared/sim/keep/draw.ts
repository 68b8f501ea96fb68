/** Draws a run in which the nodes keep updates (`--world keep`, keep-world.ts). */
import type { Quorum } from '../../../../packages/server/src/keep/surroundings.js';
import type { Random } from '../world/random.js';

/** Names that end in `EveryMs` give the mean time between two events. 0 means never. */
export interface KeepSwarm {
  readonly servers: number;
  readonly quorum: Quorum;
  /** The mean time of a call to the disk for kept files. */
  readonly diskMs: number;
  readonly workers: number;
  readonly writeEveryMs: number;
  /** These faults happen while the workers write. */
  readonly workerCrashEveryMs: number;
  readonly powerLossEveryMs: number;
  readonly failEveryMs: number;
  /** How often the majority is lost again, just when a node hands a file off. */
  readonly relapses: number;
}

export function drawKeep(random: Random, servers = random.fork('servers').pick([3, 3, 5])): KeepSwarm {
  return {
    servers, quorum: { n: random.pick([2, 3]), w: servers === 5 ? 2 : 1, r: 2 },
    diskMs: random.pick([1, 20, 150]),
    workers: random.int(1, 4), writeEveryMs: random.pick([250, 700]),
    workerCrashEveryMs: random.maybe(0.4, 3_000),
    powerLossEveryMs: random.maybe(0.4, 3_000),
    failEveryMs: random.maybe(0.4, 2_000),
    relapses: random.int(0, 3),
  };
}
