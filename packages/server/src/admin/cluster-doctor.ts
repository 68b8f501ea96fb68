/**
 * The checks of the command `oxbow cluster doctor`: what an experienced operator would look at
 * first. Each result says what to do. The measurements are made elsewhere; this file only judges
 * them.
 */
import { ENDING_MS } from '../drivers/node-links/tls.js';
import { diskText } from '../drivers/process/disk-room.js';
import { FILLING } from '../group/spaces/space-directory.js';
import {
  groupsText, regroupingText, whyStuck, type PartitionsStatus, type RegroupingStatus,
} from '../cluster/status/partitions-status.js';
import { paxosLimits } from '../paxos/data/limits.js';
import { clusterDateWrong, loneDateWrong } from '../engine/embedded/system/wrong-date.js';
import {
  furthestMember, isLevel, toleranceText, type ClusterStatus, type NodeStatus,
} from '../cluster/status/cluster-status.js';
import { isOnDatabase, type ServerStatus } from '../cluster/status/database-status.js';
import { lagsOf, newestSlots } from '../cluster/status/log-totals.js';
import { runningVotersText } from '../cluster/status/voters-text.js';
import { clockUnbound } from '../engine/embedded/system/cluster-time.js';
import type { EngineCheckup } from '../engine/prepared-engine.js';
import type { NodeCopies } from '../files/copies/removal.js';
import type { NodeDamage } from '../group/parts/damage-list.js';
import { diagnoseDamage } from './damage-doctor.js';
import { diagnoseDatabase } from './database-doctor.js';
import { diagnoseFiles } from './files-doctor.js';
import type { Finding } from './finding.js';

/** Measurements of the server on which the command runs. */
export interface Checkup extends EngineCheckup {
  /** When the server's certificate expires. Undefined if the servers use a secret instead. */
  readonly certificateEndsAtMs?: number | undefined;
  /** How full the fullest open space is. At 1 it accepts no more updates. */
  readonly spaceFullest?: number | undefined;
  /** Undefined: the server keeps no copies of files. */
  readonly files?: readonly NodeCopies[] | undefined;
  readonly damage?: readonly NodeDamage[] | undefined;
}

/**
 * The command warns if the clock of another server differs by this much. The leader relies on
 * clocks that run equally fast, and operators compare the times in the logs of several servers.
 */
const CLOCK_OFFSET_MS = 500;
/**
 * If the clock of the leader is wrong by more than this, it treats valid tokens as expired or not
 * yet valid, and clients cannot connect.
 */
const CLOCK_ASTRAY_MS = 2 * 60_000;
/**
 * Every commit waits until it is synced to disk. If that takes longer than this, it is usually a
 * network disk or a shared one.
 */
const SLOW_SYNC_MS = 20;
/** The time of the cluster removes smaller errors by itself within hours. */
const DATE_WRONG_MS = 1_000;
const LOOP_LAG_MS = paxosLimits.leaseMs;

export function diagnose(status: ServerStatus, checkup: Checkup): readonly Finding[] {
  const running = status.nodes.filter(({ isUp }) => isUp).map(({ name }) => name);
  return [
    ...(isOnDatabase(status) ? diagnoseDatabase(status, checkup.database) : groupsOf(status)),
    ...diagnoseDamage(checkup.damage ?? [], running, isOnDatabase(status)),
    ...versionsOf(status),
    ...appVersionsOf(status),
    ...diskOf(checkup),
    ...roomOf(checkup),
    ...setAsideOf(checkup),
    ...certificateOf(checkup, status),
    ...fullSpaceOf(checkup),
    ...diagnoseFiles(checkup.files),
  ];
}

