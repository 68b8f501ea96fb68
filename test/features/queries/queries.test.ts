/**
 * Named queries, with real devices and a real server. test/servers/ways has the other kinds of
 * server.
 */
import { describe, expect, expectTypeOf, it, onTestFinished, vi } from 'vitest';
import { defineApp, memory, openReplica, tabs, type OxbowError, type Replica } from '@oxbow/sdk';
import { server } from '@oxbow/sdk/node';
import { fetchQuery, openQuery, query, type OpenedQuery } from '@oxbow/sdk/queries';
import { testServer, type TestServerOptions } from '@oxbow/server/testing';
import { systemClock } from '../../../packages/sdk/src/drivers/system-clock.js';
import { MemoryTabs, type MemoryTab } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { createLogger } from '../../../packages/server/src/drivers/process/log.js';
import { app, tables, type Ticket } from './desk-app.js';

const [MAY, JUNE] = ['{desk}/may', '{desk}/june'];
const spaces = [JUNE, MAY];
const WAIT = { interval: 10, timeout: 120_000 };
/** The machine may be busy. */
const timeoutMs = 60_000;
const failing = (code: string): unknown => expect.objectContaining({ code });

async function desk(options: Partial<TestServerOptions<typeof app>> = {}) {
  const site = await testServer({
    app, rights: () => ({ '{desk}*': 'ask' }), logger: createLogger({ level: 'error', write: () => undefined }), ...options,
  });
  onTestFinished(site.close);
  const boss = await site.backend();
  const put = async (space: string, id: string, more: Partial<Ticket> = {}) => {
    const receipt = (await boss.open(space)).mutate.put({ id, by: 'cat', title: `printer ${id}`, ...more });
    await receipt.until('decided');
    return receipt;
  };
  const give = async (id: string, right?: 'r' | 'w' | 'rw') =>
    (await boss.open('{desk}')).mutate.person({ id, ...(right && { right }) }).until('decided');
  await Promise.all([give('ann', 'rw'), give('cat', 'w'), put(MAY, 'm1'), put(JUNE, 'j1', { by: 'dan' })]);
  const reports: OxbowError[] = [];
  const device = (user: string) => site.device(user, { onReport: (error) => reports.push(error) });
  return { site, boss, put, give, device, reports, ann: await device('ann') };
}

const shows = <V>(live: OpenedQuery<V>, state: object) => expect.poll(() => live.get(), WAIT).toMatchObject(state);

function historyOf<V>(live: OpenedQuery<V>): (V | undefined)[] {
  const values = [live.get().value];
  live.subscribe(() => live.get().value === values.at(-1) || values.push(live.get().value));
  return values;
}

const openTab = (url: string, storage: ReturnType<typeof memory>, driver: MemoryTab): Promise<Replica<typeof app>> =>
  openReplica({ app, storage, user: 'ann', onReport: () => undefined, sync: [server(url, { token: 'user:ann' }), tabs({ driver })] });

