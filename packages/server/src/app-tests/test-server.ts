/** The real server on a temporary folder and a free port, and devices that are signed in to it. */
import { randomUUID } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { removePath } from '@oxbow/sdk/internal/disk';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { memory, openReplica, OxbowError, server, type Replica } from '@oxbow/sdk/node';
import { mustKnowOptions } from '@oxbow/sdk/internal';
import { createLogger } from '../drivers/process/log.js';
import { createNode } from '../host/create-server.js';
import type { OxbowServer, ServerOptions } from '../host/server-options.js';
import { settle } from './settle.js';
import {
  authorized, BACKEND, closeAtOnce, tokenOf, type DeviceOptions, type Devices, type Users,
} from './users.js';

/** A test may move the date far ahead, which must not end its users' connections. */
const NEVER_MS = Date.UTC(9999, 0);

/** Options of `testServer`. By default, the server logs only errors. */
export interface TestServerOptions<A extends AppDefinition>
  extends Users, Pick<ServerOptions, 'limits' | 'logger'> {
  /** The app as the server loads it, with its `server` rules. */
  readonly app: A;
}

/** A running server for one test, as {@link testServer} returns it. */
export interface TestServer<A extends AppDefinition> extends Devices<A> {
  /** The server's URL, for code that opens its own replica or deletes spaces. */
  readonly url: string;
  /** The token of the user `backend`, to use with `url`. */
  readonly backendToken: string;
  /**
   * Waits until all devices that are online agree with the server: their updates are committed,
   * their files are uploaded, and their open spaces and live queries have all commits. Updates for
   * which the user has no right keep waiting. Rejects with `not-settled` after `timeoutMs` (default
   * 10,000).
   */
  settle(options?: { readonly timeoutMs?: number }): Promise<void>;
  /** Checks the user's rights again. Call it after the answer of `rights` has changed. */
  reauthorize(user: string): Promise<void>;
  /** Closes the devices and the server, and deletes the data. You can pass it as a callback. */
  readonly close: () => Promise<void>;
  /** Calls `close` at the end of a block that has declared this with `await using`. */
  [Symbol.asyncDispose](): Promise<void>;
}

/**
 * Starts a server for one test. It enforces rights, `access` and `server` rules just as in
 * production.
 *
 * Errors: `bad-argument`, and the errors of `createServer`.
 *
 * @example
 * ```ts
 * const server = await testServer({ app, rights: () => ({ 'team/*': 'ask' }) });
 * onTestFinished(server.close);
 *
 * const ann = await server.device('ann');
 * const bob = await server.device('bob');
 * ```
 */
export async function testServer<A extends AppDefinition>(
  options: TestServerOptions<A>,
): Promise<TestServer<A>> {
  if (typeof options?.rights !== 'function') {
    throw new OxbowError('bad-argument', "Say what each user's token allows: testServer({ app, rights: (user) => ({ team: 'rw' }) }).");
  }
  mustKnowOptions('testServer', options, {
    app: true, rights: true, claims: true, limits: true, logger: true,
  });
  const { app, limits = {}, logger = createLogger({ level: 'error' }) } = options;
  const backendToken = randomUUID();
  const { node, url, data } = await listen({
    app, limits, logger, adminToken: backendToken,
    auth: {
      authorize: (token) => {
        const user = authorized(options, token === backendToken ? BACKEND : token);
        return user && { ...user, expiresAtMs: NEVER_MS };
      },
    },
  });
  const replicas: Replica<A>[] = [];
  let closed: Promise<void> | undefined;

  async function open(user: string, token: string, given?: DeviceOptions<A>): Promise<Replica<A>> {
    mustKnowOptions('device', given, { app: true, storage: true, offline: true, onReport: true });
    if (closed) throw new OxbowError('server-stopping', 'This test server is closed. Start another one.');
    const replica = await openReplica({
      app, storage: memory(), dev: true, ...given, user, sync: [server(url, { token })],
    });
    replicas.push(replica);
    return replica;
  }

  async function close(): Promise<void> {
    try {
      await Promise.all(replicas.map(closeAtOnce));
    } finally {
      await node.close();
      removePath(data);
    }
  }

  return {
    url,
    backendToken,
    device: (user, given) => open(user, tokenOf(user), given),
    backend: () => open(BACKEND, BACKEND),
    async settle(waiting) {
      mustKnowOptions('settle', waiting, { timeoutMs: true });
      await settle(replicas, waiting?.timeoutMs ?? 10_000);
    },
    reauthorize: (user) => node.reauthorize(user),
    close: () => closed ??= close(),
    [Symbol.asyncDispose]: () => closed ??= close(),
  };
}

async function listen(options: ServerOptions) {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-test-'));
  try {
    const node: OxbowServer = createNode({
      ...options, data, port: 0, dev: true, followsDate: true,
    });
    return { node, data, ...await node.listen() };
  } catch (error) {
    removePath(data);
    throw error;
  }
}
