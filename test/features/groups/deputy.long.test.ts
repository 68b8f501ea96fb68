/** These scenes mostly wait until devices notice a lost primary, so they run side by side. */
import { memory } from '@oxbow/sdk';
import { describe, expect, it, vi } from 'vitest';
import { fillable } from '../../../packages/sdk/src/drivers/testing/fillable.js';
import type { Storage } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { World, type Device } from './world.js';

const scene = (name: string, play: (world: World) => Promise<void>): void =>
  it(name, { timeout: 480_000 }, async () => {
    const world = new World();
    try {
      await play(world);
    } finally {
      await world.end();
    }
  });

const soon = (check: () => void): Promise<void> =>
  vi.waitFor(check, { interval: 50, timeout: 180_000 });

const has = (device: Device, state: Partial<Device['group']['state']>): Promise<void> =>
  soon(() => expect(device.group.state, device.name).toMatchObject(state));

const show = (devices: readonly Device[], bookings: readonly string[]): Promise<void> =>
  soon(() => expect(devices.map((one) => one.bookings())).toEqual(devices.map(() => bookings)));

const conflictsOf = ({ team }: Pick<Device, 'team'>): unknown[] =>
  team.conflicts.map(({ args, outcome }) => [args, outcome.kind]);

const areLinked = (a: Device, b: Device): Promise<void> =>
  soon(() => expect(a.replica.peers.list.map(({ user }) => user)).toContain(b.name));

/** Ann is the primary, Bob the deputy, and all are connected with each other. */
async function three(world: World): Promise<readonly [Device, Device, Device]> {
  const [ann, bob, cat] = await world.groupOf('ann', 'bob', 'cat');
  await ann.book('red');
  await ann.group.nameDeputy('bob');
  await has(cat, { deputy: 'bob' });
  await areLinked(bob, cat);
  await show([bob, cat], ['red: ann']);
  return [ann, bob, cat];
}

/** Reads all records of a store that nobody has open. The function writes them into a new one. */
async function backUp(storage: Storage): Promise<() => Promise<ReturnType<typeof fillable>>> {
  const collection = 'entries';
  const pairs = await new Promise<readonly (readonly [string, string])[]>((resolve, reject) =>
    storage.open((opened) => (opened.ok
      ? opened.value.read(collection, { from: '', to: '\uffff' }, (read) =>
        opened.value.close(() => (read.ok ? resolve(read.value) : reject(read.error))))
      : reject(opened.error))));
  const ops = pairs.map(([key, value]) => ({ kind: 'put', collection, key, value } as const));
  return () => new Promise((resolve, reject) => {
    const copy = fillable(memory());
    copy.open((opened) => (opened.ok
      ? opened.value.write(ops, () => opened.value.close(() => resolve(copy)))
      : reject(opened.error)));
  });
}

