/**
 * Every metric of a server, without the prefix `oxbow_`. `npm run docs` writes
 * docs/reference/metrics.md from this list. Never rename a metric or change its meaning: dashboards
 * and alert rules use them.
 */
import { whyStuck, type PartitionsStatus } from '../../cluster/status/partitions-status.js';
import type { CopiesStatus } from '../../files/copies/message.js';
import type { KeptFigures } from '../../keep/surroundings.js';
import type { GroupGauges } from '../../group/machine.js';
import { RELEASE_PROBLEMS, type Damage } from '../../group/parts/damage-list.js';
import type { DiskUse } from './disk-use.js';

export interface Gauges extends GroupGauges {
  /** Bytes of log entries that are proposed and not on disk yet. */
  readonly logBytesInFlight: number;
  /** The answer of `/readyz`. */
  readonly ready: boolean;
}

/** The figures of the built-in cluster, as far as this node knows them. */
export interface ClusterGauges extends PeerGauges {
  readonly leading: number;
  readonly leaderChanges: number;
  readonly chosenSlot: number;
  readonly appliedSlot: number;
  readonly voters: number;
  readonly loopLagMs: number;
  /** Set while this node receives a copy of the state from another node. */
  readonly transfer: { readonly bytes: number } | undefined;
  /** Undefined: the node runs alone. */
  readonly time?: TimeGauges | undefined;
}

interface PeerGauges {
  readonly peersLinked: number;
  /** Bytes for other nodes that the operating system has not accepted yet. */
  readonly peersBufferedBytes: number;
}

/** The time of the cluster as this node sees it. */
export interface TimeGauges {
  /** Undefined: it is not known. */
  readonly widthMs: number | undefined;
  readonly waitP99Ms: number;
  readonly isUnbound: boolean;
  readonly clocksOff: readonly string[];
  readonly civil: { readonly boundMs: number | undefined } | undefined;
}

export interface DatabaseGauges extends PeerGauges {
  readonly isUp: boolean;
  readonly nodes: number;
  readonly owned: number;
  readonly unowned: number;
}

/** What an engine tells for each text of the metrics. A gauge without a figure keeps its value. */
export interface EngineFigures {
  readonly cluster?: ClusterGauges | undefined;
  readonly partitions?: PartitionsStatus | undefined;
  readonly disk?: DiskUse | undefined;
  readonly pastBytes?: number | undefined;
  readonly database?: DatabaseGauges | undefined;
  readonly tables?: { readonly bytes: number; readonly pastBytes: number } | undefined;
}

export interface Figures extends EngineFigures {
  readonly node: Gauges;
  readonly appVersion?: number | undefined;
  readonly httpLinks?: number | undefined;
  readonly answersBytes?: number | undefined;
  readonly files?: CopiesStatus | undefined;
  readonly kept?: KeptFigures | undefined;
  readonly damage?: readonly Damage[] | undefined;
}

export type EngineName = 'embedded' | 'postgres';

type Kind =
  | { readonly type: 'counter' }
  | { readonly type: 'histogram'; readonly buckets: readonly number[] }
  | { readonly type: 'gauge'; readonly read: (now: Figures) => number | boolean | undefined };

export type Metric = Kind & {
  readonly help: string;
  readonly labels?: readonly string[];
  /** Only servers with this engine have the metric. Undefined: all have it. */
  readonly engine?: EngineName;
};

const counter = (help: string, ...labels: string[]) => ({ type: 'counter', help, labels } as const);
const histogram = (help: string, buckets: readonly number[]) =>
  ({ type: 'histogram', help, buckets } as const);
const gauge = (help: string, read: (now: Figures) => number | boolean | undefined): Metric =>
  ({ type: 'gauge', help, read });

function only<List extends Record<string, Metric>>(engine: EngineName, metrics: List): List {
  const marked = Object.entries(metrics).map(([name, metric]) => [name, { ...metric, engine }]);
  // reason: Object.entries forgets the names, which have not changed.
  return Object.fromEntries(marked) as List;
}

const SECONDS = [
  0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5,
];
const LONGER_SECONDS = [...SECONDS.filter((seconds) => seconds >= 0.0005), 10];
const ENTRIES = [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024];
const seconds = (ms: number | undefined): number => (ms ?? NaN) / 1_000;
const damaged = (kind: Damage['kind']) => ({ damage = [] }: Figures): number =>
  damage.filter((found) => found.kind === kind).length;

