/** The order of one device's updates across spaces, with real servers, stores and files. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { memory, openReplica, server, type Receipt, type Replica } from '@oxbow/sdk/node';
import { createServer, type OxbowServer } from '@oxbow/server';
import { freePorts } from '../bench/free-ports.js';
import { app } from './cards-app.js';

describe.each([['a single server', false], ['a server with partitions', true]])('on %s', (_, hasPartitions) => {
  let data = '';
  let node: OxbowServer;
  let url = '';
  let scenes = 0;
  const replicas: Replica<typeof app>[] = [];

  beforeAll(async () => {
    data = mkdtempSync(join(tmpdir(), 'oxbow-order-'));
    const [port] = await freePorts(1);
    const cluster = { node: 'a', nodes: `a=127.0.0.1:${port}`, secret: 's'.repeat(32), partitions: {} };
    node = createServer({
      app, data, port: 0, logger: { log: () => undefined }, ...(hasPartitions && { cluster }),
      auth: { authorize: async (user) => ({ user: user ?? '', spaces: { 'own/*': 'rw', 'inbox/*': user === 'ann' ? 'w' : 'rw' } }) },
    });
    ({ url } = await node.listen());
  });
  afterEach(() => Promise.all(replicas.splice(0).map((replica) => replica.close())));
  afterAll(async () => {
    await node.close();
    rmSync(data, { recursive: true, force: true });
  });

  async function device(user: string, { storage = memory(), offline = false } = {}) {
    const replica = await openReplica({
      app, user, storage, offline, sync: [server(url, { token: user })], onReport: () => undefined,
    });
    replicas.push(replica);
    return replica;
  }

  /** Ann is offline. She has written to two spaces, and the third is one that she may not read. */
  async function scene() {
    scenes += 1;
    const [storage, inbox] = [memory(), `inbox/${scenes}`];
    const ann = await device('ann', { storage });
    const [a, b] = [await ann.open(`own/a${scenes}`), await ann.open(`own/b${scenes}`)];
    await endsOf([a, b].map((space) => space.mutate.put({ id: 'roof', title: 'Roof' })));
    ann.goOffline();
    return { ann, a, b, inbox, storage };
  }

  const endsOf = (receipts: readonly Receipt[]) => Promise.all(receipts.map(async (receipt) => {
    const outcome = await receipt.until('committed');
    return outcome.kind === 'rejected' ? outcome.code : outcome.kind;
  }));
  const titleIn = async (space: string, id: string) =>
    (await (await device('bob')).open(space)).read((tx) => tx.card.get(id)?.title);

  it('updates of two homes reach a space that is not open in the order in which they were made', async () => {
    const { ann, a, b, inbox } = await scene();
    const sent = [b, a, b, b, a].map((home, i) => home.mutate.send({ to: inbox, id: 'lunch', title: `${i}` }));
    ann.goOnline();
    await endsOf(sent);
    expect(await titleIn(inbox, 'lunch')).toBe('4');
  });

  it('an update follows those of an earlier start, in spaces that the app does not open again', async () => {
    const { ann, a, b, inbox, storage } = await scene();
    for (const home of [b, await ann.open(`own/y${scenes}`), await ann.open(`own/z${scenes}`)]) {
      for (let i = 0; i < 20; i++) home.mutate.send({ to: inbox, id: 'lunch', title: 'at twelve' });
    }
    await ann.close();
    const again = await device('ann', { storage, offline: true });
    const last = (await again.open(a.id)).mutate.send({ to: inbox, id: 'lunch', title: 'make it one' });
    again.goOnline();
    await endsOf([last]);
    await expect.poll(() => again.health.unsynced).toBe(0);
    expect(await titleIn(inbox, 'lunch')).toBe('make it one');
  });

  it('a card that goes to and fro is found each time', async () => {
    const { ann, a, b } = await scene();
    const moves = Array.from({ length: 40 }, (_, i) =>
      (i % 2 === 0 ? a.mutate.move({ id: 'roof', to: b.id }) : b.mutate.move({ id: 'roof', to: a.id })));
    ann.goOnline();
    expect(new Set(await endsOf(moves))).toEqual(new Set(['applied']));
  });

  it('imported updates end as their author saw them', async () => {
    const { ann, a, b } = await scene();
    b.mutate.put({ id: 'door', title: 'Door' });
    b.mutate.move({ id: 'door', to: a.id });
    a.mutate.rename({ id: 'door', title: 'Paint the door' });
    const file = await ann.exportUnsynced();
    const imported = await (await device('ann')).importUnsynced(file);
    expect(await endsOf(Object.values(imported).flat())).toEqual(['applied', 'applied', 'applied']);
    expect(await titleIn(a.id, 'door')).toBe('Paint the door');
  });

  it.each([
    ['is rejected if that one is', true, ['no-card', 'dependency-refused', 'dependency-review']],
    ['is applied if that one is', false, ['applied', 'applied', 'applied']],
  ])('an update that needs one of another space %s', async (_name, isRemoved, expected) => {
    const { ann, a, b } = await scene();
    const third = await ann.open(`own/c${scenes}`);
    const made = [
      a.mutate.move({ id: 'roof', to: b.id }), b.mutate.comment({ id: 'roof' }),
      third.mutate.quote({ id: 'roof', from: b.id }),
    ];
    if (isRemoved) await endsOf([(await (await device('bob')).open(a.id)).mutate.remove({ id: 'roof' })]);
    ann.goOnline();
    expect(await endsOf(made)).toEqual(expected);
  });
});
