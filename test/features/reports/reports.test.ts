/** `runReport` and `liveReport` with a real server in this process. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, expectTypeOf, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { defineApp, mutation, table, tabs, unchecked, type Transport } from '@oxbow/sdk';
import { liveReport, report, runReport, type ReportProgress } from '@oxbow/sdk/backend';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger, type OxbowServer } from '@oxbow/server';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';

interface Booking {
  readonly id: string;
  readonly room: string;
  readonly hours: number;
}
interface Merged {
  readonly row: Booking;
  readonly since: Date;
}
type Trouble = 'throws' | 'hangs' | 'sleeps' | 'reads' | 'hides' | 'keys' | 'text' | 'async' | 'writes' | 'number';

const tables = {
  booking: table<Booking>()({ key: 'id', indexes: { byHours: ['hours'] } }),
  member: table<{ readonly id: string }>()({ key: 'id' }),
};
const sum = (a: number, b: number): number => a + b;

const app = defineApp({
  name: 'rooms',
  version: 1,
  tables,
  mutations: {
    book: mutation({
      args: unchecked<readonly Booking[]>(),
      apply: (tx, rows) => rows.forEach((row) => tx.booking.put(row, { overwrite: true })),
    }),
    join: mutation({
      args: z.string(), apply: (tx, id) => tx.member.put({ id }, { overwrite: true }),
      server: { authorize: () => true },
    }),
    leave: mutation({
      args: z.string(), apply: (tx, id) => tx.member.delete(id),
      server: { authorize: () => true },
    }),
  },
  access: {
    tables: ['member'],
    from: (space) => space.split('/')[0] ?? space,
    right: (tx, user) => (tx.member.has(user) ? 'r' : undefined),
  },
  reports: {
    hours: report({
      args: z.object({ least: z.number().default(0) }).prefault({}),
      map: (tx, { least }, emit) => {
        for (const { room, hours } of tx.booking.index('byHours').from([least])) emit(room, hours);
      },
      reduce: (a, b) => a + b,
    }),
    merged: report({
      args: z.date(),
      map: (tx, since, emit) => tx.booking.all().forEach((row) => emit('all', { row, since })),
      reduce: (a: Merged, b: Merged) => {
        Object.assign(a.row, { hours: a.row.hours + b.row.hours });
        return a;
      },
    }),
    troubled: report<typeof tables>()({
      args: unchecked<Trouble>(),
      map: (tx, trouble, emit) => {
        const readAll = (): void => {
          for (;;) tx.booking.get('a');
        };
        if (trouble === 'throws') throw new Error('no such room');
        if (trouble === 'hangs') for (;;);
        if (trouble === 'sleeps') Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0);
        if (trouble === 'reads') readAll();
        if (trouble === 'hides') expect(readAll).toThrow();
        if (trouble === 'keys') for (let key = 0; ; key++) emit(String(key), 1);
        if (trouble === 'text') emit('x'.repeat(2_000_000), 1);
        // reason: programs in plain JavaScript can do this.
        if (trouble === 'writes') (tx.booking as unknown as { delete(key: string): void }).delete('a');
        // reason: as above.
        if (trouble === 'number') emit(7 as unknown as string, 1);
        return trouble === 'async' ? Promise.reject(new Error('too late')) : undefined;
      },
      reduce: sum,
    }),
    clashing: report({
      map: (_tx, _args, emit) => emit('all', 1),
      reduce: () => {
        throw new Error('cannot add');
      },
    }),
  },
});

/** On a busy machine, a large `map` must not end for its time. */
const HISTORY = { historyMs: 3_600_000, reportMapMs: 60_000 };
const rights = new Map<string, Claims['spaces']>();

async function serve(data: string, served: AppDefinition, limits = {}) {
  const authorize = (user = '') => ({ user, spaces: rights.get(user) ?? { '*': 'rw' as const } });
  const node = createServer({ app: served, data, limits, port: 0, auth: { authorize }, logger: silentLogger });
  return { node, url: (await node.listen()).url };
}

const newFolder = (): string => mkdtempSync(join(tmpdir(), 'oxbow-reports-'));

async function replicaOf<A extends AppDefinition>(own: A, transport: Transport) {
  const replica = await openReplica({ app: own, storage: memory(), sync: [transport], onReport: () => undefined });
  onTestFinished(() => replica.close({ discard: true }));
  return replica;
}

let [data, url] = ['', ''];
let node: OxbowServer;
beforeAll(async () => {
  data = newFolder();
  ({ node, url } = await serve(data, app, HISTORY));
});
afterAll(async () => {
  await node.close();
  rmSync(data, { recursive: true, force: true });
});

