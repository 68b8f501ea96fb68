/**
 * What `ClusterMachine` asks its host to do, and what it needs to know about the node's disk.
 * engine/embedded/system/cluster-host.ts does it.
 */
import type { MemberId } from '../paxos/data/ballot.js';
import type { Configuration, Member, Membership } from '../paxos/data/configuration.js';
import type { ClusterMessage } from './cluster-message.js';
import type { Command, CommandResult } from './command.js';

export type { Command, CommandResult, SpaceCommand } from './command.js';

/**
 * What a member keeps on its disk next to the log: which member of which cluster it is, and how
 * that cluster began.
 */
export interface Belonging {
  readonly cluster: string;
  readonly self: Member;
  /**
   * The first list of members that the cluster had. With it a node can read the log of the cluster
   * from the beginning. Undefined: data of an older version does not contain it.
   */
  readonly first: Configuration | undefined;
}

export type Disk =
  /**
   * The disk never belonged to a cluster. `id` is already on disk. `slot` is the last slot of the
   * state on this disk, which comes from a restored backup or from a version without clusters. 0:
   * there is no state.
   */
  | { readonly kind: 'fresh'; readonly id: MemberId; readonly slot: number }
  /**
   * The disk belonged to `cluster`, but a part of the data is lost. The node may have forgotten
   * what it promised to the others, so it has a new `id`.
   */
  | { readonly kind: 'forgetful'; readonly id: MemberId; readonly cluster: string }
  | { readonly kind: 'member'; readonly belonging: Belonging };

export interface ClusterOutputs {
  /** Keep links with these nodes: name → address. */
  want(nodes: ReadonlyMap<string, string>): void;
  send(name: string, message: ClusterMessage): void;
  /** Write this to disk, then call `ClusterMachine.persisted`. */
  persist(belonging: Belonging): void;
  /** Start the log as this member. Called once. */
  join(belonging: Belonging): void;
  /**
   * The link to the node `name` was opened (`isUp`) or lost. That node is the member `id` of our
   * cluster.
   */
  memberLinked(id: MemberId, name: string, isUp: boolean): void;
  /**
   * Let the log change the list of members. Call `configured` when that has happened, or
   * `changeFailed`.
   */
  change(next: Membership): void;
  /**
   * Called when the voters should change. Returns a function that says whether the clocks allow it
   * by now (time/timekeeper-change.ts). Then only one voter may be added or removed. Undefined: the
   * clocks of the voters are not used.
   */
  readonly clocksAllow?: (() => () => boolean) | undefined;
  /**
   * Asks whether the partitions refuse this command. They may have moved while the command waited
   * for the clocks. If this returns true, the host has answered the command `tag`.
   */
  readonly isRefused?: ((command: Command, tag: number) => boolean) | undefined;
  /**
   * Let another node lead. The host also answers the command `tag`, because only the log knows
   * which nodes can lead.
   */
  transfer(to: Member, tag: number): void;
  answer(tag: number, result: CommandResult): void;
  log(
    level: 'debug' | 'info' | 'warn' | 'error',
    event: string,
    fields: Readonly<Record<string, unknown>>,
  ): void;
}

/**
 * What operators should know or do, because this node has no cluster yet, or the cluster is not in
 * command.
 */
export interface Advice {
  readonly code: string;
  readonly message: string;
}
