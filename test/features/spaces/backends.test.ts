/** `read` and `transact` under load, with a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, describe, expect, it } from 'vitest';
import { memory, openReplica, server, type Replica } from '@oxbow/sdk/node';
import { createServer, type ServerOptions } from '@oxbow/server';
import type { Transport } from '../../../packages/sdk/src/drivers/transport/transport.js';
import { balanceOf, testApp as app } from '../../../packages/server/src/group/testing/test-app.js';

type Client = Replica<typeof app>;

/** The machine may be busy. */
const timeoutMs = 60_000;
let ends: (() => unknown)[] = [];
afterEach(async () => {
  for (const end of ends.reverse()) await end();
  ends = [];
});

/** Lets each frame that arrives wait until `before` has ended. Frames keep their order. */
function gated(transport: Transport, before: (frame: string) => unknown, change = (frame: string) => frame): Transport {
  return {
    ...transport,
    connect: (events, address) => {
      let last: Promise<unknown> = Promise.resolve();
      return transport.connect({
        ...events,
        received: (frame) => {
          last = last.then(() => before(frame)).then(() => events.received(change(frame)));
        },
      }, address);
    },
  };
}

async function started(options: Partial<ServerOptions> = {}) {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-backends-'));
  const logger = { log: () => undefined };
  const node = createServer({ app, data, port: 0, auth: { devAuth: true }, logger, ...options });
  const { url } = await node.listen();
  ends.push(() => rmSync(data, { recursive: true, force: true }), () => node.close());
  return async (user: string, before?: (frame: string) => unknown, change?: (frame: string) => string): Promise<Client> => {
    const link = server(url, { token: `dev:${user}` });
    const replica = await openReplica({ app, storage: memory(), sync: [before ? gated(link, before, change) : link] });
    ends.push(() => replica.close({ discard: true }));
    return replica;
  };
}

/** Adds 1 to the money of 'shop' by `transact`, and counts the runs of its function. */
function earning(backend: Client) {
  const count = { runs: 0 };
  const earn = (id: string, names = ['shop']) => backend.transact(names, { id, timeoutMs }, (tx) => {
    count.runs += 1;
    const total = balanceOf(tx.in('shop')) + 1;
    tx.in('shop').counter.put({ id: 'money', total });
    return total;
  });
  const money = () => backend.read(['shop'], (tx) => balanceOf(tx.in('shop')), { timeoutMs });
  return { count, earn, money };
}

const upTo = (length: number): number[] => Array.from({ length }, (_, i) => i);

it('a `transact` whose rows are too large together says so', async () => {
  const backend = await (await started())('backend');
  const done = backend.transact(['shop'], { id: 'import', timeoutMs }, (tx) => {
    for (let i = 0; i < 4_000; i++) tx.in('shop').counter.put({ id: `${i}`.padEnd(100, 'x'), total: i });
  });
  await expect(done).rejects.toThrow('one `transact` must fit into 1 Mi characters');
});

describe('calls of `transact` that one backend makes at the same time on one row', () => {
  it.each([
    ['the same space', () => ['shop']],
    ['different spaces', (i: number) => [`home/${i % 5}`, 'shop']],
  ])('need two runs each if they begin with %s, and each sees the one before', async (_, namesOf) => {
    const { count, earn, money } = earning(await (await started())('backend'));
    const done = await Promise.all(upTo(30).map((i) => earn(`order-${i}`, namesOf(i))));
    expect(new Set(done.map((one) => one.kind === 'applied' && one.result)))
      .toEqual(new Set(upTo(30).map((i) => 11 + i)));
    expect(await money()).toBe(40);
    expect(count.runs).toBeLessThanOrEqual(2 * 30);
  });

  it('need a few runs each if another backend does the same', async () => {
    const clientOf = await started();
    const backends = [earning(await clientOf('one')), earning(await clientOf('two'))];
    await Promise.all(backends.flatMap(({ earn }, b) => upTo(30).map((i) => earn(`order-${b}-${i}`))));
    expect(await backends[0]?.money()).toBe(70);
    for (const { count } of backends) expect(count.runs).toBeLessThanOrEqual(8 * 30);
  });

  it('do not fail because of rows that an earlier call only meant to write', async () => {
    const backend = await (await started())('backend');
    const { earn } = earning(backend);
    await earn('first');
    // The id is used, so the server does not write the 12.
    const [again, checked] = await Promise.all([
      earn('first'),
      backend.transact(['shop'], { id: 'check', timeoutMs }, (tx) => {
        if (balanceOf(tx.in('shop')) !== 11) throw new Error('too much money');
      }),
    ]);
    expect([again.kind, checked.kind]).toEqual(['repeated', 'applied']);
  });
});