const device = (user = 'boss') => replicaOf(app, server(url, { token: user }));
type Device = Awaited<ReturnType<typeof device>>;

/** Returns the timestamp of the commit. */
async function book(replica: Device, space: string, id: string, room: string, hours: number): Promise<number> {
  const receipt = (await replica.open(space)).mutate.book([{ id, room, hours }]);
  await receipt.until('decided');
  return receipt.timestamp ?? NaN;
}

/** Changes what the server sends. */
const filtered = (change: (frame: string) => string | undefined): Transport => {
  const transport = server(url, { token: 'boss' });
  return {
    ...transport,
    connect: (events, address) => transport.connect({
      opened: (link) => events.opened(link),
      closed: (reason) => events.closed(reason),
      received: (frame) => {
        const changed = change(frame);
        if (changed !== undefined) events.received(changed);
      },
    }, address),
  };
};

describe('runReport', () => {
  it('reduces the spaces of a pattern, tells its progress, and gets no rows', async () => {
    const boss = await device();
    await Promise.all([
      book(boss, 'sum/a', 'secret', 'red', 2), book(boss, 'sum/a', 'short', 'red', 1),
      book(boss, 'sum/b', 'secret', 'red', 3), book(boss, 'sum/c', 'secret', 'blue', 4),
      book(boss, 'summary', 'secret', 'red', 100),
    ]);
    const [frames, told]: [string[], ReportProgress[]] = [[], []];
    const caller = await replicaOf(app, filtered((frame) => frames[frames.push(frame) - 1]));
    const { values, ...rest } = await runReport(caller, 'hours', {
      spaces: 'sum/*', args: { least: 2 }, onProgress: (progress) => told.push(progress),
    });
    expectTypeOf(values).toEqualTypeOf<ReadonlyMap<string, number>>();
    expect([...values]).toEqual([['blue', 4], ['red', 5]]);
    expect(rest).toMatchObject({ spaces: 3, mapped: 3 });
    expect(told).toEqual([0, 1, 2, 3].map((done) => ({ done, total: 3 })));
    expect(frames.join()).not.toContain('secret');
    expect(await runReport(caller, 'hours', { spaces: 'sum/a' })).toMatchObject({ values: new Map([['red', 3]]) });
    expect(await runReport(caller, 'hours', { spaces: 'none/*' })).toMatchObject({ values: new Map(), spaces: 0 });
  });

  it('shows a past moment, without the spaces that were made later', async () => {
    const boss = await device();
    // More than one page of the past.
    const many = Array.from({ length: 3_000 }, (_, id) => ({ id: `ü${id}😀`, room: 'grey', hours: 1 }));
    await (await boss.open('past/a')).mutate.book(many).until('decided');
    const at = await book(boss, 'past/a', 'a', 'red', 1);
    const first = await runReport(boss, 'hours', { spaces: 'past/*' });
    await Promise.all([book(boss, 'past/a', 'a', 'blue', 5), book(boss, 'past/b', 'a', 'red', 7)]);
    const then = { values: new Map([['grey', 3_000], ['red', 1]]), spaces: 1, mapped: 1 };
    expect(await runReport(boss, 'hours', { spaces: 'past/*', at })).toEqual({ ...then, at });
    expect(await runReport(boss, 'hours', { spaces: 'past/*', at: first.at })).toEqual(first);
    expect(await boss.read(['past/a'], (tx) => tx.in('past/a').booking.get('a')?.room, { at: first.at, timeoutMs: 60_000 })).toBe('red');
  });

  it('carries dates, and gives reduce copies of the rows', async () => {
    const boss = await device();
    await Promise.all(['a', 'b'].flatMap((team) => ['x', 'y'].map((id) => book(boss, `rich/${team}`, id, 'red', 2))));
    const since = new Date(5);
    for (let run = 0; run < 2; run++) {
      const { values } = await runReport(boss, 'merged', { spaces: 'rich/*', args: since });
      expectTypeOf(values.get('all')?.since).toEqualTypeOf<Date | undefined>();
      expect(values.get('all')).toEqual({ row: { id: 'x', room: 'red', hours: 8 }, since });
    }
  });

  it('covers only the spaces that token and rule let the user read', async () => {
    const boss = await device();
    await Promise.all(['{a}/may', '{b}/may', '{c}/may', '{d}/may'].map((space) => book(boss, space, 'a', space, 1)));
    await (await boss.open('{a}')).mutate.join('ann').until('decided');
    rights.set('ann', { '{a*': 'ask', '{b*': 'ask', '{c}/may': 'r', '{d}/may': 'w' });
    const { values } = await runReport(await device('ann'), 'hours', { spaces: '{*', readableOnly: true });
    expect([...values.keys()]).toEqual(['{a}/may', '{c}/may']);
  });

  it('fails if the token lacks the right to a part of its spaces, instead of giving a lower total', async () => {
    const boss = await device();
    await Promise.all(['a', 'b'].map((team) => book(boss, `part/${team}`, 'a', 'red', 1)));
    rights.set('cat', { 'part/a': 'r', 'part/b': 'w', 'asked/*': 'ask' });
    const cat = await device('cat');

    const partial = { code: 'report-partial', message: expect.stringContaining('readableOnly') };
    for (const spaces of ['part/*', 'part/b', 'asked/*']) {
      await expect(runReport(cat, 'hours', { spaces }), spaces).rejects.toMatchObject(partial);
      await expect(liveReport(cat, 'hours', { spaces }).next(), spaces).rejects.toMatchObject(partial);
    }
    expect((await runReport(cat, 'hours', { spaces: 'part/a' })).values.get('red')).toBe(1);
  });

  it.each([
    ['throws', 'report-failed', /'troubled' has failed in 'trouble\/.': no such room/u],
    ['async', 'report-failed', /must be synchronous/u],
    ['writes', 'report-failed', /Cannot write in a query/u],
    ['number', 'report-failed', /a string as key/u],
    ['reads', 'report-too-large', /more than 200000 rows/u],
    ['hides', 'report-too-large', /more than 200000 rows/u],
    ['keys', 'report-too-large', /more than 100000 keys/u],
    ['text', 'report-too-large', /characters/u],
  ] as const)('ends a map with the trouble "%s" with %s, and the server goes on', async (args, code, message) => {
    const boss = await device();
    await Promise.all(['a', 'b'].map((team) => book(boss, `trouble/${team}`, 'a', 'red', 1)));
    const failed = runReport(boss, 'troubled', { spaces: 'trouble/a', args });
    await expect(failed).rejects.toMatchObject({ code });
    await expect(failed).rejects.toThrow(message);
    await book(boss, 'trouble/a', 'a', 'red', 2);
    expect((await runReport(boss, 'hours', { spaces: 'trouble/*' })).values.get('red')).toBe(3);
  });

  it('fails if reduce throws in the caller', async () => {
    const boss = await device();
    await Promise.all(['a', 'b'].map((team) => book(boss, `clash/${team}`, 'a', 'red', 1)));
    await expect(runReport(boss, 'clashing', { spaces: 'clash/*' }))
      .rejects.toMatchObject({ code: 'report-failed', cause: { message: 'cannot add' } });
  });

  it('refuses wrong calls before it asks the server', async () => {
    const boss = await device();
    const codeOf = (running: Promise<unknown>) => running.catch(({ code }: { code: string }) => code);
    const spaces = 'sum/*';
    const space = await boss.open('sum/a');
    expect(await Promise.all([
      // @ts-expect-error: no such report.
      runReport(boss, 'toString', { spaces }),
      // @ts-expect-error: the argument is a number.
      runReport(boss, 'hours', { spaces, args: { least: 'two' } }),
      // @ts-expect-error: the arguments are missing.
      runReport(boss, 'merged', { spaces }),
      // @ts-expect-error: the spaces are missing.
      runReport(boss, 'hours', {}),
      // @ts-expect-error: this is a space.
      runReport(space, 'hours', { spaces }),
      runReport(boss, 'hours', { spaces, at: NaN }),
      liveReport(boss, 'hours', { spaces, everyMs: -1 }).next(),
    ].map(codeOf))).toEqual([
      'report-unknown', 'args-invalid', 'args-invalid', 'bad-argument', 'bad-argument', 'bad-moment', 'bad-argument',
    ]);
    // @ts-expect-error: reduce is missing.
    expect(() => report({ map: () => undefined })).toThrow(/needs the functions map and reduce/u);
  });

  it('sends no more tasks when it is cancelled', async () => {
    const boss = await device();
    await Promise.all(Array.from({ length: 60 }, (_, team) => book(boss, `long/${team}`, 'a', 'red', 1)));
    let answers = 0;
    const caller = await replicaOf(app, filtered((frame) => {
      if (frame.includes('"pairs"')) answers += 1;
      return frame;
    }));
    const end = new AbortController();
    const onProgress = ({ done }: ReportProgress): void => void (done > 0 && end.abort('enough'));
    await expect(runReport(caller, 'hours', { spaces: 'long/*', signal: end.signal, onProgress })).rejects.toBe('enough');
    expect((await runReport(caller, 'hours', { spaces: 'long/*' })).values.get('red')).toBe(60);
    expect(answers).toBeLessThan(60 + 40);
  });

  it('gives up if the server does not answer, and ends when the replica is closed', async () => {
    await book(await device(), 'mute/a', 'a', 'red', 1);
    const caller = await replicaOf(app, filtered((frame) => (frame.includes('"pairs"') ? undefined : frame)));
    await expect(runReport(caller, 'hours', { spaces: 'mute/*', timeoutMs: 100 }))
      .rejects.toMatchObject({ code: 'report-unavailable' });
    const waiting = expect(runReport(caller, 'hours', { spaces: 'mute/*' })).rejects.toMatchObject({ code: 'replica-closed' });
    await caller.close({ discard: true });
    await waiting;
  });
});

