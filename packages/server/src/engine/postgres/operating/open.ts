/** Gives the PostgreSQL engine its real parts: the database, the links and the clocks. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { allChannels, nodeChannels } from '../../../cluster/node-links.js';
import type { Advice } from '../../../cluster/outputs.js';
import type { ReleaseNote } from '../../../drivers/disk/release-note.js';
import { nodeLinkLimits } from '../../../drivers/node-links/limits.js';
import { listenNodeLinks, type ListeningNodeLinks } from '../../../drivers/node-links/node-links.js';
import { addressTowards, isLoopback, ownAddress } from '../../../drivers/node-links/own-address.js';
import { systemClock } from '../../../drivers/process/host-clock.js';
import type { EngineFigures } from '../../../drivers/process/metric-list.js';
import { slowFigure } from '../../../drivers/process/slow-figure.js';
import type { Engine, EngineHost } from '../../engine.js';
import type {
  ClientPort, EngineCheckup, EngineContext, EngineFiles, PreparedEngine,
} from '../../prepared-engine.js';
import { pauseMs } from '../calls.js';
import { gaugesOf, meterOf } from '../meter.js';
import { OperatedEngine } from './operations.js';
import { NODES_MAX, peerText, type ResolvedEngine } from './options.js';
import { checkUp } from '../sql/checkup.js';
import { ChunkTable, ensureChunkTable } from '../sql/chunk-table.js';
import { Connection } from '../sql/connection.js';
import { generationTable } from '../sql/generation-table.js';
import { failureOf } from '../sql/failures.js';
import { SqlDatabase } from '../sql/sql-database.js';
import { recoveryEndInMeta } from '../sql/recovery-end.js';
import { readReleaseNote, writeReleaseNote } from '../sql/release-table.js';
import { quoted } from '../sql/schema.js';
import type { RecoveryEndPlace } from '../../../drivers/disk/recovery-end.js';

/** How often a node that waits for its database says so. */
const WAITING_LOG_MS = 10_000;

const SIZES_MEASURED_MS = 30_000;

const monotonicMs = (): number => performance.now();

const LINK_LIMITS = {
  ...nodeLinkLimits, peersMax: NODES_MAX, unprovenMax: NODES_MAX * allChannels.length,
};

export class PreparedPostgres implements PreparedEngine {
  readonly node: string;
  obstacle: Advice | undefined;
  links: ListeningNodeLinks | undefined;
  files: EngineFiles | undefined;
  recoveryEnd: RecoveryEndPlace | undefined;
  #hasActivity = false;
  readonly #options: ResolvedEngine;
  readonly #context: EngineContext;
  #engine: OperatedEngine | undefined;
  #tables: (() => EngineFigures['tables']) | undefined;

