/** The calendar's production server with a real provider, and people who use it without a page. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Receipt } from '@oxbow/sdk';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, onTestFinished } from 'vitest';
import { userIn } from '../../../packages/examples/calendar/src/addresses.js';
import { calendar } from '../../../packages/examples/calendar/src/app.js';
import { TEAM } from '../../../packages/examples/calendar/src/rights.js';
import { settingsOf, startCalendar, type Running } from '../../../packages/examples/calendar/src/server/start.js';
import { sessionOn } from '../../../packages/examples/calendar/src/session/open.js';
import type { Session } from '../../../packages/examples/calendar/src/session/session.js';
import { clock } from '../../../packages/examples/calendar/src/testing/team.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { startProvider } from './provider.js';

/** The code of the server's rejection, or else the kind of the outcome. */
export async function verdictOn(receipt: Receipt): Promise<string> {
  const outcome = await receipt.until('decided');
  return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
}

/** The cookies of one browser, and the requests that it makes. */
export class Visitor {
  readonly cookies = new Map<string, string>();

  constructor(readonly origin: string) {}

  get user(): string | undefined {
    return userIn(this.cookies.get('calendar-user'));
  }

  async fetch(address: string | URL, init: RequestInit = {}): Promise<Response> {
    const cookie = [...this.cookies].map((pair) => pair.join('=')).join('; ');
    const response = await fetch(new URL(address, this.origin), { ...init, redirect: 'manual', headers: { cookie } });
    for (const line of response.headers.getSetCookie()) {
      const [, name = '', value = ''] = /^([^=]*)=([^;]*)/.exec(line) ?? [];
      if (line.includes('; Max-Age=0;')) this.cookies.delete(name);
      else this.cookies.set(name, value);
    }
    return response;
  }

  /** Follows the redirects and fills in the provider's form, until it is sent to `lastPath`. */
  async signIn(login: string, { from = '/auth/sign-in', lastPath = '/' } = {}): Promise<URL> {
    let url = new URL(from, this.origin);
    while (url.origin !== this.origin || url.pathname !== lastPath) {
      const form = url.pathname.startsWith('/interaction/') ? { method: 'POST', body: new URLSearchParams({ login }) } : {};
      const response = await this.fetch(url, form);
      url = new URL(response.headers.get('location') ?? expect.fail(await response.text()), url);
    }
    return url;
  }

  askForToken(): Promise<Response> {
    return this.fetch('/auth/token', { method: 'POST' });
  }

  readonly token = async (): Promise<string> => {
    const response = await this.askForToken();
    if (!response.ok) throw Object.assign(new Error('No token.'), { status: response.status });
    return response.text();
  };
}

/** Starts an office for one test. Ann is its first administrator. */
export async function startOffice({ issuer }: { readonly issuer?: string } = {}) {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-office-'));
  // The server would start the `oxbow` command for this, which is slow. The browser test covers it.
  addPeersKey(join(data, 'peers.json'));
  const web = createServer().listen(0, '127.0.0.1');
  await once(web, 'listening');
  const origin = `http://127.0.0.1:${(web.address() as AddressInfo).port}`;
  const provider = await startProvider(origin, issuer);
  const warnings: string[] = [];
  const logger = { log: (level: string, _: string, fields: Record<string, unknown>) => void (level === 'warn' && warnings.push(String(fields['message']))) };
  const start = (changed = {}): Promise<Running> => startCalendar(
    settingsOf({ ...provider.env, ORIGIN: origin, DATA: data, ALLOWED: '@example.com', ADMINS: 'ann@example.com', ...changed }),
    { logger, onFailure: (error) => expect.fail(error.message) });
  let running = await start();
  web.on('request', (request, response) => running.handleRequest(request, response) || response.writeHead(404).end());
  web.on('upgrade', (request, socket, head) => running.handleUpgrade(request, socket, head) || socket.destroy());
  onTestFinished(async () => {
    await running.close();
    web.close().closeAllConnections();
    await provider.close();
    rmSync(data, { recursive: true });
  });

  async function connect(token: string | (() => Promise<string>), user?: string, storage = memory()) {
    const sync = [server(`${origin.replace('http', 'ws')}/sync`, { token })];
    const replica = await openReplica({ app: calendar, storage, sync, ...(user && { user }) });
    onTestFinished(() => replica.close({ discard: true }));
    return replica;
  }

  async function arrive(name: string, storage = memory()): Promise<Session & { readonly visitor: Visitor }> {
    const visitor = new Visitor(origin);
    await visitor.signIn(`${name}@example.com`);
    const me = visitor.user ?? expect.fail(`${name} was refused: ${warnings.join()}`);
    const zone = { get: () => clock, subscribe: () => () => undefined };
    const session = await sessionOn(await connect(visitor.token, me, storage), 'server', { space: TEAM, me, clock: zone, hasRoles: true });
    await session.team.read(() => undefined);
    return { ...session, visitor };
  }

  async function restart(changed: Record<string, string> = {}): Promise<void> {
    await running.close();
    running = await start(changed);
  }

  return { origin, data, provider, warnings, connect, arrive, restart };
}
