/** Mutations over HTTP, on one server. test/servers/ways has the other kinds of servers. */
import { defineApp, mutation, server, table } from '@oxbow/sdk/node';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import * as z from 'zod';
import { overheard } from '../spaces/overheard.js';
import { Shop, tokenOf } from './shop.js';

const shop = new Shop();
/** The machine may be busy. */
const timeoutMs = 60_000;
let ann = '';
beforeAll(async () => {
  await shop.start();
  ann = await tokenOf('ann');
});
afterAll(() => shop.close());

const pick = (space: string, count: number, key?: string, token = ann) =>
  shop.call(token, 'pick', { space, args: { id: 'nail', count } }, key);

async function ownShop(...options: ConstructorParameters<typeof Shop>): Promise<Shop> {
  const own = await new Shop(...options).start();
  onTestFinished(() => own.close());
  return own;
}

/** Returns the frames with which a new device loads a space. */
async function framesOf(from: Shop, space: string, meanwhile?: () => Promise<unknown>): Promise<string> {
  const frames: string[] = [];
  const transport = server(`${from.http.replace('http:', 'ws:')}/sync`, { token: ann });
  const device = await from.device(ann, overheard(transport, (frame) => frames.push(frame)));
  const opened = await device.open(space);
  await opened.read(() => 0, { timeoutMs });
  await meanwhile?.();
  await opened.read(() => 0, { timeoutMs });
  return frames.join('\n');
}

describe('a call', () => {
  it('is committed as the user of the token, and answers with the rows that it wrote', async () => {
    const space = await shop.withNails(5);
    expect(await pick(space, 2)).toEqual({
      status: 200,
      body: {
        outcome: { kind: 'applied' }, timestamp: expect.any(Number) as number,
        rows: [{ table: 'item', key: 'nail', row: { id: 'nail', stock: 3 } }],
      },
    });
    expect(await shop.nailsIn(space)).toBe(3);
    expect(await framesOf(shop, space)).toContain('"user":"ann"');
  });

  it('gets a rejection with its code and detail', async () => {
    expect(await pick(await shop.withNails(1), 2))
      .toEqual({ status: 409, body: { outcome: { kind: 'rejected', code: 'too-few', detail: { stock: 1 } } } });
  });

  it('names the field `args` if the arguments are wrong as a whole', async () => {
    expect((await shop.call(ann, 'pick', { space: 'notes', args: '{}' })).body['message']).toMatch(/`args`.*expected object/);
  });

  it('takes large numbers that JavaScript can keep, and digits in texts', async () => {
    const value = [2 ** 53, 2 ** 64, 1e300, 0.1234567890123456, 'id "9007199254740993"'];
    expect((await shop.call(ann, 'note', { space: 'numbers', args: { value } })).body).toMatchObject({ rows: [{ row: { value } }] });
  });

  it('runs the upgrade for an older version, and tells the id of a new row', async () => {
    const { body } = await shop.call(ann, 'note', { space: 'notes', args: 'old', version: 1 });
    const rows = await (await (await shop.device(ann)).open('notes')).read((tx) => tx.note.all(), { timeoutMs });
    expect(rows).toMatchObject([{ value: 'old' }]);
    expect(body['rows']).toEqual([{ table: 'note', key: rows[0]?.id, row: rows[0] }]);
  });

  it('converts exactly the fields that the schema declares as dates', async () => {
    const text = '2030-01-31T10:00:00+01:00';
    const [date, printed] = [new Date(text), '2030-01-31T09:00:00.000Z'];
    const plan = (at: unknown) => ({
      printed, step: { due: null, steps: [{ due: at, steps: [] }] }, byName: { a: at, b: 'soon' }, pair: [text, at],
      entries: [{ kind: 'text', at: text }, { kind: 'date', at }], dayOrMoment: ['2030-01-31', at],
    });
    const { body } = await shop.call(ann, 'plan', { space: 'plans', args: plan(text) });
    const stored = await (await (await shop.device(ann)).open('plans')).read((tx) => tx.note.get('plan')?.value, { timeoutMs });
    expect(stored).toEqual(plan(date));
    expect(body['types']).toHaveLength(5);
    expect(body['types']).toContainEqual([['rows', 0, 'row', 'value', 'pair', 1], 'Date']);
    for (const due of ['2030-02-30T09:00:00Z', '2030-01-31T09:00:00', '2030-01-31T09:00', '2030-01-31T09:00+2500']) {
      expect(await shop.call(ann, 'plan', { space: 'plans', args: { step: { due, steps: [] } } }))
        .toMatchObject({ status: 400, body: { code: 'args-invalid', message: expect.stringContaining('step.due') as string } });
    }
  });

  it.each([
    '2030-01-31T09:00Z', '2030-01-31T10:00:00+0100', '2030-01-31t09:00:00z', '2030-01-31 05:30-0330', '2030-01-31T10:00:00.000000+01',
  ])('takes %s as a date', async (due) => {
    expect((await shop.call(ann, 'stock', { space: 'dates', args: { id: due, stock: 1, due } })).body)
      .toMatchObject({ rows: [{ row: { id: due, due: '2030-01-31T09:00:00.000Z' } }] });
  });

  it('of one user always writes under the same replica id, even with a new token each time', async () => {
    const space = await shop.withNails(1_000);
    const frames = await framesOf(shop, space, async () => {
      for (let i = 0; i < 20; i++) await pick(space, 1, undefined, await tokenOf('ann', undefined, { jti: `${i}` }));
      for (let i = 0; i < 3; i++) await Promise.all(Array.from({ length: 30 }, () => pick(space, 1)));
      await pick(space, 5_000);
      await pick(space, -1);
      await pick(space, 1);
    });
    const writers = [...frames.matchAll(/"replica":"([^"]+)","seq":\d+\},"lamport":\d+,"user":"ann"/g)];
    expect([writers.length, new Set(writers.map(([, id]) => id)).size]).toEqual([112, 1]);
  });

  it('leaves its link to others when it is over', async () => {
    const own = await ownShop({ limits: { linksMax: 5 } });
    const space = await own.withNails(20);
    for (let i = 0; i < 12; i++) {
      expect((await own.call(await tokenOf(`visitor-${i}`), 'pick', { space, args: { id: 'nail', count: 1 } })).status).toBe(200);
    }
    expect(await own.nailsIn(space)).toBe(8);
  });

  it('reaches more spaces than a link can have open', async () => {
    for (let round = 0; round < 22; round++) {
      const answers = await Promise.all(Array.from({ length: 50 }, (_, i) =>
        pick(`many/${round}/${i}`, 0)));
      // Only the leader of an open space checks arguments. This spares the test 1,100 commits.
      expect(new Set(answers.map(({ body }) => body['code']))).toEqual(new Set(['args-invalid']));
    }
  });
});

