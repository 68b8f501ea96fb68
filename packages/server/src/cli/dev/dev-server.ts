/**
 * The dev loop behind `oxbow dev` and the Vite plugin: a sync server that is replaced whenever the
 * source of its app changes.
 *
 * A server rejects an unknown mutation for good, and a page often has new code before the server
 * has. So clients do not connect to the server itself, but through a gate with one rule: no byte
 * reaches a server whose app differs from the files on disk. While a server starts, or the app has
 * a mistake, new connections wait at the gate. Refusing them would make clients back off.
 */
import { once } from 'node:events';
import { existsSync, writeFileSync } from 'node:fs';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { connect, Server } from 'node:net';
import { join } from 'node:path';
import { duplexPair, type Duplex } from 'node:stream';
import { setTimeout as sleep } from 'node:timers/promises';
import { invariant, OxbowError } from '@oxbow/sdk/internal';
import { listenError, pathOf } from '../../admin/http.js';
import { isCallPath } from '../../calls/call-routes.js';
import { endResponse } from '../../drivers/client-links/end-response.js';
import { urlOf } from '../../host/client-port.js';
import { createNode } from '../../host/create-server.js';
import { mustKnowServerOptions } from '../../host/option-names.js';
import { mountedRequest } from '../../host/mount.js';
import type { OxbowServer, ServerOptions } from '../../host/server-options.js';
import { surviveApp } from '../program/left-behind.js';
import { finishDeletion, identityOfState } from './deleted-data.js';
import { DevBackend } from './dev-backend.js';
import { loadSource, type Alias } from '../loading/load-source.js';
import { isBuildFailure, mistakeOf, REBUILD_MS, textOf, type Mistake } from '../loading/mistake.js';
import { releaseWarnings } from './release-warnings.js';
import { shadowOf } from './shadowed-port.js';
import { mustFitRows } from './stored-rows.js';
import { terminalLogger, type Terminal } from './terminal-log.js';
import { WatchedFiles } from '../loading/watched-files.js';

/** The options of `createServer` that make sense for one server on a developer's machine. */
export type DevServerOptions = Partial<Pick<
  ServerOptions,
  | 'auth' | 'origins' | 'logger' | 'peers' | 'limits' | 'adminToken' | 'backendToken' | 'auditLog'
  | 'calls'
>>;

export interface DevSetting {
  /** The absolute path of the app's module. */
  readonly app: string;
  /** The absolute path of the backend's module. */
  readonly backend?: string | undefined;
  /** The absolute path of the data folder. */
  readonly data: string;
  readonly options: DevServerOptions;
  /** The names or addresses under which clients reach the gate. */
  readonly hosts: readonly string[];
  readonly terminal: Terminal;
  readonly alias?: Alias;
  /** Called when the app has a new mistake, and with undefined when it is served again. */
  readonly onMistake?: (mistake: Mistake | undefined) => void;
}

const POLL_MS = 100;
/** An editor may empty a file before it writes it, and "save all" writes several files. */
const SETTLE_MS = 30;
/** If more connections wait, the oldest is cut. Its client tries again. */
const WAITING_MAX = 256;
const WAITING_BYTES_MAX = 64 * 1024;
/** How long a restart waits for the calls over HTTP that are under way. */
const CALLS_END_MS = 1_000;
const CALL_START = Buffer.from('POST /sync/');
/** A change of the app or of its data cures these errors. Others end the first start. */
const OF_THE_APP = ['app-invalid', 'app-older', 'bad-migration', 'rows-outdated', 'data-other-app'];

