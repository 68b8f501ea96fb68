/** Groups whose devices have wrong clocks, failing disks, or an app that trusts its arguments. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { openReplica, OxbowError, server } from '@oxbow/sdk/node';
import { peers } from '@oxbow/sdk/peers';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import type { Store, StoreOp } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { RECORD_KEY } from '../../../packages/sdk/src/features/group/machine/record.js';
import { GROUP_SPACE } from '../../../packages/sdk/src/features/group/roster.js';
import { giveThrough, importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { createServer } from '../../../packages/server/src/host/create-server.js';
import { app, Disks, eventually, newWorld, usersNear, type Device } from './world.js';

/** A longer jump could end a link whose ping is on its way. */
const AHEAD_MS = 15_000;

/** Returns the function that sets the clocks of all devices so far from the right time. */
function wrongClocks(): (offsetMs: number) => void {
  const { now } = Date;
  const spy = vi.spyOn(Date, 'now');
  onTestFinished(() => spy.mockRestore());
  return (offsetMs) => void spy.mockImplementation(() => now() + offsetMs);
}

/** Disks whose replica's store is given to `change` each time that it is opened. */
function disksWith(change: (store: Store) => void): Disks {
  const disks = new Disks();
  for (const way of ['open', 'share'] as const) {
    const open = disks.replica[way].bind(disks.replica);
    disks.replica[way] = (done) => open((opened) => {
      if (opened.ok) change(opened.value);
      done(opened);
    });
  }
  return disks;
}

