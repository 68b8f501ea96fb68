/** A deputy gets half of an update from a member that has only one of its two spaces open. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { INSIDES } from '../../../packages/sdk/src/api/insides.js';
import { COLLECTIONS, type Done, type Store, type StoreOp } from '../../../packages/sdk/src/drivers/storage/storage.js';
import { KEPT_CHARS_IN_GROUP } from '../../../packages/sdk/src/features/group/machine/kept-for-deputy.js';
import { beforePrefix, spaceRange } from '../../../packages/sdk/src/replica/disk/store-keys.js';
import { nodeLimits } from '../../../packages/server/src/clients/limits.js';
import { primaryCode } from '../../../packages/server/src/in-page/primary-code.js';
import { World, type Device } from './world.js';

/** The hall belongs to the whole house, so its booking is in the space 'house', too. */
const app = defineApp({
  name: 'rooms', version: 1,
  tables: { booking: table<{ room: string; by: string | null }>()({ key: 'room' }) },
  mutations: {
    book: mutation({
      args: unchecked<{ room: string }>(),
      spaces: ({ room }) => (room === 'hall' ? ['house'] : []),
      apply: (tx, { room }) => {
        if (room === '') return;
        const earlier = tx.booking.get(room);
        const booking = { room, by: earlier === undefined ? tx.user : `${earlier.by}, ${tx.user}` };
        tx.booking.put(booking, { overwrite: true });
        if (room === 'hall') tx.in('house').booking.put(booking, { overwrite: true });
      },
    }),
  },
});

/** How many commits of a space the primary keeps. */
const KEPT = 8;

const inHouse = async ({ replica }: Device): Promise<string[]> =>
  (await replica.open('house')).query((tx) => tx.booking.all().map(({ room, by }) => `${room}: ${by}`));

/** Counts the before-images on the disk of a closed device. `isLost`: also deletes them. */
const savedImages = ({ disks }: Device, isLost = false): Promise<number> => new Promise((resolve, reject) =>
  disks.replica.open((opened) => {
    if (!opened.ok) return reject(opened.error);
    const store = opened.value;
    store.read('meta', { from: beforePrefix('team'), to: `${beforePrefix('team')}~` }, (read) => {
      if (!read.ok) return reject(read.error);
      const ops = read.value.map(([key]) => ({ kind: 'delete', collection: 'meta', key } as const));
      store.write(isLost ? ops : [], () => store.close(() => resolve(ops.length)));
    });
  }));

const answerOf = <T>(start: (done: Done<T>) => void): Promise<T> => new Promise((resolve, reject) =>
  start((result) => (result.ok ? resolve(result.value) : reject(result.error))));

/** Returns the records of 'house' on the disk of a closed device. `earlier`: these replace them. */
async function houseOn({ disks }: Device, earlier?: readonly StoreOp[]): Promise<StoreOp[]> {
  const store = await answerOf<Store>((done) => disks.replica.open(done));
  const records: StoreOp[] = [];
  for (const collection of COLLECTIONS) {
    const pairs = await answerOf<readonly (readonly [string, string])[]>((done) => store.read(collection, spaceRange('house'), done));
    records.push(...pairs.map(([key, value]) => ({ kind: 'put', collection, key, value } as const)));
  }
  const deletions = records.map(({ collection, key }) => ({ kind: 'delete', collection, key } as const));
  if (earlier !== undefined) await answerOf<void>((done) => store.write([...deletions, ...earlier], done));
  await answerOf<void>((done) => store.close(done));
  return records;
}

const soon = (check: () => unknown): Promise<unknown> => vi.waitFor(check, { interval: 10, timeout: 60_000 });
const conflictsOf = ({ team }: Device): unknown[] => team.conflicts.map(({ args, outcome }) => [args, outcome.kind]);
const codesOf = ({ seen }: Device): string[] => seen.reports.map(({ code }) => code);

/**
 * While the deputy Bob is away, Ann books the hall a second time, and Cat books a room. Then Ann's
 * primary is lost, and Bob meets Cat. Peers begin after 2 s, so the scenes run side by side.
 */
const scene = (name: string, play: (world: World, ann: Device, bob: Device, cat: Device) => Promise<void>): void =>
  it(name, { timeout: 120_000 }, async () => {
    const world = new World({ app, code: primaryCode({ limits: { ...nodeLimits, keptEntriesMax: KEPT } }) });
    try {
      const [ann, cat] = await world.groupOf('ann', 'cat');
      await ann.book('hall');
      // With so many commits, Bob gets all rows at once, and no commit that has the first booking.
      for (let i = 0; i < 2 * KEPT; i++) await ann.book('');
      const deputy = await world.admit(ann, await world.device('bob'));
      await ann.group.nameDeputy('bob');
      await world.close(deputy);
      await ann.book('hall');
      await cat.book('blue');
      await world.close(ann);
      const bob = await world.device('bob', deputy.disks);
      await world.link(bob, cat);
      await soon(() => expect(bob.bookings()).toEqual(['blue: cat', 'hall: ann, ann']));
      await play(world, ann, bob, cat);
    } finally {
      await world.end();
    }
  });

