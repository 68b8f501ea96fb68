/**
 * An update from before a device's first sync names no history, so a copy of the device can send it
 * to a restored server under the same ID. The original must learn that it has run a second time.
 */
import { defineApp, file, mutation, reject, table, unchecked } from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { copyData } from '../../shared/stage/copy-data.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';

const SEATS = 10;
const app = defineApp({
  name: 'theatre', version: 1,
  tables: { booking: table<{ id: string; seats: number; firstSeat: number }>()({ key: 'id' }) },
  mutations: {
    book: mutation({
      args: unchecked<{ id: string; seats: number }>(),
      apply: (tx, { id, seats }) => {
        const taken = tx.booking.all().reduce((sum, booking) => sum + booking.seats, 0);
        if (taken + seats > SEATS) throw reject('sold-out');
        tx.booking.put({ id, seats, firstSeat: taken + 1 }, { overwrite: true });
      },
    }),
  },
});
type Theatre = Stage<typeof app>;

async function open(stage: Theatre, store: 'original' | 'copy') {
  const device = await stage.device('ann', { storage: file(stage.path(store)) });
  return { device, space: await device.open('hall') };
}

/** Ann books two seats before her first sync, and then her store is copied. */
async function bookAndCopy(stage: Theatre): Promise<void> {
  await stage.stop();
  const { device, space } = await open(stage, 'original');
  await space.mutate.book({ id: 'ann', seats: 2 }).until('saved');
  await device.close({ discard: true });
  copyData(stage.path('original'), stage.path('copy'));
  await stage.restart();
}

async function bookAsBob(stage: Theatre, seats: number): Promise<void> {
  const device = await stage.device('bob');
  const space = await device.open('hall');
  await space.mutate.book({ id: 'bob', seats }).until('decided');
  await device.close({ discard: true });
}

/** Lets a store send its pending updates. */
async function sync(stage: Theatre, store: 'original' | 'copy'): Promise<void> {
  const { device, space } = await open(stage, store);
  await expect.poll(() => space.health.pending, PATIENT).toBe(0);
  await device.close({ discard: true });
}

/** Makes an update from which the server learns what the store has seen. */
async function goOn(stage: Theatre, store: 'original' | 'copy'): Promise<void> {
  const { device, space } = await open(stage, store);
  await space.mutate.book({ id: 'later', seats: 0 }).until('decided');
  await device.close({ discard: true });
}

/** The server deletes the outcomes that were seen once it has made enough further commits. */
const start = (): Promise<Theatre> => Stage.start(app, { server: { limits: { keptEntriesMax: 2 } } });
const reportsIn = (stage: Theatre): string[] => stage.reports.map(({ error }) => error.code);

describe('the original is warned if its copy has run a lost update again', () => {
  test.each([
    { how: 'with another result', seatsOfBob: 3, flags: [] },
    { how: 'with another result in a recovery', seatsOfBob: 3, flags: ['--recover'] },
    { how: 'and was rejected', seatsOfBob: 9, flags: [] },
  ])('$how', async ({ seatsOfBob, flags }) => {
    const stage = await start();
    const backup = await stage.backUp();
    await bookAndCopy(stage);
    await sync(stage, 'original');
    await stage.restore(backup, ...flags);
    await bookAsBob(stage, seatsOfBob);
    await sync(stage, 'copy');

    const { space } = await open(stage, 'original');

    await expect.poll(() => space.read((tx) => tx.booking.has('bob')), PATIENT).toBe(true);
    const told = [...reportsIn(stage), ...space.conflicts.map(({ outcome }) => outcome.kind)];
    expect(told).toEqual([seatsOfBob === 9 ? 'rolled-back' : 'recovery-unverified']);
  });

  test('even if the copy has seen the rejection and gone on', async () => {
    const stage = await start();
    const backup = await stage.backUp();
    await bookAndCopy(stage);
    await sync(stage, 'original');
    await stage.restore(backup);
    await bookAsBob(stage, 9);
    await sync(stage, 'copy');
    await goOn(stage, 'copy');

    const { space } = await open(stage, 'original');

    await expect.poll(() => space.read((tx) => tx.booking.has('bob')), PATIENT).toBe(true);
    expect(space.conflicts).toMatchObject([{ args: { id: 'ann' } }]);
  });

  test.each([
    { how: 'and the copy has stopped', goesOn: false },
    { how: 'and the copy has gone on', goesOn: true },
  ])('even if the update was rejected at first, $how', async ({ goesOn }) => {
    const stage = await start();
    const backup = await stage.backUp();
    await bookAsBob(stage, 9);
    await bookAndCopy(stage);
    await sync(stage, 'original');
    await stage.restore(backup);
    await sync(stage, 'copy');
    if (goesOn) await goOn(stage, 'copy');

    const { space } = await open(stage, 'original');

    await expect.poll(() => space.read((tx) => tx.booking.has('ann')), PATIENT).toBe(true);
    expect(reportsIn(stage)).toContain('recovery-unverified');
  });
});

test('a device that began on a restored server is not warned by later restores that keep its update', async () => {
  const stage = await start();
  await stage.restore(await stage.backUp());
  await bookAndCopy(stage);
  await sync(stage, 'original');
  const backup = await stage.backUp();

  for (const seats of [1, 2]) {
    await stage.restore(backup);
    await bookAsBob(stage, seats);
    const { device, space } = await open(stage, 'original');
    await expect.poll(() => space.read((tx) => tx.booking.get('bob')?.seats), PATIENT).toBe(seats);
    expect(space.conflicts).toEqual([]);
    await device.close({ discard: true });
  }

  expect(reportsIn(stage)).toEqual([]);
});
