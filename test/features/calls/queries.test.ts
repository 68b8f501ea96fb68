/** Named queries over HTTP. */
import { httpQuery } from '@oxbow/sdk/calls';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { app, ENDLESS } from './shop-app.js';
import { post, Shop, tokenOf } from './shop.js';

const shop = new Shop({ limits: { historyMs: 3_600_000 } });
let ann = '';
beforeAll(async () => {
  await shop.start();
  ann = await tokenOf('ann');
});
afterAll(() => shop.close());

const ask = (name: string, body: object, token = ann) => post(`${shop.http}/sync/query/${name}`, token, body);
const stock = (space: string, count: number, due?: string) => shop.call(ann, 'stock', { space, args: { id: 'nail', stock: count, due } });

describe('a query over HTTP', () => {
  it('joins the results in the order of its spaces, and includes every answered call', async () => {
    const spaces = Array.from({ length: 40 }, (_, i) => `order/${40 - i}`);
    await Promise.all(spaces.map((space, i) => stock(space, i)));
    expect(await ask('low', { spaces: [...spaces, ...spaces], args: { below: 30 } }))
      .toEqual({ status: 200, body: { value: Array.from({ length: 30 }, (_, i) => ({ id: 'nail', stock: i })) } });
  });

  it('fails as a whole for a forbidden space, while a pattern means only the readable ones', async () => {
    await Promise.all([stock('some/a', 1), stock('some/b', 2), stock('some/c', 4)]);
    await shop.call(ann, 'invite', { space: 'some/c', args: { id: 'bob', right: 'r' } });
    const bob = await tokenOf('bob', { 'some/a': 'r', 'some/*': 'ask' });
    expect((await ask('total', { spaces: 'some/*' }, bob)).body).toEqual({ value: 5 });
    expect((await ask('total', { spaces: ['some/c', 'none/*', 'some/*'] }, bob)).body).toEqual({ value: 5 });
    for (const spaces of [['some/a', 'some/b'], ['other']]) {
      expect(await ask('total', { spaces }, bob)).toMatchObject({ status: 403, body: { code: 'forbidden' } });
    }
    expect((await ask('total', { spaces: 'none/*' }, bob)).body).toMatchObject({ value: null });
  });

  it('reads the past at the timestamp of a call', async () => {
    const { body: { timestamp: at } } = await stock('past', 1);
    await stock('past', 2);
    expect((await ask('total', { spaces: ['past'], at })).body).toEqual({ value: 1 });
  });

  it('gets results of more than one window, and refuses those that are too large together', async () => {
    const spaces = (count: number) => Array.from({ length: count }, (_, i) => `filler/${i}`);
    expect((await ask('filler', { spaces: spaces(10), args: 400_000 })).body['value']).toHaveLength(10);
    expect(await ask('filler', { spaces: spaces(25), args: 400_000 })).toMatchObject({ status: 422, body: { code: 'query-too-large' } });
  });

  it('is stopped if its reduce never ends, and the server goes on', async () => {
    await Promise.all([stock('endless/a', 1), stock('endless/b', ENDLESS)]);
    expect(await ask('total', { spaces: 'endless/*' })).toMatchObject({ status: 422, body: { code: 'query-too-slow' } });
    expect((await ask('total', { spaces: ['endless/a'] })).body).toEqual({ value: 1 });
  });
});

describe('httpQuery', () => {
  const options = () => ({ origin: shop.http, token: ann, spaces: ['dated'] });

  it('sends and returns dates', async () => {
    const due = new Date('2030-01-31T09:00:00Z');
    await stock('dated', 1, due.toJSON());
    expect(await httpQuery(app, 'low', { ...options(), args: { below: 5, dueBy: due } })).toEqual([{ id: 'nail', stock: 1, due }]);
    expect(await httpQuery(app, 'low', { ...options(), args: { below: 5, dueBy: new Date(0) } })).toEqual([]);
    expect(await httpQuery(app, 'total', { ...options(), spaces: [] })).toBeUndefined();
  });

  it('also takes the address to which replicas connect', async () => {
    expect(await httpQuery(app, 'total', { ...options(), origin: `${shop.http.replace('http:', 'ws:')}/sync`, spaces: ['empty'] })).toBe(0);
  });

  it('rejects with the code of the route, or says that there is no such route', async () => {
    await expect(httpQuery(app, 'total', { ...options(), token: 'wrong' })).rejects.toMatchObject({ code: 'token-invalid' });
    await expect(httpQuery(app, 'total', { ...options(), origin: `${shop.http}/other` })).rejects.toMatchObject({ code: 'query-unavailable' });
    await expect(httpQuery(app, 'total', { ...options(), signal: AbortSignal.abort('enough') })).rejects.toBe('enough');
  });
});