function groupsOf(status: ClusterStatus): readonly Finding[] {
  return [
    ...adviceOf(status),
    ...toleranceOf(status),
    ...partitionsOf(status),
    ...preferredOf(status),
    ...stuckOf(status),
    ...status.nodes.flatMap((node) => linkOf(node, status)),
    ...brokenLinksOf(status),
    ...complaintsOf(status),
    ...status.nodes.flatMap(clockOf),
    ...timeOf(status),
    ...status.nodes.flatMap(loopOf),
    ...status.nodes.flatMap((node) => lagOf(node, status)),
  ];
}

function fullSpaceOf({ spaceFullest = 0 }: Checkup): Finding[] {
  if (spaceFullest < FILLING) return [];
  const message = `An open space is ${Math.floor(spaceFullest * 100)} % full: the log names it (\`space-nearly-full\`). ` +
    'Have its users delete what they do not need, or give Node more memory. See docs/operate/capacity.md, "How much data".';
  return [{ level: 'warning', code: 'space-nearly-full', message }];
}

function adviceOf({ advice, disputed }: ClusterStatus): Finding[] {
  return [advice, disputed].flatMap((found) => (found === undefined ? [] : [{ level: 'error', ...found }]));
}

function toleranceOf(status: ClusterStatus): Finding[] {
  const { voters, leader, partitions } = status;
  const findings: Finding[] = [];
  if (voters > 0) findings.push(tolerance(status));
  // In a cluster with partitions, every node votes here, up to a limit. So an even number is
  // normal.
  if (voters > 1 && voters % 2 === 0 && partitions?.moves === undefined) {
    const message = `${voters} voters survive no more failures than ${voters - 1}. Add one, or remove one.`;
    findings.push({ level: 'warning', code: 'voters-even', message });
  }
  if (voters > 0 && leader === undefined) {
    const message = 'This node knows no leader: none is elected at this moment, or it is cut off.';
    findings.push({ level: 'error', code: 'no-leader', message });
  }
  return findings;
}

/**
 * Each partition has a group of nodes of its own. It may fail while group 0, which `toleranceOf`
 * judges, works.
 */
function partitionsOf({ partitions }: ClusterStatus): Finding[] {
  if (partitions === undefined) return [];
  const { count, undivided, awaited, here, lacking, disputed } = partitions;
  if (count === 0) {
    if (awaited.length === 0) return [];
    const message = 'There are no partitions yet, so clients wait. They are made when all listed nodes are members and run ' +
      `with --partitions. Missing: ${awaited.join(', ')}.`;
    return [{ level: 'error', code: 'waiting-for-nodes', message }];
  }
  const findings = partitionsStopped(partitions);
  if (undivided > 0 && awaited.length > 0) {
    const message = `One node still leads ${undivided} of ${count} partitions. They are divided when all listed nodes are ` +
      `members, are updated, and run with --partitions. Missing: ${awaited.join(', ')}.`;
    findings.push({ level: 'warning', code: 'waiting-for-nodes', message });
  }
  if (partitions.togetherIgnored !== undefined) {
    findings.push({ level: 'warning', code: 'together-ignored', message: partitions.togetherIgnored });
  }
  if (lacking > 0) {
    const message = `This node waits for the state of ${lacking} of ${here} partitions. Other nodes send it.`;
    findings.push({ level: 'warning', code: 'node-behind', message });
  }
  if (disputed.length > 0) {
    const message = `The copies of ${disputed.length} partitions differ, and no majority agrees: groups ${groupsText(disputed)}. Start voters that are ` +
      'down: the next comparison may settle it. Else see docs/operate/cluster.md, "When states differ".';
    findings.push({ level: 'error', code: 'state-disputed', message });
  }
  return [...findings, ...movesOf(partitions), ...(partitions.regroupings ?? []).map(regroupingOf)];
}

function regroupingOf(regrouping: RegroupingStatus): Finding {
  const [text, why] = [regroupingText(regrouping), whyStuck(regrouping)];
  if (why === undefined) return { level: 'ok', code: 'partitions-moving', message: text };
  // While the nodes copy, the old groups still serve the spaces.
  const level = regrouping.step === 'copying' ? 'warning' : 'error';
  return { level, code: 'regrouping-stuck', message: `${text} ${why}` };
}