const SERVER = {
  ready: gauge('1 while /readyz answers 200', ({ node }) => node.ready),
  engine_info: {
    ...gauge('Always 1. `engine` is `embedded` or `postgres`, and `version` that of the server', () => undefined),
    labels: ['engine', 'version'],
  },
  app_version: gauge('The version of the app that this node runs', ({ appVersion }) => appVersion),
  ...only('embedded', {
    loop_late_seconds: gauge(
      'Longest delay of the event loop in the last seconds, which shows an overloaded processor',
      ({ cluster }) => cluster && seconds(cluster.loopLagMs)),
  }),
};

const CLIENTS = {
  links: gauge('Clients that are connected', ({ node }) => node.links),
  links_over_http: gauge('Clients that are connected over HTTP, because no WebSocket gets through', ({ httpLinks }) => httpLinks),
  links_waiting: gauge('Clients whose updates wait for a space or the log', ({ node }) => node.linksWaiting),
  links_opened_total: counter('Connections that were accepted'),
  links_refused_total: counter('Connections that were refused in or before their hello'),
  links_closed_total: counter('Connections that have ended, by error code', 'code'),
  frames_received_total: counter('Frames received'),
  frames_sent_total: counter('Frames sent'),
  barriers_answered_total: counter('Linearizable reads that were confirmed to clients'),
  report_tasks_total: counter('Spaces on which the map of a report has run'),
  query_runs_total: counter('Runs of a named query in one space'),
  calls_total: counter(
    'Requests to the HTTP API, by HTTP status. `route` is `call`, `query`, `mcp` or `document`', 'route', 'status'),
  call_seconds: histogram('Time from the headers of a request to the HTTP API until its answer is ready', LONGER_SECONDS),
  call_answers_bytes: gauge('Memory for answers of the HTTP API that callers have yet to read', ({ answersBytes }) => answersBytes),
  call_answers_cut_total: counter('Answers of the HTTP API that were cut off because their callers read too slowly'),
  user_quota_used_ratio: gauge(
    'The part of the hourly quota that the busiest user has used', ({ node }) => node.userQuotaUsed),
};

const COMMITS = {
  updates_received_total: counter('Updates received, repeated ones included'),
  updates_duplicate_total: counter('Updates that were settled or under way already'),
  updates_refused_total: counter('Updates that were refused, because of a missing right or a wrong form'),
  entries_committed_total: counter(
    'Commits on disk, rejections included. In the built-in cluster, each node with a copy counts them'),
  rejections_total: counter('The same as `entries_rejected_total`, by the code of the rejection', 'code'),
  app_code_stops_total: counter('Runs of the app\'s code that were stopped, because they took too much time or memory'),
  entries_rejected_total: counter('Commits whose outcome is a rejection. Only the leader counts them'),
  commit_seconds: histogram("Time from the arrival of a batch's first update until the batch is on disk", SECONDS),
  slot_entries: histogram('Commits in one batch. Only the leader counts them, so the sum has each commit once', ENTRIES),
  slots_proposed_total: counter('Batches that were given to the log'),
  slots_in_flight: gauge('Batches that are proposed and not on disk', ({ node }) => node.slotsInFlight),
  entries_in_flight: gauge('Commits that are executed and not on disk', ({ node }) => node.entriesInFlight),
  log_bytes_in_flight: gauge('Bytes that are proposed and not on disk', ({ node }) => node.logBytesInFlight),
  slots_unapplied: gauge('Batches that are not in the state store yet', ({ node }) => node.slotsUnapplied),
};

const TRANSACTIONS = {
  transactions_total: counter('Committed updates that wrote to several spaces. Only the leader counts them'),
  two_phase_seconds: histogram(
    'Time of a two-phase commit with all its attempts. An update needs one if its spaces have different leaders or logs',
    LONGER_SECONDS),
  two_phase_repeats_total: counter('Attempts of two-phase commits that failed and were repeated'),
  two_phase_given_up_total: counter('Two-phase commits that went back to their authors after 10 s'),
  spaces_stuck: gauge(
    'Spaces that have waited over 5 s for the decision of a two-phase commit, and commit nothing meanwhile',
    ({ node }) => node.spacesStuck),
  transact_conflicts_total: counter('Runs of `transact` that came too late, because their rows had changed'),
};

