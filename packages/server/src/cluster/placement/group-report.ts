/**
 * What a node has heard from the leader of a group. Each leader reports to all nodes of the
 * cluster. So they know where to pass the frames of clients, and the leader of group 0 sees how far
 * partitions have moved.
 */
export interface GroupReport {
  /** The name of the node that leads the group. */
  readonly leader: string;
  /** The names of the voters in the group's present configuration. */
  readonly voters: readonly string[];
  readonly learners: readonly string[];
  /**
   * True if the members of the group are those that the map wishes, as far as the node knows the
   * map.
   */
  readonly isSettled: boolean;
}