function preferredOf({ preferred, voters }: ClusterStatus): Finding[] {
  if (preferred === undefined || preferred.nodes.length > 0 || voters === 0) return [];
  const { zone } = preferred;
  const message = `No node of the preferred zone '${zone}' is running, so nodes in other zones lead. The leaders go back when a ` +
    `member runs with --label zone=${zone} --prefer-zone ${zone}. If the zone is lost for good, remove its nodes.`;
  return [{ level: 'warning', code: 'preferred-zone-away', message }];
}

const STUCK_NAMED_MAX = 5;

function stuckOf({ stuck }: ClusterStatus): Finding[] {
  const [first] = stuck;
  if (first === undefined) return [];
  const names = stuck.slice(0, STUCK_NAMED_MAX).map(({ space }) => `'${space}'`).join(', ');
  const more = stuck.length > STUCK_NAMED_MAX ? ` and ${stuck.length - STUCK_NAMED_MAX} more` : '';
  const groups = groupsText([...new Set(stuck.map(({ group }) => group))]);
  const message = `These spaces take no updates: ${names}${more}. An update over several spaces is not settled, and its first space ` +
    `must decide, such as '${first.home}'. The partition of that space does not answer (groups ${groups}). Start its nodes, with their data.`;
  return [{ level: 'error', code: 'spaces-stuck', message }];
}

function movesOf({ moves, count, groups }: PartitionsStatus): Finding[] {
  if (moves === undefined) return [];
  const findings: Finding[] = [];
  if (moves.copies === 1 && moves.nodes.length > 1) {
    const message = 'Each partition has one copy, because all nodes are on one machine. If its disk fails, data is lost. Add ' +
      'nodes on other machines.';
    findings.push({ level: 'warning', code: 'no-tolerance', message });
  }
  if (moves.underWay + moves.waiting > 0) {
    const message = `Partitions that are moving: ${moves.underWay}. Copies that will move after them: ${moves.waiting}.`;
    findings.push({ level: 'ok', code: 'partitions-moving', message });
  }
  if ((moves.regrouping ?? 0) > 0) {
    const message = `${moves.regrouping} partitions are in groups that will be split or merged.`;
    findings.push({ level: 'ok', code: 'partitions-moving', message });
  } else if (groups === count && count > 2 * moves.nodes.length) {
    const message = 'Each partition has a group of its own, so few commits share a write. `oxbow cluster regroup` makes one ' +
      'group for each node.';
    findings.push({ level: 'ok', code: 'groups-many', message });
  }
  for (const { name, copies } of moves.nodes.filter(({ isDrained }) => isDrained)) {
    const message = copies > 0 ? `'${name}' is being emptied: ${copies} partitions are left.`
      : `'${name}' is drained and empty. Remove it, or give it partitions again: \`oxbow cluster add ${name}\`.`;
    findings.push({ level: 'ok', code: 'node-drained', message });
  }
  return findings;
}

function partitionsStopped(partitions: PartitionsStatus): Finding[] {
  const { here, stopped, frail, leaderless, worst, moves } = partitions;
  const findings: Finding[] = [];
  if (stopped > 0 && worst !== undefined) {
    const message = `${stopped} of ${here} partitions can commit nothing. The worst is group ${worst.group}: ${worst.votersUp} of ` +
      `${worst.voters} voters can be reached. Start the others, with their data. Until then, updates over several spaces may ` +
      'also hold up spaces of other partitions.';
    findings.push({ level: 'error', code: 'no-quorum', message });
  } else if (leaderless > 0) {
    const message = `${leaderless} of ${here} partitions have no leader that this node knows. Updates of their spaces wait. This ` +
      'is normal for a second after a node has stopped.';
    findings.push({ level: 'error', code: 'no-leader', message });
  }
  if (frail > 0) {
    const message = `${frail} of ${here} partitions stop at the next failure of a node. ` +
      (moves?.copies === 2 ? 'Add a node on another machine.' : 'Bring the missing nodes back.');
    findings.push({ level: 'error', code: 'no-tolerance', message });
  }
  return findings;
}

