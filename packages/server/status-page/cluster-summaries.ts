/** The sentences at the top of the page that say whether a cluster is healthy. */
import type { ClusterStatus, ClusterTimeStatus } from '../src/cluster/status/cluster-status.js';
import type { PartitionsStatus } from '../src/cluster/status/partitions-status.js';
import { runningVotersText } from '../src/cluster/status/voters-text.js';
import { formatMs, type Summary } from './elements.js';

const counted = (count: number, one: string, several: string): string =>
  `${count} ${count === 1 ? one : several}`;

const nodesNamed = (names: readonly string[]): string =>
  `${names.length === 1 ? 'node' : 'nodes'} ${new Intl.ListFormat('en-GB').format(names)}`;

export function groupSummary(status: ClusterStatus): Summary {
  const { advice, voters, votersUp, survives, leader, disputed } = status;
  if (advice !== undefined && status.standing !== 'member') return ['warn', advice.message];
  if (voters === 0) return ['warn', 'This node is starting.'];
  const running = runningVotersText(status);
  // Each partition has a majority of its own, which may be lost sooner or later than this one.
  const [group, leads] = status.partitions === undefined
    ? ['cluster', 'is the leader'] : ['system group', 'leads the system group'];
  if (survives < 0) {
    const missing = counted(-survives, 'more node comes', 'more nodes come');
    return ['bad', `${running}, so the ${group} cannot commit anything until ${missing} back.`];
  }
  if (leader === undefined) return ['warn', `${running}, and the ${group} is electing a leader.`];
  if (disputed !== undefined) return ['bad', disputed.message];
  if (voters === 1) return ['good', `Node ${leader} is running as the only voting node.`];
  const led = `${running}, and node ${leader} ${leads}.`;
  if (survives === 0) {
    return ['warn', `${led} If ${votersUp < voters ? 'another' : 'a'} node fails, the ${group} will stop.`];
  }
  return ['good', `${led} The ${group} can lose ${counted(survives, 'node', 'nodes')} and keep working.`];
}

/** Counts the troubled partitions of the whole cluster, including those that this node lacks. */
function troubleOf(status: PartitionsStatus, nodes: ClusterStatus['nodes']) {
  const running = new Set(nodes.filter(({ isUp }) => isUp).map(({ name }) => name));
  let [stopped, frail, leaderless] = [0, 0, 0];
  for (const { partitions, voters, leader } of status.map ?? []) {
    const majority = Math.floor(voters.length / 2) + 1;
    const spare = voters.filter((name) => running.has(name)).length - majority;
    if (voters.length > 0 && spare < 0) stopped += partitions.length;
    if (voters.length > 1 && spare === 0) frail += partitions.length;
    if (leader === undefined) leaderless += partitions.length;
  }
  // In its own groups, the node also notices a voter that is running but has lost its disk.
  return {
    stopped: Math.max(stopped, status.stopped),
    frail: Math.max(frail, status.frail),
    leaderless: Math.max(leaderless, status.leaderless),
  };
}

/** Partitions have leaders of their own, so the summary of group 0 says nothing about them. */
export function partitionsSummary(
  status: PartitionsStatus, nodes: ClusterStatus['nodes'],
): Summary {
  const { count, undivided, awaited, moves } = status;
  const waits = awaited.length > 0 ? ` It is waiting for ${nodesNamed(awaited)}.` : '';
  if (count === 0) return ['warn', `The cluster has not created its partitions yet.${waits}`];
  if (undivided > 0) {
    return ['warn', `The cluster is resharding, and has finished ${count - undivided} of ${count} partitions.${waits}`];
  }
  const some = (part: number): string =>
    (part === count ? `All ${count} partitions` : `${part} of the ${count} partitions`);
  const are = (part: number): string => `${some(part)} ${part === 1 ? 'is' : 'are'}`;
  const { stopped, leaderless, frail } = troubleOf(status, nodes);
  if (stopped > 0) return ['bad', `${are(stopped)} unable to commit, because too many nodes are down.`];
  if (leaderless > 0) return ['warn', `${are(leaderless)} waiting for a leader.`];
  if (frail > 0) return ['warn', `${some(frail)} could stop if one more node fails.`];
  if (moves === undefined || moves.isAtRest) {
    return ['good', `${some(count)} have a leader, and none needs to move.`];
  }
  const { underWay, waiting, regrouping = 0 } = moves;
  const queued = `${counted(waiting, 'copy is', 'copies are')} waiting to move`;
  if (underWay > 0) return ['good', `${are(underWay)} moving${waiting > 0 ? `, and ${queued}` : ''}.`];
  if (waiting > 0) return ['good', `The partitions are being rebalanced, and ${queued}.`];
  if (regrouping > 0) return ['good', `${are(regrouping)} in groups that will be split or merged.`];
  return ['good', `The leaders of some of the ${count} partitions have not reported yet.`];
}

/** Says how exactly this node knows the time from which commits get their timestamps. */
export function timeSummary(status: ClusterTimeStatus): Summary {
  const { widthMs, waitP99Ms, isUnbound, isStrict, clocksOff } = status;
  const off = clocksOff.length > 0 ? ` The clock is wrong on ${nodesNamed(clocksOff)}.` : '';
  const unbound = 'The nodes cannot agree on the time (clock-unbound)';
  if (isUnbound && isStrict) return ['bad', `${unbound}, so they are refusing updates.${off}`];
  if (isUnbound) return ['warn', `${unbound}, so timestamps may be out of order.${off}`];
  if (widthMs === undefined) return ['warn', `This node does not know the cluster’s time.${off}`];
  const delay = waitP99Ms > 0 ? `has delayed commits by up to ${formatMs(waitP99Ms)}` : 'is not delaying commits';
  const text = `On this node, the cluster’s time is uncertain by ${formatMs(widthMs)}, which ${delay}.`;
  return [off === '' ? 'good' : 'warn', text + off];
}