describe.concurrent('a deputy that has half of an update', () => {
  scene('refuses to take over, and names the space that lacks the other half', async (_world, _ann, bob) => {
    await expect(bob.group.takeOver()).rejects.toMatchObject({
      code: 'deputy-behind', message: expect.stringContaining("'house'"),
    });
  });

  scene('keeps the commits that it must take back, however large they are', async (_world, _ann, bob) => {
    for (const open of bob.replica[INSIDES].page.present.machine.spaces.values()) {
      expect(open.keptChars).toBe(KEPT_CHARS_IN_GROUP);
      open.trimLog(open.replica.csn - 1);
    }
    await bob.group.takeOver({ force: true });
    await soon(() => expect(bob.bookings()).toEqual(['hall: ann']));
    expect(codesOf(bob)).not.toContain('update-kept-in-part');
  });

  scene('takes it back with force, also after a reload, and the authors are told', async (world, former, first, cat) => {
    const bob = await world.reload(first);
    await bob.group.takeOver({ force: true });
    await soon(() => expect(bob.bookings()).toEqual(['hall: ann']));
    expect(await inHouse(bob)).toEqual(['hall: ann']);
    const ann = await world.device('ann', former.disks);
    for (const one of [ann, cat]) await world.link(bob, one);
    await soon(() => expect([ann, cat].map(conflictsOf))
      .toEqual([[[{ room: 'hall' }, 'rolled-back']], [[{ room: 'blue' }, 'rolled-back']]]));
    expect(ann.team.conflicts[0]?.attempt.map(({ table }) => table)).toEqual(['booking']);
    expect(await cat.book('red')).toBe('applied');
    expect(codesOf(bob)).not.toContain('update-kept-in-part');
  });

  scene('deletes the rows that it has saved when the other half has come', async (world, ann, first) => {
    await world.close(first);
    expect(await savedImages(first)).toBeGreaterThan(0);
    const bob = await world.device('bob', first.disks);
    await world.link(bob, await world.device('ann', ann.disks));
    await soon(async () => expect(await inHouse(bob)).toEqual(['hall: ann, ann']));
    await world.close(bob);
    expect(await savedImages(bob)).toBe(0);
  });

  scene('says so if it lacks the earlier rows, and takes over all the same', async (world, _ann, first) => {
    await world.close(first);
    await savedImages(first, true);
    const bob = await world.device('bob', first.disks);
    await bob.group.takeOver({ force: true });
    expect(codesOf(bob)).toContain('update-kept-in-part');
    expect(await bob.book('red')).toBe('applied');
  });
});

it('a deputy that got half of an update as rows refuses, or with force reports it once', { timeout: 120_000 }, async () => {
  const world = new World({ app, code: primaryCode({ limits: { ...nodeLimits, keptEntriesMax: KEPT } }) });
  onTestFinished(() => world.end());
  const [ann, away] = await world.groupOf('ann', 'bob');
  await ann.book('hall');
  await ann.group.nameDeputy('bob');
  await world.close(away);
  const house = await houseOn(away);
  await ann.book('hall');
  for (let i = 0; i < 2 * KEPT; i++) await ann.book('');
  const back = await world.device('bob', away.disks);
  await world.link(back, ann);
  await soon(() => expect(back.bookings()).toEqual(['hall: ann, ann']));
  for (const device of [back, ann]) await world.close(device);
  // The primary was lost before 'house' had arrived.
  await houseOn(back, house);

  const bob = await world.device('bob', away.disks);
  await expect(bob.group.takeOver()).rejects.toMatchObject({
    code: 'deputy-behind', message: expect.stringContaining("'house'"),
  });
  await bob.group.takeOver({ force: true });
  expect(bob.seen.reports.filter(({ code }) => code === 'update-kept-in-part'))
    .toMatchObject([{ message: expect.stringContaining("in 'team' whose writes to 'house'") }]);

  const cat = await world.admit(bob, await world.device('cat'));
  await bob.group.nameDeputy('cat');
  await world.close(bob);
  await cat.group.takeOver();
  expect([await cat.book('red'), codesOf(cat).includes('update-kept-in-part')]).toEqual(['applied', false]);
});

it('a member that has half of an update when it becomes the deputy can take it back after a reload', { timeout: 120_000 }, async () => {
  const world = new World({ app, code: primaryCode({ limits: { ...nodeLimits, keptEntriesMax: KEPT } }) });
  onTestFinished(() => world.end());
  const [ann] = await world.groupOf('ann');
  for (let i = 0; i < 2 * KEPT; i++) await ann.book('');
  const member = await world.admit(ann, await world.device('bob'));
  await ann.book('hall');
  await soon(() => expect(member.bookings()).toEqual(['hall: ann']));
  // The primary is lost as soon as the key has arrived, so 'house' never does.
  world.wires.tap = (_from, _to, text) => (member.group.state.role === 'deputy' ? undefined : text);
  const naming = expect(ann.group.nameDeputy('bob')).rejects.toThrow();
  await soon(() => expect(member.group.state.role).toBe('deputy'));
  await world.close(ann);
  await naming;

  const bob = await world.reload(member);
  await bob.group.takeOver({ force: true });
  expect(codesOf(bob)).not.toContain('update-kept-in-part');
  await soon(() => expect(bob.bookings()).toEqual([]));
});

it('a member that was closed before the primary was lost gives the deputy its commits', { timeout: 120_000 }, async () => {
  const world = new World({ app });
  try {
    const [ann, deputy, member] = await world.groupOf('ann', 'bob', 'cat');
    await ann.group.nameDeputy('bob');
    await world.close(deputy);
    await ann.book('red');
    await member.book('blue');
    await world.close(member);
    await world.close(ann);
    const bob = await world.device('bob', deputy.disks);
    await world.link(bob, await world.device('cat', member.disks));
    await soon(() => expect(bob.bookings()).toEqual(['blue: cat', 'red: ann']));
    await bob.group.takeOver();
    expect(await bob.book('green')).toBe('applied');
  } finally {
    await world.end();
  }
});
