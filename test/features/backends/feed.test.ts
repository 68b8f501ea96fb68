/** `feed`, with a real server in this process. The simulation has kills and changes of leader. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { tabs, type Transport } from '@oxbow/sdk';
import { coordination, feed, type Change, type FeedCall, type FeedOptions } from '@oxbow/sdk/backend';
import { defineApp, mutation, table, unchecked, type AppDefinition } from '@oxbow/sdk/internal';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger, type Claims, type OxbowServer } from '@oxbow/server';
import { afterEach, beforeEach, expect, expectTypeOf, it } from 'vitest';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';

interface Card {
  readonly id: number | string;
  readonly title: string;
}

const appOf = (version: 1 | 2) => defineApp({
  name: 'cards',
  version,
  tables: {
    ...coordination.tables,
    card: table<Card>()({
      key: 'id', migrate: version === 1 ? {} : { 2: (card: Card) => ({ ...card, title: card.title.toUpperCase() }) },
    }),
  },
  mutations: {
    ...coordination.mutations,
    put: mutation({
      args: unchecked<Card>(), apply: (tx, card) => tx.card.put(card, { overwrite: true }),
      server: { authorize: () => true },
    }),
    remove: mutation({
      args: unchecked<Pick<Card, 'id'>>(), apply: (tx, { id }) => tx.card.delete(id),
      server: { authorize: () => true },
    }),
  },
  access: { tables: ['card'], from: (space) => space.split('/')[0] ?? space, right: (tx, user) => (tx.card.has(user) ? 'r' : undefined) },
});
/** Version 1 with one more table. */
const withTags = defineApp({
  name: 'cards', version: 1, tables: { ...appOf(1).tables, tag: table<Card>()({ key: 'id' }) }, mutations: coordination.mutations,
});
type CardChange = Change<ReturnType<typeof appOf>>;

const WAIT = { timeout: 20_000, interval: 10 };
let data = '';
let url = '';
let node: OxbowServer;
let rights: Record<string, Claims['spaces']>;
let started: { close(): Promise<void> }[] = [];

async function serve(app: AppDefinition, port = 0): Promise<void> {
  // A token is the name of its user. After a colon, it may have more.
  const authorize = (token = '') => ({ user: token.replace(/:.*/, ''), spaces: rights[token] ?? { '*': 'all' as const } });
  node = createServer({ app, data, port, auth: { authorize }, logger: silentLogger });
  ({ url } = await node.listen());
  started.push(node);
}

beforeEach(() => {
  [data, rights, started] = [mkdtempSync(join(tmpdir(), 'oxbow-feed-')), {}, []];
  return serve(appOf(1));
});
afterEach(async () => {
  for (const one of started.reverse()) await one.close();
  rmSync(data, { recursive: true, force: true });
});

interface Backend {
  readonly user?: string;
  readonly token?: () => string;
  readonly version?: 1 | 2;
  /** May change each frame that the server sends. */
  readonly hear?: (frame: string) => string;
  /** The replica is a tab of this browser. */
  readonly browser?: { readonly locks: MemoryTabs; readonly storage: ReturnType<typeof memory> };
}

async function connect({ user = 'boss', token, version = 1, hear = (frame) => frame, browser }: Backend = {}) {
  const reports: string[] = [];
  const direct = server(url, { token: token ?? user });
  const transport: Transport = {
    ...direct,
    connect: (events, address) => direct.connect({ ...events, received: (frame) => events.received(hear(frame)) }, address),
  };
  const shared = browser ? [tabs({ driver: browser.locks.tab((task) => void setTimeout(task)) })] : [];
  const replica = await openReplica({
    app: appOf(version), storage: browser?.storage ?? memory(), sync: [transport, ...shared],
    onReport: ({ code }) => void reports.push(code),
  });
  started.push({ close: () => replica.close({ discard: true }) });
  const put = async (space: string, id: Card['id'], title = 'x'): Promise<void> =>
    void await (await replica.open(space)).mutate.put({ id, title }).until('decided');
  return { replica, reports, put };
}

/** Runs a feed that notes each change as a line. */
async function follow(
  given: Partial<FeedOptions> & Backend = {}, handler?: (change: CardChange, call: FeedCall) => unknown,
) {
  const { user, token, version, hear, browser, ...options } = given;
  const { replica, reports } = await connect(given);
  const lines: string[] = [];
  const end = new AbortController();
  const running = feed(replica, {
    name: 'test', spaces: '*', signal: end.signal,
    onRestore: (spaces) => lines.push(`restore ${spaces.join()}`), ...options,
  }, async (change, call) => {
    await handler?.(change, call);
    const writes = change.kind === 'rows' ? change.rows : change.commits.flatMap((commit) => commit.writes);
    lines.push(`${change.kind} ${change.space} ${writes.map(({ key, row }) => `${key}=${row?.title}`).join()}`);
  });
  const close = (): Promise<void> => {
    end.abort();
    return running;
  };
  started.push({ close });
  return { lines, reports, close };
}

