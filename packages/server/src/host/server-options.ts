/** What programs give to `createServer`, and what they get back. */
/// <reference lib="esnext.disposable" preserve="true" />
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { Duplex } from 'node:stream';
import type { AppDefinition, OxbowError } from '@oxbow/sdk/internal';
import type { NodeLimits } from '../clients/limits.js';
import type { S3Options } from '../drivers/files/s3-options.js';
import type { Logger } from '../drivers/process/log.js';
import type { AuthOptions } from '../drivers/tokens/auth.js';
import type { ClusterOptions } from '../engine/embedded/cluster-options.js';
import type { EngineOptions } from '../engine/postgres/operating/options.js';
import type { Secrets } from './secrets.js';

/** Where and how the server stores attached files. See docs/operate/files-server.md. */
export interface FilesOptions {
  /**
   * The secret, at least 32 characters long, from which all nodes derive their file tickets. It
   * defaults to the cluster's secret. If there is none, a single server generates its own, and so
   * does a database without S3.
   */
  readonly key?: string | undefined;
  /**
   * Stores files in S3. Pass `s3://bucket/prefix` or an object with more options, and use the same
   * value on all nodes. This needs the package `@aws-sdk/client-s3`.
   */
  readonly s3?: string | S3Options | undefined;
  /** Stores files in this folder. Use it for a single node that runs with `engine`. */
  readonly folder?: string | undefined;
}

/** The options of {@link createServer}. You need `app`, `auth`, and either `data` or `engine`. */
export interface ServerOptions {
  /** Your app, as `defineApp` returned it. Import it from the same module that the clients load. */
  readonly app: AppDefinition;
  /**
   * The folder for the server's data, which must be on a local disk and is created if necessary. It
   * belongs to one app, and only one process can use it at a time. Pass either this or `engine`.
   */
  readonly data?: string;
  /**
   * Stores the data in PostgreSQL, so that the server needs no disk. Pass a URL such as
   * `postgres://user@host/database`, or an object with more options. All servers with the same
   * `engine` share the work.
   */
  readonly engine?: string | EngineOptions;
  /**
   * Options for an app that declares `files`. By default, files are stored in `data` or in the
   * database.
   */
  readonly files?: FilesOptions;
  /**
   * The port to listen on, or 0 for any free port. Default: 8787. If you mount Oxbow in your own
   * server with `handleRequest`, this port still serves health checks, metrics and operators.
   */
  readonly port?: number;
  /**
   * The network interface to listen on. Default: 127.0.0.1, which only this machine can reach. Use
   * `0.0.0.0` or `::` for all interfaces.
   */
  readonly host?: string;
  /** How users prove who they are. */
  readonly auth: AuthOptions;
  /**
   * A secret of at least 32 characters for your own backends, accepted in addition to `auth`. A
   * client that presents it is the user `backend`, with the right `all` to every space. It also
   * authorizes `deleteSpace` and `forgetHistory` from `@oxbow/sdk/backend`. Default: none.
   */
  readonly backendToken?: string;
  /**
   * Offers every mutation and query that has a `description` over HTTP, with an OpenAPI document,
   * and as an MCP tool. `issuer` is the URL of your OAuth server, where MCP clients without a token
   * are sent, and `scope` is what they ask it for, separated by blanks. Default: false. See
   * docs/backend/calls.md.
   */
  readonly calls?: boolean | {
    readonly issuer?: string | undefined;
    readonly scope?: string | undefined;
  };
  /**
   * Receives the server's log. By default, events of level `info` and above are written to standard
   * output as JSON.
   */
  readonly logger?: Logger;
  /**
   * The origins of the web pages that may connect. By default any origin may, because every client
   * needs a token. With `devAuth`, anyone can make up a token, so the default then allows only
   * pages from this machine and pages served from the same IP address at which they reach the
   * server.
   */
  readonly origins?: readonly string[];
  /**
   * Turns on development mode (docs/reference/development.md). Default: true unless NODE_ENV is
   * `production`.
   */
  readonly dev?: boolean;
  /**
   * If true, deleting the server's data also empties the devices when they reconnect. If false,
   * they keep their rows and stall with `history-ahead` until an operator decides. Default: true
   * only with `devAuth` in development mode.
   */
  readonly resetsDevices?: boolean;
  /**
   * Migrates a space's rows even while other nodes still run an older app, which means that those
   * nodes cannot serve it. By default, such a space waits until all nodes have the new app.
   */
  readonly migrateAtOnce?: boolean;
  /**
   * Lets timestamps go back to the wall clock after a wrong system date has pushed them ahead. Pass
   * it for one start only. In a cluster, stop all nodes first and pass it to all of them. Default:
   * false.
   */
  readonly resetTime?: boolean;
  /**
   * The cluster that this server belongs to. By default, the server forms a cluster of one, which
   * others can join later.
   */
  readonly cluster?: ClusterOptions;
  /**
   * The token, at least 32 characters long, that operators need for requests to `/cluster`. By
   * default, it is derived from the cluster's secret, and without a secret those requests are
   * refused.
   */
  readonly adminToken?: string;
  /**
   * Makes `/metrics` always require the admin token, for a port that is public. By default, only
   * requests that a proxy has forwarded need it.
   */
  readonly privateMetrics?: boolean;
  /**
   * A file in which the server records connections, refusals, changed rights, commits and
   * operators' requests, as one JSON object per line. Default: none.
   */
  readonly auditLog?: string;
  /**
   * Set this to true if a proxy in front of the server adds the client's address to the
   * `X-Forwarded-For` header, so that the logs show that address. It is false by default, because
   * without a proxy any client could forge the header.
   */
  readonly behindProxy?: boolean;
  /**
   * Set this to true to refuse clients that fall back to HTTP because their network blocks
   * WebSockets. Those clients then can't sync.
   */
  readonly websocketOnly?: boolean;
  /**
   * Lets `handleRequest` serve the clients that fall back to HTTP because their network blocks
   * WebSockets. They never pass your `upgrade` listener, so any check that you make there must also
   * come before `handleRequest`. Default: false.
   */
  readonly mountFallback?: boolean;
  /**
   * Lets replicas sync with each other while the server is unreachable. By default, they sync only
   * through the server.
   */
  readonly peers?: {
    /** The file with the server's keys, which `oxbow peers-key` creates. */
    readonly file: string;
    /**
     * Returns the current right of a user whose updates another replica delivers. Without it, users
     * keep the right that they had when their replica last reached the server.
     */
    readonly rightOf?: (user: string, space: string) => 'none' | 'r' | 'w' | 'rw';
  };
  /**
   * Lets nodes hold devices' signed updates while a space cannot commit, and pass them on to other
   * users. Each device's file goes to `n` nodes (default 3), its updates count as `shared` once `w`
   * nodes have it on disk (default 1), and other devices ask `r` nodes (default 2). This needs
   * `peers` and `data`, and the same values on all nodes. By default, updates wait on their
   * devices.
   */
  readonly keep?: { readonly n?: number; readonly w?: number; readonly r?: number };
  /** Overrides some of the default limits. Limits that contradict each other are refused. */
  readonly limits?: Partial<NodeLimits>;
  /**
   * Called if the server has stopped because of a failing disk or a bug. You should exit the
   * process when this happens.
   */
  readonly onFailure?: (error: OxbowError) => void;
}

