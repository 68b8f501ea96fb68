/**
 * Plans how the members of a group change. The map of the cluster says which nodes should hold the
 * group: the *wish*. The members are changed one after the other until they are as wished.
 *
 * A new node first gets the log as a learner, without a vote. When it has caught up, a single
 * change makes it a voter and removes the voter that it replaces. So the group always has as many
 * copies as before.
 *
 * A node that has lost its disk comes back with a new id, because the promises of the old one are
 * forgotten. It replaces its old id in the same way.
 */
import type { MemberId } from '../../../paxos/data/ballot.js';
import type { Configuration, Member, Membership } from '../../../paxos/data/configuration.js';

export interface WishedGroup {
  readonly configuration: Configuration;
  /** The names of the nodes that should hold the group. */
  readonly wish: readonly string[];
  /** The ids of the members that can be reached, by name. The leader itself is one of them. */
  readonly present: ReadonlyMap<string, MemberId>;
  readonly leader: MemberId;
  /** Whether another member has the log and the state, so that it could lead. */
  readonly isReady: (member: MemberId) => boolean;
}

/**
 * The changes that the leader should try, in this order, until its log accepts one. An empty list:
 * the group is as wished, or must wait for a node.
 */
export function nextMembers(
  { configuration: { voters, learners }, wish, present, leader, isReady }: WishedGroup,
): readonly Membership[] {
  /**
   * The newest id of a node. If the node cannot be reached, this is the id of its learner, if it
   * has one.
   */
  const idOf = (name: string): MemberId | undefined =>
    present.get(name) ?? learners.find((learner) => learner.name === name)?.id;
  const isLost = ({ id, name }: Member): boolean => (idOf(name) ?? id) !== id;
  const isVoting = (name: string): boolean =>
    voters.some((voter) => voter.name === name && !isLost(voter));
  const isNeeded = (name: string): boolean => wish.includes(name) && !isVoting(name);
  const needed = learners.filter((learner) => isNeeded(learner.name) && !isLost(learner));
  const isThere = ({ id, name }: Member): boolean => present.get(name) === id;
  /** The voter that leaves next. One that is down or lost goes first, and the leader last. */
  const [surplus] = voters.filter(({ name }) => !wish.includes(name)).sort((a, b) =>
    Number(a.id === leader) - Number(b.id === leader) || Number(isThere(a)) - Number(isThere(b)));

  const ready = needed.filter(({ id, name }) => present.has(name) && isReady(id));
  const changes: Membership[] = ready.map((learner) => {
    const former = voters.find(({ name }) => name === learner.name) ??
      (voters.length >= wish.length ? surplus : undefined);
    return {
      voters: [...voters.filter((voter) => voter !== former), learner],
      learners: needed.filter((other) => other !== learner),
    };
  });
  const added = wish.flatMap((name): readonly Member[] => {
    const id = present.get(name);
    const isKnown = needed.some((learner) => learner.name === name);
    if (id === undefined || isKnown || !isNeeded(name)) return [];
    // Groups use the links between the nodes, so their members need no addresses.
    return [{ id, name, peerAddress: '', clientUrl: '' }];
  });
  if (added.length > 0 || needed.length < learners.length) {
    changes.push({ voters, learners: [...needed, ...added] });
  }
  // A voter leaves without a successor only if all others are there. With fewer voters, each of
  // them counts more: if one of these were lost, the group might never have a majority again. If
  // one lacked its state, the voter that leaves might have the last copy.
  const staying = voters.filter((voter) => voter !== surplus);
  const areReady = staying.every((voter) =>
    isThere(voter) && (voter.id === leader || isReady(voter.id)));
  if (voters.length > wish.length && staying.length < voters.length && areReady) {
    changes.push({ voters: staying, learners: needed });
  }
  return changes;
}
