/** The sentences at the top of the page that say whether a cluster is healthy. */
import type { ClusterStatus, ClusterTimeStatus } from '../src/cluster/status/cluster-status.js';
import type { PartitionsStatus } from '../src/cluster/status/partitions-status.js';
import { formatMs, type Summary } from './elements.js';

export function groupSummary(status: ClusterStatus): Summary {
  const { advice, voters, votersUp, survives, leader, disputed } = status;
  if (advice !== undefined && status.standing !== 'member') return ['warn', advice.message];
  if (voters === 0) return ['warn', 'This node is starting.'];
  const late = votersUp - status.votersLevel;
  const there = `${votersUp} of ${voters} ${voters === 1 ? 'voter is' : 'voters are'} there`
    + (late > 0 ? `, ${late} of them far behind` : '');
  if (survives < 0) return ['bad', `${there}: nothing can be committed until ${-survives} more come back.`];
  if (leader === undefined) return ['warn', `${there}; a leader is being elected.`];
  if (disputed !== undefined) return ['bad', disputed.message];
  if (voters === 1) return ['good', `${leader} leads alone: the group is one node.`];
  if (survives === 0) return ['warn', `${there}, ${leader} leads. The next failure stops the service.`];
  return ['good', `${there}, ${leader} leads. The group survives ${survives} more failing.`];
}

/** Partitions have leaders of their own, so the summary of group 0 says nothing about them. */
export function partitionsSummary(status: PartitionsStatus): Summary {
  const { count, undivided, here, leaderless, stopped, frail, moves } = status;
  const awaited = status.awaited.join(', ');
  if (count === 0) return ['warn', `No partitions yet. ${awaited && `Missing: ${awaited}.`}`];
  if (undivided > 0) {
    const done = `${count - undivided} of ${count} partitions are done.`;
    return ['warn', `The cluster is being divided. ${done}${awaited && ` This waits for ${awaited}.`}`];
  }
  const text = `${count} partitions, ${here} here.`;
  if (stopped > 0) return ['bad', `${text} ${stopped} can commit nothing.`];
  if (leaderless > 0) return ['warn', `${text} ${leaderless} have no leader.`];
  if (frail > 0) return ['warn', `${text} ${frail} stop at the next failure.`];
  if (moves === undefined || moves.isAtRest) return ['good', `${text} None has to move.`];
  const { underWay, waiting, regrouping = 0 } = moves;
  if (underWay + waiting > 0) {
    return ['good', `${text} Moving now: ${underWay}. Copies that will move after them: ${waiting}.`];
  }
  if (regrouping > 0) return ['good', `${text} In groups that will be split or merged: ${regrouping}.`];
  return ['good', `${text} Some of their leaders have not reported yet.`];
}

/** Says how exactly this node knows the time from which commits get their timestamps. */
export function timeSummary(status: ClusterTimeStatus): Summary {
  const { widthMs, waitP99Ms, isUnbound, isStrict, clocksOff } = status;
  const off = clocksOff.length > 0 ? ` Clocks that differ: ${clocksOff.join(', ')}.` : '';
  if (isUnbound && isStrict) return ['bad', `clock-unbound: updates are refused until the time is known.${off}`];
  if (isUnbound) return ['warn', `clock-unbound: timestamps may have the wrong order.${off}`];
  if (widthMs === undefined) return ['warn', `The time of the cluster is not known here.${off}`];
  const text = `Time known to ${formatMs(widthMs)}, commits waited up to ${formatMs(waitP99Ms)} for it.`;
  return [off === '' ? 'good' : 'warn', text + off];
}
