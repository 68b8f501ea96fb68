/** Gives the embedded engine its real parts: the data directory, the links and the clocks. */
import { randomBytes } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { v7 as datedId } from 'uuid';
import { ensureSubfolder, renameOver } from '@oxbow/sdk/internal/disk';
import { OxbowError, type SpaceId } from '@oxbow/sdk/internal';
import type { NodeLimits } from '../../clients/limits.js';
import { nodeChannels, oldChannels } from '../../cluster/node-links.js';
import { splitAddress } from '../../cluster/node-list.js';
import { mustNotBeHalfAccepted } from '../../drivers/disk/accepted-state.js';
import { mustBelongTo } from '../../drivers/disk/app-note.js';
import { ceilingFile } from '../../drivers/disk/ceiling-file.js';
import { closeToOthers } from '../../drivers/disk/data-access.js';
import { lockData } from '../../drivers/disk/data-lock.js';
import { mustBeOnLocalDisk } from '../../drivers/disk/local-disk.js';
import { memberNotes } from '../../drivers/disk/member-note.js';
import { purgeNote } from '../../drivers/disk/purge-note.js';
import { releaseNoteIn } from '../../drivers/disk/release-note.js';
import { openSegmentDirectory } from '../../drivers/disk/segment-file.js';
import { testSync } from '../../drivers/disk/sync-test.js';
import { listenNodeLinks, type ListeningNodeLinks } from '../../drivers/node-links/node-links.js';
import { DiskWatch } from '../../drivers/process/disk-watch.js';
import { systemClock } from '../../drivers/process/host-clock.js';
import type { Logger } from '../../drivers/process/log.js';
import type { EngineFigures } from '../../drivers/process/metric-list.js';
import type { Metrics } from '../../drivers/process/metrics.js';
import { naps } from '../../drivers/process/nap.js';
import { sharedSleepWatch, sleepMeter, sleepWatch } from '../../drivers/process/sleep-watch.js';
import { slowFigure } from '../../drivers/process/slow-figure.js';
import { TimeService } from '../../drivers/process/time-service.js';
import { afterTurnEnd } from '../../drivers/process/turn-end.js';
import { LogShare } from '../../log/wal/log-share.js';
import { SegmentLog, segmentLogLimits } from '../../log/wal/segment-log.js';
import { groupOfRecord } from '../../paxos/codec/record-codec.js';
import { paxosLimits } from '../../paxos/data/limits.js';
import { GroupCopies } from '../../resharding/group-copies.js';
import { firstHistory } from '../../space/ledger/history-ids.js';
import { pastBytesIn } from '../../store/lmdb/past-size.js';
import { partitionsIn, StateFile } from '../../store/lmdb/state-file.js';
import { SYSTEM_GROUP, type EngineHost, type StateSizes } from '../engine.js';
import type { EngineContext, PreparedEngine } from '../prepared-engine.js';
import { resolveCluster, type ClusterOptions, type ResolvedCluster } from './cluster-options.js';
import { ClusterTime } from './system/cluster-time.js';
import { EmbeddedEngine, type PartitionParts } from './engine.js';
import { loneTime } from './system/machine-time.js';
import type { Refill } from './system/system-group.js';

export interface EmbeddedOptions {
  readonly data: string;
  readonly cluster?: ClusterOptions | undefined;
  readonly resetTime?: boolean | undefined;
}

/**
 * Locks the data directory. Errors: `data-in-use`, `data-unavailable`, `config-invalid`,
 * `release-unsafe`.
 */
