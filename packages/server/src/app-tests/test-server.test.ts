import { defineApp, mutation, reject, table, unchecked, withServerRules } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { testServer } from './index.js';

const app = withServerRules(defineApp({
  name: 'notes', version: 1, needsServerRules: true, files: { bytesMax: 1e6 },
  tables: {
    note: table<{ id: string }>()({ key: 'id' }),
    member: table<{ user: string; right: 'r' | 'rw' }>()({ key: 'user' }),
  },
  access: { tables: ['member'], from: () => 'members', right: (tx, user) => tx.member.get(user)?.right },
  mutations: { add: mutation({ args: unchecked<{ id: string }>(), apply: (tx, note) => tx.note.put(note, { overwrite: true }) }) },
}), { add: { authorize: (_tx, { id }, { claims }) => id !== 'secret' || reject('refused', String(claims?.['sub'])) } });

async function start() {
  const server = await testServer({ app, rights: () => ({ '*': 'ask' }) });
  onTestFinished(server.close);
  const backend = await server.backend();
  let changes = 0;
  const setRight = (user: string, right?: 'r' | 'rw') => backend.transact(['members'], { id: String(changes++) }, (tx) =>
    (right ? tx.in('members').member.put({ user, right }) : tx.in('members').member.delete(user)));
  async function device(user: string) {
    const replica = await server.device(user, { onReport: () => undefined });
    const team = await replica.open('team');
    return { replica, team, ids: () => team.query((tx) => tx.note.all().map(({ id }) => id)) };
  }
  await setRight('ann', 'rw');
  await setRight('bob', 'rw');
  return { server, setRight, device, ann: await device('ann'), bob: await device('bob') };
}

test('devices agree after settle, and one that is offline is left behind', async () => {
  const { server, ann, bob } = await start();
  bob.replica.goOffline();
  ann.team.mutate.add({ id: 'a' });
  const secret = bob.team.mutate.add({ id: 'secret' });
  bob.team.mutate.add({ id: 'b' });
  await server.settle();
  expect([ann.ids(), bob.ids()]).toEqual([['a'], ['b', 'secret']]);
  bob.replica.goOnline();
  await server.settle();
  expect([ann.ids(), bob.ids()]).toEqual([['a', 'b'], ['a', 'b']]);
  expect(secret.outcome).toEqual({ kind: 'rejected', code: 'refused', detail: 'bob' });
});

test('settle waits for more closed spaces than an app can open', async () => {
  const { server, ann: { replica } } = await start();
  replica.goOffline();
  for (let n = 0; n < 270; n++) {
    const page = await replica.open(`page/${n}`);
    page.mutate.add({ id: 'a' });
    page.close();
  }
  replica.goOnline();
  await server.settle({ timeoutMs: 100_000 });
  expect(replica.health.unsynced).toBe(0);
}, 120_000);

test.each(['eve', 'backend'])('the stranger %s reads and writes only while a row allows it', async (user) => {
  const { server, setRight, device, ann } = await start();
  ann.team.mutate.add({ id: 'a' });
  const guest = await device(user);
  await server.settle();
  expect([guest.ids(), guest.team.right]).toEqual([[], undefined]);

  await setRight(user, 'r');
  guest.team.mutate.add({ id: 'g' });
  await server.settle();
  expect([ann.ids(), guest.ids()]).toEqual([['a'], ['a', 'g']]);

  await setRight(user, 'rw');
  await server.settle();
  expect(ann.ids()).toEqual(['a', 'g']);

  await setRight(user);
  await server.settle();
  expect(guest.ids()).toEqual([]);
});

test('settle waits for files and for closed spaces, and passes over a closed device', async () => {
  const { server, ann, bob } = await start();
  await bob.replica.close({ discard: true });
  await files(ann.team).add(new Blob(['photo']));
  const other = await ann.replica.open('other');
  const receipt = other.mutate.add({ id: 'a' });
  other.close();
  await server.settle();
  expect([receipt.stage, ann.replica.health.files?.unsynced]).toEqual(['committed', 0]);
});

test('settle names the device that cannot sync', async () => {
  const server = await testServer({ app, rights: () => ({ '*': 'ask' }) });
  onTestFinished(server.close);
  await (await server.device('ann', { app: { ...app, name: 'another' }, onReport: () => undefined })).open('team');
  await expect(server.settle({ timeoutMs: 300 })).rejects.toMatchObject({ code: 'not-settled', message: expect.stringContaining("ann in 'team'") as unknown });
});

test('a server without rights is refused, and a closed one opens no device', async () => {
  await expect(testServer({ app } as never)).rejects.toMatchObject({ code: 'bad-argument' });
  const { server } = await start();
  await server.close();
  await expect(server.device('ann')).rejects.toMatchObject({ code: 'server-stopping' });
});

describe('in a test that has fixed the date', () => {
  const stamping = defineApp({
    name: 'stamps', version: 1,
    tables: { stamp: table<{ id: number; device: number; server: number }>()({ key: 'id' }) },
    mutations: {
      stamp: mutation({
        args: unchecked<number>(), apply: () => undefined,
        server: { after: (tx, id, { serverNow }) => tx.stamp.put({ id, device: tx.now, server: serverNow }) },
      }),
    },
  });

  async function startAt(date: string) {
    vi.setSystemTime(date);
    onTestFinished(() => void vi.useRealTimers());
    const server = await testServer({ app: stamping, rights: () => ['team'] });
    onTestFinished(server.close);
    return server;
  }

  test('devices settle after each jump, and both clocks show the new date', async () => {
    const server = await startAt('2030-03-01');
    const team = await (await server.device('ann')).open('team');
    const reader = await (await server.device('bob')).open('team');
    for (const id of ['2030-03-01', '2030-03-01T00:01Z', '2030-04-01', '2040-01-01'].map(Date.parse)) {
      vi.setSystemTime(id);
      team.mutate.stamp(id);
      await server.settle();
      expect(reader.query((tx) => tx.stamp.get(id))).toEqual({ id, device: id, server: id });
    }
  });

  test('settle names the clock if it fails', async () => {
    const server = await startAt('2030-03-01');
    await (await server.device('ann', { app: { ...stamping, name: 'another' }, onReport: () => undefined })).open('team');
    await expect(server.settle({ timeoutMs: 300 })).rejects.toThrow('Date.now() stands still');
  });
});