const SPACES = {
  spaces: gauge('Spaces in memory', ({ node }) => node.spaces),
  spaces_bytes: gauge('Memory that the open spaces take', ({ node }) => node.spacesBytes),
  spaces_bytes_max: gauge('Limit of that memory', ({ node }) => node.spacesBytesMax),
  space_fullest_ratio: gauge(
    'How full the fullest open space is. At 1 it takes no more updates', ({ node }) => node.spaceFullest),
  spaces_damaged: gauge(
    'Spaces that this node cannot read because of damage, as found in the last day', damaged('space')),
  spaces_with_damaged_commits: gauge(
    'Spaces in which this node has found a damaged commit in the last day. No row is lost', damaged('commit')),
  spaces_set_back: gauge(
    'Spaces in which a device had commits that this node lacks, as found in the last day', damaged('set-back')),
  release_problems: gauge(
    'Problems that a release of the app has caused in the last hour, counted once for each space and kind',
    ({ damage = [] }) => damage.filter(({ kind }) => kind in RELEASE_PROBLEMS).length),
  spaces_loaded_total: counter('Spaces that were loaded into memory'),
  spaces_dropped_total: counter('Spaces that were dropped from memory'),
};

const DISK = only('embedded', {
  disk_free_bytes: gauge('Room on the disk of the data directory', ({ disk }) => disk?.freeBytes),
  disk_size_bytes: gauge('Size of that disk', ({ disk }) => disk?.totalBytes),
  log_size_bytes: gauge('Size of the write-ahead log', ({ disk }) => disk?.logBytes),
  state_size_bytes: gauge('Size of the state store', ({ disk }) => disk?.stateBytes),
  past_size_bytes: gauge(
    'Former values of rows that the state store keeps for `--history`. NaN: not measured yet',
    ({ pastBytes }) => pastBytes ?? NaN),
  files_missing: gauge(
    'Stored files that this node should have, and of which it lacks a chunk', ({ files }) => files?.missing ?? 0),
  files_lost: gauge(
    'Files of which no node has some chunk. Only the leader of the space counts them', ({ files }) => files?.lost ?? 0),
  files_leaving: gauge(
    'Files of partitions that this node has left. It keeps them until the new nodes have them',
    ({ files }) => files?.leaving ?? 0),
  kept_files: gauge('Files of updates that this node keeps for `--keep`', ({ kept }) => kept?.files ?? 0),
  kept_bytes: gauge('What these files count towards the limit of 1 GB', ({ kept }) => kept?.bytes ?? 0),
  kept_files_stuck: gauge(
    'Kept files with an update that the leader cannot settle yet', ({ kept }) => kept?.stuck ?? 0),
  kept_writes_total: counter('Kept files that this node has written'),
  kept_refusals_total: counter('Requests of devices to keep or fetch a file that this node has refused'),
  kept_handoffs_total: counter('Kept files of which a leader has settled or dropped all updates'),
  log_fsync_seconds: histogram('Time of one fdatasync of the log', SECONDS),
  store_apply_seconds: histogram('Time of one transaction of the state store', SECONDS),
});

const NODES = {
  peers_linked: gauge(
    'Nodes that this one is linked with', ({ cluster, database }) => (cluster ?? database)?.peersLinked),
  peers_buffered_bytes: gauge(
    'Bytes for other nodes that wait for the network',
    ({ cluster, database }) => (cluster ?? database)?.peersBufferedBytes),
  partitions_led: gauge(
    'Partitions that this node leads. On PostgreSQL, those that it owns',
    ({ partitions, database }) => partitions?.led ?? database?.owned),
  partitions_leaderless: gauge(
    'Partitions of this node without a known leader. On PostgreSQL, all partitions without a living owner',
    ({ partitions, database }) => partitions?.leaderless ?? database?.unowned),
};

const CLUSTER = only('embedded', {
  leading: gauge('1 while this node leads the system group', ({ cluster }) => cluster?.leading),
  leader_changes: gauge(
    'Changes of the leader of the system group since the start', ({ cluster }) => cluster?.leaderChanges),
  voters: gauge('Voters of the system group', ({ cluster }) => cluster?.voters),
  chosen_slot: gauge('Slot up to which its log is known as chosen', ({ cluster }) => cluster?.chosenSlot),
  applied_slot: gauge('Slot at which its state on disk stands', ({ cluster }) => cluster?.appliedSlot),
  apply_lag_slots: gauge(
    'Its chosen slots that are not in the state on disk',
    ({ cluster }) => cluster && Math.max(0, cluster.chosenSlot - cluster.appliedSlot)),
  snapshot_running: gauge(
    '1 while this node receives its state from another one',
    ({ cluster }) => cluster && cluster.transfer !== undefined),
  snapshot_received_bytes: gauge(
    'Bytes received of that state', ({ cluster }) => cluster && (cluster.transfer?.bytes ?? 0)),
  partitions: gauge('Partitions that this node has copies of', ({ partitions }) => partitions?.here),
  partitions_stopped: gauge(
    'Partitions of this node with too few voters to commit', ({ partitions }) => partitions?.stopped),
  partitions_frail: gauge(
    'Partitions of this node that stop at the next failure', ({ partitions }) => partitions?.frail),
  partitions_lag_slots: gauge(
    'Chosen slots of partitions that are not in the state on disk', ({ partitions }) => partitions?.lagSlots),
  partitions_moving: gauge(
    'Partitions of the cluster that are changing their nodes',
    ({ partitions }) => partitions?.moves?.underWay ?? 0),
  partition_moves_waiting: gauge(
    'Copies of partitions that will move after these', ({ partitions }) => partitions?.moves?.waiting ?? 0),
  partitions_regrouping: gauge(
    'Partitions of the cluster that are getting a new group',
    ({ partitions }) => (partitions?.regroupings ?? [])
      .reduce((sum, one) => sum + one.partitions, 0)),
  regroupings_stuck: gauge(
    'Regroupings that do not go on. `oxbow cluster doctor` says why',
    ({ partitions }) => (partitions?.regroupings ?? [])
      .filter((one) => whyStuck(one) !== undefined).length),
  nodes_drained: gauge(
    'Nodes that an operator wants to be empty',
    ({ partitions }) => partitions?.moves?.nodes.filter(({ isDrained }) => isDrained).length ?? 0),
});