describe('fetchQuery', () => {
  it('combines the committed rows of spaces that it does not open', async () => {
    const { ann, put } = await desk();
    const due = new Date(5);
    await put(MAY, 'm2', { title: 'scanner', due });
    const found = await fetchQuery(ann, 'search', { spaces: [...spaces, MAY, '{desk}/never'], args: { text: 'prin' } });
    expectTypeOf(found.value).toEqualTypeOf<string[] | undefined>();
    expect(found).toEqual({ value: ['j1', 'm1'], parts: new Map([[JUNE, ['j1']], [MAY, ['m1']], ['{desk}/never', []]]) });
    expect((await fetchQuery(ann, 'count', { spaces })).value).toBe(3);
    expect((await fetchQuery(ann, 'ticket', { spaces, args: 'm2' })).value).toMatchObject({ due });
    expect(await fetchQuery(ann, 'count', { spaces: [] })).toEqual({ value: undefined, parts: new Map() });
    expect(await ann.stored()).toEqual([]);
  });

  it('asks more spaces than a link may have queries', async () => {
    const { ann } = await desk();
    const many = Array.from({ length: 1_100 }, (_, at) => `{desk}/${at}`);
    expect((await fetchQuery(ann, 'count', { spaces: [...many, MAY] })).value).toBe(1);
  });

  it('reads the past of a server that keeps it, but only for readers', async () => {
    const { ann, put, device } = await desk({ limits: { historyMs: 60_000 } });
    const at = (await put(MAY, 'm2')).timestamp ?? 0;
    await put(MAY, 'm3');
    expect((await fetchQuery(ann, 'count', { spaces, at })).value).toBe(3);
    await expect(fetchQuery(await device('cat'), 'mine', { spaces, at })).rejects.toEqual(failing('forbidden'));
    await expect(fetchQuery((await desk()).ann, 'count', { spaces, at })).rejects.toEqual(failing('history-off'));
  });

  it('rejects each mistake with its code', async () => {
    const { ann } = await desk({ limits: { reportMapMs: 100 } });
    const codeOf = (name: string, options: object) =>
      fetchQuery(ann, name as 'count', { spaces, timeoutMs, ...options }).then(() => 'none', ({ code }: OxbowError) => code);
    expect(await Promise.all([
      codeOf('toString', {}), codeOf('search', { args: { text: 5 } }), codeOf('ticket', { args: 'x'.repeat(20_000) }),
      codeOf('count', { spaces: 'a' }), codeOf('count', { spaces: ['a b'] }), codeOf('count', { timeoutMs: NaN }),
      codeOf('count', { spaces: ['{desk}/*'] }), codeOf('count', { at: 'now' }), codeOf('count', { spaces: [MAY, 'other'] }), codeOf('countWithoutReduce', {}),
      ...['throws', 'promise', 'function', 'large', 'loop'].map((args) => codeOf('mistake', { args })),
    ])).toEqual([
      'query-unknown', 'args-invalid', 'args-invalid', 'bad-argument', 'bad-space', 'bad-argument',
      'bad-space', 'bad-moment', 'forbidden',
      'query-failed', 'query-failed', 'query-failed', 'query-failed', 'query-too-large', 'query-too-slow',
    ]);
    ann.goOffline();
    expect(await codeOf('count', { timeoutMs: 20 })).toBe('query-unavailable');
  });

  it('waits for a connection, and ends with its replica', async () => {
    const { ann } = await desk();
    ann.goOffline();
    const fetched = fetchQuery(ann, 'count', { spaces });
    ann.goOnline();
    expect((await fetched).value).toBe(2);
    ann.goOffline();
    const late = expect(fetchQuery(ann, 'count', { spaces })).rejects.toEqual(failing('replica-closed'));
    await ann.close({ discard: true });
    await late;
  });
});