describe.concurrent('the deputy of a group', () => {
  scene('takes over, and the old primary returns as a member that loses nothing unnoticed', async (world) => {
    const [first, bob, cat] = await three(world);
    expect(bob.group.state).toMatchObject({ role: 'deputy', deputy: 'bob', view: 2, lacks: [] });
    world.wires.cut('ann');
    expect(await first.book('green')).toBe('applied');
    await world.close(first);
    const waiting = cat.team.mutate.book({ room: 'blue' });

    await bob.group.takeOver();
    expect(bob.group.state).toMatchObject({ role: 'primary', primary: 'bob', deputy: undefined });
    expect((await waiting.until('committed')).kind).toBe('applied');
    expect(await cat.book('red')).toBe('rejected');

    let ann = await world.device('ann', first.disks);
    await has(ann, { role: 'primary', isReached: true });
    await world.link(ann, cat);
    await has(ann, { role: 'member', primary: 'bob', view: 3, isReached: true });
    expect(await ann.book('pink')).toBe('applied');
    await show([ann, bob, cat], ['blue: cat', 'pink: ann', 'red: ann']);
    expect(conflictsOf(ann)).toEqual([[{ room: 'green' }, 'rolled-back']]);

    ann = await world.reload(ann);
    expect([ann.group.state.role, ann.seen.loads]).toEqual(['member', 0]);
  });

  scene('refuses while another device reaches the primary, and then fetches what that device has', async (world) => {
    const [ann, bob, cat] = await three(world);
    world.wires.keepApart('ann', 'bob');
    await expect(cat.group.takeOver()).rejects.toMatchObject({ code: 'not-deputy' });
    await expect(bob.group.takeOver()).rejects.toMatchObject({ code: 'primary-reached' });

    const rejoin = world.wires.keepApart('bob', 'cat');
    await cat.book('blue');
    await world.close(ann);
    rejoin();
    await world.link(bob, cat);
    await bob.group.takeOver();
    await has(cat, { primary: 'bob', isReached: true });
    await cat.book('pink');
    await show([bob, cat], ['blue: cat', 'pink: cat', 'red: ann']);
    expect(conflictsOf(cat)).toEqual([]);
  });

  scene('is found by all members of a chain, which then go on as peers under their new ids', async (world) => {
    const [ann, bob, cat, dan, eve] = await world.groupOf('ann', 'bob', 'cat', 'dan', 'eve');
    await ann.group.nameDeputy('bob');
    for (const one of [cat, dan, eve]) await has(one, { deputy: 'bob' });
    for (const [a, b] of [[bob, cat], [cat, dan], [dan, eve]] as const) {
      // A second connection would be cut, and the call might fail.
      await Promise.any([areLinked(a, b), world.link(a, b)]);
    }
    const rejoin = ([['bob', 'dan'], ['bob', 'eve'], ['cat', 'eve']] as const)
      .map(([a, b]) => world.wires.keepApart(a, b));
    await world.close(ann);
    await bob.group.takeOver();
    await has(eve, { primary: 'bob', isReached: false });
    for (const end of rejoin) end();
    for (const one of [cat, dan, eve]) await has(one, { isReached: true });
    await Promise.all([dan.book('red'), eve.book('blue')]);
    await show([dan, eve], ['blue: eve', 'red: dan']);
    // A device answers in both spaces once it has the certificates for its new id.
    for (const [one, other] of [[dan, eve], [eve, dan]] as const) {
      await vi.waitUntil(async () => {
        const { devices, missing } = await one.replica.peers.snapshot();
        const { team, '.group': roster } = devices.find(({ user }) => user === other.name)?.spaces ?? {};
        return missing.length === 0 && team !== undefined && team.history === roster?.history;
      }, { interval: 200, timeout: 180_000 });
    }

    await world.close(bob);
    await world.close(cat);
    const again = await world.reload(dan);
    await world.link(again, eve);
    again.team.mutate.book({ room: 'pink' });
    await soon(() => expect(eve.bookings('tentative')).toContain('pink: dan'));
  });

  scene('does not run an update again whose author has missed the commit', async (world) => {
    const [ann, bob, cat] = await three(world);
    world.wires.keepApart('bob', 'cat');
    world.wires.tap = (from, to, text) => (from === 'ann' && to === 'cat' ? undefined : text);
    const missed = cat.team.mutate.book({ room: 'blue' });
    await show([bob], ['blue: cat', 'red: ann']);
    await world.close(ann);
    await bob.group.takeOver();
    vi.spyOn(world.wires, 'reaches').mockReturnValue(true);
    await world.link(bob, cat);
    expect((await missed.until('decided')).kind).not.toBe('rejected');
    await cat.book('pink');
    expect(conflictsOf(cat)).toEqual([]);
  });

  scene('keeps spaces that its app never opens, and says which ones it lacks', async (world) => {
    const [ann, bob, cat] = await three(world);
    await (await cat.replica.open('early')).mutate.book({ room: 'one' }).until('decided');
    await vi.waitFor(async () => expect(await bob.replica.stored()).toContain('early'), 180_000);
    world.wires.keepApart('ann', 'bob');
    // Cat can pass her own space on, but only the primary has the other one.
    await (await cat.replica.open('passed-on')).mutate.book({ room: 'one' }).until('decided');
    await (await ann.replica.open('late')).mutate.book({ room: 'two' }).until('decided');
    await has(bob, { lacks: ['late'] });
    await world.close(ann);
    await expect(bob.group.takeOver()).rejects.toThrow(/lacks commits of 'late'/);

    await bob.group.takeOver({ force: true });
    for (const name of ['early', 'passed-on']) {
      const kept = await bob.replica.open(name);
      expect((await kept.mutate.book({ room: 'one' }).until('decided')).kind, name).toBe('rejected');
    }
    vi.spyOn(world.wires, 'reaches').mockReturnValue(true);
    const returned = await world.device('ann', ann.disks);
    const late = await returned.replica.open('late');
    await world.link(returned, cat);
    await soon(() => expect(late.conflicts.map(({ outcome }) => outcome.kind)).toEqual(['rolled-back']));
  });

  scene('is the only one that gets the key, and loses it with its office', async (world) => {
    const keys: string[] = [];
    world.wires.tap = (from, to, text) => {
      if (text.includes('{"kind":"key"')) keys.push(`${from} to ${to}`);
      return text;
    };
    const [ann, bob, cat] = await three(world);
    expect(keys).toEqual(['ann to bob']);
    await world.admit(ann, await world.device('dan'), { team: 'rw' });
    await expect(ann.group.nameDeputy('dan')).rejects.toMatchObject({ code: 'bad-argument' });
    await expect(bob.group.nameDeputy('cat')).rejects.toMatchObject({ code: 'group-not-primary' });
    await ann.group.nameDeputy('cat');
    await has(bob, { role: 'member', deputy: 'cat' });
    await expect(bob.group.takeOver()).rejects.toMatchObject({ code: 'not-deputy' });

    await world.close(bob);
    await soon(() => expect(ann.replica.peers.list.map(({ user }) => user)).not.toContain('bob'));
    await expect(ann.group.nameDeputy('bob')).rejects.toMatchObject({ code: 'deputy-unreachable' });
    await ann.group.remove(cat.name);
    await has(ann, { deputy: undefined });
    expect(keys).toEqual(['ann to bob', 'ann to cat']);
  });

  scene('splits the group if the primary has named another one meanwhile, until a person ends that', async (world) => {
    const [ann, bob, cat] = await three(world);
    const heal = [world.wires.keepApart('bob', 'ann'), world.wires.keepApart('bob', 'cat')];
    await ann.group.nameDeputy('cat');
    await bob.group.takeOver();
    await Promise.all([bob.book('blue'), cat.book('green')]);
    const ended = await ann.group.invite({ user: 'cat', spaces: { '*': 'rw' } });
    await ann.group.invite({ user: 'dan', spaces: {} });
    await expect(ann.group.admit(await cat.group.join(ended))).rejects.toMatchObject({ code: 'invitation-ended' });

    heal[1]?.();
    await world.link(bob, cat);
    await has(ann, { role: 'primary', split: [{ primary: 'bob', view: 3 }] });
    await has(bob, { role: 'primary', split: [{ primary: 'ann', view: 4 }] });
    expect([ann, bob, cat].map(({ group }) => group.state.error?.code)).toEqual(Array(3).fill('group-split'));
    expect(cat.seen.reports.map(({ code }) => code)).toContain('group-split');

    heal[0]?.();
    await ann.group.endSplit();
    await has(bob, { role: 'member', primary: 'ann', split: [], error: undefined, isReached: true });
    await show([ann, bob, cat], ['green: cat', 'red: ann']);
    expect(conflictsOf(bob)).toEqual([[{ room: 'blue' }, 'rolled-back']]);
    expect(await bob.book('blue')).toBe('applied');
  });

  scene('is still the deputy if a write fails or it crashes between its two writes', async (world) => {
    const [ann, first, cat] = await three(world);
    await world.close(ann);
    for (const [disk, code] of [['primary', 'primary-full'], ['replica', 'store-full']] as const) {
      first.disks[disk].isFull = true;
      await expect(first.group.takeOver()).rejects.toMatchObject({ code });
      first.disks[disk].isFull = false;
    }
    const closed = expect(first.group.takeOver()).rejects.toMatchObject({ code: 'replica-closed' });
    const bob = await world.reload(first);
    await closed;
    expect([bob.group.state.role, cat.group.state.primary]).toEqual(['deputy', 'ann']);
    await world.link(bob, cat);
    // The tab that has the disk does the work.
    const tab = await world.device('bob', bob.disks);
    await tab.group.takeOver();
    await has(tab, { role: 'primary' });
    expect([await cat.book('blue'), await tab.book('red')]).toEqual(['applied', 'rejected']);
  });

  scene('admits nobody with an invitation of the old primary, and invites by itself', async (world) => {
    const [ann, bob] = await three(world);
    const invitation = await ann.group.invite({ user: 'dan', spaces: { '*': 'rw' } });
    await bob.replica.read(['.group'], () => undefined, { timeoutMs: 180_000 });
    await world.close(ann);
    await bob.group.takeOver();
    const dan = await world.device('dan');
    await dan.group.join(invitation);
    await world.link(bob, dan);
    await soon(() => expect(dan.group.state.error?.code).toBe('invitation-ended'));
    await world.admit(bob, dan);
    await bob.group.nameDeputy('dan');
    expect(dan.members).toEqual(['ann', 'bob', 'cat', 'dan']);
    await show([dan], ['red: ann']);
  });

  scene('changes nothing for a view that was altered on its way', async (world) => {
    const [ann, bob] = await world.groupOf('ann', 'bob');
    await bob.book('red');
    world.wires.tap = (_from, _to, text) =>
      (text.includes('{"kind":"view"') ? text.replace('"number\\":2', '"number\\":7') : text);
    const naming = ann.group.nameDeputy('bob');
    await soon(() => expect(bob.seen.reports.map(({ code }) => code)).toContain('view-forged'));
    expect(bob.group.state).toMatchObject({ role: 'member', view: 1, split: [] });
    const waiting = bob.team.mutate.book({ room: 'blue' });
    world.wires.tap = (_from, _to, text) => text;
    await world.link(ann, bob);
    await naming;
    expect((await waiting.until('committed')).kind).toBe('applied');
  });

  scene('stays when the primary has lost its last commits, and begins a new history', async (world) => {
    const [first, bob] = await three(world);
    // Ann does not open this space, so only Bob can be ahead.
    const other = await bob.replica.open('other');
    await other.mutate.book({ room: 'one' }).until('decided');
    await first.group.nameDeputy('bob');
    await world.close(first);
    // The server releases its store a moment after the replica has closed.
    const restore = await vi.waitFor(() => backUp(first.disks.primary), 180_000);
    let ann = await world.device('ann', first.disks);
    await world.link(ann, bob);
    await other.mutate.book({ room: 'two' }).until('decided');
    await world.close(ann);
    ann.disks.primary = await restore();

    ann = await world.device('ann', ann.disks);
    // The store begins the history, but the record cannot follow before the next start.
    await has(ann, { isReached: true });
    ann.disks.replica.isFull = true;
    await world.link(ann, bob);
    await soon(() => expect(ann.group.state.error?.code).toBe('primary-lost'));
    expect(bob.group.state.view).toBe(2);
    ann.disks.replica.isFull = false;
    ann = await world.reload(ann);
    await world.link(ann, bob);
    await has(bob, { role: 'deputy', view: 3, isReached: true });
    expect(await bob.book('green')).toBe('applied');
    await show([ann, bob], ['green: bob', 'red: ann']);
    await soon(() => expect(conflictsOf({ team: other })).toEqual([[{ room: 'two' }, 'rolled-back']]));
  });

  scene('is not needed by a primary that has lost its store and still has its replica', async (world) => {
    const [first, bob] = await world.groupOf('ann', 'bob');
    await bob.book('red');
    await show([first], ['red: bob']);
    await world.close(first);
    first.disks.primary = fillable(memory());
    const ann = await world.device('ann', first.disks);
    await soon(() => expect(ann.group.state.error?.code).toBe('primary-lost'));
    await world.link(ann, bob);
    await expect(ann.group.takeOver()).rejects.toMatchObject({ code: 'deputy-behind' });
    await ann.group.takeOver({ force: true });
    expect([await bob.book('blue'), await bob.book('red')]).toEqual(['applied', 'rejected']);
  });
});

scene('a deputy that has taken over knows which work of `transact` is done', async (world) => {
  const [ann, bob] = await world.groupOf('ann', 'bob');
  const cat = await world.admit(ann, await world.device('cat'), { team: 'all' });
  const work = () => cat.replica.transact(['team'], { id: 'once', timeoutMs: 180_000 }, (tx) =>
    tx.in('team').booking.put({ room: 'blue', by: 'cat' }));
  await ann.group.nameDeputy('bob');
  await areLinked(bob, cat);
  expect(await work()).toMatchObject({ kind: 'applied' });
  await show([bob], ['blue: cat']);
  await world.close(ann);
  await bob.group.takeOver();
  expect(await work()).toEqual({ kind: 'repeated' });
});