export class DevServer {
  readonly #setting: DevSetting;
  readonly #options: DevServerOptions & Required<Pick<ServerOptions, 'auth' | 'logger'>>;
  /** The sources of the newest attempt to start, and a file that shows that the data is there. */
  #files = new WatchedFiles();
  #server: OxbowServer | undefined;
  #url = '';
  readonly #backend: DevBackend | undefined;
  /** The identity of the state that the last server had open, until the next restart. */
  #servedState: string | undefined;
  #mistake: Mistake | undefined;
  /** The warnings about the app that is served, which the next save doesn't repeat. */
  #warnings: readonly string[] = [];
  #rebuildAtMs = Infinity;
  /** Each connection that waits, with what it has sent. */
  readonly #waiting = new Map<Duplex, Buffer>();
  /** The requests of those that came through Vite's HTTP server. */
  readonly #upgrades = new WeakMap<Duplex, IncomingMessage>();
  /** Each connection that was let through, with its connection to the server. */
  readonly #passed = new Map<Duplex, Duplex>();
  /**
   * The connections whose last request was a call. They outlive a restart, because the caller may
   * be sending its next call at that moment, and `fetch` doesn't repeat a POST request.
   */
  readonly #callers = new WeakMap<Duplex, 'asked' | 'answered'>();
  /** The calls that came through Vite's HTTP server: those that wait, and those under way. */
  readonly #waitingCalls = new Set<ServerResponse>();
  readonly #passedCalls = new Set<ServerResponse>();
  #port: Server | undefined;
  #isClosed = false;
  #loop: Promise<void> = Promise.resolve();
  #stopSurviving: (() => void) | undefined;