describe('a live query', () => {
  it('gathers the answers of many spaces that arrive one by one, and shows them although one never comes', async () => {
    const { site } = await desk();
    const transport = server(site.url, { token: 'user:ann' });
    const answers: (() => void)[] = [];
    const ann = await openReplica({ app, storage: memory(), sync: [{
      ...transport,
      connect: (events, address) => transport.connect({
        ...events,
        received: (frame) => (frame.startsWith('{"kind":"answer"') ? answers.push(() => events.received(frame)) : events.received(frame)),
      }, address),
    }] });
    onTestFinished(() => ann.close({ discard: true }));
    const many = Array.from({ length: 400 }, (_, at) => `{desk}/${at}`);
    const live = openQuery(ann, 'count', { spaces: many });
    const told: number[] = [];
    live.subscribe(() => told.push(live.get().missing.length));
    await expect.poll(() => answers.length, WAIT).toBe(many.length);

    // The page's clock stands still meanwhile, so a busy machine ends no wait.
    const frozen = vi.spyOn(systemClock, 'now').mockReturnValue(systemClock.now());
    onTestFinished(() => frozen.mockRestore());
    for (const deliver of answers.splice(0, many.length - 1)) {
      deliver();
      await new Promise(setImmediate);
    }
    expect(told.length).toBeLessThan(30);
    frozen.mockRestore();
    await expect.poll(() => told.at(-1), WAIT).toBe(1);
    answers[0]?.();
    await expect.poll(() => told.at(-1), WAIT).toBe(0);
  });

  it('follows the commits of closed spaces, and keeps its last answers offline', async () => {
    const { ann, put, site } = await desk();
    const live = openQuery(ann, 'search', { spaces, args: { text: 'printer' } });
    expect(live.get()).toMatchObject({ value: undefined, missing: spaces, loading: true });
    await site.settle();
    expect(live.get()).toMatchObject({ value: ['j1', 'm1'], missing: [], loading: false, error: undefined });
    await put(MAY, 'm1', { title: 'scanner' });
    await site.settle();
    expect(live.get().value).toEqual(['j1']);

    ann.goOffline();
    await put(MAY, 'm2');
    await shows(live, { value: ['j1'], missing: spaces, loading: false, error: undefined });
    ann.goOnline();
    await shows(live, { value: ['j1', 'm2'], missing: [] });
    live.close();
    expect(() => live.get()).toThrow(failing('live-closed'));
  });

  it('shows the waiting updates of an open space at once, and goes on when the space is closed', async () => {
    const { ann, put } = await desk();
    const live = openQuery(ann, 'search', { spaces, args: { text: 'printer' } });
    const may = await ann.open(MAY);
    await may.read(() => undefined, { timeoutMs });
    await shows(live, { missing: [] });
    const values = historyOf(live);
    ann.goOffline();
    const receipt = may.mutate.put({ id: 'm2', by: 'ann', title: 'printer' });
    expect(live.get().value).toEqual(['j1', 'm1', 'm2']);
    await shows(live, { missing: [JUNE] });
    ann.goOnline();
    await receipt.until('decided');
    may.close();
    await put(MAY, 'm3');
    await shows(live, { value: ['j1', 'm1', 'm2', 'm3'], missing: [] });
    expect(values).toEqual([['j1', 'm1'], ['j1', 'm1', 'm2'], ['j1', 'm1', 'm2', 'm3']]);
  });

  it('does not go back to the older rows of a space that opens, unless the user writes there offline', async () => {
    const { site, put } = await desk();
    const storage = memory();
    const before = await site.device('ann', { storage });
    await (await before.open(MAY)).read(() => undefined, { timeoutMs });
    await before.close({ discard: true });
    await put(MAY, 'm2');
    const ann = await site.device('ann', { storage });
    const live = openQuery(ann, 'search', { spaces: [MAY], args: { text: '' } });
    await shows(live, { value: expect.objectContaining({ length: 2 }) });
    ann.goOffline();
    const may = await ann.open(MAY);
    await shows(live, { value: ['m1', 'm2'], missing: [MAY] });
    may.mutate.put({ id: 'm3', by: 'ann', title: 'printer m3' });
    expect(live.get()).toMatchObject({ value: ['m1', 'm3'], missing: [] });
    ann.goOnline();
    await shows(live, { value: ['m1', 'm2', 'm3'] });
  });

  it('shows what the user writes offline in a space that was never loaded', async () => {
    const { ann } = await desk();
    ann.goOffline();
    const live = openQuery(ann, 'search', { spaces: [MAY, '{desk}/new'], args: { text: 'printer' } });
    for (const [name, id] of [[MAY, 'm2'], ['{desk}/new', 'n1']] as const) (await ann.open(name)).mutate.put({ id, by: 'ann', title: 'printer' });
    expect(live.get()).toMatchObject({ value: ['m2', 'n1'], missing: [MAY, '{desk}/new'], loading: false });
    ann.goOnline();
    await shows(live, { value: ['m1', 'm2', 'n1'], missing: [] });
  });

  it('follows a live list, and keeps the parts of the spaces that stay', async () => {
    const { ann, give } = await desk();
    const root = await ann.open('{desk}');
    const names = root.live((tx) => (tx.person.has('eve') ? spaces : [MAY]));
    const live = openQuery(ann, 'search', { spaces: names, args: { text: 'printer' } });
    await shows(live, { value: ['m1'] });
    const [part, values] = [live.get().parts.get(MAY), historyOf(live)];
    await give('eve', 'r');
    await shows(live, { value: ['j1', 'm1'] });
    expect(live.get().parts.get(MAY)).toBe(part);
    expect(values).toHaveLength(2);
  });

  it('reports a mistake once, and names it alike on the device and on the server', async () => {
    const { ann, reports } = await desk();
    await (await ann.open(MAY)).read(() => undefined, { timeoutMs });
    const live = openQuery(ann, 'mistake', { spaces, args: 'function' });
    await shows(live, { value: undefined, missing: spaces, loading: false, error: failing('query-failed') });
    expect(spaces.map((space) => live.get().stalled(space)?.message.replace(space, ''))).toEqual(
      spaces.map(() => expect.stringContaining("has failed in '': Cannot store or send a function")));
    expect(reports).toEqual([failing('query-failed')]);
    expect(() => openQuery(ann, 'search', { spaces, args: { text: 'x'.repeat(21) } })).toThrow(failing('args-invalid'));
  });

  it('is refused beyond the limit of a link, and gets its turn when another one closes', async () => {
    const { ann } = await desk();
    const [first] = Array.from({ length: 1_024 }, () => openQuery(ann, 'count', { spaces: [JUNE] }));
    const late = openQuery(ann, 'count', { spaces: [MAY] });
    await shows(late, { loading: false, error: failing('too-many-queries') });
    first?.close();
    await shows(late, { value: 1, error: undefined });
  });

  it('over more spaces than a link carries gives up its last ones for other queries', async () => {
    const { ann } = await desk();
    const many = Array.from({ length: 1_100 }, (_, at) => `{desk}/${at}`);
    const large = openQuery(ann, 'count', { spaces: many });
    await shows(large, { missing: many.slice(1_024) });
    await shows(openQuery(ann, 'count', { spaces }), { value: 2, error: undefined });
    await shows(large, { missing: many.slice(1_022), loading: false, error: failing('too-many-queries') });
    expect((await fetchQuery(ann, 'count', { spaces, timeoutMs })).value).toBe(2);
  });

  it('gets results that are larger than the window of the link', async () => {
    const { ann, put } = await desk();
    const months = Array.from({ length: 12 }, (_, at) => `{desk}/${at}`);
    await Promise.all(months.map((month) => put(month, 'long', { by: 'x'.repeat(200), title: '.'.repeat(200_000) })));
    await shows(openQuery(ann, 'ticket', { spaces: months, args: 'long' }), { missing: [] });
  });

  it('of a tab that has crashed leaves its share of the link to the others', async () => {
    const { site } = await desk();
    const [browser, storage] = [new MemoryTabs(), memory()];
    const [first, second] = [browser.tab(systemClock.soon), browser.tab(systemClock.soon)];
    const [leading, other] = [await openTab(site.url, storage, first), await openTab(site.url, storage, second)];
    const many = Array.from({ length: 1_024 }, (_, at) => `{desk}/${at}`);
    await shows(openQuery(other, 'count', { spaces: many }), { loading: false });
    const late = openQuery(leading, 'count', { spaces: many.slice(0, 520) });
    await shows(late, { missing: many.slice(512, 520), error: failing('too-many-queries') });
    second.die();
    await shows(late, { missing: [] });
    await Promise.all([other, leading].map((one) => one.close({ discard: true })));
  });

  it('works in a tab that does not lead, also after the leader has gone', async () => {
    const { site, put } = await desk();
    const [browser, storage] = [new MemoryTabs(), memory()];
    const tab = async (): Promise<Replica<typeof app>> => {
      const replica = await openTab(site.url, storage, browser.tab(systemClock.soon));
      onTestFinished(() => replica.close({ discard: true }));
      return replica;
    };
    const [leading, other] = [await tab(), await tab()];
    const live = openQuery(other, 'count', { spaces });
    await shows(live, { value: 2, missing: [] });
    expect((await fetchQuery(other, 'count', { spaces })).value).toBe(2);
    leading.goOffline();
    await shows(live, { value: 2, missing: spaces, loading: false });
    await put(MAY, 'm2');
    leading.goOnline();
    await shows(live, { value: 3, missing: [] });
    await leading.close({ discard: true });
    await put(MAY, 'm3');
    await shows(live, { value: 4, missing: [] });
  });
});