describe('an idempotency key', () => {
  it('makes a call take effect once, and tells each repeat the outcome', async () => {
    const space = await shop.withNails(20);
    const answers = await Promise.all(Array.from({ length: 10 }, async (_, i) =>
      pick(space, 2, 'order-1', await tokenOf('ann', undefined, { jti: `${i % 3}` }))));
    const [first, ...others] = answers.filter(({ body }) => body['repeated'] === undefined);
    const repeat = { status: 200, body: { outcome: { kind: 'applied' }, timestamp: first?.body['timestamp'], repeated: true } };
    expect(others).toEqual([]);
    expect(answers.filter((answer) => answer !== first)).toEqual(Array.from({ length: 9 }, () => repeat));
    const commits = await shop.metric('entries_committed_total');
    expect(await shop.call(ann, 'pick', { args: { count: 2, id: 'nail' }, space }, '"order-1"')).toEqual(repeat);
    expect(await shop.metric('entries_committed_total') - commits).toBe(0);
    expect(await shop.nailsIn(space)).toBe(18);
  });

  it('tells a repeat the generated id of a new row', async () => {
    const note = async () => (await shop.call(ann, 'note', { space: 'ids', args: { value: 1 } }, 'k')).body;
    const first = await note();
    const ids = (first['rows'] as { key: string }[]).map(({ key }) => ({ table: 'note', id: key }));
    expect([first, await note()]).toMatchObject([{ ids }, { ids, repeated: true }]);
  });

  it('keeps no other part of a key, which may name a person, and no id of an older row', async () => {
    const id = '01234567-89ab-8def-8123-456789abcdef';
    const stock = async (count: number) =>
      (await shop.call(ann, 'stock', { space: 'ids', args: { id: `ann@example.org/${id}`, stock: count } }, `stock-${count}`)).body['ids'];
    expect([await stock(1), await stock(2)]).toEqual([[{ table: 'item', id }], undefined]);
  });

  it('is refused with other arguments or another mutation', async () => {
    const space = await shop.withNails(20);
    await pick(space, 2, 'k');
    const refused = { status: 422, body: { code: 'key-reused' } };
    expect(await pick(space, 3, 'k')).toMatchObject(refused);
    expect(await shop.call(ann, 'leave', { space }, 'k')).toMatchObject(refused);
    expect(await shop.nailsIn(space)).toBe(18);
  });

  it('belongs to one user and one space', async () => {
    const [one, other] = [await shop.withNails(5), await shop.withNails(5)];
    await Promise.all([pick(one, 1, 'k'), pick(other, 1, 'k'), pick(one, 2, 'k', await tokenOf('bob'))]);
    expect([await shop.nailsIn(one), await shop.nailsIn(other)]).toEqual([2, 4]);
  });

  it('stays free after a rejection or bad arguments', async () => {
    const space = await shop.withNails(1);
    expect([(await pick(space, 2, 'k')).status, (await pick(space, 0, 'k')).status]).toEqual([409, 400]);
    expect(await pick(space, 1, 'k')).toMatchObject({ status: 200, body: { rows: [{ row: { stock: 0 } }] } });
  });

  it('tells nothing to a user who has lost the right to write', async () => {
    const space = await shop.withNails(5);
    await pick(space, 1, 'k');
    expect(await pick(space, 1, 'k', await tokenOf('ann', { '*': 'r' }))).toMatchObject({ status: 403 });
  });

  it('reaches no device', async () => {
    const space = await shop.withNails(5);
    const commits = await framesOf(shop, space, () => pick(space, 1, 'of-ann@example.org'));
    expect(commits + await framesOf(shop, space)).not.toMatch(/transacted|digest|of-ann/);
  });

  it('survives a restart, and is answered although the quota is used up', async () => {
    const own = await ownShop({ limits: { userUpdatesPerHourMax: 2 } });
    const note = (key: string) => own.call(ann, 'note', { space: 'notes', args: { value: 1 } }, key);
    const { body: { timestamp, ids } } = await note('k');
    await own.restart();
    const statuses: number[] = [];
    for (const key of ['a', 'b', 'c', 'd']) statuses.push((await note(key)).status);
    expect([statuses[0], statuses.at(-1)]).toEqual([200, 429]);
    expect((await note('e')).body['message']).toContain('was not executed');
    expect(await note('k')).toEqual({ status: 200, body: { outcome: { kind: 'applied' }, timestamp, ids, repeated: true } });
  });

  it('is not lost by a server that stops while calls are under way', async () => {
    const own = await ownShop();
    const space = await own.withNails(100);
    const all = () => Array.from({ length: 40 }, (_, i) => own.call(ann, 'pick', { space, args: { id: 'nail', count: 1 } }, `${i}`));
    const calls = all().map((call) => call.catch(() => undefined));
    await Promise.race(calls);
    await own.restart();
    const [before, after] = [await Promise.all(calls), await Promise.all(all())];
    for (const [i, answer] of before.entries()) {
      if (answer === undefined || answer.body['code'] === 'call-unconfirmed') continue;
      expect(after[i]?.body['repeated'] === true).toBe(answer.status === 200);
    }
    expect(await own.nailsIn(space)).toBe(60);
  });
});