function tolerance(status: ClusterStatus): Finding {
  const { voters, votersUp, votersLevel, survives } = status;
  const running = runningVotersText(status);
  if (survives < 0) return standstill(status, running);
  if (voters === 1) {
    const message = 'The group is one node: if it fails, the service stops until it is back.';
    return { level: 'warning', code: 'no-tolerance', message };
  }
  if (votersLevel < votersUp && survives === 0) {
    const message = `${running}. Until the nodes that are behind have caught up, the next failure stops the service. ` +
      'Leave all of them running.';
    return { level: 'error', code: 'no-tolerance', message };
  }
  if (votersUp === voters && survives === 0) {
    const message = `${running}, and the next failure stops the service. Add a node: \`oxbow cluster add\`.`;
    return { level: 'warning', code: 'no-tolerance', message };
  }
  if (survives === 0) {
    const message = `${running}, so the next failure stops the service. Bring the others back.`;
    return { level: 'error', code: 'no-tolerance', message };
  }
  return { level: 'ok', code: 'tolerance', message: `${running}. ${toleranceText(status)}` };
}

/**
 * The result if too few servers are up to commit anything. If too many of them run on empty disks,
 * starting more servers does not help, because their data is lost.
 */
function standstill(status: ClusterStatus, running: string): Finding {
  const { voters, votersLost, quorum } = status;
  if (voters - votersLost < quorum) {
    const message = `${votersLost} of ${voters} voters run on empty disks, and without their data this group never ` +
      `commits again. Start them with their old data if it still exists. Otherwise restore a backup. ${sourceOf(status)}`;
    return { level: 'error', code: 'majority-lost', message };
  }
  const message = `${running}, so nothing can be committed. Start the others, with their data. If a majority has lost its ` +
    `disks for good, restore a backup. ${sourceOf(status)}`;
  return { level: 'error', code: 'no-quorum', message };
}

function sourceOf(status: ClusterStatus): string {
  const { node } = status;
  const furthest = furthestMember(status);
  const source = furthest === undefined
    ? `No member that '${node}' sees has data for a backup: look for older backups, and for data that was set aside.`
    : `Of the members that '${node}' sees, '${furthest.name}' has applied most (slot ${furthest.appliedSlot ?? 0}): take it ` +
      'from there (`oxbow backup --url …`, by its own port, not through a proxy).';
  return `${source} See docs/operate/cluster.md, "When a majority is lost".`;
}

function linkOf(
  { name, isSelf, isUp, role, problem, peerAddress }: NodeStatus, { configuration }: ClusterStatus,
): Finding[] {
  if (isUp) {
    // A server that belongs to no cluster cannot tell which servers are members.
    const isStray = role === 'outside' && !isSelf && configuration !== undefined;
    const message = `'${name}' is linked, but it is not a member of the group: add it, or stop it.`;
    return isStray ? [{ level: 'warning', code: 'node-outside', message }] : [];
  }
  const where = peerAddress === undefined ? '' : ` at ${peerAddress}`;
  const why = problem === undefined ? 'Start it, and check its address.' : problem.message;
  const code = problem?.code ?? 'node-unreachable';
  const message = `No link with '${name}'${where}. ${why}`;
  if (role !== 'missing') return [{ level: 'error', code, message }];
  // This server may have been removed from the cluster. Then it need not run at all.
  const isNoMember = configuration !== undefined;
  const choice = ` It is not a member of the group: add it, or take it off this node's list.`;
  return [{ level: 'warning', code, message: isNoMember ? message + choice : message }];
}

