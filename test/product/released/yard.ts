/**
 * What tests and `npm run fixtures` share for the data of yard-app.ts. Never change the names and
 * the images, because stored data has them.
 */
import { files } from '@oxbow/sdk/files';
import * as sdk from '@oxbow/sdk/node';
import { keepOffline } from '@oxbow/sdk/offline';
import * as text from '@oxbow/sdk/text';
import { decided } from './decided.js';
import { yard, type Order } from './yard-app.js';

/** The parts of today's SDK that the `client.mjs` of a released build has, too. */
export const today = { ...sdk, ...text, files, keepOffline, yard };

export type Yard = sdk.Replica<typeof yard>;

/** Bob's device has pending updates in these spaces. */
export const SITES = ['site/north', 'site/south'];
/** Bob's device keeps this space offline with its files, and has never opened it. */
export const ARCHIVE = 'archive';
/** The plain text `page` in this space is the only place that mentions its image. */
export const MANUAL = 'manual';
/** The space of the call over HTTP. */
export const DEPOT = 'depot';

export const YARD_SERVER = {
  app: yard,
  calls: true,
  auth: { authorize: (user = '') => ({ user, spaces: { '*': 'rw' } as const }) },
};

/** The contents of `yard.json`: what the build has made up. */
export interface YardFacts {
  /** The id of the image in each of these spaces. */
  readonly images: Readonly<Record<typeof ARCHIVE | typeof MANUAL, string>>;
  /** The orders in `SITES` that Bob's device showed while they were pending. */
  readonly orders: readonly Order[];
  /** The keys of the jobs that the server of that build added when it got these updates. */
  readonly jobKeys: readonly string[];
}

export const imageOf = (space: string): Buffer => Buffer.alloc(300, `${space} image `);
export const pageWith = (image: string): string => `The gate: ![gate](${image}) Keep it shut.`;

/** The token is the name of the user. */
export function signIn(
  urls: readonly string[], user: string, { of = today, storage = of.memory(), offline = false }: {
    readonly of?: typeof today; readonly storage?: sdk.Storage; readonly offline?: boolean;
  } = {},
): Promise<Yard> {
  return of.openReplica({
    app: of.yard, user, storage, offline, fallbackToMemory: false, sync: [of.server(urls, { token: user })],
  });
}

/** Orders something over HTTP, always with the same idempotency key. */
export async function orderByCall([url = '']: readonly string[], what: string): Promise<unknown> {
  const response = await fetch(`${url.replace('ws:', 'http:')}/call/order`, {
    method: 'POST',
    headers: { Authorization: 'Bearer ann', 'Content-Type': 'application/json', 'Idempotency-Key': 'delivery-1' },
    body: JSON.stringify({ space: DEPOT, args: { what } }),
  });
  return response.json();
}

/** The orders that the device shows in `SITES`. */
export async function ordersOn(replica: Yard): Promise<Order[]> {
  const sites = await Promise.all(SITES.map((name) => replica.open(name)));
  return sites.flatMap((site) => site.query((tx) => tx.order.all()));
}

/** Sends the pending updates of `SITES`, and returns what the server has then. */
export async function sendOrders(replica: Yard): Promise<Pick<YardFacts, 'orders' | 'jobKeys'>> {
  const sites = await Promise.all(SITES.map((name) => replica.open(name)));
  replica.goOnline();
  for (const { receipt } of sites.flatMap((site) => site.pending())) if (receipt) await decided(receipt);
  return replica.read([...SITES, 'jobs/calls'], (tx) => ({
    orders: SITES.flatMap((site) => tx.in(site).order.all()),
    jobKeys: tx.in('jobs/calls').oxbowJob.all().map(({ key }) => key),
  }), { timeoutMs: 60_000 });
}

/** Returns what the reader has offline after `keepOffline` has followed two orders in each site. */
export async function keptOrders(author: Yard, reader: Yard, of = today): Promise<string[]> {
  const download = of.keepOffline(reader, [...SITES, 'empty']);
  for (const what of ['nails', 'planks']) {
    for (const name of SITES) await (await author.open(name)).mutate.order({ what }).until('committed');
    await download.whenCurrent();
  }
  reader.goOffline();
  return (await ordersOn(reader)).map(({ what }) => what).sort();
}