it('a handler is called again until the space that it opens has loaded', async () => {
  const { put } = await connect();
  await put('a', 1);
  const { replica: other } = await connect();
  other.goOffline();
  const found: boolean[] = [];
  const { reports } = await follow({}, async ({ space }) =>
    found.push((await other.open(space)).query((tx) => tx.card.has(1))));
  await expect.poll(() => reports, WAIT).toContain('feed-failed');
  other.goOnline();
  await expect.poll(() => found, WAIT).toEqual([true]);
});

it('a feed gives all rows and then commits, and the next process goes on at its cursors', async () => {
  const { put, replica } = await connect();
  await put('a', 1, 'one');
  const changes: CardChange[] = [];
  const first = await follow({}, (change) => changes.push(change));
  await expect.poll(() => first.lines, WAIT).toEqual(['restore a', 'rows a 1=one']);
  const second = await follow();
  await (await replica.open('a')).mutate.remove({ id: 1 }).until('decided');
  await expect.poll(() => changes[1], WAIT).toMatchObject({
    kind: 'commits', space: 'a', csn: 2, history: changes[0]?.history,
    commits: [{ csn: 2, user: 'boss', writes: [{ table: 'card', key: 1, row: null }] }],
  });
  expectTypeOf<Extract<CardChange, { kind: 'rows' }>['rows'][number]['table']>().toEqualTypeOf<'card'>();
  await first.close();
  await put('a', 2, 'two');
  await put('b', 3, 'three');
  await expect.poll(() => second.lines.toSorted(), WAIT).toEqual(['commits a 2=two', 'rows b 3=three']);
  expect([first.lines.length, first.reports, second.reports]).toEqual([3, [], []]);
});

it('a feed runs in a tab that does not lead, and goes on when the leading tab closes', async () => {
  const browser = { locks: new MemoryTabs(), storage: memory() };
  const [{ put }, leading] = [await connect(), await connect({ browser })];
  await put('a', 1, 'one');
  const { lines, reports } = await follow({ browser });
  await expect.poll(() => lines, WAIT).toEqual(['restore a', 'rows a 1=one']);
  await put('a', 2, 'two');
  await expect.poll(() => lines[2], WAIT).toBe('commits a 2=two');
  await leading.replica.close({ discard: true });
  await put('b', 3, 'three');
  await expect.poll(() => lines.slice(3), WAIT).toEqual(['rows b 3=three']);
  expect(reports).toEqual([]);
});

it('a handler that throws or hangs is reported and called again, and other spaces go on', async () => {
  const { put } = await connect();
  await Promise.all(['throws', 'hangs', 'works'].map((space) => put(space, 1)));
  let isBroken = true;
  let restores = 0;
  let hanging: { readonly signal: AbortSignal; readonly end: () => void } | undefined;
  const onRestore = () => (++restores === 1 ? Promise.reject(new Error('not yet')) : undefined);
  const { lines, reports } = await follow({ atOnce: 1, timeoutMs: 500, onRestore }, async ({ space }, { signal }) => {
    if (space === 'throws' && isBroken) throw new Error('broken');
    if (space === 'hangs' && hanging === undefined) await new Promise<void>((end) => (hanging = { signal, end }));
  });
  await expect.poll(() => lines.toSorted(), WAIT).toEqual(['rows hangs 1=x', 'rows works 1=x']);
  expect(new Set(reports)).toEqual(new Set(['feed-failed', 'feed-timeout']));
  expect([restores, hanging?.signal.reason]).toMatchObject([2, { code: 'feed-timeout' }]);
  isBroken = false;
  await expect.poll(() => lines, WAIT).toContain('rows throws 1=x');

  await put('hangs', 1, 'new');
  await expect.poll(() => lines, WAIT).toContain('commits hangs 1=new');
  hanging?.end();
  await expect.poll(() => lines.slice(-2), WAIT).toEqual(['rows hangs 1=x', 'rows hangs 1=new']);
});

