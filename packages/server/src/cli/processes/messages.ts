/**
 * The messages between the main process of `oxbow serve --processes` (team.ts) and the processes
 * that it starts (process.ts).
 */
import type { AddressInfo } from 'node:net';
import type { Command } from '../../cluster/command.js';
import type { EngineOptions } from '../../engine/postgres/operating/options.js';
import type { Secrets } from '../../host/secrets.js';
import type { ServerOptions } from '../../host/server-options.js';
import type { Spent } from '../../clients/user-quotas.js';
import type { LoggerOptions } from '../../drivers/process/log.js';

/** The options that all processes have in common. They are plain data. */
export interface CommonOptions
  extends Omit<ServerOptions, 'app' | 'cluster' | 'engine' | 'logger' | 'onFailure'> {
  readonly engine?: EngineOptions;
}

/** What a process needs to know at its start. */
export interface Task {
  /** The path of the app's module. */
  readonly app: string;
  readonly logLevel: LoggerOptions['level'];
  /** The name of its node. */
  readonly name: string;
  readonly options: CommonOptions & Pick<ServerOptions, 'cluster'>;
  readonly secrets: Secrets;
  /** The address at which the main process listens for clients. */
  readonly address: AddressInfo;
  /** How many processes there are. */
  readonly processes: number;
  /** Whether this is the process with the data directory that the operator has named. */
  readonly isFirst: boolean;
}

/** Metrics as text, with the type of this text. */
export interface MetricsText {
  readonly type: string;
  readonly text: string;
}

/** See sibling-relay.ts. */
export interface Relay {
  readonly place: string;
  readonly port: number;
}

export type ToProcess =
  /** Always the first message. */
  | { readonly kind: 'begin'; readonly task: Task }
  /** Comes with the socket of a client. */
  | { readonly kind: 'client' }
  /** Give these commands to the cluster in turn. Repeat each one until it is done. */
  | { readonly kind: 'arrange'; readonly orders: readonly Command[] }
  /** Tell the metrics of this process. */
  | { readonly kind: 'metrics' }
  /** The answer to `metrics-wanted`. */
  | { readonly kind: 'all-metrics'; readonly metrics: MetricsText }
  /** What users have written in another process. */
  | { readonly kind: 'spent'; readonly spent: readonly Spent[] }
  /** Where all processes take requests for their links over HTTP. */
  | { readonly kind: 'relays'; readonly relays: readonly Relay[] }
  | { readonly kind: 'secrets'; readonly secrets: Secrets }
  | { readonly kind: 'reopen-audit-log' }
  | { readonly kind: 'stop' };

export type FromProcess =
  /** Whether the process can serve clients. Sent when that changes. */
  | { readonly kind: 'ready'; readonly isReady: boolean }
  /** Sent once, before the process takes clients. */
  | { readonly kind: 'relay'; readonly relay: Relay }
  /** Sent once by the first process, when all spaces are in partitions. */
  | { readonly kind: 'divided' }
  /** What users have written in this process since the last message. */
  | { readonly kind: 'spent'; readonly spent: readonly Spent[] }
  /** A client that was handed over has arrived. Clients arrive in the order of their messages. */
  | { readonly kind: 'client-taken' }
  /** A client that was handed over has left. */
  | { readonly kind: 'client-left' }
  /** `metrics` is undefined if the process is still starting. */
  | { readonly kind: 'metrics'; readonly metrics: MetricsText | undefined }
  /**
   * Sent by the first process when a node does not belong to the cluster any more. `isEmpty`: this
   * has just happened, and the node had given all its partitions away.
   */
  | { readonly kind: 'left'; readonly name: string; readonly isEmpty: boolean }
  /** Somebody has asked this process for the metrics of all. */
  | { readonly kind: 'metrics-wanted' }
  /** The process is about to end for this reason. */
  | { readonly kind: 'failed'; readonly code: string; readonly message: string };