describe('liveReport', () => {
  it('maps only the spaces that have changed', async () => {
    const boss = await device();
    await Promise.all(['a', 'b', 'c'].map((team) => book(boss, `live/${team}`, 'a', 'red', 1)));
    const rounds = liveReport(boss, 'hours', { spaces: 'live/*', everyMs: 0 });
    const next = async () => {
      const { values, spaces, mapped } = (await rounds.next()).value;
      return { ...Object.fromEntries(values), spaces, mapped };
    };
    expect(await next()).toEqual({ red: 3, spaces: 3, mapped: 3 });
    const waiting = next();
    await book(boss, 'lively', 'a', 'red', 9);
    await book(boss, 'live/b', 'a', 'blue', 2);
    expect(await waiting).toEqual({ red: 2, blue: 2, spaces: 3, mapped: 1 });
    await Promise.all([book(boss, 'live/b', 'a', 'red', 2), book(boss, 'live/d', 'a', 'red', 4)]);
    expect(await next()).toEqual({ red: 8, spaces: 4, mapped: 2 });
    const last = expect(rounds.next()).rejects.toMatchObject({ code: 'replica-closed' });
    await boss.close({ discard: true });
    await last;
  });

  it('fails when its token loses the right to a part of its spaces', async () => {
    const boss = await device();
    await Promise.all(['a', 'b'].map((team) => book(boss, `shrinking/${team}`, 'a', 'red', 1)));
    const rounds = liveReport(await device('dan'), 'hours', { spaces: 'shrinking/*', everyMs: 0 });
    expect((await rounds.next()).value.values.get('red')).toBe(2);

    rights.set('dan', { 'shrinking/a': 'r' });
    await node.reauthorize('dan');
    await expect(rounds.next()).rejects.toMatchObject({ code: 'report-partial' });
  });

  it('follows the rights of its user', async () => {
    const boss = await device();
    const sites = await Promise.all(['{live.a}', '{live.b}'].map(async (site) => {
      await book(boss, `${site}/may`, 'a', site, 1);
      return boss.open(site);
    }));
    await sites[0]?.mutate.join('bob').until('decided');
    rights.set('bob', { '{*': 'ask' });
    const rounds = liveReport(await device('bob'), 'hours', { spaces: '{live.*', everyMs: 0, readableOnly: true });
    const next = async () => [...(await rounds.next()).value.values.keys()];
    expect(await next()).toEqual(['{live.a}']);
    await sites[0]?.mutate.leave('bob').until('decided');
    await sites[1]?.mutate.join('bob').until('decided');
    await expect.poll(next).toEqual(['{live.b}']);
  });
});