describe('a group', { timeout: 240_000 }, () => {
  it('shuts out a removed member whose certificate is from a clock that was ahead', async () => {
    const setClocks = wrongClocks();
    const world = newWorld();
    const [ann, bob, cal] = await world.groupOf('ann', 'bob', 'cal');
    setClocks(AHEAD_MS);
    const rejoin = world.wires.keepApart('ann', 'bob');
    await eventually(() => bob.group.state.isReached).toBe(false);
    rejoin();
    await world.link(ann, bob).catch(() => 'Cal may have introduced them first');
    await bob.replica.read(['team'], () => undefined, { timeoutMs: 60_000 });
    setClocks(0);
    await ann.group.remove('bob');
    await eventually(() => [usersNear(cal), cal.members]).toEqual([['ann'], ['ann', 'cal']]);
  });

  it('lets a member back in whom it has removed while its clock was ahead', async () => {
    const setClocks = wrongClocks();
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob');
    setClocks(AHEAD_MS);
    await ann.group.remove('bob');
    await eventually(() => usersNear(ann)).toEqual([]);
    setClocks(0);
    await world.admit(ann, bob);
    await eventually(() => usersNear(ann)).toEqual(['bob']);
  });

  it("runs none of the app's mutations on the rows of its members", async () => {
    const world = newWorld();
    const [, bob] = await world.groupOf('ann', 'bob');
    const roster = bob.replica[INSIDES].page.present.machine.space(GROUP_SPACE);
    const receipt = roster?.mutate('book', { room: 'blue' }, Date.now());
    await eventually(() => receipt?.stage).toBe('committed');
    expect(receipt?.outcome).toMatchObject({ kind: 'rejected', code: 'forbidden' });
  });

  it('gives its key to a deputy that cannot save the view at once', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    let hasFailed = false;
    await world.admit(ann, await world.device('bob', disksWith((store) => {
      const write = store.write.bind(store);
      store.write = (ops, done, unless) => {
        const hasView = ops.some((op) => op.kind === 'put' && op.key === RECORD_KEY && op.value.includes('deputy'));
        if (hasFailed || !hasView) return write(ops, done, unless);
        hasFailed = true;
        queueMicrotask(() => done({ ok: false, error: new OxbowError('store-full', 'No room.') }));
      };
    })));
    await ann.group.nameDeputy('bob');
    expect(hasFailed).toBe(true);
  });

  it('is remembered by a device that loses its store, and its power after the first write to the new one', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const stores: Store[] = [];
    const writes: (readonly StoreOp[])[] = [];
    const bob = await world.admit(ann, await world.device('bob', disksWith((store) => {
      const write = store.write.bind(store);
      const renew: Store['renew'] = (done) => {
        store.write = (ops, ...rest) => {
          writes.push(ops);
          write(ops, ...rest);
        };
        done({ ok: true, value: undefined });
      };
      stores.push(Object.assign(store, { renew }));
    })));
    for (const store of stores) store.onLost?.(new OxbowError('store-lost', 'It was deleted.'));
    const hasRows = (ops: readonly StoreOp[]): boolean => ops.some(({ collection }) => collection === 'pages');
    await eventually(() => writes.some(hasRows)).toBe(true);
    await world.close(bob);
    const disks = new Disks();
    await new Promise((closed) => disks.replica.open((opened) => {
      if (!opened.ok) throw opened.error;
      opened.value.write(writes.find(hasRows) ?? [], () => opened.value.close(closed));
    }));
    expect((await world.device('bob', disks)).group.state).toMatchObject({ role: 'member', members: [{}, {}] });
  });

  it('starts although the first read of its record fails', async () => {
    const world = newWorld();
    let failures = 0;
    const first = await world.device('ann', disksWith((store) => {
      const read = store.read.bind(store);
      store.read = (collection, range, done) => {
        if (range.from !== RECORD_KEY || failures === 0) return read(collection, range, done);
        failures -= 1;
        queueMicrotask(() => done({ ok: false, error: new OxbowError('store-failed', 'Not now.') }));
      };
    }));
    await first.group.found({ user: 'ann' });
    failures = 1;
    const ann = await world.reload(first);
    await eventually(() => ann.group.state).toMatchObject({ role: 'primary', error: undefined });
    expect([failures, await ann.book('red')]).toEqual([0, 'applied']);
  });

  it('leaves no change of the members waiting on a primary that has stepped down', async () => {
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob');
    await ann.group.nameDeputy('bob');
    const rejoin = world.wires.keepApart('ann', 'bob');
    ann.disks.primary.isFull = true;
    await expect(ann.group.remove('bob')).rejects.toMatchObject({ code: 'primary-full' });
    await bob.group.takeOver();
    rejoin();
    await world.link(ann, bob);
    expect(await ann.book('red')).toBe('applied');
    await eventually(() => ann.replica.health.unsynced).toBe(0);
    expect([ann.members, bob.members]).toEqual([['ann', 'bob'], ['ann', 'bob']]);
  });

  it('moves to a server that is older than its last removal, and its members stay peers', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-move-'));
    const path = (name: string): string => join(folder, name);
    const adminToken = 'a-token-for-the-operators-of-this-test';
    writeFileSync(path('token'), adminToken, { mode: 0o600 });
    addPeersKey(path('peers.json'));
    const node = createServer({
      app, data: path('data'), port: 0, logger: silentLogger, adminToken, peers: { file: path('peers.json') },
      auth: { authorize: (user = '') => ({ user, spaces: { '*': 'rw' } }) },
    });
    onTestFinished(async () => {
      await node.close();
      rmSync(folder, { recursive: true });
    });
    const { url } = await node.listen();
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob', 'cal');
    await ann.group.remove('cal');
    await bob.book('red');
    await eventually(() => usersNear(bob)).toEqual(['ann']);
    // This leaves an update waiting in `.group`, whose mutation the server does not have.
    ann.disks.primary.isFull = true;
    await expect(ann.group.invite({ user: 'dan', spaces: {} })).rejects.toMatchObject({ code: 'primary-full' });
    writeFileSync(path('file'), await ann.group.export());
    await world.end();
    await importFile(path('file'), {}, giveThrough({ url, adminTokenFile: path('token') }));

    const move = async ({ name, disks }: Device) => {
      const near = peers({ keys: disks.keys, connection: () => world.wires.connection(name) });
      const replica = await openReplica({
        app, storage: disks.replica, dev: false, onReport: () => undefined,
        sync: [server(url, { token: name }), near],
      });
      onTestFinished(() => replica.close({ discard: true }));
      const team = await replica.open('team');
      expect((await team.mutate.book({ room: name }).until('committed')).kind).toBe('applied');
      await eventually(() => replica.peers.isCertified).toBe(true);
      return { replica, team };
    };
    const [one, other] = [await move(ann), await move(bob)];
    await eventually(() => one.replica.health.unsynced).toBe(0);
    const answer = await other.replica.peers.answer(await one.replica.peers.invite());
    await one.replica.peers.connect(answer).catch(() => 'the server may have introduced them first');
    await node.close();
    one.team.mutate.book({ room: 'green' });
    await eventually(() => other.team.query((tx) => tx.booking.all().map(({ room }) => room)))
      .toEqual(['ann', 'bob', 'green', 'red']);
  });
});