/** A sync server, as {@link createServer} returns it. */
export interface OxbowServer {
  /**
   * Opens the data, reads the log and starts listening. The promise resolves once clients are being
   * served or redirected to the cluster's leader. With `engine`, it waits for as long as the
   * database is unreachable, and rejects if the database refuses the server.
   *
   * Errors: `data-in-use`, `data-other-app`, `data-unavailable`, `store-newer`, `store-damaged`,
   * `log-damaged`, `port-in-use`, `listen-failed`, `config-invalid`, `release-unsafe`, and
   * `server-stopping` if you call `close` before the server is ready.
   */
  listen(): Promise<{ readonly url: string }>;
  /** The address on which the server listens. Undefined before `listen` and after `close`. */
  readonly address: { readonly host: string; readonly port: number } | undefined;
  /**
   * Use this together with `handleUpgrade` to mount Oxbow in your own HTTP server. If the request
   * is for a file, a call or a client without WebSockets (see `mountFallback`), it answers and
   * returns true. Otherwise, it leaves the request alone and returns false. Call it before anything
   * reads the request's body. The routes for operators are never served this way.
   */
  handleRequest(
    request: IncomingMessage | Http2ServerRequest, response: ServerResponse | Http2ServerResponse,
  ): boolean;
  /**
   * Call this from your HTTP server's `upgrade` event. It accepts WebSocket connections at `/sync`,
   * and returns false for any other path.
   */
  handleUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean;
  /**
   * Rechecks the rights of a user's open connections on all nodes. Call it after you change that
   * user's rights. `authorize` runs again, and clients are asked for a fresh token. The promise
   * resolves once every connection has its new rights or has been closed.
   *
   * Errors: `node-unreachable` (naming the nodes that didn't answer), `server-starting`,
   * `bad-argument`.
   */
  reauthorize(user: string): Promise<void>;
  /** Like `reauthorize`, but for all users. Use it after a secret has leaked, for example. */
  reauthorizeAll(): Promise<void>;
  /**
   * Replaces secrets without a restart, and leaves open connections as they are. You can call it
   * before `listen` too.
   *
   * Errors: `config-invalid`, in which case no secret is changed.
   */
  replaceSecrets(secrets: Secrets): void;
  /**
   * Reloads the cluster's certificates immediately. Even without this call, the server notices when
   * the files change.
   */
  reloadCertificates(): void;
  /**
   * Reopens the audit log. Call this after you rename the old file, so that the log continues in a
   * new one.
   */
  reopenAuditLog(): void;
  /**
   * Finishes the updates that it has accepted, tells clients to reconnect later, and closes all
   * files. It is safe to call this more than once.
   */
  close(): Promise<void>;
  /** Calls `close` at the end of a block that has declared this with `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}
