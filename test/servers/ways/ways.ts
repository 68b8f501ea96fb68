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
  /** Chooses the topics that the gate runs, if not all of them. The extended set runs the rest. */
  readonly isInGate?: (topic: string) => boolean;
}

/** The embedded ways differ most in the topics that restart nodes or read their disks. */
const readsDisks = (topic: string): boolean => ['rewind', 'keep'].includes(topic);

/** With three nodes, these take longer than all others, so the gate runs them on one server. */
const SLOW = ['backups', 'bytes', 'damage', 'erasure', 'releases', 'runaway', 'spaceLog'];
const isFast = (topic: string): boolean => !SLOW.includes(topic);

export const ways: readonly Way[] = [
  { name: 'a single server', nodes: 1, flags: [], copies: 1, isQuick: true, hasAllTopics: true },
  { name: 'several processes', nodes: 1, flags: ['--processes', '2'], copies: 1, partitionedOver: 2, isInGate: readsDisks },
  { name: 'a cluster', nodes: 3, flags: [], copies: 3, isInGate: readsDisks },
  { name: 'partitions', nodes: 3, flags: ['--partitions'], copies: 3, partitionedOver: 3, hasAllTopics: true, isInGate: isFast },
  { name: 'PostgreSQL', nodes: 1, flags: [], copies: 1, database: 'directly', isInGate: () => false },
  { name: 'PgBouncer', nodes: 3, flags: [], copies: 1, database: 'through PgBouncer', hasAllTopics: true, isInGate: isFast },
];