const TIME = only('embedded', {
  clock_width_seconds: gauge(
    'How exactly this node knows the time of the cluster. NaN: not at all',
    ({ cluster }) => cluster?.time && seconds(cluster.time.widthMs)),
  clock_wait_seconds: gauge(
    'How long the last commits waited for their timestamps to pass (99th percentile)',
    ({ cluster }) => cluster?.time && seconds(cluster.time.waitP99Ms)),
  clock_unbound: gauge(
    '1 while timestamps of different partitions may be in the wrong order',
    ({ cluster }) => cluster?.time?.isUnbound),
  clock_utc_error_seconds: gauge(
    'By how much the time of the cluster differs from UTC at most. NaN: no voter has chrony or ClockBound',
    ({ cluster }) => cluster?.time && seconds(cluster.time.civil?.boundMs)),
  clocks_off: gauge('Voters whose clocks are certainly wrong', ({ cluster }) => cluster?.time?.clocksOff.length),
});

const DATABASE = only('postgres', {
  database_up: gauge(
    '1 if this node has written to the database in the last 5 s', ({ database }) => database?.isUp ?? false),
  database_write_seconds: histogram('Time until the database has committed a batch, with all attempts', LONGER_SECONDS),
  database_write_commits: histogram('Commits in one such batch. Heartbeats, which have none, are left out of both', ENTRIES),
  database_write_repeats_total: counter('How often a batch was sent again, because its first outcome was a failure or unknown'),
  database_failures_total: counter('Statements that have failed and are tried again, by error code', 'code'),
  database_nodes: gauge('Living nodes, as this node has last read them', ({ database }) => database?.nodes),
  database_terms_total: counter('Terms that this node has begun: one at its start, and one whenever it has lost its fence'),
  database_takeovers_total: counter('How often this node has taken a silent node for dead, and freed its partitions'),
  database_new_histories_total: counter(
    'How often this node has begun a new history, because the database may have lost commits'),
  loans_given_total: counter('Spaces that this node has lent to other nodes for two-phase commits'),
  loans_taken_back_total: counter('How often this node has taken loans back, because the borrower did not answer'),
  loans_lost_total: counter('Batches of this node that failed because a lender had taken a space back'),
  database_size_bytes: gauge(
    'Size of all tables of the schema, with indexes. Every node reports the same. NaN: not measured',
    ({ tables }) => tables?.bytes ?? NaN),
  database_past_size_bytes: gauge(
    'The part of that size that `--history` takes. NaN: not measured', ({ tables }) => tables?.pastBytes ?? NaN),
});

export const METRIC_TOPICS: Readonly<Record<string, Readonly<Record<string, Metric>>>> = {
  'The server': SERVER, 'Clients': CLIENTS, 'Commits': COMMITS, 'Transactions': TRANSACTIONS,
  'Spaces': SPACES, 'The disk': DISK, 'Several nodes': NODES, 'The built-in cluster': CLUSTER,
  'Its time': TIME, 'PostgreSQL': DATABASE,
};

type All = typeof SERVER & typeof CLIENTS & typeof COMMITS & typeof TRANSACTIONS & typeof SPACES &
  typeof DISK & typeof DATABASE;
type Named<Type> =
  { [Name in keyof All]: All[Name] extends { type: Type } ? Name : never }[keyof All];
export type CounterName = Named<'counter'>;
export type HistogramName = Named<'histogram'>;