describe('after a new version of the app, an old call', () => {
  const Old = z.object({ due: z.date(), printed: z.string() });
  const tables = { note: table<{ id: string; value: unknown }>()({ key: 'id' }) };
  const appOf = (version: number, options: object) => defineApp({
    name: 'shop', version, tables,
    mutations: { remind: mutation({ description: 'Reminds.', args: z.unknown(), apply: (tx, value) => tx.note.put({ id: 'a', value }, { overwrite: true }), ...options }) },
  });
  const next = {
    version: 2, args: z.object({ dueMs: z.number(), printed: z.date() }),
    upgrade: { 1: ({ due, printed }: z.infer<typeof Old>) => ({ dueMs: due.getTime(), printed: new Date(printed.slice(0, 10)) }) },
  };
  const body = { space: 'a', args: { due: '1970-01-01T00:00:01Z', printed: '2030-01-31T09:00:00Z' } };

  it('has the dates of its own schema, is refused without that, and still learns of its key', async () => {
    const own = await ownShop({ app: appOf(1, { args: Old }) });
    await own.call(ann, 'remind', body, 'k');
    await own.restart({ app: appOf(2, next) });
    const old = { ...body, version: 1 };
    expect(await own.call(ann, 'remind', old, 'new'))
      .toMatchObject({ status: 400, body: { code: 'mutation-outdated', message: expect.stringContaining('olderArgs') as string } });
    for (const repeat of [old, body]) expect((await own.call(ann, 'remind', repeat, 'k')).body).toMatchObject({ repeated: true });
    await own.restart({ app: appOf(2, { ...next, olderArgs: { 1: Old } }) });
    expect((await own.call(ann, 'remind', old, 'new')).body)
      .toMatchObject({ rows: [{ row: { value: { dueMs: 1_000, printed: '2030-01-31T00:00:00.000Z' } } }] });
  });
});

