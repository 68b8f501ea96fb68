/** A server with the shop in this process, and its callers. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { createServer, type OxbowServer, type ServerOptions } from '@oxbow/server';
import { SignJWT } from 'jose';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { app } from './shop-app.js';

const SECRET = 'a-secret-that-signs-the-tokens-of-the-shop';

export const tokenOf = (user: string, spaces: object = { '*': 'rw' }, claims: object = {}): Promise<string> =>
  new SignJWT({ exp: Math.floor(Date.now() / 1_000) + 3_600, ...claims, spaces })
    .setProtectedHeader({ alg: 'HS256' }).setSubject(user).sign(Buffer.from(SECRET));

export interface Answer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

export async function post(url: string, token: string, body: unknown, key?: string): Promise<Answer> {
  const response = await fetch(url, {
    method: 'POST', body: JSON.stringify(body),
    headers: {
      authorization: `Bearer ${token}`, 'content-type': 'application/json',
      ...(key !== undefined && { 'idempotency-key': key }),
    },
  });
  return { status: response.status, body: await response.json() as Answer['body'] };
}

export class Shop {
  readonly data = mkdtempSync(join(tmpdir(), 'oxbow-calls-'));
  server: OxbowServer;
  /** The origin of the server. */
  http = '';
  #options: Partial<ServerOptions>;
  readonly #devices: Replica<typeof app>[] = [];
  #spaces = 0;

  constructor(options: Partial<ServerOptions> = {}) {
    this.#options = options;
    this.server = this.#newServer();
  }

  #newServer(): OxbowServer {
    return createServer({
      app, data: this.data, port: 0, auth: { secret: SECRET }, logger: silentLogger, calls: true, ...this.#options,
    });
  }

  async start(): Promise<this> {
    this.http = new URL((await this.server.listen()).url.replace('ws:', 'http:')).origin;
    return this;
  }

  async restart(options: Partial<ServerOptions> = {}): Promise<void> {
    await this.server.close();
    this.#options = { ...this.#options, ...options };
    this.server = this.#newServer();
    await this.start();
  }

  async close(): Promise<void> {
    await Promise.all(this.#devices.map((device) => device.close({ discard: true })));
    await this.server.close();
    rmSync(this.data, { recursive: true });
  }

  call(token: string, name: string, body: unknown, key?: string): Promise<Answer> {
    return post(`${this.http}/sync/call/${name}`, token, body, key);
  }

  /** Returns the name of a new space that has this many nails. */
  async withNails(stock: number): Promise<string> {
    const space = `shop/${++this.#spaces}`;
    const { status } = await this.call(await tokenOf('owner'), 'stock', { space, args: { id: 'nail', stock } });
    if (status !== 200) throw new Error(`The call has failed with ${status}.`);
    return space;
  }

  async device(token: string, transport = server(`${this.http.replace('http:', 'ws:')}/sync`, { token })) {
    const device = await openReplica({ app, storage: memory(), sync: [transport], onReport: () => undefined });
    this.#devices.push(device);
    return device;
  }

  /** Asks a device, so that the result does not depend on the routes under test. */
  async nailsIn(space: string): Promise<number | undefined> {
    const device = await this.device(await tokenOf('reader'));
    return (await device.open(space)).read((tx) => tx.item.get('nail')?.stock, { timeoutMs: 60_000 });
  }

  async metric(name: string): Promise<number> {
    const text = await (await fetch(`${this.http}/metrics`)).text();
    return Number(new RegExp(`^oxbow_${name} (.*)$`, 'm').exec(text)?.[1]);
  }
}