export async function prepareEmbedded(
  options: EmbeddedOptions, context: EngineContext,
): Promise<PreparedEngine> {
  const { data, resetTime } = options;
  const lock = await lockData(data);
  let cluster: ResolvedCluster;
  try {
    mustBeOnLocalDisk(data);
    mustNotBeHalfAccepted(data);
    if (options.cluster === undefined && existsSync(partitionsIn(data))) throw inPartitions(data);
    context.mustFollow(releaseNoteIn(data).read());
    closeToOthers(data, context.logger);
    cluster = resolveCluster(options.cluster, memberNotes(data).read());
  } catch (error) {
    await lock.release();
    throw error;
  }
  const disk = new DiskWatch(data, context.logger);
  let parts: OpenParts | undefined;
  return {
    node: cluster.node,
    obstacle: undefined,
    get links() { return parts?.links; },
    figures: () => ({ ...parts?.figures(), disk: disk.use }),
    connect: async (port) => {
      // Write the name of the app into the data directory only now. A start that has failed earlier
      // then leaves the directory free for another app.
      mustBelongTo(context.app, data);
      const clientUrl = cluster.clientUrl ??
        port.urlAt(cluster.door && splitAddress(cluster.peerAddress).host);
      parts = await openParts({ ...context, data, cluster, resetTime, clientUrl });
      return parts.open;
    },
    recordRelease: async (note) => releaseNoteIn(data).write(note),
    compact: () => compact(parts?.files ?? [], context.logger),
    checkup: async () => ({
      syncs: await testSync(data).catch((cause: unknown) =>
        ({ error: cause instanceof Error ? cause.message : String(cause) })),
      room: await disk.look(),
      setAside: setAsideIn(data),
    }),
    close: () => {
      disk.stop();
      return lock.release();
    },
  };
}

async function compact(files: readonly StateFile[], logger: Logger): Promise<StateSizes> {
  const bytes = (): number => files.reduce((sum, file) => sum + file.bytes(), 0);
  const bytesBefore = bytes();
  for (const file of files) await file.compact();
  const sizes = { bytesBefore, bytesAfter: bytes() };
  logger.log('info', 'compacted', sizes);
  return sizes;
}

const inPartitions = (data: string): OxbowError => new OxbowError(
  'config-invalid',
  `Cannot serve '${data}' as a single process, because its spaces are divided into partitions. Give --processes, as before; ` +
    '`--processes 1` is possible. If this is a node of a cluster, give its flags, with --partitions.',
);

interface PartsOptions {
  readonly data: string;
  readonly cluster: ResolvedCluster;
  readonly limits: NodeLimits;
  /** See `ServerOptions.resetTime`. */
  readonly resetTime?: boolean | undefined;
  /** The URL at which clients reach this server. */
  readonly clientUrl: string;
  readonly version: string;
  readonly secrets?: EngineContext['secrets'];
  readonly logger: Logger;
  readonly metrics?: Pick<Metrics, 'barrier' | 'record'>;
}

interface OpenParts {
  /** Undefined: the server runs alone. */
  readonly links: ListeningNodeLinks | undefined;
  /** Call this once. */
  readonly open: (host: EngineHost) => EmbeddedEngine;
  readonly figures: () => EngineFigures;
  readonly files: readonly StateFile[];
}

const PAST_MEASURED_MS = 1_000;
/** A single server that leads only tidies its log at a tick. */
const LONE_TICK_MS = 500;

const monotonicMs = (): number => performance.now();

/**
 * Takes the steps that may fail. If one of them throws, nothing is open that would have to be
 * closed. Errors: `data-unavailable`, `config-invalid`, `port-in-use`, `listen-failed`.
 */
