/** Updates, reads and calls of `transact` over several spaces, with a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { memory, openReplica, reject, server } from '@oxbow/sdk/node';
import { createServer, type OxbowServer } from '@oxbow/server';
import { balanceOf, testApp as app } from '../../packages/server/src/group/testing/test-app.js';

const HOMES = ['home/ann', 'home/bob', 'home/cal'];

let data = '';
let node: OxbowServer;
let url = '';
beforeAll(async () => {
  data = mkdtempSync(join(tmpdir(), 'oxbow-spaces-'));
  node = createServer({ app, data, port: 0, auth: { devAuth: true } });
  ({ url } = await node.listen());
});
afterAll(async () => {
  await node.close();
  rmSync(data, { recursive: true, force: true });
});

const replicaOf = (user: string) =>
  openReplica({ app, dev: true, storage: memory(), sync: [server(url, { token: `dev:${user}` })] });

const readMoney = (replica: Awaited<ReturnType<typeof replicaOf>> | undefined) =>
  replica?.read(HOMES, (tx) => HOMES.map((home) => balanceOf(tx.in(home))));

describe('a server with several spaces', () => {
  it('shows the same sum in every snapshot while people give each other money', async () => {
    const givers = await Promise.all(['ann', 'bob', 'cal'].map(replicaOf));
    const reader = await replicaOf('dan');
    let isOver = false;
    const giving = givers.map(async (replica, i) => {
      const home = await replica.open(HOMES[i] ?? '');
      for (let round = 0; !isOver; round++) {
        const to = HOMES[(i + 1 + (round % 2)) % 3] ?? '';
        await home.mutate.give({ to, amount: 1 }).until('committed');
        await new Promise((resolve) => setTimeout(resolve, 20));
      }
    });
    const seen = new Set<string>();
    while (seen.size < 10) {
      const money = await reader.read(HOMES, (tx) => HOMES.map((home) => balanceOf(tx.in(home))));
      expect(money.reduce((sum, one) => sum + one, 0), money.join()).toBe(30);
      seen.add(money.join());
    }
    isOver = true;
    await Promise.all(giving);
    await Promise.all([...givers, reader].map((replica) => replica.close()));
  });

  it('refuses to read a space that the call does not name', async () => {
    const replica = await replicaOf('ann');
    await expect(replica.read(['home/ann'], (tx) => balanceOf(tx.in('home/eve'))))
      .rejects.toMatchObject({ code: 'space-not-named' });
    await expect(replica.read([], () => 1)).rejects.toMatchObject({ code: 'bad-space' });
    await replica.close();
  });

  it('lets backends swap money by `transact`, and does each swap only once', async () => {
    const backends = await Promise.all(['one', 'two'].map(replicaOf));
    const [home = '', other = ''] = HOMES;
    const before = await readMoney(backends[0]);
    const swap = (replica: (typeof backends)[number], id: string, names: string[]) =>
      replica.transact(names, { id }, (tx) => {
        const money = [balanceOf(tx.in(home)), balanceOf(tx.in(other))] as const;
        tx.in(home).counter.put({ id: 'money', total: money[1] + 1 });
        tx.in(other).counter.put({ id: 'money', total: money[0] - 1 });
        return money;
      });
    // Both backends read the same rows. One of them writes first, and the other must run its
    // function again.
    const done = await Promise.all(backends.map((replica, i) => swap(replica, `swap-${i}`, [home, other])));
    expect(done.map(({ kind }) => kind)).toEqual(['applied', 'applied']);
    const [one] = backends;
    expect(one && await swap(one, 'swap-1', [other, home])).toEqual({ kind: 'repeated' });
    expect(await readMoney(one)).toEqual(before);
    const replicas = await Promise.all(backends.map((replica) => replica.open(home)));
    expect(replicas.flatMap(({ conflicts }) => conflicts)).toEqual([]);
    await Promise.all(backends.map((replica) => replica.close()));
  });

  it('returns a rejection from the function of `transact`, and throws its errors', async () => {
    const replica = await replicaOf('one');
    const [home = ''] = HOMES;
    expect(await replica.transact([home], { id: 'no' }, () => reject('closed', { until: 9 })))
      .toEqual({ kind: 'rejected', code: 'closed', detail: { until: 9 } });
    const broken = replica.transact([home], { id: 'no' }, () => { throw new RangeError('broken'); });
    await expect(broken).rejects.toThrow(RangeError);
    await expect(replica.transact([home], { id: '' }, () => 1)).rejects.toMatchObject({ code: 'bad-transact-id' });
    await replica.close();
  });
});