  constructor(options: ResolvedEngine, context: EngineContext) {
    const { url } = options;
    const passwords = (): readonly string[] | undefined => context.secrets?.databasePassword?.();
    this.node = options.node;
    this.#options = {
      ...options,
      url: {
        ...url, password: () => passwords()?.[0] ?? url.password(),
        otherPassword: () => passwords()?.[1],
      },
    };
    this.#context = context;
  }

  /**
   * Waits while the database is away. Errors: `database-…`, `release-unsafe`, and those of
   * `listenNodeLinks`.
   */
  async connect(port: ClientPort): Promise<(host: EngineHost) => Engine> {
    const { node, url, trust, peer, together = [], synchronous = false } = this.#options;
    const { app, version, logger, limits, metrics } = this.#context;
    // It has no connection before its first statement, so a failure below leaves nothing open.
    const database = await this.#awaited((signal) => SqlDatabase.open(url, { signal }));
    this.#context.mustFollow(await this.#awaited((signal) =>
      Connection.using(url, (one) => readReleaseNote(one, quoted(url.schema)), { signal })));
    this.#hasActivity = database.probes.hasActivity;
    this.recoveryEnd = recoveryEndInMeta(database.files, url.schema);
    this.files = {
      store: (bytesMax) => new ChunkTable(database.files, url.schema, bytesMax),
      generation: generationTable(database.files, url.schema),
      prepare: () => this.#awaited((signal) =>
        Connection.using(url, (one) => ensureChunkTable(one, url.schema), { signal })),
    };
    const host = peer.host ?? ownAddress({ routed: await this.#routed(), listening: port.host });
    // A host that the operator names may belong to a router or a service, and not to this machine.
    const isOwn = peer.host === undefined || isLoopback(host);
    const { peerHost = isOwn ? host : undefined } = this.#options;
    const links = await listenNodeLinks({
      node, trust, logger, host: peerHost, port: peer.port, channels: nodeChannels,
      limits: LINK_LIMITS, secrets: this.#context.secrets?.cluster,
    });
    this.links = links;
    // `peerHost` may be a name that means another address on each machine, as on Fly.io.
    const bound = ['0.0.0.0', '::'].includes(links.address.host) ? host : links.address.host;
    const address = peerText({ host: peer.host ?? bound, port: links.address.port });
    logger.log('info', 'database-opened', { database: url.description, node, peerAddress: address });
    this.#tables = slowFigure({
      logger, monotonicMs, pauseMs: SIZES_MEASURED_MS, measure: () => database.sizes(),
    });
    return (engineHost) => (this.#engine = new OperatedEngine({
      database, url, links, logger, monotonicMs,
      clock: systemClock,
      meter: meterOf(metrics),
      randomText: () => randomBytes(16).toString('hex'),
      member: {
        node, version,
        address: trust.kind === 'keys' ? trust.keys.published(address) : address,
        clientUrl: this.#options.clientUrl ?? port.urlAt(host),
      },
      settings: { app, together, historyMs: limits.historyMs },
      endsPast: this.#context.endsPast,
      isSynchronous: synchronous, failover: this.#options.failover,
      kept: { entries: limits.keptEntriesMax, chars: limits.keptCharsMax },
    }, engineHost));
  }

  recordRelease(note: ReleaseNote): Promise<void> {
    const { url } = this.#options;
    return this.#awaited((signal) =>
      Connection.using(url, (one) => writeReleaseNote(one, quoted(url.schema), note), { signal }));
  }

  figures(): EngineFigures {
    return { database: this.#engine && gaugesOf(this.#engine), tables: this.#tables?.() };
  }

  /** Repeats the work while the database is away. */
  async #awaited<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
    const { logger, metrics, closing: signal } = this.#context;
    let loggedMs = -Infinity;
    for (let failures = 0; ; failures++) {
      try {
        const result = await work(signal);
        this.obstacle = undefined;
        return result;
      } catch (thrown) {
        signal.throwIfAborted();
        const { kind, error } = failureOf(thrown);
        if (kind === 'fatal') throw error;
        const { code, message } = error;
        metrics.add('database_failures_total', 1, { code });
        if (code !== this.obstacle?.code || performance.now() - loggedMs >= WAITING_LOG_MS) {
          logger.log('warn', 'database-awaited', { code, message });
          loggedMs = performance.now();
        }
        this.obstacle = { code, message };
      }
      await sleep(pauseMs(failures), undefined, { signal }).catch(() => signal.throwIfAborted());
    }
  }

  /** The address from which this machine reaches the database. */
  async #routed(): Promise<string | undefined> {
    const remote = this.#options.url.hosts.filter(({ host }) => !host.startsWith('/'));
    const routed = await Promise.all(remote.map(({ host, port }) => addressTowards(host, port)));
    return routed.find((address) => address !== undefined && !isLoopback(address));
  }

  async checkup(): Promise<EngineCheckup> {
    return { database: await checkUp(this.#options.url, this.#context.closing, this.#hasActivity) };
  }

  /** The engine has closed the database and the links. */
  close(): Promise<void> {
    return Promise.resolve();
  }
}
