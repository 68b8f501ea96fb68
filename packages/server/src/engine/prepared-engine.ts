/**
 * What a server needs of an engine besides the `Engine` itself: the real parts that must be opened
 * before it and closed after it. Each engine implements this in its `open.ts`, so
 * `host/create-server.ts` wires both in one way.
 */
import type { NodeLimits } from '../clients/limits.js';
import type { Advice } from '../cluster/outputs.js';
import type { ReleaseNote } from '../drivers/disk/release-note.js';
import type { DataPlace } from '../drivers/files/generation-places.js';
import type { ListeningNodeLinks } from '../drivers/node-links/node-links.js';
import type { DiskLevel } from '../drivers/process/disk-room.js';
import type { DiskUse } from '../drivers/process/disk-use.js';
import type { Logger } from '../drivers/process/log.js';
import type { EngineFigures } from '../drivers/process/metric-list.js';
import type { Metrics } from '../drivers/process/metrics.js';
import type { ChunkStore } from '../files/chunk-store.js';
import type { Engine, EngineHost, StateSizes } from './engine.js';
import type { RecoveryEndPlace } from '../drivers/disk/recovery-end.js';

/** The first one is used, and all are accepted. */
type Values = readonly string[] | undefined;

/** What a server tells every engine. */
export interface EngineContext {
  /** The name of the app. */
  readonly app: string;
  readonly version: string;
  /**
   * Call this with what `recordRelease` has stored, before anything changes the data. Errors:
   * `release-unsafe`.
   */
  readonly mustFollow: (note: ReleaseNote | undefined) => void;
  readonly limits: NodeLimits;
  /** True if `limits.historyMs` is 0 by the operator's word, and not by default. */
  readonly endsPast?: boolean;
  readonly logger: Logger;
  readonly metrics: Metrics;
  /** The present values, if the operator has replaced those of the options. */
  readonly secrets?: Partial<Record<'cluster' | 'databasePassword', () => Values>> | undefined;
  /** Aborted when the server closes. */
  readonly closing: AbortSignal;
}

/** Where the server listens for clients. */
export interface ClientPort {
  /** The network interface, such as `127.0.0.1` or `::`. */
  readonly host: string;
  /** The URL for clients. It has the host `known` if the server listens on all interfaces. */
  urlAt(known: string | undefined): string;
}

/** Measurements of the place where the data lives. Each engine has only some of them. */
export interface EngineCheckup {
  /**
   * How long it takes to write 4 KiB to the disk of the data directory and sync it, in
   * milliseconds. If that failed, the reason.
   */
  readonly syncs?: { readonly p50: number; readonly p99: number } | { readonly error: string };
  /** How much space is free on the disk. Undefined if this could not be read. */
  readonly room?: { readonly use: DiskUse; readonly level: DiskLevel } | undefined;
  /** Folders with damaged data that the server has set aside. Their names end with the reason. */
  readonly setAside?: readonly string[];
  readonly database?: DatabaseCheckup;
}

/** What a database says of itself, or why it does not. */
export type DatabaseCheckup = { readonly error: string } | {
  /** `synchronous_standby_names`. */
  readonly standbyNames: string;
  readonly synchronousCommit: string;
  readonly hasFsync: boolean;
  readonly hasChecksums: boolean;
  readonly connections: number;
  readonly connectionsMax: number;
  /** How far its clock is certainly ahead of the node's. Negative: it is behind. */
  readonly clockAheadMs: number;
  /** Undefined: the database does not tell. */
  readonly activity?: DatabaseActivity | undefined;
};

export interface DatabaseActivity {
  /** The sessions of other programs for whose locks the nodes wait. */
  readonly blockers: readonly DatabaseSession[];
  /** The session whose transaction keeps `vacuum` back the most. */
  readonly oldest: DatabaseSession | undefined;
  readonly standbys: number;
  /** True if a commit of a node has waited for a standby for over a second. */
  readonly awaitsStandby: boolean;
}

export interface DatabaseSession {
  readonly pid: number;
  readonly user: string | null;
  readonly application: string | null;
  /** How long its transaction has run. Null: the user lacks `pg_read_all_stats`. */
  readonly seconds: number | null;
  /** How many transactions have begun since its own. */
  readonly age: number;
}

export interface EngineFiles {
  store(bytesMax: number): ChunkStore;
  /** For files that lie outside of the database. */
  readonly generation: DataPlace;
  /** Makes room for files, and returns a secret for their tickets that all nodes get. */
  prepare(): Promise<string>;
}

export interface PreparedEngine {
  /** The name of the node. */
  readonly node: string;
  /**
   * Takes the steps that may fail or take long, and returns what makes the engine. Call that
   * function once. Call `connect` again for a new engine after `Repair`.
   */
  connect(port: ClientPort): Promise<(host: EngineHost) => Engine>;
  /** Stores the description that the next release must follow. Call it after `connect`. */
  recordRelease(note: ReleaseNote): Promise<void>;
  /** Why `connect` is waiting. */
  readonly obstacle: Advice | undefined;
  /** Undefined: the server runs alone, or is not connected yet. */
  readonly links: ListeningNodeLinks | undefined;
  /** Undefined: the engine keeps no files. Call it after `connect`. */
  readonly files?: EngineFiles | undefined;
  /** Set after `connect` if the engine has no data directory. */
  readonly recoveryEnd?: RecoveryEndPlace | undefined;
  /**
   * Rewrites the state without its unused pages. An engine without files of its own lacks this.
   * Errors: `disk-full`, and those of the store.
   */
  readonly compact?: () => Promise<StateSizes>;
  /** For the metrics. */
  figures(): EngineFigures;
  /** Measures what `oxbow cluster doctor` judges. */
  checkup(): Promise<EngineCheckup>;
  /** Call this last, after the engine has stopped. */
  close(): Promise<void>;
}
