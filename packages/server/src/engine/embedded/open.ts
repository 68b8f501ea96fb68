/**
 * Creates the parts of a server that use its data directory: the database, the log, the connections
 * to other servers, and the code that serves clients. If this server's data is damaged, it is set
 * aside, and all parts are created anew. The server then copies the data of other servers.
 */
import { randomBytes, randomUUID } from 'node:crypto';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { ensureSubfolder, renameOver } from '@oxbow/sdk/disk';
import type { AppDefinition } from '@oxbow/sdk/model';
import { OxbowError } from '@oxbow/sdk/protocol';
import { nodeChannels, oldChannels } from '../../cluster/node-links.js';
import { countSpaces } from '../../backup/merged-state.js';
import type { Accept } from '../../drivers/client-links/server-link.js';
import { ceilingFile } from '../../drivers/disk/ceiling-file.js';
import { memberNotes } from '../../drivers/disk/member-note.js';
import { purgeNote } from '../../drivers/disk/purge-note.js';
import { openSegmentDirectory } from '../../drivers/disk/segment-file.js';
import { listenNodeLinks, type ListeningNodeLinks } from '../../drivers/node-links/node-links.js';
import { asApp } from '../../drivers/process/app-work.js';
import { systemClock } from '../../drivers/process/host-clock.js';
import type { Logger } from '../../drivers/process/log.js';
import type { Metrics } from '../../drivers/process/metrics.js';
import type { RecentSamples } from '../../drivers/process/recent-samples.js';
import { sharedSleepWatch, sleepMeter, sleepWatch } from '../../drivers/process/sleep-watch.js';
import { TimeService } from '../../drivers/process/time-service.js';
import { openLmdbStore, partitionsIn, StateFile } from '../../store/lmdb/state-file.js';
import type { Verifier } from '../../drivers/tokens/auth.js';
import { LogShare } from '../../log/log-share.js';
import { SegmentLog } from '../../log/segment-log.js';
import type { NodeLimits } from '../../clients/limits.js';
import { groupMeter } from '../../host/partitions/group-meter.js';
import { GroupPurging } from './group-purging.js';
import { movingSpaces } from '../../resharding/moving-states.js';
import { Partitions } from './map-follower.js';
import { shareLinks } from './share-links.js';
import { groupOfRecord } from '../../paxos/codec/record-codec.js';
import { paxosLimits } from '../../paxos/data/limits.js';
import { isMap } from '../../cluster/placement/map-app.js';
import { MAP_SPACE } from '../../cluster/placement/map-space.js';
import type { StateStore } from '../../space/state-store.js';
import { COMMAND_TAG } from '../../snapshots/state-command.js';
import { ClusterNode, type Refill } from './system-group.js';
import type { ResolvedCluster } from './cluster-options.js';
import { ClusterTime } from './cluster-time.js';
import { datedClock, loneTime } from './machine-time.js';
import { GroupHost, type GroupHostEvents, type GroupHostParts } from '../../host/group-host.js';

export interface CompositionParts {
  readonly app: AppDefinition;
  readonly data: string;
  readonly dev: boolean;
  readonly cluster: ResolvedCluster;
  readonly limits: NodeLimits;
  /** See `ServerOptions.resetTime`. */
  readonly resetTime?: boolean | undefined;
  /** The URL at which clients reach this server. */
  readonly clientUrl: string;
  readonly version: string;
  readonly verifier: Verifier;
  readonly certifier?: GroupHostParts['certifier'];
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly fsync: RecentSamples;
  readonly events: Pick<GroupHostEvents, 'ready'> & {
    /** `isOfPartition`: a group other than group 0 has failed. */
    readonly failed: (error: OxbowError, isOfPartition: boolean) => void;
  };
  readonly committed?: GroupHostParts['committed'];
  /** The same for group 0 of a partitioned cluster. Default: `committed`. */
  readonly committedInZero?: GroupHostParts['committed'];
}

export interface Composition {
  readonly host: GroupHost;
  readonly store: StateStore;
  readonly node: ClusterNode;
  readonly links: ListeningNodeLinks | undefined;
  /** Undefined: the node has one group, which has all spaces. */
  readonly partitions: Partitions | undefined;
  /** Call this when a client has connected. */
  readonly accept: Accept;
  /**
   * Completes accepted updates, closes everything and calls `done`. It does so even after a
   * failure.
   */
  stop(done: () => void): void;
}

