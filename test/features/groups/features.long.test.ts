/** What the other features do in a group. The devices use IndexedDB, as pages do. */
import 'fake-indexeddb/auto';
import { destroyStorage, indexedDb, openReplica } from '@oxbow/sdk';
import { runReport, work } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { group, type SpaceRights } from '@oxbow/sdk/group';
import { peers } from '@oxbow/sdk/peers';
import { openQuery } from '@oxbow/sdk/queries';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { app } from '../spaces/cards-app.js';
import { Wires } from './wires.js';
import { eventually } from './world.js';

const PATIENT = { timeoutMs: 60_000 };
const wires = new Wires();

async function open(user: string) {
  const reports: string[] = [];
  const trip = group('trip', { primary: () => import('@oxbow/server/in-page') });
  const replica = await openReplica({
    app, storage: indexedDb(user), onReport: ({ code }) => reports.push(code),
    sync: [trip, peers({ connection: () => wires.connection(user) })],
  });
  return { trip, replica, reports };
}

describe('in a group', () => {
  let ann: Awaited<ReturnType<typeof open>>;
  let bob: typeof ann;

  beforeAll(async () => {
    [ann, bob] = [await open('ann'), await open('bob')];
    await ann.trip.found({ user: 'ann' });
    const spaces: SpaceRights = { 'desk/*': 'rw', 'jobs': 'all', 'club*': 'ask' };
    await ann.trip.admit(await bob.trip.join(await ann.trip.invite({ user: 'bob', spaces })));
  });
  afterAll(() => Promise.all([ann.replica, bob.replica].map((one) => one.close({ discard: true }))));

  it('an update writes to several spaces, and a member with the right `all` runs its job', async () => {
    const desk = await ann.replica.open('desk/1');
    await desk.mutate.order({ id: 'cake', title: 'Cake', queue: 'jobs' }).until('decided');
    const [stop, delivered] = [new AbortController(), new Array<string>()];
    const deliver = (title: string): void => void delivered.push(title);
    const working = work(await bob.replica.open('jobs'), { deliver }, { signal: stop.signal });
    await eventually(() => delivered).toEqual(['Cake']);
    stop.abort();
    await working;
  });

  it('members see who is present, and list only their spaces', async () => {
    const [mine, theirs] = [await ann.replica.open('desk/1'), await bob.replica.open('desk/1')];
    theirs.presence.set('here');
    await eventually(() => mine.presence.others.map(({ user }) => user)).toEqual(['bob']);
    await (await ann.replica.open('private')).mutate.put({ id: 'a', title: 'a' }).until('decided');
    await theirs.mutate.put({ id: 'b', title: 'b' }).until('decided');
    const { names } = await bob.replica.spaces('*', PATIENT);
    expect(names).toContain('desk/1');
    expect(names).not.toContain('private');
  });

  it('the primary answers the named queries of a member', async () => {
    const live = openQuery(bob.replica, 'titles', { spaces: ['desk/old', 'private'] });
    await (await ann.replica.open('desk/old')).mutate.put({ id: 'a', title: 'Old' }).until('decided');
    await eventually(() => live.get()).toMatchObject({ value: ['Old'], missing: ['private'], error: { code: 'forbidden' } });
    live.close();
  });

  it('rows give rights', async () => {
    const room = await bob.replica.open('club/room');
    await eventually(() => room.health.stalled?.code).toBe('access-ended');
    await room.close();
    await (await ann.replica.open('club')).mutate.grant({ to: 'club', id: 'bob', title: 'rw' }).until('decided');
    const hall = await bob.replica.open('club/hall');
    expect(await hall.mutate.put({ id: 'a', title: 'a' }).until('committed')).toEqual({ kind: 'applied' });
    expect(await hall.mutate.expel({ id: 'bob', from: 'club' }).until('decided'))
      .toMatchObject({ detail: { code: 'authorize-missing' } });
  });

  it('the past and reports fail with history-off, and files with files-off', async () => {
    const desk = await bob.replica.open('desk/2');
    await desk.mutate.put({ id: 'a', title: 'a' }).until('decided');
    const off = { code: 'history-off' };
    await expect(bob.replica.read(['desk/2'], () => 0, { at: Date.now() })).rejects.toMatchObject(off);
    await expect(runReport(bob.replica, 'money', { spaces: 'desk/*' })).rejects.toMatchObject(off);
    const id = await files(desk).add(new Blob(['photo']));
    await desk.mutate.put({ id: 'photo', title: id }).until('decided');
    await eventually(() => JSON.stringify([bob.reports, files(desk).state(id)])).toContain('files-off');
  });

  it("destroyStorage deletes the primary's commits, too, so the device can found another group", async () => {
    await ann.replica.close({ discard: true });
    await destroyStorage(indexedDb('ann'));
    ann = await open('ann');
    expect(ann.trip.state.role).toBe('none');
    await ann.trip.found({ user: 'ann' });
    expect(await ann.replica.read(['private'], (tx) => tx.in('private').card.all(), PATIENT)).toEqual([]);
  });
});