describe('a row that changes within each round trip of a backend', () => {
  /** Before the backend learns that its rows are current, Ann has changed the row again. */
  async function busy() {
    const clientOf = await started();
    const shop = await (await clientOf('ann')).open('shop');
    return earning(await clientOf('backend', (frame) => frame.includes('"barrier-at"')
      && shop.mutate.add({ id: 'money', by: 100 })
        // While the space is reserved, her update waits.
        .until('decided', { signal: AbortSignal.timeout(200) }).catch(() => undefined)));
  }

  it('does not keep `transact` out', async () => {
    const { earn, count } = await busy();
    expect(await earn('order')).toMatchObject({ kind: 'applied' });
    expect(count.runs).toBeLessThan(20);
  });
});

describe('a read of spaces that change within each round trip', () => {
  it.each([['one of them changes', ['a']], ['all of them change', ['a', 'b', 'c']]])('shows one moment if %s', async (_, busy) => {
    const clientOf = await started();
    const ann = await clientOf('ann');
    const spaces = await Promise.all(busy.map((name) => ann.open(name)));
    // Ann counts in the spaces in turn, and each update is made after the commit of the one before.
    let count = 0;
    const step = () => spaces[count++ % spaces.length]?.mutate.add({ id: 'n', by: 1 }).until('decided');
    const reader = await clientOf('bob', async (frame) => {
      if (frame.includes('"barrier-at"')) for (let i = 0; i < 2; i++) await step();
    });
    for (let i = 0; i < 3; i++) {
      await step();
      const before = count;
      const totals = await reader.read(['a', 'b', 'c'], (tx) =>
        busy.map((name) => tx.in(name).counter.get('n')?.total ?? 0), { timeoutMs });
      const sum = totals.reduce((a, b) => a + b);
      expect(sum).toBeGreaterThanOrEqual(before);
      expect(totals).toEqual(busy.map((_name, k) => Math.floor((sum + busy.length - 1 - k) / busy.length)));
    }
  });
});

describe('a read of several busy spaces', () => {
  it('does not trust timestamps while the servers do not know the time', async () => {
    const clientOf = await started();
    const ann = await clientOf('ann');
    const spaces = [await ann.open('a'), await ann.open('b')];
    let answers = 0;
    const reader = await clientOf('bob', async (frame) => {
      if (!frame.includes('"barrier-at"') || ++answers > 12) return;
      await Promise.all(spaces.map(({ mutate }) => mutate.add({ id: 'n', by: 1 }).until('decided')));
    }, (frame) => frame.replace('"kind":"barrier-at"', '$&,"isUnbound":true'));
    await reader.read(['a', 'b'], () => 0, { timeoutMs });
    expect(answers).toBeGreaterThan(12);
  });
});

