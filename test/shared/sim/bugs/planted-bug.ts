/**
 * A planted bug: a change that breaks our sources on purpose. planted.ts checks that the simulation
 * finds it.
 */
import { NO_MONEY } from '../money.js';
import type { Scene } from '../swarm.js';

export interface Patch {
  /** The path from the root of the repository. */
  readonly file: string;
  /** The text to replace. The file must contain it exactly once. */
  readonly find: string;
  readonly put: string;
}

export interface PlantedBug extends Patch {
  readonly name: string;
  /**
   * What the program does wrong. This completes the name of the test: “the simulation catches a
   * program in which …”.
   */
  readonly what: string;
  /**
   * The promise that the bug breaks, in the words with which its check or invariant fails. An
   * ellipsis stands for a part that varies. No other failure counts as finding the bug, because a
   * run that merely crashes or hangs would not show that this check works.
   */
  readonly breaks: string;
  /**
   * A second change, which removes code that would otherwise repair the damage of the first one,
   * or report it before the intended check can.
   */
  readonly without?: Patch;
  /**
   * How many servers and clients the simulation needs to find the bug, and which faults. `paxos`
   * means a group of Paxos members without servers around them, which runs much faster
   * (packages/server/src/paxos/testing). `time` means nodes that only compare their clocks
   * (packages/server/src/time/testing). `transactions` means groups of which only the code for
   * transactions is real (packages/server/src/transactions/testing).
   */
  readonly home: Scene | 'paxos' | 'time' | 'transactions';
}

/** A planted bug without its scene, for lists in which all bugs have the same one. */
export type ListedBug = Omit<PlantedBug, 'home'> & {
  /** Further faults in the simulation, with which it finds this bug sooner. */
  readonly faults?: Scene['faults'];
};

/**
 * Adds the scene to each bug of a list. No money moves between spaces, and the servers have no
 * partitions and no outage, unless the scene or the bug says so.
 */
export const inScene = (scene: Scene, bugs: readonly ListedBug[]): readonly PlantedBug[] =>
  bugs.map(({ faults, ...bug }) =>
    ({ ...bug, home: { partitions: 0, outage: 'none', ...scene, faults: { money: NO_MONEY, ...scene.faults, ...faults } } }));