describe('a report in a tab that does not lead', () => {
  it('covers spaces that no tab has open, and goes on when the leading tab closes', async () => {
    const [browser, storage] = [new MemoryTabs(), memory()];
    const tab = async () => {
      const driver = browser.tab((task) => void setTimeout(task));
      const replica = await openReplica({ app, storage, user: 'boss', sync: [server(url, { token: 'boss' }), tabs({ driver })] });
      onTestFinished(() => replica.close({ discard: true }));
      return replica;
    };
    const [leading, second, third, boss] = [await tab(), await tab(), await tab(), await device()];
    await book(boss, 'tabs/a', '1', 'red', 1);
    await book(second, 'tabs/b', '1', 'red', 2);
    expect((await runReport(second, 'hours', { spaces: 'tabs/*' })).values.get('red')).toBe(3);

    const lives = [second, third].map((one) => liveReport(one, 'hours', { spaces: 'tabs/*', everyMs: 0 }));
    const next = () => Promise.all(lives.map(async (live) => (await live.next()).value.values.get('red')));
    expect(await next()).toEqual([3, 3]);
    await book(boss, 'tabs/a', '2', 'red', 4);
    expect(await next()).toEqual([7, 7]);
    await leading.close({ discard: true });
    await book(boss, 'tabs/c', '1', 'red', 8);
    expect(await next()).toEqual([15, 15]);
  });
});

