/** What programs give to `createServer`, and what they get back. */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Http2ServerRequest, Http2ServerResponse } from 'node:http2';
import type { Duplex } from 'node:stream';
import type { AppDefinition } from '@oxbow/sdk/model';
import type { OxbowError } from '@oxbow/sdk/protocol';
import type { NodeLimits } from '../clients/limits.js';
import type { S3Options } from '../drivers/files/s3-options.js';
import type { Logger } from '../drivers/process/log.js';
import type { AuthOptions } from '../drivers/tokens/auth.js';
import type { ClusterOptions } from '../engine/embedded/cluster-options.js';
import type { EngineOptions } from '../engine/postgres/operating/options.js';
import type { Secrets } from './secrets.js';

export interface FilesOptions {
  /**
   * The secret from which all nodes make the tickets for files, at least 32 characters. Default:
   * the cluster's secret. Without one, a single server or a database without S3 makes its own.
   */
  readonly key?: string | undefined;
  /**
   * Keeps the bytes in S3: `s3://bucket/prefix`, or an object with more options. Give all nodes the
   * same. It needs the package `@aws-sdk/client-s3`.
   */
  readonly s3?: string | S3Options | undefined;
  /** Keeps the bytes in this folder, for a single node with `engine`. */
  readonly folder?: string | undefined;
}

export interface ServerOptions {
  /** The app, as returned by `defineApp`. Import it from the same module that the clients load. */
  readonly app: AppDefinition;
  /**
   * The folder for the server's data, on a local disk. It is created if it is missing. Only one
   * process can use it at a time, and it belongs to one app. Give either this or `engine`.
   */
  readonly data?: string;
  /**
   * Keeps the data in PostgreSQL: its URL, as `postgres://user@host/database`, or an object with
   * more options. The server then needs no disk. All servers with the same `engine` share the work.
   */
  readonly engine?: string | EngineOptions;
  /** For an app with `files`. By default, their bytes are kept in `data` or in the database. */
  readonly files?: FilesOptions;
  /**
   * The port on which the server listens. Default: 8787. 0 means any free port. A server that is
   * mounted in yours (`handleRequest`) has it for health checks, metrics and operators.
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
   * A secret of at least 32 characters for your own backends, beside `auth`. A client with this
   * token is the user `backend`, with the right `all` to every space. The token also allows
   * `deleteSpace` and `forgetHistory` of `@oxbow/sdk/backend`. Default: none.
   */
  readonly backendToken?: string;
  /**
   * Offers the mutations and queries that have a `description` over HTTP, with an OpenAPI document
   * and as MCP tools (docs/calls.md). `issuer` is the URL of your OAuth server, to which MCP
   * clients without a token are sent. Default: false.
   */
  readonly calls?: boolean | { readonly issuer?: string | undefined };
  /**
   * Receives the lines of the log. By default, they are written to standard output as JSON, from
   * level `info` on.
   */
  readonly logger?: Logger;
  /**
   * The origins of web pages that may connect. Default: any, because every client needs a token.
   * With `devAuth`, anybody can make a token. Then the default is only pages from this machine, and
   * pages from the same IP address under which they reach the server.
   */
  readonly origins?: readonly string[];
  /**
   * Turns on slow checks: rows are frozen, and mutations that throw or are not deterministic are
   * logged. Default: true unless NODE_ENV is `production`.
   */
  readonly dev?: boolean;
  /**
   * Migrates the rows of a space although other nodes run an older app, and cannot serve it then.
   * Default: such a space waits until all nodes have the new app.
   */
  readonly migrateAtOnce?: boolean;
  /**
   * Lets the timestamps go back to the wall clock, if a wrong date has set them ahead. Give it for
   * one start. In a cluster, stop all nodes first, and give it to all. Default: false.
   */
  readonly resetTime?: boolean;
  /**
   * The cluster to which this server belongs. Default: a cluster with only this server, to which
   * others can be added later.
   */
  readonly cluster?: ClusterOptions;
  /**
   * The token that operators need for requests to `/cluster`, at least 32 characters. Default:
   * calculated from the cluster's secret. Without a secret, all these requests are refused.
   */
  readonly adminToken?: string;
  /**
   * A file in which the server records connections, refusals, changed rights, commits and
   * operators' requests, as one JSON object per line. Default: none.
   */
  readonly auditLog?: string;
  /**
   * Set this to true if a proxy in front of the server adds the client's address to the header
   * `X-Forwarded-For`. The logs then contain that address. Default: false, because without a proxy
   * any client could write a false address there.
   */
  readonly behindProxy?: boolean;
  /**
   * Lets replicas sync with each other while the server is away. `file`: the server's keys, made by
   * `oxbow peers-key`. `rightOf`: returns the present right of a user whose updates another replica
   * brings. Without this function, the user keeps the right that he had when his replica last met
   * the server. Default: replicas sync only through the server.
   */
  readonly peers?: {
    readonly file: string;
    readonly rightOf?: (user: string, space: string) => 'none' | 'r' | 'w' | 'rw';
  };
  /**
   * Lets nodes keep the signed updates of devices while a space cannot commit, and show them to
   * colleagues. Each device's file goes to `n` nodes (default 3), its updates are `shared` when `w`
   * have it on disk (default 1), and colleagues ask `r` nodes (default 2). It needs `peers` and
   * `data`. Give all nodes the same. Default: updates wait on their devices.
   */
  readonly keep?: { readonly n?: number; readonly w?: number; readonly r?: number };
  /**
   * Replaces some of the default limits (clients/limits.ts). Limits that contradict each other are
   * refused.
   */
  readonly limits?: Partial<NodeLimits>;
  /**
   * Called when the server has stopped because of a failing disk or a bug. End the process then.
   */
  readonly onFailure?: (error: OxbowError) => void;
}

