/** A server in this process for the tests of one file. The token of a replica lists its rights. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server, type OxbowError, type Replica } from '@oxbow/sdk/node';
import { createServer, silentLogger, type ServerOptions } from '@oxbow/server';
import { afterAll, afterEach, beforeAll } from 'vitest';
import { app } from './rooms-app.js';

type Rights = Readonly<Record<string, 'r' | 'w' | 'rw' | 'ask' | 'all'>>;

export function roomsServer(limits: ServerOptions['limits'] = {}) {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-backends-'));
  // reason: `signIn` makes these tokens.
  const authorize = (token = '') => JSON.parse(token) as { user: string; spaces: Rights };
  const node = createServer({
    app, data, host: '127.0.0.1', port: 0, logger: silentLogger, auth: { authorize }, limits,
  });
  const replicas: Replica<typeof app>[] = [];
  const reports: OxbowError[] = [];
  let url = '';
  beforeAll(async () => void ({ url } = await node.listen()));
  afterEach(async () => {
    await Promise.all(replicas.splice(0).map((replica) => replica.close({ discard: true })));
    reports.length = 0;
  });
  afterAll(async () => {
    await node.close();
    rmSync(data, { recursive: true });
  });
  async function signIn(user: string, spaces: Rights = { '*': 'all' }): Promise<Replica<typeof app>> {
    const replica = await openReplica({
      app, user, storage: memory(), sync: [server(url, { token: JSON.stringify({ user, spaces }) })],
      onReport: (error) => reports.push(error),
    });
    replicas.push(replica);
    return replica;
  }
  return { signIn, reports };
}

/** A promise that the test resolves. */
export function gate<T = void>(): { readonly opened: Promise<T>; readonly open: (value: T) => void } {
  let open: (value: T) => void = () => undefined;
  const opened = new Promise<T>((resolve) => { open = resolve; });
  return { opened, open };
}

export const never = (): Promise<never> => new Promise(() => undefined);
export const SOON = { interval: 10 };