describe('a report on another server', () => {
  interface Priced { readonly id: string; readonly euros?: number; readonly cents?: number }
  const inCents = ({ euros = 0, ...row }: Priced): Priced => ({ ...row, cents: euros * 100 });
  const shop = (version: number, migrate: Record<number, typeof inCents> = {}) => defineApp({
    name: 'shop', version, accept: { 3: ['step-removed:price:2'] },
    tables: { price: table<Priced>()({ key: 'id', migrate }) },
    mutations: { put: mutation({ args: unchecked<Priced>(), apply: (tx, row) => tx.price.put(row, { overwrite: true }) }) },
    reports: {
      cents: report({
        map: (tx, _args, emit) => tx.price.all().forEach(({ id, cents = -1 }) => emit(id, cents)), reduce: sum,
      }),
    },
  });

  /** Each call stops the server before, and starts the next one on the same data. */
  function releases() {
    const folder = newFolder();
    let running: OxbowServer | undefined;
    onTestFinished(async () => {
      await running?.close();
      rmSync(folder, { recursive: true, force: true });
    });
    return async <A extends AppDefinition>(served: AppDefinition, limits: object, own: A) => {
      await running?.close();
      const started = await serve(folder, served, limits);
      running = started.node;
      return replicaOf(own, server(started.url, { token: 'boss' }));
    };
  }

  it('says what to set if no past is kept, and refuses a report that the server lacks', async () => {
    const release = releases();
    const ann = await release(shop(1), {}, shop(1));
    // A new server has no space yet.
    await expect(runReport(ann, 'cents', { spaces: '*' })).rejects.toThrow('historyMs');
    await (await ann.open('shop')).mutate.put({ id: 'tea', cents: 1 }).until('decided');
    const failed = runReport(ann, 'cents', { spaces: '*' });
    await expect(failed).rejects.toMatchObject({ code: 'history-off' });
    await expect(failed).rejects.toThrow('--history');
    const bob = await release({ ...shop(1), reports: {} }, HISTORY, shop(1));
    await expect(runReport(bob, 'cents', { spaces: '*' })).rejects.toMatchObject({ code: 'report-unknown' });
  });

  it('maps old rows in their present form, and refuses an older version of the app', async () => {
    const release = releases();
    const first = await release(shop(1), HISTORY, shop(1));
    await (await first.open('shop')).mutate.put({ id: 'tea', euros: 3 }).until('decided');
    const { at } = await runReport(first, 'cents', { spaces: '*' });
    const second = shop(2, { 2: inCents });
    const ann = await release(second, HISTORY, second);
    for (const moment of ['now', at, 'now'] as const) {
      expect((await runReport(ann, 'cents', { spaces: '*', at: moment })).values).toEqual(new Map([['tea', 300]]));
    }
    const bob = await release(shop(3), HISTORY, shop(3));
    await expect(runReport(bob, 'cents', { spaces: '*', at })).rejects.toMatchObject({ code: 'bad-migration' });
    const old = await release(shop(3), HISTORY, second);
    await expect(runReport(old, 'cents', { spaces: '*' })).rejects.toMatchObject({ code: 'app-outdated' });
  });

  it('stops a map that never ends, and the server goes on', async () => {
    const boss = await releases()(app, { ...HISTORY, reportMapMs: 50 }, app);
    await Promise.all(['a', 'b'].map((team) => book(boss, team, 'a', 'red', 1)));
    for (const args of ['hangs', 'sleeps'] as const) {
      await expect(runReport(boss, 'troubled', { spaces: '*', args })).rejects.toMatchObject({ code: 'report-too-slow' });
    }
    await book(boss, 'a', 'a', 'red', 2);
    expect(await boss.read(['a'], (tx) => tx.in('a').booking.get('a')?.hours, { timeoutMs: 60_000 })).toBe(2);
  });

  it('refuses a past that takes too much memory', async () => {
    const ann = await releases()(shop(1), { ...HISTORY, spaceBytesMax: 80_000, spaceFullBytes: 60_000 }, shop(1));
    const space = await ann.open('shop');
    await Promise.all(Array.from({ length: 100 }, (_, id) => space.mutate.put({ id: `${id}` }).until('decided')));
    const { at } = await runReport(ann, 'cents', { spaces: '*' });
    await space.mutate.put({ id: 'late' }).until('decided');
    await expect(runReport(ann, 'cents', { spaces: '*', at })).rejects.toMatchObject({ code: 'report-too-large' });
  });
});
