/**
 * The ways to run a server. All of them must pass the same tests (suite.ts). A new way is one more
 * line here.
 */

export interface Way {
  readonly name: string;
  /** How often the operator runs `oxbow serve`. More than one node form a cluster. */
  readonly nodes: number;
  readonly flags: readonly string[];
  /** How the nodes reach their PostgreSQL. Undefined: they use the embedded engine. */
  readonly database?: 'directly' | 'through PgBouncer';
  /** How many disks have each row. A database counts as one. */
  readonly copies: number;
  /** Over how many processes the partitions are spread. Undefined: there are no partitions. */
  readonly partitionedOver?: number;
  /** True: it is a short test. The others are long tests, of which `npm test` tries one topic. */
  readonly isQuick?: boolean;
  /** True: it also runs the topics that do not depend on the kind of server. */
  readonly hasAllTopics?: boolean;
  /** The topics that the gate runs, if not all of them. The extended set runs the rest. */
  readonly topicsInGate?: readonly string[];
}

/**
 * The embedded ways differ most in the topics that restart nodes or read their disks. The gate runs
 * the slow ones among those (backups, damage, erasure, releases) on a single server and on
 * partitions.
 */
const ON_DISKS = ['rewind', 'keep'];

export const ways: readonly Way[] = [
  { name: 'a single server', nodes: 1, flags: [], copies: 1, isQuick: true, hasAllTopics: true },
  { name: 'several processes', nodes: 1, flags: ['--processes', '2'], copies: 1, partitionedOver: 2, topicsInGate: ON_DISKS },
  { name: 'a cluster', nodes: 3, flags: [], copies: 3, topicsInGate: ON_DISKS },
  { name: 'partitions', nodes: 3, flags: ['--partitions'], copies: 3, partitionedOver: 3, hasAllTopics: true },
  { name: 'PostgreSQL', nodes: 1, flags: [], copies: 1, database: 'directly', topicsInGate: [] },
  { name: 'PgBouncer', nodes: 3, flags: [], copies: 1, database: 'through PgBouncer', hasAllTopics: true },
];
