/** Updates that write to several spaces, between replicas and a server in one process. */
import { defineApp, memory, mutation, openReplica, table, unchecked } from '@oxbow/sdk';
import { describe, expect, it } from 'vitest';
import { importBundle } from '../../../packages/sdk/src/features/export/space-bundles.js';
import { writeBundle } from '../../../packages/sdk/src/protocol/exchange/bundle.js';
import { spaceOf, TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { runs, seeds } from '../../chance.js';
import { runBank } from './run-bank.js';
import { Device, pass, settle } from './world.js';

/**
 * Makes a server, and one device for each name in `opened`. Each device is online and has the
 * listed spaces open.
 */
function world(opened: Readonly<Record<string, readonly string[]>>) {
  const server = new TestServer().start();
  const devices = Object.entries(opened).map(([user, homes], i) => {
    const device = new Device(server, user, i + 1);
    for (const home of homes) device.open(`home/${home}`);
    device.online();
    return device;
  });
  settle(server, devices);
  return { server, devices };
}

const meeting = (id: string, ...people: string[]) => ({ id, people, hour: 9 });

describe('an update over several spaces', () => {
  it('is shown at once in all open spaces, and later updates there are checked against it', () => {
    const { devices: [ann] } = world({ ann: ['ann', 'bob'] });
    ann?.offline();
    const mine = ann?.open('home/ann');
    const bobs = ann?.open('home/bob');
    expect(mine?.mutate('invite', meeting('m1', 'bob', 'cal'), 1).outcome).toEqual({ kind: 'applied' });
    expect(ann?.bookings('home/bob')).toEqual(['m1']);
    const late = bobs?.mutate('book', { id: 'late', room: '', hour: 9 }, 2);
    expect(late?.outcome).toMatchObject({ kind: 'rejected' });
    // The invitation also wrote to Cal's space, which Ann has not opened yet. When she opens it, it
    // shows the meeting.
    ann?.open('home/cal');
    expect(ann?.bookings('home/cal')).toEqual(['m1']);
  });

  it('keeps closed spaces in memory until it is committed, if it was made there or writes there', () => {
    const { server, devices: [ann] } = world({ ann: ['ann', 'bob', 'cal'] });
    if (ann === undefined) throw new Error('a device was made');
    ann.offline();
    const invitation = ann.open('home/ann').mutate('invite', meeting('m1', 'bob'), 1);
    for (const home of ['ann', 'bob', 'cal']) ann.close(`home/${home}`);
    pass(server, [ann], 1);
    expect(ann.machine.spaceIds).toEqual(['home/ann', 'home/bob']);
    ann.online();
    pass(server, [ann], 2);
    expect([invitation.stage, ann.machine.spaceIds]).toEqual(['committed', []]);
  });

  it.each([
    { first: 'home/ann', between: [9, 10] },
    { first: 'home/bob', between: [10, 11] },
  ])('appears only in $first with a bundle of that space, and in the other one after a sync', ({ first, between }) => {
    const { server, devices: [ann, bob] } = world({ ann: ['ann', 'bob'], bob: ['ann', 'bob'] });
    if (ann === undefined || bob === undefined) throw new Error('two devices were made');
    bob.offline();
    ann.open('home/ann').mutate('give', { to: 'home/bob', amount: 1 }, 1);
    settle(server, [ann, bob]);
    const id = spaceOf(first);
    const bytes = new TextEncoder().encode(writeBundle(id, ann.open(first)));
    importBundle({ id, replica: bob.open(first) }, bytes);
    expect([bob.money('home/ann'), bob.money('home/bob')]).toEqual(between);
    bob.online();
    settle(server, [ann, bob]);
    expect([bob.money('home/ann'), bob.money('home/bob')]).toEqual([9, 11]);
  });

  it('runs again when something changes in another space', () => {
    const { server, devices: [ann, bob] } = world({ ann: ['ann', 'bob'], bob: ['bob'] });
    if (ann === undefined || bob === undefined) throw new Error('two devices were made');
    ann.offline();
    const invitation = ann.open('home/ann').mutate('invite', meeting('m1', 'bob'), 1);
    bob.open('home/bob').mutate('book', { id: 'own', room: '', hour: 9 }, 2);
    settle(server, [ann, bob]);
    ann.online();
    // Ann receives the commit of Bob's booking before the server has decided on her invitation. Her
    // replica must see by itself that Bob is busy.
    while (invitation.outcome.kind === 'applied') if (!ann.step('receive')) settleOnce(server, ann);
    expect(ann.bookings('home/ann')).toEqual([]);
    pass(server, [ann, bob], 1);
    expect(invitation).toMatchObject({ stage: 'committed', outcome: { code: 'busy' } });
  });

  it('runs again when all rows of another space are replaced at once', () => {
    const { server, devices: [ann, bob] } = world({ ann: ['ann', 'bob'], bob: ['bob'] });
    if (ann === undefined || bob === undefined) throw new Error('two devices were made');
    ann.offline();
    const invitation = ann.open('home/ann').mutate('invite', meeting('m1', 'bob'), 1);
    bob.open('home/bob').mutate('book', { id: 'own', room: '', hour: 9 }, 2);
    settle(server, [ann, bob]);
    const { pages, ...head } = bob.open('home/bob').snapshot();
    ann.open('home/bob').receiveBase({ ...head, pages: Array.from({ [Symbol.iterator]: pages }) });
    expect(invitation.outcome).toMatchObject({ kind: 'rejected', code: 'busy' });
    expect([ann.bookings('home/ann'), ann.bookings('home/bob')]).toEqual([[], ['own']]);
  });

  it('keeps its effects when its own space gives new ids to the updates around it', () => {
    const { server, devices: [ann] } = world({ ann: ['ann', 'bob'] });
    if (ann === undefined) throw new Error('a device was made');
    ann.offline();
    const give = (from: string, to: string) =>
      ann.open(`home/${from}`).mutate('give', { to: `home/${to}`, amount: 1 }, 1);
    give('ann', 'cal');
    give('bob', 'ann');
    give('ann', 'bob');
    ann.machine.spaces.get(spaceOf('home/ann'))?.forceReissue();
    ann.machine.endTurn(server.now);
    expect([ann.money('home/ann'), ann.money('home/bob')]).toEqual([9, 10]);
  });

  it('leaves nothing behind in another space if the log had it under two ids', () => {
    const { devices: [ann] } = world({ ann: ['ann', 'bob'] });
    if (ann === undefined) throw new Error('a device was made');
    ann.offline();
    const [home, other] = [ann.open('home/ann'), ann.open('home/bob')];
    const first = home.mutate('give', { to: 'home/bob', amount: 1 }, 1).id;
    const [given] = home.tentative;
    if (given === undefined) throw new Error('an update was made');
    // reason: a copy of the device has sent the update again under an id of its own.
    const id = { replica: 'copy' as typeof first.replica, seq: 1 };
    home.receiveUpdates([{ ...given, id, formerly: first }]);
    const { name, version, at, args, lamport, context } = given;
    const body = { name, version, at, args, context, formerly: first };
    const commit = { at, id, lamport, body, user: 'ann', outcome: { kind: 'applied' }, effects: [] } as const;
    const [homeCsn, otherCsn] = [home.csn + 1, other.csn + 1];
    home.receiveCommits(home.head.history, [{ ...commit, csn: homeCsn, parts: { [spaceOf('home/bob')]: otherCsn } }]);
    other.receiveCommits(other.head.history, [{ ...commit, csn: otherCsn, of: { space: spaceOf('home/ann'), csn: homeCsn, id } }]);
    // These commits have no effects, so a sum other than 10 would come from a tentative update.
    expect([home.pending(), ann.money('home/ann'), ann.money('home/bob')]).toEqual([[], 10, 10]);
  });

  it.each([
    ['refuses updates of one of them', undefined], ['is asked again to accept updates of one of them', 0],
  ])('is shown in all open spaces together, even if the server %s', (_, retryMs) => {
    const { server, devices: [ann, bob] } = world({ ann: ['ann'], bob: ['ann', 'bob'] });
    if (ann === undefined || bob === undefined) throw new Error('two devices were made');
    bob.hear({
      kind: 'fail', space: spaceOf('home/bob'), code: 'nodes-outdated', message: 'Later.', sendingOnly: true,
      ...(retryMs !== undefined && { retryMs }),
    });
    bob.step('turn');
    ann.open('home/ann').mutate('give', { to: 'home/bob', amount: 3 }, 1);
    settle(server, [ann]);
    const sums = new Set<number>();
    do sums.add(bob.money('home/ann') + bob.money('home/bob')); while (bob.step('receive'));
    expect(sums).toEqual(new Set([20]));
    expect(bob.money('home/bob')).toBe(13);
  });

  it.each(['home/ann', 'home/bob'])('is shown together even if a late refusal has stopped the sync of %s', (stopped) => {
    const { server, devices: [ann, bob] } = world({ ann: ['ann'], bob: ['ann', 'bob'] });
    if (ann === undefined || bob === undefined) throw new Error('two devices were made');
    // The refusal has crossed Bob's request for the space, so the server still sends commits.
    bob.hear({ kind: 'fail', space: spaceOf(stopped), code: 'space-contended', message: 'Later.', retryMs: 100 });
    ann.open('home/ann').mutate('give', { to: 'home/bob', amount: 3 }, 1);
    settle(server, [ann, bob]);
    expect([bob.money('home/ann'), bob.money('home/bob')]).toEqual([10, 10]);
    server.pass(100);
    settle(server, [ann, bob]);
    expect([bob.money('home/ann'), bob.money('home/bob')]).toEqual([7, 13]);
  });

  it('is shown together if the device has dropped the rows of one space while the commits were under way', () => {
    const { server, devices: [ann, bob] } = world({ ann: ['ann'], bob: ['ann', 'bob'] });
    if (ann === undefined || bob === undefined) throw new Error('two devices were made');
    ann.open('home/ann').mutate('give', { to: 'home/bob', amount: 1 }, 1);
    settle(server, [ann, bob]);
    ann.open('home/ann').mutate('give', { to: 'home/bob', amount: 3 }, 2);
    settle(server, [ann]);
    const dropped = bob.open('home/bob');
    dropped.dropRows();

    const shown = new Set<string>();
    const look = (): void => void shown.add(`${bob.money('home/ann')} ${dropped.isLoaded ? bob.money('home/bob') : 'loading'}`);
    bob.open('home/ann').subscribe(look);
    dropped.subscribe(look);
    settle(server, [ann, bob]);
    shown.delete('9 loading');
    expect(shown).toEqual(new Set(['6 14']));
  });

  it('invites a person to only one of two meetings at the same hour, and tells the other author why', () => {
    const { server, devices } = world({ ann: ['ann', 'cal'], bob: ['bob', 'cal'], cal: ['cal'] });
    const [ann, bob, cal] = devices;
    if (ann === undefined || bob === undefined || cal === undefined) throw new Error('made above');
    bob.offline();
    const second = bob.open('home/bob').mutate('invite', meeting('bobs', 'cal'), 1);
    const first = ann.open('home/ann').mutate('invite', meeting('anns', 'cal'), 2);
    pass(server, devices, 1);
    expect([first.stage, second.outcome.kind]).toEqual(['committed', 'applied']);
    bob.online();
    pass(server, devices, 5);
    expect(second.outcome).toEqual({ kind: 'rejected', code: 'busy', detail: { people: ['cal'] } });
    expect(bob.open('home/bob').conflicts()).toMatchObject([{ name: 'invite', outcome: { code: 'busy' } }]);
    expect(cal.bookings('home/cal')).toEqual(['anns']);
    expect([ann.bookings('home/ann'), bob.bookings('home/bob')]).toEqual([['anns'], []]);
  });

  it('reaches the server after earlier updates of its author in the other spaces', () => {
    const { server, devices } = world({ ann: ['ann', 'bob'] });
    const [ann] = devices;
    if (ann === undefined) throw new Error('made above');
    ann.offline();
    const own = ann.open('home/bob').mutate('book', { id: 'own', room: '', hour: 9 }, 1);
    const late = ann.open('home/ann').mutate('invite', meeting('m1', 'bob'), 2);
    const free = ann.open('home/bob').mutate('book', { id: 'free', room: '', hour: 10 }, 3);
    ann.online();
    pass(server, devices, 5);
    expect([own, late, free].map(({ stage, outcome }) => `${stage} ${outcome.kind}`))
      .toEqual(['committed applied', 'committed rejected', 'committed applied']);
  });

  it('is undone in all its spaces, before and after the commit', () => {
    const { server, devices } = world({ ann: ['ann', 'bob'] });
    const [ann] = devices;
    if (ann === undefined) throw new Error('made above');
    const home = ann.open('home/ann');
    const money = () => ['home/ann', 'home/bob'].map((space) => ann.money(space));
    for (const isCommitted of [false, true]) {
      home.mutate('setMoney', { 'home/ann': 3, 'home/bob': 17 }, 1);
      const set = home.mutate('setMoney', { 'home/bob': 1, 'home/ann': 2 }, 1);
      if (isCommitted) pass(server, devices, 5);
      expect([set.stage === 'committed', ...money()]).toEqual([isCommitted, 2, 1]);
      home.undo(set.id, 2);
      expect(money()).toEqual([3, 17]);
      pass(server, devices, 5);
      expect([home.conflicts().length, ...money()]).toEqual([0, 3, 17]);
    }
  });

  it.each(['not open', 'only writable'])('is not undone from the rows of a space that is %s', (how) => {
    const { server, ann, home, bobs } = withWriteOnly(how === 'only writable');
    const set = home.mutate('setMoney', { 'home/bob': 1 }, 1);
    const undo = () => home.undo(set.id, 2);
    expect(undo).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
    pass(server, [ann], 5);
    expect(set.stage).toBe('committed');
    expect(undo).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
    expect([bobs(), ann.reports]).toEqual([1, []]);
  });

  it('shows its inverse the rows of the other space that it did not write', async () => {
    const app = defineApp({
      name: 'boxes', version: 1, tables: { item: table<{ id: string }>()({ key: 'id' }) },
      mutations: {
        store: mutation({
          args: unchecked<string>(),
          spaces: () => ['attic'],
          apply: (tx, id) => tx.in('attic').item.put({ id }, { overwrite: true }),
          inverse: (_, { before }) => ({ name: 'store', args: before.in('attic').item.get('lamp')?.id ?? 'none' }),
        }),
      },
    });
    const reports: string[] = [];
    const replica = await openReplica({ app, storage: memory(), dev: true, onReport: ({ code }) => reports.push(code) });
    const hall = await replica.open('hall');
    await replica.open('attic');
    hall.mutate.store('lamp');
    const { args } = hall.mutate.store('vase').undo();
    await replica.close({ discard: true });
    expect([args, reports]).toEqual(['lamp', []]);
  });

  it('is undone without the other space if the inverse needs only the arguments', () => {
    const { server, ann, home, bobs } = withWriteOnly(false);
    const gift = home.mutate('give', { to: 'home/bob', amount: 2 }, 1);
    pass(server, [ann], 5);
    home.undo(gift.id, 2);
    pass(server, [ann], 5);
    expect([ann.money('home/ann'), bobs()]).toEqual([10, 50]);
  });

  it('shows its guess in a space with the right `w` only until it is committed', () => {
    const { server, ann, home, bobs } = withWriteOnly(true);
    const rows = () => ann.open('home/bob').query((tx) => tx.counter.all());
    home.mutate('give', { to: 'home/bob', amount: 2 }, 1);
    expect(rows()).toEqual([{ id: 'money', total: 12 }]);
    pass(server, [ann], 5);
    expect([rows(), bobs()]).toEqual([[], 52]);
  });

  it('is rejected if its author still had the rows of a deleted space, whatever the time is', () => {
    const { server, devices } = world({ ann: ['ann', 'bob'] });
    const [ann] = devices;
    if (ann === undefined) throw new Error('made above');
    const give = (at: number) => ann.open('home/ann').mutate('give', { to: 'home/bob', amount: 1 }, at);
    give(1);
    pass(server, devices, 1);
    ann.offline();
    server.machine.erase(spaceOf('home/bob'), 'space', 1, server.now);
    pass(server, devices, 1);
    const stale = give(server.now);
    ann.online();
    pass(server, devices, 5);
    expect(stale).toMatchObject({ stage: 'committed', outcome: { code: 'space-deleted' } });
    expect(ann.open('home/bob').query((tx) => tx.counter.all())).toEqual([]);
    const fresh = give(1);
    pass(server, devices, 1);
    expect(fresh).toMatchObject({ stage: 'committed', outcome: { kind: 'applied' } });
  });

  it('moves money between random clients, and the sum stays the same in everything that they show', () => {
    let given = 0;
    for (const seed of seeds(runs(10))) given += runBank(seed).given;
    expect(given).toBeGreaterThan(runs(100));
  });
});

/** Bob has 50. Ann may write to his space and not read it. `isOpen`: she opens it all the same. */
function withWriteOnly(isOpen: boolean) {
  const { server, devices: [bob] } = world({ bob: ['bob'] });
  if (bob === undefined) throw new Error('made above');
  bob.open('home/bob').mutate('setMoney', { 'home/bob': 50 }, 1);
  const ann = new Device(server, 'ann', 2);
  server.tokens.set('ann', { user: 'ann', spaces: { 'home/ann': 'rw', 'home/bob': 'w' } });
  const home = ann.open('home/ann');
  if (isOpen) ann.open('home/bob');
  ann.online();
  settle(server, [ann, bob]);
  const bobs = () => {
    settle(server, [bob]);
    return bob.money('home/bob');
  };
  return { server, ann, home, bobs };
}

function settleOnce(server: TestServer, device: Device): void {
  for (const kind of ['turn', 'disk', 'send'] as const) device.step(kind);
  server.endTurn();
  server.settle();
}
