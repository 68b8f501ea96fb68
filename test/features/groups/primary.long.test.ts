import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { group } from '@oxbow/sdk/group';
import { file, memory, nodePeers, openReplica } from '@oxbow/sdk/node';
import { describe, expect, it, onTestFinished } from 'vitest';
import { fillable } from '../../../packages/sdk/src/drivers/testing/fillable.js';
import { freePort } from '../../product/e2e/processes.js';
import { app, eventually, newWorld } from './world.js';

const ALL = { '*': 'rw' } as const;

describe('the primary of a group', () => {
  it('goes on after a reload, and decides between updates that were made meanwhile', async () => {
    const world = newWorld();
    let [ann, bob] = await world.groupOf('ann', 'bob');
    await bob.book('red');
    [ann, bob] = [await world.reload(ann), await world.reload(bob)];
    expect(bob.group.state).toMatchObject({ role: 'member', primary: 'ann', isReached: false });
    expect([ann.group.state.role, bob.members]).toEqual(['primary', ['ann', 'bob']]);

    const late = bob.team.mutate.book({ room: 'blue' });
    expect(await ann.book('blue')).toBe('applied');
    await world.link(bob, ann);
    expect(await late.until('decided')).toMatchObject({ kind: 'rejected', code: 'taken' });
    expect(bob.bookings()).toEqual(['blue: ann', 'red: bob']);
  });

  it('runs in one tab, is used from all of them, and moves to the next one', async () => {
    const world = newWorld();
    const first = await world.device('ann');
    const second = await world.device('ann', first.disks);
    await second.group.found({ user: 'ann' });
    const bob = await world.admit(second, await world.device('bob'));
    expect([await bob.book('red'), await second.book('blue')]).toEqual(['applied', 'applied']);
    await eventually(() => second.group.state).toEqual(first.group.state);
    expect([first.seen.loads, second.seen.loads, second.members]).toEqual([1, 0, ['ann', 'bob']]);

    await world.close(first);
    expect([await second.book('red'), await second.book('green')]).toEqual(['rejected', 'applied']);
    await world.link(second, bob);
    expect(await bob.book('white')).toBe('applied');
  });

  it('says on all devices that its disk is full, and loses nothing', async () => {
    const world = newWorld();
    const [ann, bob] = await world.groupOf('ann', 'bob');
    const cal = await world.device('cal');
    const answer = await cal.group.join(await ann.group.invite({ user: 'cal', spaces: ALL }));
    ann.disks.primary.isFull = true;
    await expect(ann.group.admit(answer)).rejects.toMatchObject({ code: 'primary-full' });
    const waiting = bob.team.mutate.book({ room: 'blue' });
    await eventually(() => [ann, bob, cal].map((one) => one.group.state.error?.code))
      .toEqual(['primary-full', 'primary-full', 'primary-full']);
    await eventually(() => ann.bookings('tentative')).toEqual(['blue: bob']);
    expect(waiting.stage).not.toBe('committed');

    ann.disks.primary.isFull = false;
    expect([(await waiting.until('decided')).kind, await cal.book('red')]).toEqual(['applied', 'applied']);
    await eventually(() => [ann, bob, cal].map((one) => one.group.state.error))
      .toEqual([undefined, undefined, undefined]);
  });

  it('does not start without its store, so that no replica gives up its rows', async () => {
    const world = newWorld();
    let [ann] = await world.groupOf('ann');
    await ann.book('red');
    ann.disks.primary = fillable(memory());
    ann = await world.reload(ann);
    await expect(ann.group.invite({ user: 'bob', spaces: ALL })).rejects.toMatchObject({ code: 'primary-lost' });
    expect([ann.group.state.error?.code, ann.bookings()]).toEqual(['primary-lost', ['red: ann']]);
  });

  it('says why it cannot change the members while its replica is offline, or cannot save', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    ann.replica.goOffline();
    await expect(ann.group.invite({ user: 'bob', spaces: ALL })).rejects.toMatchObject({ code: 'offline' });
    ann.replica.goOnline();
    ann.disks.replica.isFull = true;
    await expect(ann.group.invite({ user: 'bob', spaces: ALL })).rejects.toMatchObject({ code: 'store-full' });
    ann.disks.replica.isFull = false;
    await eventually(() => ann.replica.health.storage.status).toBe('ok');
    await world.admit(ann, await world.device('bob'));
  });

  it('admits a device that it has refused, once its replica can save again', async () => {
    const world = newWorld();
    const [ann] = await world.groupOf('ann');
    const bob = await world.device('bob');
    const answer = await bob.group.join(await ann.group.invite({ user: 'bob', spaces: ALL }));
    ann.disks.replica.isFull = true;
    await expect(ann.group.admit(answer)).rejects.toMatchObject({ code: 'store-full' });
    await eventually(() => bob.group.state.error?.code).toBe('store-full');

    ann.disks.replica.isFull = false;
    await eventually(() => bob.group.state)
      .toMatchObject({ role: 'member', isReached: true, error: undefined });
    expect(await bob.book('red')).toBe('applied');
  });

  it('runs in Node on files, where members find it again at its port', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-group-'));
    onTestFinished(() => rmSync(folder, { recursive: true }));
    const port = await freePort();
    const open = async (user: string) => {
      const path = (name: string): string => join(folder, `${user}-${name}`);
      const trip = group('trip', {
        primary: () => import('@oxbow/server/in-page'), storage: file(path('primary')),
      });
      const near = nodePeers(path('keys'), { host: '127.0.0.1', ...(user === 'office' && { port }) });
      const replica = await openReplica({ app, storage: file(path('data')), sync: [trip, near], dev: true });
      onTestFinished(() => replica.close());
      const team = await replica.open('team');
      const book = async (room: string) => (await team.mutate.book({ room }).until('decided')).kind;
      return { trip, replica, book };
    };
    let [office, ann] = [await open('office'), await open('ann')];
    await office.trip.found({ user: 'office' });
    await office.trip.admit(await ann.trip.join(await office.trip.invite({ user: 'ann', spaces: ALL })));
    expect(await ann.book('red')).toBe('applied');
    await eventually(() => ann.replica.peers.isCertified).toBe(true);
    // The address follows the certificate, and comes before this commit.
    await ann.book('white');

    await Promise.all([ann.replica, office.replica].map((one) => one.close({ discard: true })));
    [office, ann] = [await open('office'), await open('ann')];
    expect([await ann.book('red'), await ann.book('blue')]).toEqual(['rejected', 'applied']);
    expect(office.trip.state.error).toBeUndefined();
  }, 240_000);
});
