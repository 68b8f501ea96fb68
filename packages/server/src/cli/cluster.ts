/**
 * `oxbow cluster …`: shows a cluster and gives it commands, through the HTTP routes that each node
 * has under `/cluster`.
 */
import { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';
import type { Finding } from '../admin/finding.js';
import {
  toleranceText, type ClusterStatus, type ClusterTimeStatus, type NodeStatus,
} from '../cluster/status/cluster-status.js';
import {
  isOnDatabase, type DatabaseStatus, type ServerStatus, type StartingStatus,
} from '../cluster/status/database-status.js';
import { logTotals, type LogTotals } from '../cluster/status/log-totals.js';
import { runningVotersText } from '../cluster/status/voters-text.js';
import { spanText } from '../engine/embedded/system/wrong-date.js';
import {
  groupsText, regroupingText, whyStuck, type PartitionsStatus,
} from '../cluster/status/partitions-status.js';
import { ALL_NODES } from '../cluster/command.js';
import type { MovesStatus } from '../cluster/placement/moves.js';
import { adminToken } from './asking/admin-token.js';
import type { Answer } from './asking/answer.js';
import { askNode, URL_FLAG, type NodeFlags } from './asking/ask-node.js';
import { table } from './table.js';
import { say } from './program/terminal.js';

interface AdminFlags extends NodeFlags {
  readonly json?: boolean;
  readonly preview?: boolean;
  readonly force?: boolean;
}

/** The findings of `doctor`, and the status on which they are based. */
interface Diagnosis {
  readonly status: ServerStatus;
  readonly findings: readonly Finding[];
}

export function clusterCommand(): Command {
  const command = new Command('cluster').description('Looks at a group of nodes and changes it.');
  command.addCommand(admin('status', 'Prints who is there, who leads, and how far each one is.')
    .option('--json', 'prints what the node answered')
    .action((flags: AdminFlags) => status(flags)));
  command.addCommand(admin('doctor', 'Looks for what is wrong or will be. Ends with 1 if something is.')
    .option('--json', 'prints what the node answered')
    .action((flags: AdminFlags) => doctor(flags)));
  command.addCommand(moving('add', 'Adds a running node, or gives a drained one partitions again.'));
  command.addCommand(moving('drain', 'Moves all partitions of a node to others, so that it can be removed.'));
  command.addCommand(moving('remove', 'Takes a node out of the cluster, if the others can go on without it.')
    .option('--force', 'removes a node that is down for good, even if a file or a planned move may need it'));
  command.addCommand(admin('regroup', 'Merges the groups of a cluster that has one for each partition, while clients write.')
    .option('--preview', 'says what would happen, and changes nothing')
    .action((flags: AdminFlags) => give('regroup', ALL_NODES, flags)));
  command.addCommand(admin('transfer-leader', 'Lets another node lead.')
    .argument('<node>', 'its name')
    .action((node: string, flags: AdminFlags) => give('transfer-leader', node, flags)));
  command.addCommand(new Command('token')
    .description('Prints the admin token that belongs to a cluster\'s secret, for the page at /cluster.')
    .requiredOption('--cluster-secret-file <file>', 'the same file as of serve')
    .action((flags: AdminFlags) => say(adminToken(flags))));
  return command;
}

/** A command after which partitions move. */
function moving(name: string, description: string): Command {
  return admin(name, description)
    .argument('<node>', 'its name')
    .option('--preview', 'says which partitions would move, and changes nothing')
    .action((node: string, flags: AdminFlags) => give(name, node, flags));
}

function admin(name: string, description: string): Command {
  return new Command(name)
    .description(description)
    .option(URL_FLAG, 'any node, by its own port: proxies pass on /sync alone', 'http://127.0.0.1:8787')
    .option('--cluster-secret-file <file>', 'the cluster\'s secret')
    .option('--admin-token-file <file>', 'the token of --admin-token-file of serve');
}

async function status(flags: AdminFlags): Promise<void> {
  const seen = await askNode<ServerStatus | StartingStatus>(flags, { path: '/cluster/status' });
  if (flags.json === true) say(JSON.stringify(seen, undefined, 2));
  else if (!('nodes' in seen)) say(`This node is ${seen.state}. ${seen.advice?.message ?? ''}`.trim());
  else say(isOnDatabase(seen) ? databaseText(seen) : statusText(seen));
}

async function doctor(flags: AdminFlags): Promise<void> {
  const { status: seen, findings } = await askNode<Diagnosis>(flags, { path: '/cluster/doctor' });
  if (flags.json === true) say(JSON.stringify({ status: seen, findings }, undefined, 2));
  else say([`'${seen.node}' runs Oxbow ${seen.version}${appText(seen)}.`, ...findings.map(findingText)].join('\n'));
  if (findings.some(({ level }) => level === 'error')) process.exitCode = 1;
}

const findingText = ({ level, code, message }: Finding): string =>
  `${level === 'error' ? 'ERROR' : level}`.padEnd(8) + `${message}  (${code})`;

/** Any node passes the command on to the leader. */
async function give(word: string, node: string, flags: AdminFlags): Promise<void> {
  const name = encodeURIComponent(node);
  const query = `name=${name}${flags.force === true ? '&force' : ''}`;
  const { code, message } = await askNode<Answer>(flags, flags.preview === true
    ? { path: `/cluster/preview?order=${word}&${query}` }
    : { path: `/cluster/${word}?${query}`, method: 'POST' });
  if (code !== 'done') throw new OxbowError(code, message);
  say(message);
}

export function statusText(seen: ClusterStatus): string {
  const { cluster, node, state, leader, survives, advice, disputed, configuration } = seen;
  const head = cluster === undefined
    ? `'${node}' belongs to no cluster yet (${state}).`
    : `Cluster ${cluster}, configuration ${configuration ?? '?'}, as '${node}' sees it (${state}).`;
  const leading = leader === undefined ? 'no leader is elected' : `'${leader}' is the leader`;
  const group = survives < 0
    ? `${runningVotersText(seen)}, so nothing can be committed.`
    : `${runningVotersText(seen)}, and ${leading}. ${toleranceText(seen)}`;
  const moves = seen.partitions?.moves;
  const totals = logTotals(seen);
  const rows = seen.nodes.map((one) => [
    ...rowOf(one, totals.get(one.name)),
    ...(moves === undefined ? [] : shareOf(one, moves)),
    ...versionsOf(one),
  ]);
  const text = [head, ...(cluster === undefined ? [] : [group])];
  if (seen.partitions !== undefined) text.push(partitionsText(seen.partitions));
  for (const one of seen.partitions?.regroupings ?? []) {
    text.push(`${regroupingText(one)} ${whyStuck(one) ?? ''}`.trim());
  }
  if (seen.time !== undefined) text.push(timeText(seen.time));
  text.push('', table([...HEADS, ...(moves === undefined ? [] : ['partitions', 'leads']), 'version', 'app'], rows));
  for (const found of [advice, disputed]) {
    if (found !== undefined) text.push('', `${found.code}: ${found.message}`);
  }
  return [...text, ...linkProblems(seen.nodes)].join('\n');
}

function databaseText({ node, state, database, partitions, nodes }: DatabaseStatus): string {
  const { url, schema, isSynchronous, history, lineage, roundTrip, problem } = database;
  const text = [`Nodes on ${url}, schema '${schema}', as '${node}' sees them (${problem === undefined ? state : 'not ready'}).`];
  if (problem !== undefined) text.push(`${problem.code}: ${problem.message}`, 'What follows is out of date.');
  if (roundTrip.count > 0) {
    text.push(`A batch takes ${roundTrip.p50.toFixed(2)} ms (median), ${roundTrip.p99.toFixed(2)} ms (99th percentile).`);
  }
  if (history !== undefined && lineage !== undefined) {
    text.push(`History ${history}, origin ${lineage.origin}, timeline ${lineage.timeline ?? 'not known'}.`);
  }
  text.push(isSynchronous ? 'With --engine-synchronous: a failover of the database is trusted to lose nothing.'
    : 'Without --engine-synchronous: a failover of the database may lose commits.');
  if (partitions !== undefined) {
    const { count, unowned } = partitions;
    text.push(`${count} partitions, ${unowned === 0 ? 'each with an owner' : `${unowned} without an owner`}.`);
  }
  const rows = nodes.map((one) => [
    one.name, `${linkText(one)}${one.via === undefined ? '' : ` via ${one.via}`}`,
    one.isSilent ? 'SILENT' : 'writes', String(one.partitions), one.roundTripMs?.toFixed(2) ?? '-',
    one.peerAddress ?? '-', one.clientUrl ?? '-', ...versionsOf(one),
  ]);
  const heads = [
    'node', 'link', 'database', 'partitions', 'round trip ms', 'peer address', 'clients', 'version',
    'app',
  ];
  return [...text, '', table(heads, rows), ...linkProblems(nodes)].join('\n');
}

type Linked = Pick<NodeStatus, 'name' | 'isSelf' | 'isUp' | 'problem'>;

const linkText = ({ isSelf, isUp }: Linked): string => (isSelf ? 'self' : isUp ? 'up' : 'DOWN');

function linkProblems(nodes: readonly Linked[]): string[] {
  return nodes.flatMap(({ name, problem, isUp }) =>
    (isUp || problem === undefined ? [] : ['', `${name}: ${problem.code}: ${problem.message}`]));
}

function timeText(
  { widthMs, waitP99Ms, isUnbound, isStrict, clocksOff, civil }: ClusterTimeStatus,
): string {
  const texts = [widthMs === undefined
    ? 'The time of the cluster is not known here.'
    : `The time of the cluster is known here to ${widthMs.toFixed(1)} ms. 99 % of this node's last commits have waited up to ${waitP99Ms.toFixed(2)} ms for it.`];
  if (civil !== undefined) texts.push(civilText(civil));
  if (clocksOff.length > 0) texts.push(`Clocks that differ: ${clocksOff.join(', ')}.`);
  if (isUnbound) {
    texts.push(isStrict ? 'Updates are refused until it is known (clock-unbound).'
      : 'Timestamps may have the wrong order (clock-unbound).');
  }
  return texts.join(' ');
}

function civilText({ aheadMs, boundMs, source }: NonNullable<ClusterTimeStatus['civil']>): string {
  if (boundMs !== undefined && source !== undefined) {
    return `It differs from UTC by at most ${spanText(boundMs)}, as the time service of '${source}' says.`;
  }
  const way = aheadMs > 0 ? 'ahead of' : 'behind';
  return `It follows the wall clocks of the voters, and is ${spanText(aheadMs)} ${way} them. No voter has chrony or ClockBound.`;
}

function partitionsText(seen: PartitionsStatus): string {
  const { count, undivided, awaited, here, leaderless, stopped, disputed, moves } = seen;
  if (count === 0) {
    const missing = awaited.length === 0 ? '' : ` Missing: ${awaited.join(', ')}.`;
    return `The partitions will be created when all listed nodes are running.${missing}`;
  }
  const troubles: string[] = [];
  if (leaderless > 0) troubles.push(`${leaderless} have no leader`);
  if (stopped > 0) troubles.push(`${stopped} are stopped`);
  if (disputed.length > 0) troubles.push(`the copies of groups ${groupsText(disputed)} differ`);
  const where = here === count ? 'all' : here;
  const text = `${count} partitions, ${where} of them here${troubles.length > 0 ? `: ${troubles.join(', ')}` : ''}.`;
  if (undivided > 0) {
    const missing = awaited.length === 0 ? '' : ` This waits for ${awaited.join(', ')}.`;
    return `${text}\nThe cluster is being divided: ${undivided} partitions are still together on one node.${missing}`;
  }
  return moves === undefined ? text : `${text} ${movesText(moves)} Groups: ${seen.groups}.`;
}

function movesText({ isAtRest, underWay, waiting, regrouping = 0, nodes }: MovesStatus): string {
  const texts: string[] = [];
  if (isAtRest) texts.push('None has to move.');
  else if (underWay + waiting + regrouping === 0) texts.push('Some of their leaders have not reported yet.');
  if (underWay + waiting > 0) texts.push(`Moving now: ${underWay}. Copies that will move after them: ${waiting}.`);
  if (regrouping > 0) texts.push(`In groups that will be split or merged: ${regrouping}.`);
  for (const { name, copies, isDrained } of nodes) {
    if (!isDrained) continue;
    texts.push(copies > 0 ? `'${name}' is being emptied: ${copies} left.` : `'${name}' is empty: you can remove it.`);
  }
  return texts.join(' ');
}

function shareOf({ name }: NodeStatus, { nodes }: MovesStatus): readonly string[] {
  const share = nodes.find((node) => node.name === name);
  return share === undefined ? ['-', '-'] : [`${share.copies}${share.isDrained ? ' (drained)' : ''}`, String(share.leads)];
}

const HEADS = [
  'node', 'id', 'role', 'link', 'chosen', 'applied', 'behind', 'sync ms', 'round trip ms', 'clock ms',
];

function rowOf(node: NodeStatus, logs: LogTotals | undefined): readonly string[] {
  const { name, id = '-', role, isSelf, clockOffsetMs, roundTripMs } = node;
  const number = (value: number | undefined, digits = 0): string => value?.toFixed(digits) ?? '-';
  return [
    name, id, role, linkText(node),
    number(logs?.chosen), number(logs?.applied), number(logs?.behind),
    number(node.fsyncMs, 2),
    isSelf ? '-' : number(roundTripMs, 2), isSelf ? '-' : number(clockOffsetMs),
  ];
}

const versionsOf = (node: Pick<NodeStatus, 'version' | 'appVersion'>): string[] =>
  [node.version ?? '-', String(node.appVersion ?? '-')];

const appText = ({ appVersion }: Pick<NodeStatus, 'appVersion'>): string =>
  (appVersion === undefined ? '' : `, and version ${appVersion} of the app`);