function complaintsOf({ isLeaderUnreachable, leader, nodes }: ClusterStatus): Finding[] {
  if (isLeaderUnreachable !== true) return [];
  const url = nodes.find(({ name }) => name === leader)?.clientUrl ?? 'its address';
  const message = `Some clients cannot reach the leader '${leader ?? ''}' at ${url}. Check its proxy and its --client-url. ` +
    'If no client reaches it, it hands over by itself.';
  return [{ level: 'warning', code: 'leader-unreachable', message }];
}

function brokenLinksOf({ brokenLinks, nodes }: ClusterStatus): Finding[] {
  const addressOf = (name: string): string =>
    nodes.find((node) => node.name === name)?.peerAddress ?? name;
  return brokenLinks.map(({ between: [one, other], via }) => {
    const message = `The link between '${one}' and '${other}' is broken. '${via}' relays their messages, so keep it running. ` +
      `Check firewalls and routes between ${addressOf(one)} and ${addressOf(other)}, in both directions. ` +
      'The logs of the two nodes say why they cannot connect (`peer-cut`, `peer-dial-failed`).';
    return { level: 'warning', code: 'link-broken', message };
  });
}

function clockOf({ name, clockOffsetMs = 0 }: NodeStatus): Finding[] {
  if (Math.abs(clockOffsetMs) < CLOCK_OFFSET_MS) return [];
  const way = clockOffsetMs > 0 ? 'ahead of' : 'behind';
  if (Math.abs(clockOffsetMs) >= CLOCK_ASTRAY_MS) {
    const by = `${Math.round(Math.abs(clockOffsetMs) / 60_000)} minutes ${way}`;
    const message = `The clock of '${name}' is ${by} this node's. The one that is wrong refuses the tokens of clients when it ` +
      'leads: correct its clock at once, and run a time service (chrony) on both.';
    return [{ level: 'error', code: 'clock-offset', message }];
  }
  const by = `${Math.round(Math.abs(clockOffsetMs))} ms ${way}`;
  const message = `The clock of '${name}' is ${by} this node's. Run a time service (chrony) on both.`;
  return [{ level: 'warning', code: 'clock-offset', message }];
}

/** The cluster's time, on which the timestamps of commits rest. */
function timeOf({ time, loneAheadMs }: ClusterStatus): Finding[] {
  if (loneAheadMs !== undefined) return [dateWrong(loneDateWrong(loneAheadMs))];
  if (time === undefined) return [];
  const findings: Finding[] = time.clocksOff.map((name) => {
    const message = `The clock of '${name}' differs from those of the other voters. It is set anew while all voters are linked. ` +
      'If this stays, the machine counts time too fast or too slowly: look at its time service.';
    return { level: 'warning', code: 'clock-off', message };
  });
  const { isUnbound, isStrict, civil } = time;
  const { aheadMs = 0 } = civil ?? {};
  if (Math.abs(aheadMs) > DATE_WRONG_MS) findings.push(dateWrong(clusterDateWrong(aheadMs)));
  if (!isUnbound) return findings;
  const level = isStrict ? 'error' : 'warning';
  return [...findings, { level, code: 'clock-unbound', message: clockUnbound(isStrict) }];
}

const dateWrong = (message: string): Finding => ({ level: 'warning', code: 'date-wrong', message });

function loopOf({ name, loopLagMs = 0 }: NodeStatus): Finding[] {
  if (loopLagMs < LOOP_LAG_MS) return [];
  const message = `'${name}' was ${Math.round(loopLagMs)} ms late with its timers: its processor is overloaded. ` +
    'This can cause elections. Give it more processor time.';
  return [{ level: 'warning', code: 'loop-late', message }];
}

