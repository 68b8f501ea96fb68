/**
 * The node's metrics for Prometheus. Never rename one: dashboards and alert rules use the names.
 */
import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from 'prom-client';
import type { NodeGauges } from '../../group/machine.js';
import type { Counter as NodeCounter } from '../../clients/outputs.js';
import type { Histogram as NodeHistogram } from '../../group/outputs.js';
import type { DiskUse } from './disk-use.js';

/** Events that the host reports when they happen. */
export interface Meter {
  count(counter: NodeCounter, by: number): void;
  observe(histogram: NodeHistogram, value: number): void;
  linkClosed(code: string): void;
}

export interface Gauges extends NodeGauges {
  /** Bytes of log entries that are proposed and not on disk yet. */
  readonly logBytesInFlight: number;
  /** The answer of `/readyz`. */
  readonly ready: boolean;
}

/** The figures of the cluster, as far as this node knows them. */
export interface ClusterGauges {
  readonly leading: number;
  readonly leaderChanges: number;
  readonly chosenSlot: number;
  readonly appliedSlot: number;
  readonly voters: number;
  readonly peersLinked: number;
  /** Bytes for other nodes that the operating system has not accepted yet. */
  readonly peersBufferedBytes: number;
  readonly loopLagMs: number;
  /** Set while this node receives a copy of the state from another node. */
  readonly transfer: { readonly bytes: number } | undefined;
  /** Undefined: the node runs alone. */
  readonly time?: TimeGauges | undefined;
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

/** The partitions as this node sees them. */
export interface PartitionGauges {
  readonly here: number;
  readonly led: number;
  readonly leaderless: number;
  readonly stopped: number;
  readonly frail: number;
  readonly lagSlots: number;
  /** Undefined: there are no partitions yet. */
  readonly moves: {
    readonly underWay: number;
    readonly waiting: number;
    readonly nodes: readonly { readonly isDrained: boolean }[];
  } | undefined;
}

export interface Metrics extends Meter {
  /** Reports how long a sync of the write-ahead log took. */
  barrier(durationMs: number): void;
  /** Reports how long a transaction of the state store took. */
  storeApplied(durationMs: number): void;
  /** The metrics as text, at most a second old. */
  render(): Promise<{ readonly type: string; readonly text: string }>;
}

const COUNTERS: Readonly<Record<NodeCounter, string>> = {
  links_opened: 'Links accepted',
  links_refused: 'Links refused in or before their hello',
  frames_received: 'Frames received',
  frames_sent: 'Frames sent',
  updates_received: 'Updates received, repeated ones included',
  updates_duplicate: 'Updates that were settled or under way already',
  updates_refused: 'Updates refused: no right, or not well-formed',
  barriers_answered: 'Linearizable reads confirmed to clients',
  entries_committed: 'Commit entries on disk, rejections included',
  entries_rejected: 'Commit entries whose outcome is a rejection',
  slots_proposed: 'Batches given to the commit log',
  spaces_loaded: 'Spaces loaded into memory',
  spaces_dropped: 'Spaces dropped from memory',
  transactions: 'Committed updates that wrote to several spaces',
  transact_conflicts: 'Runs of `transact` whose rows had changed, so that they are repeated',
  two_phase_repeats: 'Attempts of two-phase commits that failed and were repeated',
  two_phase_given_up: 'Two-phase commits that went back to their authors after 10 s',
  loans_given: 'Spaces that this node has lent to another node for an update',
  loans_taken_back: 'Times that this node has taken loans back, because no outcome came',
};

const GAUGES: GaugeList<Gauges> = [
  ['links', 'Open links', (now) => now.links],
  ['spaces', 'Spaces in memory', (now) => now.spaces],
  ['spaces_bytes', 'Memory that the open spaces take', (now) => now.spacesBytes],
  ['spaces_bytes_max', 'Limit of that memory', (now) => now.spacesBytesMax],
  ['space_fullest_ratio', 'How full the fullest open space is. At 1 it takes no more updates', (now) => now.spaceFullest],
  ['user_quota_used_ratio', 'The part of the hourly quota that the busiest user has used',
    (now) => now.userQuotaUsed],
  ['slots_in_flight', 'Batches proposed and not on disk', (now) => now.slotsInFlight],
  ['entries_in_flight', 'Entries executed and not on disk', (now) => now.entriesInFlight],
  ['slots_unapplied', 'Batches not yet in the state store', (now) => now.slotsUnapplied],
  ['links_waiting', 'Links whose updates wait for a space or the log', (now) => now.linksWaiting],
  ['spaces_stuck', 'Spaces that have waited over 5 s for a two-phase commit', (now) => now.spacesStuck],
  ['log_bytes_in_flight', 'Bytes in the log and not on disk', (now) => now.logBytesInFlight],
  ['ready', '1 while /readyz says 200', (now) => (now.ready ? 1 : 0)],
];

const CLUSTER_GAUGES: GaugeList<ClusterGauges> = [
  ['leading', '1 while this node leads its group', (now) => now.leading],
  ['leader_changes', 'Changes of leadership seen since the start', (now) => now.leaderChanges],
  ['chosen_slot', 'Slot up to which the log is known as chosen', (now) => now.chosenSlot],
  ['applied_slot', 'Slot at which the state on disk stands', (now) => now.appliedSlot],
  ['apply_lag_slots', 'Chosen slots that are not in the state on disk',
    (now) => Math.max(0, now.chosenSlot - now.appliedSlot)],
  ['voters', 'Voters of the group', (now) => now.voters],
  ['peers_linked', 'Nodes that this one is linked with', (now) => now.peersLinked],
  ['peers_buffered_bytes', 'Bytes for other nodes that wait for the network',
    (now) => now.peersBufferedBytes],
  ['loop_late_seconds', 'Longest delay of the event loop in the last seconds',
    (now) => now.loopLagMs / 1_000],
  ['snapshot_running', '1 while this node receives a state from another one',
    (now) => (now.transfer === undefined ? 0 : 1)],
  ['snapshot_received_bytes', 'Bytes received of the state that another node sends', (now) => now.transfer?.bytes ?? 0],
];

const PARTITION_GAUGES: GaugeList<PartitionGauges> = [
  ['partitions', 'Partitions that this node has copies of', (now) => now.here],
  ['partitions_led', 'Partitions that this node leads', (now) => now.led],
  ['partitions_leaderless', 'Partitions here without a known leader', (now) => now.leaderless],
  ['partitions_stopped', 'Partitions here with too few voters to commit', (now) => now.stopped],
  ['partitions_frail', 'Partitions here that stop at the next failure', (now) => now.frail],
  ['partitions_lag_slots', 'Chosen slots of partitions that are not in the state on disk', (now) => now.lagSlots],
  ['partitions_moving', 'Partitions of the cluster that are changing their nodes', (now) => now.moves?.underWay ?? 0],
  ['partition_moves_waiting', 'Copies of partitions that will move after these', (now) => now.moves?.waiting ?? 0],
  ['nodes_drained', 'Nodes that an operator wants to be empty',
    (now) => now.moves?.nodes.filter(({ isDrained }) => isDrained).length ?? 0],
];

const TIME_GAUGES: GaugeList<TimeGauges> = [
  ['clock_width_seconds', 'How exactly this node knows the time of the cluster. NaN: not at all',
    (now) => (now.widthMs ?? NaN) / 1_000],
  ['clock_wait_seconds', 'How long the last commits waited for their timestamps to pass (99th percentile)',
    (now) => now.waitP99Ms / 1_000],
  ['clock_unbound', '1 while timestamps of different partitions may be in the wrong order', (now) => (now.isUnbound ? 1 : 0)],
  ['clock_utc_error_seconds', 'By how much the time of the cluster differs from UTC at most. NaN: no voter knows UTC exactly',
    (now) => (now.civil?.boundMs ?? NaN) / 1_000],
  ['clocks_off', 'Voters whose clocks are certainly wrong', (now) => now.clocksOff.length],
];

const DISK_GAUGES: GaugeList<DiskUse> = [
  ['disk_free_bytes', 'Room on the disk of the data directory', (now) => now.freeBytes],
  ['disk_size_bytes', 'Size of that disk', (now) => now.totalBytes],
  ['log_size_bytes', 'Size of the write-ahead log', (now) => now.logBytes],
  ['state_size_bytes', 'Size of the state store', (now) => now.stateBytes],
];

const FAST_SECONDS = [
  0.0001, 0.0002, 0.0005, 0.001, 0.002, 0.005, 0.01, 0.02, 0.05, 0.1, 0.2, 0.5, 1, 2, 5,
];
/**
 * The client can say why it closed a link, with any text. Only a text that looks like an error code
 * becomes a label, so that clients cannot create endless new ones.
 */
const CODE = /^[a-z0-9-]{1,64}$/;

/**
 * Everybody may request the metrics, and it costs more to write the text than to request it. So for
 * this time all requests get the same text.
 */
const SHARED_MS = 1_000;

export function createMetrics(
  gauges: () => Gauges, cluster: () => ClusterGauges | undefined = () => undefined,
  disk: () => DiskUse | undefined = () => undefined,
  partitions: () => PartitionGauges | undefined = () => undefined,
): Metrics {
  const registry = new Registry();
  collectDefaultMetrics({ register: registry });
  const counters = registerCounters(registry);
  const updates = [
    registerGauges(registry, GAUGES, gauges),
    registerGauges(registry, CLUSTER_GAUGES, cluster),
    registerGauges(registry, DISK_GAUGES, disk),
    registerGauges(registry, PARTITION_GAUGES, partitions),
    registerGauges(registry, TIME_GAUGES, () => cluster()?.time),
  ];
  const histogram = (name: string, help: string, buckets: number[]) =>
    new Histogram({ name, help, buckets, registers: [registry] });
  const commit = histogram(
    'oxbow_commit_seconds', 'Time from the arrival of a batch\'s first update until the batch is on disk', FAST_SECONDS);
  const slot = histogram(
    'oxbow_slot_entries', 'Entries in one batch', [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 1024]);
  const barrier = histogram('oxbow_log_fsync_seconds', 'One fdatasync of the log', FAST_SECONDS);
  const stored = histogram(
    'oxbow_store_apply_seconds', 'One transaction of the state store', FAST_SECONDS);
  const twoPhase = histogram(
    'oxbow_two_phase_seconds', 'Time of a two-phase commit, with all its attempts', FAST_SECONDS);
  const closed = new Counter({
    name: 'oxbow_links_closed_total',
    help: 'Links ended, by code (docs/errors.md)',
    labelNames: ['code'],
    registers: [registry],
  });
  const rendered = async () => {
    for (const update of updates) update();
    return { type: registry.contentType, text: await registry.metrics() };
  };
  let shared: ReturnType<typeof rendered> | undefined;
  const forget = (): void => void (shared = undefined);
  return {
    count: (counter, by) => counters[counter].inc(by),
    observe: (name, value) => {
      if (name === 'commit_ms') commit.observe(value / 1_000);
      else if (name === 'two_phase_ms') twoPhase.observe(value / 1_000);
      else slot.observe(value);
    },
    linkClosed: (code) => closed.inc({ code: CODE.test(code) ? code : 'other' }),
    barrier: (durationMs) => barrier.observe(durationMs / 1_000),
    storeApplied: (durationMs) => stored.observe(durationMs / 1_000),
    render: () => (shared ??= rendered().finally(() => setTimeout(forget, SHARED_MS).unref())),
  };
}

function registerCounters(registry: Registry): Record<NodeCounter, Counter> {
  const made = Object.entries(COUNTERS).map(([name, help]) => [
    name,
    new Counter({ name: `oxbow_${name}_total`, help, registers: [registry] }),
  ]);
  // reason: Object.entries forgets the key type; the keys are those of COUNTERS.
  return Object.fromEntries(made) as Record<NodeCounter, Counter>;
}

type GaugeList<T> = readonly (readonly [name: string, help: string, read: (now: T) => number])[];

/**
 * Returns a function that sets all these gauges. Call it when the metrics are requested. It calls
 * `now` once, because hundreds of partitions are added up there.
 */
function registerGauges<T>(
  registry: Registry, list: GaugeList<T>, now: () => T | undefined,
): () => void {
  const gauges = list.map(([name, help, read]) =>
    ({ gauge: new Gauge({ name: `oxbow_${name}`, help, registers: [registry] }), read }));
  return () => {
    const present = now();
    if (present === undefined) return;
    for (const { gauge, read } of gauges) gauge.set(read(present));
  };
}
