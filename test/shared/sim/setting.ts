/**
 * A simulated run has servers, programs in Node, and browsers. This file has what they all share
 * (`Setting`), and the interface that each of the three kinds implements (`Part`).
 */
import type { AccessChecks } from './checks/access.js';
import type { Authors } from './checks/authors.js';
import type { Truth } from './checks/checkers.js';
import type { Moments } from './checks/moments.js';
import type { OrderHistory } from './checks/order-history.js';
import type { Parts } from './checks/parts.js';
import type { UndoChecks } from './checks/repeats.js';
import type { TimestampChecks } from './checks/timestamps.js';
import type { Certifier } from '../../../packages/server/src/clients/certifier.js';
import type { ServingEngine } from '../../../packages/server/src/engine/engine.js';
import type { FileDrivers } from '../../../packages/server/src/host/node-files.js';
import type { Node, NodeParts } from '../../../packages/server/src/host/node.js';
import type { Devices } from './serverless/devices.js';
import type { Rights } from './servers/rights.js';
import type { Swarm } from './swarm.js';
import type { ShownChecks } from './checks/shown.js';
import type { Network } from './world/network.js';
import type { Random } from './world/random.js';
import type { Process, World } from './world/world.js';

export interface Setting {
  readonly world: World;
  /**
   * The source of all random numbers. Use `fork` for each new purpose. Then the existing purposes
   * still get the same numbers.
   */
  readonly seeds: Random;
  readonly swarm: Swarm;
  /** Undefined: the servers do not certify replicas. */
  readonly certifier: Certifier | undefined;
  /** The network between clients and servers. */
  readonly network: Network;
  /** The addresses of the servers that clients know from the start. */
  readonly addresses: readonly string[];
  /**
   * For each space, all commits in the order that the servers chose. When a server is restored from
   * a backup, its list is replaced.
   */
  readonly truths: Map<string, Truth>;
  /** For each space, a record of its updates and reads, to check that they are linearizable. */
  readonly orders: ReadonlyMap<string, OrderHistory>;
  readonly undos: UndoChecks;
  readonly shown: ShownChecks;
  /** Each `history-ahead` that a server has logged. */
  readonly alarms: string[];
  /** The reads that have shown several spaces as of one moment. */
  readonly moments: Moments;
  /** Checks the timestamps of all groups. */
  readonly timestamps: TimestampChecks;
  /** Checks updates over several spaces as their commits are chosen. */
  readonly parts: Parts;
  /** What each client has written, to check the commits against it. */
  readonly authors: Authors;
  readonly rights: Rights;
  /** Undefined: all rights come from tokens. */
  readonly access: AccessChecks | undefined;
  /** Undefined: the app has no files. */
  readonly files: () => ServerFiles | undefined;
  /** What a server needs to keep updates (keep/keep-world.ts). Default: it keeps none. */
  readonly keepOf?: (server: Process) => NodeParts['keep'];
  /** Called whenever a server has started. */
  readonly serverStarted?: (server: Process, node: Node<ServingEngine>) => void;
  /** Undefined: the run has servers from its start. */
  readonly serverless: () => Devices | undefined;
}

/** Where the servers keep the chunks of files (files/file-world.ts). */
export interface ServerFiles {
  driversOf(server: Process): FileDrivers;
  started(server: Process, node: Pick<Node<ServingEngine>, 'engine' | 'files'>): void;
  /** The server has lost its disk, or has left the cluster with it. */
  wipe(server: string): void;
  restored(server: string): void;
}

/** All servers, all programs in Node, or all browsers of a run. */
export interface Part {
  /** Starts them all, and plans their faults. */
  begin(): void;
  /** Ends the faults, and starts all processes that are down. */
  heal(): void;
  /**
   * Called from time to time until all updates are settled. Repeats what has failed, as users do.
   */
  tryAgain(): void;
  /** True if these servers or clients have nothing left to do. */
  readonly isSettled: boolean;
  /**
   * Called once, when nothing is left to do. If it causes more work, the run waits for that, too.
   */
  lastActs(): void;
  /** Called at the end of the run. Throws a `Violation` if a guarantee is broken. */
  check(): void;
  /** What these servers or clients are doing, in words. It is printed if a run does not finish. */
  readonly state: string;
}

export function truthOf({ truths }: Pick<Setting, 'truths'>, space: string): Truth {
  const truth = truths.get(space);
  if (truth === undefined) throw new Error(`There is no space ${space} in this run.`);
  return truth;
}
