/**
 * What tests and `npm run fixtures` share for the data of cafe-app.ts. Never change the names,
 * because stored data has them.
 */
import { join } from 'node:path';
import { work } from '@oxbow/sdk/backend';
import * as mirror from '@oxbow/sdk/mirror';
import type { AppDefinition } from '@oxbow/sdk/internal';
import * as sdk from '@oxbow/sdk/node';
import type pg from 'pg';
import type { ServerOptions } from '../../../packages/server/src/index.js';
import { cafe, CAFE_MIRROR, menus, QUEUE } from './cafe-app.js';
import { decided } from './decided.js';
import { startNode, type Servers } from './servers.js';

/** The parts of today's SDK that the `client.mjs` of a released build has, too. */
export const today = { ...sdk, ...mirror, work, cafe, menus };

export const ADMIN_TOKEN = 'the-admin-token-of-a-server-that-is-a-fixture';

/** The contents of `sales.json`: the IDs of two of Ann's updates. */
export type SaleIds = Readonly<Record<'tea' | 'cake', sdk.UpdateId>>;

interface Running {
  close(): Promise<void>;
}

export interface Device<A extends AppDefinition = typeof cafe> extends Running {
  readonly replica: sdk.Replica<A>;
  readonly bar: sdk.Space<A>;
}

export interface DeviceOptions {
  readonly of?: typeof today;
  readonly offline?: boolean;
}

export interface Cafe extends Servers {
  /** The events that the server has logged, and the codes that its devices have reported. */
  readonly events: readonly string[];
  /** Opens a store in the folder. Its name begins with that of its user, as in `ann-copy`. */
  device<A extends AppDefinition>(app: A, store: string, options?: DeviceOptions): Promise<Device<A>>;
  admin(route: 'compact' | 'recovery/end'): Promise<void>;
}

export async function startCafe(folder: string, app: AppDefinition = cafe, limits: ServerOptions['limits'] = {}): Promise<Cafe> {
  const events: string[] = [];
  const node = await startNode(join(folder, 'node'), limits, undefined, {
    app, adminToken: ADMIN_TOKEN, logger: { log: (_, event) => void events.push(event) },
    auth: { authorize: (user = '') => ({ user, spaces: { '*': user === 'backend' ? 'all' : 'rw' } as const }) },
  });
  return {
    ...node,
    events,
    async device(release, store, { of = today, offline = false } = {}) {
      const user = store.replace(/-.*/, '');
      const replica = await of.openReplica({
        app: release, user, offline, dev: false, storage: of.file(join(folder, store)), fallbackToMemory: false,
        sync: [of.server(node.urls, { token: user })], onReport: ({ code }) => events.push(code),
      });
      return { replica, bar: await replica.open('cafe/bar'), close: () => replica.close({ discard: true }) };
    },
    async admin(route) {
      const url = new URL(`/cluster/${route}`, node.urls[0]?.replace('ws:', 'http:'));
      const answer = await fetch(url, { method: 'POST', headers: { authorization: `Bearer ${ADMIN_TOKEN}` } });
      const text = await answer.text();
      if (!answer.ok) throw new Error(`${route} has failed: ${text}`);
    },
  };
}

function untilClosed(run: (signal: AbortSignal) => Promise<unknown>): Running {
  const stop = new AbortController();
  const running = run(stop.signal);
  return {
    async close() {
      stop.abort();
      await running;
    },
  };
}

/** Its handler writes with a mutation alone, and is safe to repeat. */
export async function startWorker({ replica, bar }: Device, of = today): Promise<Running> {
  const queue = await replica.open(QUEUE);
  const print = (guest: unknown) => decided(bar.mutate.print(String(guest)));
  return untilClosed((signal) => of.work(queue, { print }, { leaseMs: 3_000, signal }));
}

export const startMirror = ({ replica }: Device, pool: pg.Pool, of = today): Running =>
  untilClosed((signal) => of.mirror(replica, pool, { ...CAFE_MIRROR, signal }));

export async function salesIn(pool: pg.Pool): Promise<string[]> {
  const { rows } = await pool.query<{ line: string }>("select concat_ws(' ', id, count, label) as line from sales order by id");
  return rows.map(({ line }) => line);
}