describe('the rights of a call', () => {
  it.each([
    ['ann', 'rw', 'applied'], ['ann', 'all', 'applied'], ['ann', 'r', 'forbidden'], ['ann', 'w', 'forbidden'],
    ['ann', undefined, 'forbidden'], ['intern', 'rw', 'forbidden'],
    ['writer', 'ask', 'applied'], ['viewer', 'ask', 'forbidden'], ['stranger', 'ask', 'forbidden'],
  ])('are those of a device: %s with the right %s gets %s', async (user, right, expected) => {
    const space = await shop.withNails(5);
    await shop.call(ann, 'invite', { space, args: { id: 'writer', right: 'rw' } });
    await shop.call(ann, 'invite', { space, args: { id: 'viewer', right: 'r' } });
    const token = await tokenOf(user, { [space]: right });
    const { body } = await pick(space, 1, undefined, token);
    const { kind, code = kind } = (body['outcome'] ?? body) as { kind?: string; code?: string };
    expect(code).toBe(expected);

    const opened = await (await shop.device(token)).open(space);
    const receipt = opened.mutate.pick({ id: 'nail', count: 1 });
    const deviceGets = (): string | undefined => {
      const { outcome, stage } = receipt;
      if (stage !== 'committed') return opened.health.stalled?.code.replace('access-ended', 'forbidden');
      return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
    };
    await expect.poll(deviceGets).toBe(expected);
    expect(await shop.nailsIn(space)).toBe(expected === 'applied' ? 3 : 5);
  });

  it('follow the rows at once, and a call that ends them still learns its outcome', async () => {
    const [space, token] = [await shop.withNails(5), await tokenOf('cal', { '*': 'ask' })];
    expect(await pick(space, 1, undefined, token)).toMatchObject({ status: 403, body: { code: 'forbidden' } });
    await shop.call(ann, 'invite', { space, args: { id: 'cal', right: 'rw' } });
    expect((await pick(space, 1, undefined, token)).status).toBe(200);
    expect(await shop.call(token, 'leave', { space }))
      .toEqual({ status: 200, body: { outcome: { kind: 'applied' }, timestamp: expect.any(Number) as number } });
    expect((await pick(space, 1, undefined, token)).status).toBe(403);
  });

  it('end with the token, although its link is open', async () => {
    const exp = Math.ceil(Date.now() / 1_000) + 2;
    const [space, token] = [await shop.withNails(1_000_000), await tokenOf('ann', undefined, { exp })];
    let answer = await pick(space, 1, undefined, token);
    await expect.poll(async () => (answer = await pick(space, 1, undefined, token)).status).toBe(401);
    expect(answer.body['code']).toBe('token-expired');
  });

  it('change with `reauthorize`', async () => {
    let right: 'r' | 'rw' | undefined = 'rw';
    const own = await ownShop({ auth: { authorize: async () => right && { user: 'ann', spaces: { '*': right } } } });
    const statuses: number[] = [];
    for (right of ['rw', 'r', 'rw', undefined] as const) {
      await own.server.reauthorize('ann');
      statuses.push((await own.call('session', 'note', { space: 'notes', args: { value: 1 } })).status);
    }
    expect(statuses).toEqual([200, 403, 200, 401]);
  });
});
