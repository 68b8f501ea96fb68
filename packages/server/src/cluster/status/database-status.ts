/**
 * The state of the nodes on a database as one of them sees it, for operators. It takes the place of
 * `ClusterStatus`, because these nodes have no voters, no leader and no log.
 */
import type { Advice } from '../outputs.js';
import type { ClusterStatus, NodeStatus } from './cluster-status.js';

export interface DatabaseStatus extends Pick<
  ClusterStatus,
  'node' | 'version' | 'appVersion' | 'state' | 'commit' | 'commits' | 'proposalsInFlight' | 'wallMs'
> {
  readonly engine: 'postgres';
  readonly database: DatabaseFacts;
  /** Undefined: the node has not read the list of owners yet. */
  readonly partitions: { readonly count: number; readonly unowned: number } | undefined;
  /** As of the node's last look at the database. Sorted by name. */
  readonly nodes: readonly DatabaseNode[];
}

export interface DatabaseFacts {
  /** Without the password. */
  readonly url: string;
  readonly schema: string;
  /** `--engine-synchronous`. */
  readonly isSynchronous: boolean;
  readonly history: string | undefined;
  /** See `Lineage`. `timeline` is undefined if the database does not tell it. */
  readonly lineage: { readonly origin: string; readonly timeline?: string | undefined } | undefined;
  /** How long recent batches took until the database had committed them, in milliseconds. */
  readonly roundTrip: ClusterStatus['fsync'];
  /** Why this node cannot write at present. */
  readonly problem: Advice | undefined;
  /** The spaces of this node whose rows another session has locked. */
  readonly lockedSpaces?: readonly string[] | undefined;
  /** When this node began a new history, because the database may have lost commits. */
  readonly renewedAtMs?: number | undefined;
}

export interface DatabaseNode extends Pick<
  NodeStatus,
  | 'name' | 'isSelf' | 'isUp' | 'peerAddress' | 'clientUrl' | 'version' | 'appVersion'
  | 'roundTripMs' | 'problem'
> {
  /** How many partitions the node owns. */
  readonly partitions: number;
  /** True if the node has not written for a few seconds. The others soon take over from it. */
  readonly isSilent: boolean;
  /** The node that relays the link with it. */
  readonly via: string | undefined;
}

/** What `/cluster/status` answers. */
export type ServerStatus = ClusterStatus | DatabaseStatus;

/** What it answers before the node has an engine. */
export type StartingStatus = Pick<ClusterStatus, 'state' | 'advice'>;

export const isOnDatabase = (status: ServerStatus): status is DatabaseStatus => 'engine' in status;