export interface OxbowServer {
  /**
   * Opens the data, reads the log and starts to listen. Resolves when clients are served, or are
   * sent to the leader of the cluster. Errors: `data-in-use`, `data-other-app`, `data-unavailable`,
   * `store-newer`, `store-damaged`, `log-damaged`, `port-in-use`, `listen-failed`,
   * `config-invalid`; `server-stopping` if `close` was called before it was ready. With `engine`,
   * this waits while the database is away, and rejects if the database refuses the server.
   */
  listen(): Promise<{ readonly url: string }>;
  /** The address on which the server listens. Undefined before `listen` and after `close`. */
  readonly address: { readonly host: string; readonly port: number } | undefined;
  /**
   * Mounts the server in your own HTTP server, together with `handleUpgrade`. Answers a request
   * for a file or a call and returns true, or returns false and leaves the request alone. Call it
   * before anything reads the body. The routes for operators are never served this way.
   */
  handleRequest(
    request: IncomingMessage | Http2ServerRequest, response: ServerResponse | Http2ServerResponse,
  ): boolean;
  /** Call it for the event `upgrade`. Takes a WebSocket at `/sync`, and otherwise returns false. */
  handleUpgrade(request: IncomingMessage, socket: Duplex, head: Buffer): boolean;
  /**
   * Checks the rights of the user's open connections again, on all nodes. Call it after you have
   * changed them. `authorize` is called again, and clients are asked for a fresh token. Resolves
   * when each connection has its new rights or is closed. Errors: `node-unreachable` names the
   * nodes that have not answered; `server-starting`, `bad-argument`.
   */
  reauthorize(user: string): Promise<void>;
  /** The same for all users, as after a secret has leaked. */
  reauthorizeAll(): Promise<void>;
  /**
   * Replaces secrets without a restart, also before `listen`. Connections that are open stay.
   * Errors: `config-invalid`, and then all secrets stay as they were.
   */
  replaceSecrets(secrets: Secrets): void;
  /**
   * Reads the certificates of the cluster again at once. The server also notices by itself when the
   * files have changed.
   */
  reloadCertificates(): void;
  /**
   * Opens the file of the audit log again. Call this after the old file was renamed; the log then
   * continues in a new one.
   */
  reopenAuditLog(): void;
  /**
   * Completes accepted updates, tells clients to connect again later, and closes all files. You may
   * call this more than once.
   */
  close(): Promise<void>;
}