/** Errors: `data-unavailable`, `store-newer`, `config-invalid`, `port-in-use`, `listen-failed`. */
export async function compose(parts: CompositionParts): Promise<Composition> {
  const { data, logger, clientUrl, version } = parts;
  const { node: name, list, peerAddress, door, quorumReads, strictTime: isStrict } = parts.cluster;
  const monotonicMs = (): number => performance.now();
  // Steps that may fail come first. If one of them throws, nothing is open yet that would have to
  // be closed.
  const ceiling = door && ceilingFile(data);
  const segments = new SegmentLog(openLog(parts, monotonicMs));
  // Once there are partitions, group 0 must never again use the log alone. It would delete the
  // records of the other groups.
  const isPartitioned = parts.cluster.together !== undefined || existsSync(partitionsIn(data));
  const share = isPartitioned ? new LogShare({ wal: segments, groupOf: groupOfRecord }) : undefined;
  const wal = share?.view(0) ?? segments;
  const channels = isPartitioned ? nodeChannels : oldChannels;
  const links = door === undefined
    ? undefined
    : await listenNodeLinks({ node: name, logger, channels, ...door });
  const store = openLmdbStore({
    path: join(data, 'state'),
    monotonicMs,
    keptEntriesMax: parts.limits.keptEntriesMax,
    keptCharsMax: parts.limits.keptCharsMax,
    historyMs: parts.limits.historyMs,
    isTimed: ceiling !== undefined,
    observeApply: (durationMs) => parts.metrics.storeApplied(durationMs),
    onDamaged: (error) => node.damaged(error),
    sharesLog: share !== undefined,
  });
  const paxos = { ...paxosLimits, leaseReads: !quorumReads };
  const sleepViews = sharedSleepWatch(sleepWatch());
  const clock = datedClock();
  const isReset = parts.resetTime === true;
  const keepsPast = parts.limits.historyMs > 0;
  const gaps = keepsPast && !isReset ? () => store.gaps : undefined;
  const time = ceiling && new ClusterTime({
    ceiling, logger, monotonicMs, isStrict, isReset, clock: systemClock, hasSlept: sleepViews(),
    asleepMs: sleepMeter(),
    service: new TimeService({ clock: systemClock, monotonicMs }),
  });
  let hasFailed = false;
  // If the disk fails, all groups report it. Only the first report counts.
  const failed = (error: OxbowError, isOfPartition = false): void => {
    if (hasFailed) return;
    hasFailed = true;
    parts.events.failed(error, isOfPartition);
  };
  const states = share && links && new StateFile({
    kind: 'partitions', path: partitionsIn(data),
    keptEntriesMax: parts.limits.keptEntriesMax, keptCharsMax: parts.limits.keptCharsMax,
    historyMs: parts.limits.historyMs,
    monotonicMs,
    observeApply: (durationMs) => parts.metrics.storeApplied(durationMs),
    onDamaged: (error) => {
      logger.log('error', 'state-damaged', { code: error.code, error });
      // If this node has the only copy of a partition, the file stays, and its other spaces go on.
      partitions?.canBeReplaced(false, (canBeReplaced) => {
        if (canBeReplaced) failed(error, true);
      });
    },
    abandoned: () => {
      try {
        purging?.abandoned();
      } catch (error) {
        if (!(error instanceof OxbowError)) throw error;
        failed(error, true);
      }
    },
  });
  const purging: GroupPurging | undefined = states && new GroupPurging({
    note: purgeNote(data, 'partitions'),
    store: states,
    purgeLog: (done) => share.purge(done),
    isZeroAtWork: () => node.isPurging,
    clock: systemClock,
    logger,
  });
  const partitions = states && new Partitions({
    ...parts, states, node: name, list, share, links, monotonicMs, paxos, asApp, purging, time,
    meter: parts.metrics,
    together: parts.cluster.together ?? [],
    clock,
    random: Math.random,
    incarnation: randomBytes(8).toString('hex'),
    sleepWatch: sleepViews,
    failed: (error) => failed(error, true),
  });
  const node: ClusterNode = new ClusterNode({
    node: name, list, peerAddress, clientUrl, version, store,
    links: links && (partitions === undefined ? links : shareLinks(links, partitions)),
    labels: parts.cluster.labels,
    arrange: partitions && ((order, done) => partitions.order(order, done)),
    hasDeletedCopies: partitions && (() => partitions.hasDeletedData),
    stuck: partitions && (() => partitions.stuck()),
    leads: (leadership) => {
      partitions?.leads(leadership);
      if (partitions === undefined) maybeRefuse(store, failed);
    },
    logger, monotonicMs, wal, time,
    loneTime: time ? undefined : loneTime(gaps, logger),
    stampsEntries: time !== undefined || keepsPast,
    notes: memberNotes(data),
    purgeNote: purgeNote(data),
    erase: (order, done) => (partitions ?? host).erase(order, done),
    clock: systemClock,
    hasSlept: sleepViews(),
    random: Math.random,
    randomText: () => randomBytes(8).toString('hex'),
    randomCluster: () => randomUUID(),
    fsyncMs: () => parts.fsync.newest,
    limits: { paxos },
  });
  const hostParts = {
    ...parts, store, clock, log: node.log, meter: parts.metrics, asApp,
    hasOthers: links !== undefined,
    ...(partitions === undefined ? {} : ofGroupZero(parts, partitions)),
  };
  const host: GroupHost = new GroupHost(hostParts, {
    failed,
    ready: () => {
      parts.events.ready();
      partitions?.ready();
    },
    stateNeeded: (from) => node.stateNeeded(from),
  });
  if (states !== undefined) partitions?.adopt({
    host, store,
    belonging: () => node.belonging,
    configuration: () => node.configuration,
    isPresent: (member) => node.isPresent(member),
    isLeading: () => node.leadership.kind === 'leading',
    hasSpaces: (done) => {
      hasSpaces(node).then(done, (cause: unknown) => {
        logger.log('error', 'partitions-not-made', { error: cause });
        done(undefined);
      });
    },
    unreadableBy: (format) => node.log.unreadableBy(format),
    moving: movingSpaces(store, states, logger),
    propose: (order) => node.log.propose(order, COMMAND_TAG),
    isPurging: () => !node.hasPurged(0),
    labelsOf: (other) => node.labelsOf(other),
    passOn: (leader, order, done) => node.passOn(leader, order, done),
  });
  const stopZero = (done: () => void): void => host.stop(() => node.log.stop(() => {
    if (share === undefined) done();
    else share.stop(done);
  }));
  return {
    host, store, node, links, partitions,
    accept: (link) => (partitions ?? host).accept(link),
    stop: (done) => {
      if (partitions === undefined) stopZero(done);
      else partitions.stop(() => stopZero(done));
    },
  };
}