  /** Errors: `config-invalid`. */
  constructor(setting: DevSetting) {
    const { options, terminal, backend, alias } = setting;
    this.#setting = setting;
    this.#backend = backend === undefined
      ? undefined : new DevBackend(backend, terminal, alias, options.backendToken);
    this.#options = {
      ...options, auth: authOf(setting), logger: options.logger ?? terminalLogger(terminal),
    };
  }

  /** Undefined while it starts again, and while the app has a mistake. */
  get server(): OxbowServer | undefined {
    return this.#server;
  }

  get mistake(): Mistake | undefined {
    return this.#mistake;
  }

  /**
   * Resolves when the app is served, or its mistake was reported. Errors: `app-not-found`, and
   * those of `listen`, such as `data-in-use`.
   */
  async start(): Promise<void> {
    this.#stopSurviving = surviveApp(this.#setting.app, this.#options.logger);
    try {
      await this.#serve();
    } catch (error) {
      if (!(error instanceof OxbowError && OF_THE_APP.includes(error.code))) {
        await this.close();
        throw error;
      }
      this.#failed(error);
    }
    this.#loop = this.#watch();
  }

  /** Gives the gate a port of its own, and returns the URL for clients. */
  async listen(place: { host: string; port: number }): Promise<string> {
    const port = this.#port = new Server({ noDelay: true }, (client) => this.accept(client));
    await once(port.listen(place), 'listening').catch((error: Error) => {
      throw listenError(error, place);
    });
    const address = port.address();
    invariant(typeof address === 'object' && address !== null, 'a TCP port has an address');
    const shadow = await shadowOf(address);
    if (shadow !== undefined) this.#setting.terminal.warn(shadow);
    return urlOf({ address });
  }

  /** Takes the connection of a client. `sent`: the bytes that were already read from it. */
  accept(client: Duplex, sent: Buffer = Buffer.alloc(0)): void {
    client.on('error', () => client.destroy());
    client.on('end', () => client.destroy());
    client.on('close', () => {
      this.#passed.get(client)?.destroy();
      this.#passed.delete(client);
      this.#waiting.delete(client);
    });
    client.on('data', (bytes: Buffer) => this.#received(client, bytes));
    this.#waiting.set(client, sent);
    const [oldest] = this.#waiting.keys();
    if (this.#waiting.size > WAITING_MAX) oldest?.destroy();
    this.#letThrough();
  }

  /** The same for a WebSocket whose request another HTTP server has read. */
  upgrade(request: IncomingMessage, client: Duplex, head: Buffer): void {
    this.#upgrades.set(client, request);
    this.accept(client, head);
  }

  /** Takes a request that another HTTP server has read. Returns false if it is not for Oxbow. */
  request(request: IncomingMessage, response: ServerResponse): boolean {
    if (!this.#options.calls || !isCallPath(pathOf(request))) {
      return this.#server?.handleRequest(request, response) ??
        mountedRequest(undefined, undefined, request, response);
    }
    response.on('close', () => {
      this.#waitingCalls.delete(response);
      this.#passedCalls.delete(response);
    });
    const [oldest] = this.#waitingCalls.add(response);
    if (this.#waitingCalls.size > WAITING_MAX) oldest?.destroy();
    this.#letThrough();
    return true;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    this.#port?.close();
    await this.#loop;
    await this.#stop();
    const clients = [...this.#passed.keys(), ...this.#waiting.keys(), ...this.#waitingCalls];
    for (const client of clients) client.destroy();
    this.#stopSurviving?.();
  }

  async #watch(): Promise<void> {
    while (!this.#isClosed) {
      if (this.#files.hasChanged || performance.now() >= this.#rebuildAtMs) {
        await this.#restart().catch((error: unknown) => this.#failed(error));
      } else if (this.#server !== undefined && this.#backend?.isDue === true) {
        await Promise.all([this.#backend.stop(), sleep(SETTLE_MS)]);
        await this.#backend.start(this.#url, this.#files);
      }
      this.#refuseCalls();
      await sleep(POLL_MS);
    }
  }

  async #restart(): Promise<void> {
    await Promise.all([this.#stop(), sleep(SETTLE_MS)]);
    const { data } = this.#setting;
    const served = this.#servedState;
    this.#servedState = undefined;
    if (served !== undefined && await finishDeletion(data, served)) hideFromGit(data);
    await this.#serve();
  }

  async #stop(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    for (const client of this.#passed.keys()) if (!this.#callers.has(client)) client.destroy();
    const hasCalls = (): boolean => this.#passedCalls.size > 0 ||
      [...this.#passed.keys()].some((client) => this.#callers.get(client) === 'asked');
    for (let ms = 0; hasCalls() && ms < CALLS_END_MS; ms += SETTLE_MS) await sleep(SETTLE_MS);
    // The backend needs the server to give its locks back.
    await this.#backend?.stop();
    await server?.close();
  }

  async #serve(): Promise<void> {
    const { app: file, data, alias, terminal, onMistake } = this.#setting;
    const files = new WatchedFiles();
    this.#files = files;
    this.#rebuildAtMs = Infinity;
    const app = await loadSource(file, files, alias);
    // Deleting the data folder is a change, too.
    const owner = join(data, 'app.json');
    files.add(owner);
    await mustFitRows(app, data);
    const isNew = !existsSync(data);
    const options: ServerOptions = {
      ...this.#options, app, data, host: '127.0.0.1', port: 0, mountFallback: true,
      resetsDevices: process.env['NODE_ENV'] !== 'production',
      ...(this.#backend && { backendToken: this.#backend.token }),
      onFailure: (error) => {
        if (this.#server !== server) return;
        this.#server = undefined;
        this.#failed(error);
      },
    };
    mustKnowServerOptions(options);
    const server = createNode({ ...options, runsAnyRelease: true });
    this.#url = (await server.listen()).url;
    this.#server = server;
    this.#servedState = identityOfState(data);
    files.add(owner);
    if (isNew) hideFromGit(data);

    terminal.info(`serves '${app.name}' version ${app.version}`);
    const warnings = releaseWarnings(app, data);
    for (const warning of warnings) if (!this.#warnings.includes(warning)) terminal.warn(warning);
    this.#warnings = warnings;
    this.#letThrough();
    if (this.#mistake === undefined) return;
    this.#mistake = undefined;
    onMistake?.(undefined);
  }

  #failed(error: unknown): void {
    if (error instanceof Error && isBuildFailure(error.cause)) {
      this.#rebuildAtMs = performance.now() + REBUILD_MS;
    }
    const mistake = mistakeOf(error);
    if (this.#mistake !== undefined && textOf(this.#mistake) === textOf(mistake)) return;
    this.#mistake = mistake;
    this.#setting.terminal.error(`${textOf(mistake)}\nClients wait until this is corrected.`);
    this.#setting.onMistake?.(mistake);
  }

  #letThrough(): void {
    const running = this.#server;
    const address = running?.address;
    if (running === undefined || address === undefined || this.#files.hasChanged) return;
    for (const [client, sent] of this.#waiting) {
      const request = this.#upgrades.get(client);
      const server = request ? upgraded(running, request) : connect({ ...address, noDelay: true });
      server.on('close', () => {
        if (this.#passed.get(client) !== server) return;
        if (this.#callers.get(client) === 'answered' && this.#isOutdated) this.#holdAgain(client);
        else client.end();
      });
      server.on('data', () => this.#callers.has(client) && this.#callers.set(client, 'answered'));
      server.on('error', () => client.destroy());
      server.on('drain', () => client.resume());
      server.write(sent);
      server.pipe(client, { end: request !== undefined });
      this.#passed.set(client, server);
    }
    this.#waiting.clear();
    for (const response of this.#waitingCalls) {
      this.#passedCalls.add(response);
      running.handleRequest(response.req, response);
    }
    this.#waitingCalls.clear();
  }

  /** A page whose rendering waits for a call could not show the mistake in its overlay. */
  #refuseCalls(): void {
    if (this.#mistake === undefined || this.#files.hasChanged) return;
    const body = JSON.stringify({ code: 'app-invalid', message: this.#mistake.message });
    for (const response of this.#waitingCalls) {
      response.writeHead(503, { 'Content-Type': 'application/json', 'Content-Length': Buffer.byteLength(body) });
      endResponse(response, body);
    }
    this.#waitingCalls.clear();
  }

  /** Whether the connections that have passed lead to a server that is being replaced. */
  get #isOutdated(): boolean {
    return this.#server === undefined || this.#files.hasChanged;
  }

  #holdAgain(client: Duplex): void {
    const server = this.#passed.get(client);
    if (server === undefined) return;
    this.#passed.delete(client);
    this.#waiting.set(client, Buffer.alloc(0));
    server.unpipe(client).destroy();
  }

  #received(client: Duplex, bytes: Buffer): void {
    if (CALL_START.equals(bytes.subarray(0, CALL_START.length))) {
      this.#callers.set(client, 'asked');
      if (this.#isOutdated) this.#holdAgain(client);
    } else if (this.#callers.get(client) === 'answered') {
      this.#callers.delete(client);
    }
    const sent = this.#waiting.get(client);
    if (sent !== undefined && sent.length + bytes.length <= WAITING_BYTES_MAX) {
      this.#waiting.set(client, Buffer.concat([sent, bytes]));
      return;
    }
    // An old connection can bring updates of new code: tabs share one connection.
    const mayPass = this.#callers.has(client) || !this.#files.hasChanged;
    const server = mayPass ? this.#passed.get(client) : undefined;
    if (server === undefined) client.destroy();
    else if (!server.write(bytes)) client.pause();
  }
}

function hideFromGit(data: string): void {
  const path = join(data, '.gitignore');
  if (existsSync(data) && !existsSync(path)) writeFileSync(path, '*\n');
}

/** The gate must see each byte before the server does, so the server does not get the socket. */
function upgraded(server: OxbowServer, request: IncomingMessage): Duplex {
  const [near, far] = duplexPair();
  near.on('close', () => far.destroy());
  far.on('close', () => near.destroy());
  server.handleUpgrade(request, far, Buffer.alloc(0));
  return near;
}

const LOOPBACK = /^(localhost|127(\.\d+){3}|::1|\[::1\])$|\.localhost$/u;

/** Development tokens are the default only where no other machine can use them. */
function authOf({ options: { auth }, hosts, terminal }: DevSetting): ServerOptions['auth'] {
  const exposed = hosts.find((host) => !LOOPBACK.test(host));
  if (exposed === undefined) return auth ?? { devAuth: true };
  const danger = `other machines can reach this server (${exposed}), and the token dev:NAME gives anybody every right`;
  if (auth === undefined) {
    throw new OxbowError(
      'config-invalid',
      `Cannot take development tokens: ${danger}. Use real tokens. In a network that you trust, ` +
        'give `auth: { devAuth: true }` to the plugin, or --dev-auth to `oxbow dev`.',
    );
  }
  if ('devAuth' in auth && auth.devAuth) terminal.warn(`CAREFUL: ${danger}.`);
  return auth;
}