describe('the rights of a query', () => {
  it.each([false, true])('end and begin while it is live (the space is open: %s)', async (isOpen) => {
    const { ann, give, put } = await desk();
    if (isOpen) await (await ann.open(MAY)).read(() => undefined, { timeoutMs });
    const live = openQuery(ann, 'count', { spaces: [MAY] });
    await shows(live, { value: 1 });
    const values = historyOf(live);
    await give('ann');
    await put(MAY, 'm2');
    await shows(live, { value: undefined, parts: new Map(), missing: [MAY], loading: false, error: failing('access-ended') });
    await put(MAY, 'm3');
    await give('ann', 'r');
    await shows(live, { value: 3, error: undefined });
    expect(values).toEqual([1, undefined, 3]);
  });

  it('that a token has lost while the device was away also end the part of an open space', async () => {
    let rights: Record<string, 'r'> = { [MAY]: 'r' };
    const { ann } = await desk({ rights: () => rights });
    await (await ann.open(MAY)).read(() => undefined, { timeoutMs });
    const live = openQuery(ann, 'count', { spaces: [MAY] });
    await shows(live, { value: 1 });
    ann.goOffline();
    rights = { [JUNE]: 'r' };
    ann.goOnline();
    await shows(live, { value: undefined, missing: [MAY], error: failing('access-ended') });
  });

  it('follow a new token', async () => {
    let rights: Record<string, 'r'> = { [MAY]: 'r' };
    const { ann, site } = await desk({ rights: () => rights });
    const live = openQuery(ann, 'count', { spaces });
    await site.settle();
    expect([live.get().value, live.get().stalled(JUNE)]).toEqual([1, failing('forbidden')]);
    rights = { [JUNE]: 'r' };
    await site.reauthorize('ann');
    await site.settle();
    expect([[...live.get().parts.keys()], live.get().stalled(MAY)]).toEqual([[JUNE], failing('access-ended')]);
  });

  it.each(['leads', 'follows'])('are looked for in a fresh token, in a tab that %s', async (role) => {
    const rights: Record<string, 'r'> = { other: 'r' };
    const { site } = await desk({ rights: () => ({ ...rights }) });
    const [browser, storage] = [new MemoryTabs(), memory()];
    const leading = await openTab(site.url, storage, browser.tab(systemClock.soon));
    const ann = role === 'leads' ? leading : await openTab(site.url, storage, browser.tab(systemClock.soon));
    await fetchQuery(ann, 'count', { spaces: ['other'], timeoutMs });
    rights[MAY] = 'r';
    expect((await fetchQuery(ann, 'count', { spaces: [MAY], timeoutMs })).value).toBe(1);
    rights[JUNE] = 'r';
    await shows(openQuery(ann, 'count', { spaces }), { value: 2, error: undefined });
    await Promise.all([ann, leading].map((one) => one.close({ discard: true })));
  });

  it('that rows deny cost no new connection', async () => {
    let greetings = 0;
    const { device } = await desk({ rights: (user) => (greetings += Number(user === 'eve'), { '{desk}*': 'ask' }) });
    await expect(fetchQuery(await device('eve'), 'count', { spaces, timeoutMs })).rejects.toEqual(failing('forbidden'));
    expect(greetings).toBe(1);
  });

  it('let a user with the right w see only what server.authorize allows', async () => {
    const { device, give, put } = await desk({ claims: (user) => ({ role: user }) });
    await give('auditor', 'w');
    const [cat, eve, auditor] = await Promise.all([device('cat'), device('eve'), device('auditor')]);
    expect((await fetchQuery(cat, 'mine', { spaces })).value).toEqual(['m1']);
    expect((await fetchQuery(auditor, 'ticket', { spaces, args: 'j1' })).value).toMatchObject({ by: 'dan' });
    for (const refused of [
      () => fetchQuery(cat, 'count', { spaces }), () => fetchQuery(eve, 'mine', { spaces }),
      () => fetchQuery(cat, 'ticket', { spaces: [JUNE], args: 'j1' }),
    ]) await expect(refused()).rejects.toEqual(failing('forbidden'));
    await expect(fetchQuery(cat, 'mistake', { spaces, args: 'throws' }))
      .rejects.toMatchObject({ code: 'query-failed', message: expect.not.stringContaining('secret') });

    const live = openQuery(cat, 'ticket', { spaces: [MAY], args: 'm1' });
    await shows(live, { value: { by: 'cat' } });
    const values = historyOf(live);
    await put(MAY, 'm1', { by: 'dan' });
    await shows(live, { value: undefined, error: failing('access-ended') });
    await put(MAY, 'm1', { title: 'back' });
    await shows(live, { value: { title: 'back' } });
    await give('cat');
    await shows(live, { value: undefined, error: failing('access-ended') });
    expect(values.map((ticket) => ticket?.by)).toEqual(['cat', undefined, 'cat', undefined]);
  });
});