export async function openParts(options: PartsOptions): Promise<OpenParts> {
  const { data, cluster, logger, metrics, resetTime: isReset = false } = options;
  const { keptEntriesMax, keptCharsMax, historyMs } = options.limits;
  const { node, door, together } = cluster;
  const ceiling = door && ceilingFile(data);
  let fsyncMs = 0;
  // A single server has nobody to hear from, and ticks are most of what it does while it is idle.
  const ticks = door === undefined
    ? { tickMs: paxosLimits.heartbeatMs, loneTickMs: LONE_TICK_MS }
    : {};
  // Once there are partitions, the system group must never again use the log alone. It would delete
  // the records of the other groups.
  const isPartitioned = together !== undefined || existsSync(partitionsIn(data));
  const segments = new SegmentLog(openSegmentDirectory({
    monotonicMs, path: join(data, 'log'),
    observeBarrier: (durationMs) => {
      fsyncMs = durationMs;
      metrics?.barrier(durationMs);
    },
  }), segmentLogLimits, isPartitioned ? afterTurnEnd : undefined);
  const share = isPartitioned ? new LogShare({ wal: segments, groupOf: groupOfRecord }) : undefined;
  const channels = isPartitioned ? nodeChannels : oldChannels;
  const links = door &&
    await listenNodeLinks({ node, logger, channels, secrets: options.secrets?.cluster, ...door });

  const files: StateFile[] = [];
  let opened: EmbeddedEngine | undefined;
  const open = (host: EngineHost): EmbeddedEngine => {
    const kept = {
      monotonicMs, keptEntriesMax, keptCharsMax, historyMs,
      observeApply: (durationMs: number) => metrics?.record('store_apply_seconds', durationMs / 1_000),
      onCommitsDropped: (space: SpaceId) => engine.commitsDropped(space),
      onNoThread: (error: unknown) => logger.log('warn', 'state-thread-missing', { error }),
    };
    const state = new StateFile({
      ...kept, kind: 'state', path: join(data, 'state'), isTimed: door !== undefined,
      onDamaged: (error, space) => engine.damaged(error, 'state', space),
    });
    files.push(state);
    const store = state.store(SYSTEM_GROUP);
    const openPartitions = (log: LogShare): PartitionParts => {
      const states = new StateFile({
        ...kept, kind: 'partitions', path: partitionsIn(data),
        onDamaged: (error, space) => engine.damaged(error, 'partitions', space),
        abandoned: () => engine.abandoned(),
      });
      files.push(states);
      return {
        states, share: log, together: together ?? [],
        purgeNote: purgeNote(data, 'partitions'),
        moving: new GroupCopies({ system: state, states, logger }),
      };
    };
    const sleepViews = sharedSleepWatch(sleepWatch());
    const time = ceiling && new ClusterTime({
      ceiling, logger, monotonicMs, isReset, isStrict: cluster.strictTime, clock: systemClock,
      hasSlept: sleepViews(),
      asleepMs: sleepMeter(),
      service: new TimeService({ clock: systemClock, monotonicMs }),
    });
    const gaps = historyMs > 0 && !isReset ? () => store.gaps : undefined;
    const engine: EmbeddedEngine = new EmbeddedEngine({
      node, links, store, logger, time, monotonicMs,
      list: cluster.list, peerAddress: cluster.peerAddress, labels: cluster.labels,
      preferZone: cluster.preferZone, clientUrl: options.clientUrl, version: options.version,
      wal: share?.view(SYSTEM_GROUP) ?? segments,
      partitions: share && openPartitions(share),
      notes: memberNotes(data),
      purgeNote: purgeNote(data),
      setAside: (refill) => logger.log('error', 'data-set-aside', { folder: setAside(data, refill) }),
      fsyncMs: () => fsyncMs,
      loneTime: time ? undefined : loneTime(gaps, logger),
      clock: systemClock,
      sleepWatch: sleepViews,
      nap: naps(monotonicMs),
      random: Math.random,
      randomText: () => randomBytes(8).toString('hex'),
      randomCluster: (isEmpty) => (isEmpty ? firstHistory(datedId()) : datedId()),
      limits: { paxos: { ...paxosLimits, ...ticks, leaseReads: !cluster.quorumReads } },
    }, host);
    opened = engine;
    return engine;
  };
  const pastBytes = slowFigure({
    logger, monotonicMs, pauseMs: PAST_MEASURED_MS, measure: () => pastBytesIn(files),
  });
  const figures = (): EngineFigures => ({
    cluster: opened?.system.gauges(), partitions: opened?.partitions(), pastBytes: pastBytes(),
  });
  return { links, open, figures, files };
}

const ASIDE = 'set-aside-';

/** Returns the folders with damaged data that were set aside. */
export const setAsideIn = (data: string): readonly string[] =>
  readdirSync(data).filter((name) => name.startsWith(ASIDE)).sort().map((name) => join(data, name));

const PARTS = {
  state: ['state'], partitions: ['partitions'], all: ['log', 'state', 'partitions'],
} as const;

/**
 * Moves damaged data into a separate folder, so that somebody can examine it. Returns the folder,
 * whose name contains the reason.
 */
function setAside(data: string, { what, why }: Refill): string {
  for (let number = 1; ; number++) {
    const folder = join(data, `${ASIDE}${number}-${why}`);
    if (existsSync(folder)) continue;
    ensureSubfolder(folder);
    const isPartitioned = existsSync(partitionsIn(data));
    for (const name of PARTS[what]) {
      if (existsSync(join(data, name))) renameOver(join(data, name), join(folder, name));
    }
    // An empty folder stays. By this folder, the next start knows that the node has partitions.
    if (isPartitioned) ensureSubfolder(partitionsIn(data));
    return folder;
  }
}