/**
 * In a partitioned cluster, a node that was started without `--partitions` must not serve clients.
 * It would look for all spaces in group 0, where those of the partitions are empty. So the node
 * ends when it finds the map of the partitions. The store answers this question before any client
 * can open a space, because the question comes first.
 */
function maybeRefuse(store: StateStore, failed: (error: OxbowError) => void): void {
  store.load(MAP_SPACE, (stored) => {
    if (stored !== undefined && isMap(stored.rows)) failed(needsPartitions());
  });
}

const needsPartitions = (): OxbowError => new OxbowError(
  'config-invalid', 'The spaces of this cluster are in partitions: start this node with --partitions, like the others.',
);

/** See `GroupZero.hasSpaces`. */
async function hasSpaces(node: ClusterNode): Promise<boolean | undefined> {
  const { committedSlot = Infinity, picture } = await node.exportState();
  try {
    // A new leader writes the last commits to its state a moment later. Until then, a space may be
    // missing in the state. The partitions would then be made as if the space did not exist, and
    // would hide it.
    if (picture.head.slot < committedSlot) return undefined;
    return await countSpaces(picture, MAP_SPACE) > 0;
  } finally {
    picture.close();
  }
}

/**
 * How the server of group 0 differs in a partitioned cluster, where clients reach it only through
 * the front of a node.
 */
const ofGroupZero = (
  { limits, metrics, committed, committedInZero = committed }: CompositionParts,
  partitions: Partitions,
): Pick<
  GroupHostParts,
  'limits' | 'committed' | 'saved' | 'hasSpace' | 'sayToSpace' | 'meter' | 'budgets'
> => ({
  budgets: partitions.budgets,
  meter: groupMeter(metrics),
  limits: { ...limits, silentMs: Infinity, linksMax: Infinity },
  hasSpace: (space) => partitions.hasSpace(0, space),
  sayToSpace: (to, message) => partitions.sayToSpace(to, message),
  committed: (batches) => {
    partitions.chosen(batches);
    committedInZero?.(batches);
  },
  saved: (batches) => partitions.saved(batches),
});

function openLog({ data, metrics, fsync }: CompositionParts, monotonicMs: () => number) {
  return openSegmentDirectory({
    path: join(data, 'log'),
    monotonicMs,
    observeBarrier: (durationMs) => {
      metrics.barrier(durationMs);
      fsync.add(durationMs);
    },
  });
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
export function setAside(data: string, { what, why }: Refill): string {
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