it('a page that is one version behind gets the answers of the newer app', async () => {
  const newer = defineApp({
    name: 'desk', version: 2, tables, mutations: {}, queries: { count: query({ run: () => 'newer' }) },
  });
  const site = await testServer({ app: newer as unknown as typeof app, rights: () => ({ '*': 'r' }) });
  onTestFinished(site.close);
  const ann = await site.device('ann', { app, onReport: () => undefined });
  await shows(openQuery(ann, 'count', { spaces: [MAY] }), { value: 'newer' });
  await shows(openQuery(ann, 'mine', { spaces: [MAY] }), { loading: false, error: failing('query-unknown') });
});

it('a page that is newer than the server is told so', async () => {
  const ann = await (await desk()).site.device('ann', { app: { ...app, version: 2 }, onReport: () => undefined });
  await shows(openQuery(ann, 'count', { spaces }), { loading: false, error: failing('app-newer') });
  await expect(fetchQuery(ann, 'count', { spaces, timeoutMs: 50 })).rejects.toThrow('app-newer');
});

it('a server without queries is called outdated', async () => {
  const { site } = await desk({ app: { ...app, queries: {} as typeof app.queries } });
  const ann = await site.device('ann', { app });
  await expect(fetchQuery(ann, 'count', { spaces })).rejects.toEqual(failing('server-outdated'));
});