it('a feed hears only of spaces that its token or `access` lets it read, also after a change', async () => {
  const { put, replica } = await connect();
  await Promise.all([put('site', 'ann'), put('site/may', 1), put('site-hidden/may', 1), put('hidden', 1), put('later', 1)]);
  rights['ann'] = { 'feeds/*': 'all', 'site*': 'ask', hidden: 'w' };
  const frames: string[] = [];
  const { lines, reports } = await follow({ user: 'ann', hear: (frame) => (frames.push(frame), frame) });
  await expect.poll(() => lines.toSorted(), WAIT).toEqual(['restore site,site/may', 'rows site ann=x', 'rows site/may 1=x']);
  await (await replica.open('site')).mutate.remove({ id: 'ann' }).until('decided');
  await Promise.all([put('site/may', 2), put('site-hidden/may', 2), put('hidden', 2)]);
  rights['ann'] = { ...rights['ann'], later: 'r' };
  await node.reauthorize('ann');
  await expect.poll(() => lines.slice(3), WAIT).toEqual(['rows later 1=x']);
  expect(frames.join()).not.toContain('hidden');
  expect(reports).toEqual([]);
});

it('a feed gets a space that a new token adds, also if only its list of heads has that token', async () => {
  const { put } = await connect();
  await Promise.all([put('a', 1), put('b', 2)]);
  rights['ann:old'] = { 'feeds/*': 'all', a: 'r' };
  rights['ann:new'] = { ...rights['ann:old'], b: 'r' };
  // The replica's link asks first, and the feed's own link second.
  const tokens = ['ann:new', 'ann:old'];
  const { lines, reports } = await follow({ token: () => tokens.shift() ?? 'ann:new' });
  await expect.poll(() => lines.toSorted(), WAIT).toEqual(['restore a,b', 'rows a 1=x', 'rows b 2=x']);
  expect(reports).toEqual([]);
});

it('a backend that knows a new table gets the rows that an older one has left out', async () => {
  const port = node.address?.port;
  await node.close();
  await serve(withTags, port);
  const replica = await openReplica({ app: withTags, storage: memory(), sync: [server(url, { token: 'boss' })] });
  started.push({ close: () => replica.close({ discard: true }) });
  await replica.transact(['a'], { id: 'both' }, (tx) => {
    tx.in('a').card.put({ id: 1, title: 'card' });
    tx.in('a').tag.put({ id: 2, title: 'tag' });
  });
  const old = await follow();
  await expect.poll(() => old.lines, WAIT).toEqual(['restore a', 'rows a 1=card']);
  await old.close();
  const tables: string[] = [];
  const end = new AbortController();
  await feed(replica, { name: 'test', spaces: '*', signal: end.signal }, (change) => {
    if (change.kind === 'rows') tables.push(...change.rows.map((row) => row.table));
    end.abort();
  });
  expect(tables.toSorted()).toEqual(['card', 'tag']);
});

it('after an update of the server, an old backend waits, and a new one gets migrated rows', async () => {
  const { put } = await connect();
  await Promise.all([put('busy', 1, 'one'), put('idle', 1, 'one')]);
  const old = await follow();
  await expect.poll(() => old.lines, WAIT).toHaveLength(3);
  const port = node.address?.port;
  await node.close();
  await serve(appOf(2), port);
  await (await connect({ version: 2 })).put('busy', 2, 'TWO');
  await expect.poll(() => old.reports, WAIT).toContain('app-outdated');
  await old.close();
  expect(old.lines).toHaveLength(3);
  const { lines } = await follow({ version: 2 });
  await expect.poll(() => lines.toSorted(), WAIT).toEqual(['restore busy,idle', 'rows busy 1=ONE,2=TWO', 'rows idle 1=ONE']);
});

it('a feed says so while the server does not finish the list of spaces, and begins when it does', async () => {
  let isSlow = true;
  const hear = (frame: string): string => (isSlow ? frame.replace('"isListed":true', '"isListed":false') : frame);
  const { lines, reports } = await follow({ hear });
  await expect.poll(() => reports, WAIT).toEqual(['no-progress']);
  expect(lines).toEqual([]);
  isSlow = false;
  await (await connect()).put('team', 1);
  await expect.poll(() => lines, WAIT).toContain('rows team 1=x');
}, 60_000);

it('a feed rejects bad arguments and a token without the right `all`, and ends with its replica', async () => {
  const { replica } = await connect();
  const codeOf = (options: Partial<FeedOptions>, on = replica) =>
    expect(feed(on, { name: 'test', spaces: '*', ...options }, () => undefined)).rejects;
  for (const bad of [{ name: '' }, { name: 'a b' }, { spaces: '' }, { atOnce: 0 }, { timeoutMs: NaN }]) {
    await codeOf(bad).toMatchObject({ code: 'bad-argument' });
  }
  rights['ann'] = { '*': 'rw' };
  await codeOf({}, (await connect({ user: 'ann' })).replica).toMatchObject({ code: 'backends-only' });
  await codeOf({ onRestore: () => void replica.close({ discard: true }) }).toMatchObject({ code: 'replica-closed' });
});