function lagOf(node: NodeStatus, status: ClusterStatus): Finding[] {
  const { name, role } = node;
  if (node.lagSlots === undefined || role === 'outside') return [];
  // Every busy group lags a little, so a sum would blame a healthy node that has many groups.
  const lagSlots = Math.max(node.lagSlots, ...lagsOf(node, newestSlots(status)));
  if (isLevel({ ...node, lagSlots })) return [];
  const message = `'${name}' is ${lagSlots} slots behind: it is being filled, or its disk is too slow.`;
  return [{ level: 'warning', code: 'node-behind', message }];
}

function appVersionsOf(status: ServerStatus): Finding[] {
  const told = status.nodes.filter(({ appVersion }) => appVersion !== undefined);
  if (new Set(told.map(({ appVersion }) => appVersion)).size <= 1) return [];
  const effect = isOnDatabase(status) && status.nodes.some(({ partitions }) => partitions === 0)
    ? 'Only the nodes of one version own spaces. The others take over when the last of these stops.'
    : 'Migrations and updates over several spaces may wait until all nodes have the same one.';
  const list = told.map(({ name, appVersion = 0 }) => `${name} ${appVersion}`).join(', ');
  const message = `The nodes run different versions of the app: ${list}. ${effect} Finish the update, or go back.`;
  return [{ level: 'warning', code: 'app-versions-differ', message }];
}

function versionsOf({ nodes }: ServerStatus): Finding[] {
  const told = nodes.filter(({ version }) => version !== undefined);
  if (new Set(told.map(({ version }) => version)).size <= 1) return [];
  const list = told.map(({ name, version = '' }) => `${name} ${version}`);
  const message = `Versions differ: ${list.join(', ')}. That is fine while you update, one node after the other.`;
  return [{ level: 'warning', code: 'versions-differ', message }];
}

function diskOf({ syncs }: Checkup): Finding[] {
  if (syncs === undefined) return [];
  if ('error' in syncs) {
    const message = `The data directory cannot be written: ${syncs.error}. Make room, or mend the disk: this ` +
      'node stops once its log cannot be written.';
    return [{ level: 'error', code: 'data-unavailable', message }];
  }
  const { p50, p99 } = syncs;
  const figures = `a sync takes ${p50.toFixed(2)} ms (median), ${p99.toFixed(2)} ms (99th percentile)`;
  if (p99 < SLOW_SYNC_MS) return [{ level: 'ok', code: 'disk', message: `The data directory's disk: ${figures}.` }];
  const message = `The data directory's disk is slow: ${figures}. Every commit waits for it: use a local SSD.`;
  return [{ level: 'warning', code: 'disk-slow', message }];
}

export function roomOf({ room }: Pick<Checkup, 'room'>): Finding[] {
  if (room === undefined) return [];
  const message = `The disk of the data directory: ${diskText(room.use, room.level)}`;
  if (room.level === 'roomy') return [{ level: 'ok', code: 'disk-roomy', message }];
  return [room.level === 'low'
    ? { level: 'warning', code: 'disk-low', message }
    : { level: 'error', code: 'disk-almost-full', message }];
}

function setAsideOf({ setAside = [] }: Checkup): Finding[] {
  if (setAside.length === 0) return [];
  const message = `Data of this node was set aside, and the others send their state: ${setAside.join(', ')}. The name says ` +
    'why: see docs/errors.md. When all nodes are up to date again, delete it.';
  return [{ level: 'warning', code: 'data-set-aside', message }];
}

function certificateOf(
  { certificateEndsAtMs = Infinity }: Checkup, { node, wallMs }: ServerStatus,
): Finding[] {
  const leftMs = certificateEndsAtMs - wallMs;
  if (leftMs > ENDING_MS) return [];
  const end = new Date(certificateEndsAtMs).toISOString();
  const message = `The certificate of '${node}' is valid until ${end}. After that, no node can connect to it again. Put a new one ` +
    'in its place, here and on other nodes whose certificates end on that day.';
  return [{ level: leftMs > 0 ? 'warning' : 'error', code: 'certificate-ends', message }];
}
