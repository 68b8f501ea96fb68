/** A change that is undone offline, and then ends with another outcome than the device showed. */
import * as sdk from '@oxbow/sdk/node';
import { describe, expect, test } from 'vitest';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { hotelApp } from './hotel-app.js';

const app = hotelApp(sdk);
type Hotel = sdk.Space<typeof app>;

const ANNS = { room: 'blue', guest: 'ann' };
const BOBS = { room: 'blue', guest: 'bob' };
const OR_RED = { ...BOBS, orElse: ['red', 'green'] };
const OUTDATED = { kind: 'rejected', code: 'undo-outdated' };

const synced = (hotel: Hotel) => expect.poll(() => hotel.health.pending, { ...PATIENT, interval: 10 }).toBe(0);
const rowsIn = (hotel: Hotel) => hotel.read((tx) => [...tx.booking.all(), ...tx.waiting.all()]);

async function twoGuests() {
  const stage = await Stage.start(app);
  const startBob = () => stage.device('bob', { storage: sdk.file(stage.path('bob')) });
  const bob = await startBob();
  const bobs = await bob.open('hotel');
  const anns = await (await stage.device('ann')).open('hotel');
  await rowsIn(bobs);
  await rowsIn(await bob.open('desk'));
  return { stage, startBob, bob, bobs, anns };
}

describe('the offline undo of a booking', () => {
  test.for([
    ['runs `merge`', BOBS, BOBS],
    ['takes an alternative', OR_RED, { ...BOBS, room: 'red' }],
    ['takes an alternative over two spaces', { ...OR_RED, desk: 'desk' }, { ...BOBS, room: 'red' }],
  ] as const)('is rejected if the booking %s, and its retry undoes that', async ([, args, row]) => {
    const { bob, bobs, anns } = await twoGuests();
    bob.goOffline();
    const undo = bobs.mutate.book(args).undo();
    await anns.mutate.book(ANNS).until('decided');
    bob.goOnline();
    expect(await undo.until('decided')).toMatchObject(OUTDATED);
    expect(await rowsIn(anns)).toEqual([ANNS, row]);
    expect(bobs.conflicts.map(({ name, changed }) => [name, changed]))
      .toEqual([['book', undefined], ['cancel', undefined]]);

    expect(await bobs.conflicts[1]?.retry().until('committed')).toEqual({ kind: 'applied' });
    expect(await rowsIn(anns)).toEqual([ANNS]);
    expect(bobs.conflicts.map(({ name }) => name)).toEqual(['book']);
  });

  test.for([
    ['applied', 'nobody else has worked', () => undefined, [ANNS]],
    ['rejected', 'that room is taken too', (anns: Hotel) => anns.mutate.book({ ...ANNS, room: 'red' }), [ANNS, { ...BOBS, room: 'green' }, { ...ANNS, room: 'red' }]],
    ['rejected', 'the first choice is free again', (anns: Hotel) => anns.mutate.cancel(ANNS), [BOBS]],
  ] as const)('that showed an alternative is %s after a restart if %s', async ([kind, , hers, rows]) => {
    const { startBob, bob, bobs, anns } = await twoGuests();
    await anns.mutate.book(ANNS).until('decided');
    await rowsIn(bobs);
    bob.goOffline();
    await bobs.mutate.book(OR_RED).undo().until('saved');
    await bob.close({ discard: true });
    await hers(anns)?.until('decided');

    const again = await (await startBob()).open('hotel');
    await synced(again);
    expect(await rowsIn(anns)).toEqual(rows);
    const ofUndo = again.conflicts.filter(({ name }) => name === 'cancel');
    expect(ofUndo).toMatchObject(kind === 'applied' ? [] : [{ outcome: OUTDATED }]);
  });

  test('is no conflict if the user has redone the booking', async () => {
    const { bob, bobs, anns } = await twoGuests();
    bob.goOffline();
    bobs.mutate.book(BOBS).undo().undo();
    await anns.mutate.book(ANNS).until('decided');
    bob.goOnline();
    await synced(bobs);
    expect(await rowsIn(anns)).toEqual([ANNS, BOBS]);
    expect(bobs.conflicts).toMatchObject([{ name: 'book', outcome: { kind: 'merged' } }]);
  });

  test("never hides the other guest's booking on the device", async () => {
    const { bob, bobs, anns } = await twoGuests();
    bob.goOffline();
    const booked = bobs.mutate.book(BOBS);
    booked.undo();
    await anns.mutate.book(ANNS).until('decided');
    const shown = new Set<string>();
    const live = bobs.live((tx) => [tx.waiting.has('bob'), tx.booking.get('blue')?.guest].join());
    live.subscribe(() => shown.add(live.get()));
    bob.goOnline();
    await synced(bobs);
    await booked.undo().until('decided');
    await expect.poll(() => [...shown].filter((one) => one !== 'false,')).toEqual(['true,ann', 'false,ann']);
  });
});