describe('the quota in development, where everybody has the right `all`', () => {
  it('exempts only the user `backend`', async () => {
    const clientOf = await started({ limits: { userUpdatesPerHourMax: 1 } });
    const backends = await (await clientOf('backend')).open('shop');
    for (const by of upTo(3)) await backends.mutate.add({ id: 'money', by }).until('decided');
    const anns = await (await clientOf('ann')).open('shop');
    for (const by of upTo(3)) anns.mutate.add({ id: 'money', by });
    await expect.poll(() => anns.health.stalled?.code).toBe('user-quota-used');
  });

  it('does not count runs of `transact` that others have got ahead of', async () => {
    const clientOf = await started({ limits: { userUpdatesPerHourMax: 1 } });
    const shop = await (await clientOf('ann')).open('shop');
    let isFirst = true;
    const { earn, count } = earning(await clientOf('robot', async (frame) => {
      if (!frame.includes('"barrier-at"') || !isFirst) return;
      isFirst = false;
      await shop.mutate.add({ id: 'money', by: 100 }).until('decided');
    }));
    expect(await earn('order')).toMatchObject({ kind: 'applied', result: 101 });
    expect(count.runs).toBe(2);
  });
});

describe('the ids of `transact`', () => {
  it.each([['commits', 100], ['all rows', 2]])('reach no client that gets %s, and still count', async (_, keptEntriesMax) => {
    const open = await started({ limits: { keptEntriesMax } });
    const backend = await open('backend');
    const { earn } = earning(backend);
    const shop = await backend.open('shop');
    await shop.mutate.add({ id: 'other', by: 1 }).until('decided');
    const frames: string[] = [];
    const late = await open('late', (frame) => frames.push(frame));
    await late.open('shop');
    late.goOffline();
    frames.length = 0;
    await earn('first', ['home/ann', 'shop']);
    await earn('second');
    for (const by of upTo(10)) await shop.mutate.add({ id: 'other', by }).until('decided');
    late.goOnline();
    expect(await earning(late).money()).toBe(12);
    expect(await earning(late).earn('second')).toEqual({ kind: 'repeated' });
    expect(frames.some((frame) => frame.includes('"kind":"page"'))).toBe(keptEntriesMax === 2);
    expect(frames.filter((frame) => frame.includes('.transacted'))).toEqual([]);
  });
});

describe('a backend with many spaces', () => {
  it('reads more of them at the same time than a replica can have open', async () => {
    const backend = await (await started())('backend');
    const money = await Promise.all(upTo(300).map((i) =>
      backend.read([`home/${i}`], (tx) => balanceOf(tx.in(`home/${i}`)), { timeoutMs })));
    expect(money).toEqual(upTo(300).map(() => 10));
  });

  it('is refused a read of 100,000 names, and can go on', async () => {
    const backend = await (await started())('backend');
    await expect(backend.read(upTo(100_000).map((i) => `s${i}`), () => 0))
      .rejects.toMatchObject({ code: 'too-many-spaces' });
    expect(await earning(backend).money()).toBe(10);
  });
});

describe('a call that times out', () => {
  it('names the missing right, and does not tell a connected user to go online', async () => {
    const authorize = () => Promise.resolve({ user: 'ann', spaces: { mine: 'rw', inbox: 'w' } as const });
    const ann = await (await started({ auth: { authorize } }))('ann');
    const spaces = [await ann.open('secret'), await ann.open('inbox')];
    await expect.poll(() => spaces.map(({ health }) => health.stalled?.code), { timeout: timeoutMs })
      .toEqual(['forbidden', 'forbidden']);
    const soon = { timeoutMs: 20 };
    const calls = [
      spaces[0]?.read(() => 0, soon), ann.read(['mine', 'secret'], () => 0, soon),
      ann.read(['mine', 'inbox'], () => 0, soon), ann.read(['secret'], () => 0, { ...soon, at: 1 }),
      ann.transact(['secret'], { ...soon, id: 'x' }, () => 0),
    ];
    for (const one of await Promise.allSettled(calls)) {
      expect(one).toMatchObject({ reason: { code: 'forbidden', message: expect.stringMatching(/no right to read '(secret|inbox)'/) } });
    }
    ann.goOffline();
    await expect(ann.read(['mine'], () => 0, soon))
      .rejects.toMatchObject({ code: 'read-unavailable', message: expect.stringContaining('Go online') });
  });
});
