/** The commands that operators give to a cluster, and their results. */
import type { SpaceId } from '@oxbow/sdk/internal';

export type Command =
  | { readonly kind: 'add'; readonly name: string }
  /** Empty the node: other nodes take its partitions. */
  | { readonly kind: 'drain'; readonly name: string }
  /** `isForced`: the node is down for good, so neither its files nor planned moves keep it. */
  | { readonly kind: 'remove'; readonly name: string; readonly isForced?: boolean }
  | { readonly kind: 'transfer'; readonly name: string }
  /** Merge the groups of a cluster that has one for each partition. `name` is `ALL_NODES`. */
  | { readonly kind: 'regroup'; readonly name: string };

/** Each command has a name on its way to the leader. */
export const ALL_NODES = 'all';

/**
 * An operator's command to delete the space `name`, or only to erase what was deleted or
 * overwritten in it. `GroupHost` carries it out on the leader. `ClusterMachine` knows only the
 * commands about nodes.
 */
export interface SpaceCommand {
  readonly kind: 'delete-space' | 'forget-history';
  readonly name: SpaceId;
}

export interface CommandResult {
  /** `done`, or a code of docs/errors.md. */
  readonly code: string;
  readonly message: string;
  /**
   * The slot of the log entry that carries out a command about a space. A node has obeyed when its
   * state contains this slot.
   */
  readonly slot?: number | undefined;
  /** The group of the space, if it is in a partition. Then `slot` is of this group's log. */
  readonly group?: number | undefined;
}

export const nothingToRegroup: CommandResult = {
  code: 'command-needless', message: 'This cluster has no partitions, so there is nothing to regroup.',
};

/** A log entry of a partition's group that deletes data. */
export interface ErasedPlace {
  readonly group: number;
  readonly slot: number;
}

export interface NodeErased {
  readonly name: string;
  readonly isUp: boolean;
  readonly hasErased: boolean;
}
