/** Devices and a backend race for what a constraint gives to only one of them. */
import type { ReadTx, Transacted } from '@oxbow/sdk';
import { expect, it } from 'vitest';
import type { app } from '../../../features/spaces/cards-app.js';
import { endsOf, PATIENT, type Device, type Site } from '../site.js';

/** So many that the races also span partitions and nodes. */
const ROUNDS = 6;
const timeoutMs = PATIENT.timeout;

const endOf = (done: Transacted<unknown>): string => (done.kind === 'rejected' ? done.code : done.kind);

const read = (tx: ReadTx<typeof app>) => ({ rooms: tx.room.all(), bookings: tx.booking.all() });
type State = ReturnType<typeof read>;

export function constraints(site: Site): void {
  /** Opens a space with the room `blue` on two devices, and notes each committed state. */
  async function begin(annsDevice: Device, bobsDevice: Device, name: string) {
    const [ann, bob] = await Promise.all([annsDevice.open(name), bobsDevice.open(name)]);
    await ann.mutate.addRoom('blue').until('decided');
    await expect.poll(() => bob.query((tx) => tx.room.has('blue')), PATIENT).toBe(true);
    const states: State[] = [];
    for (const space of [ann, bob]) {
      const note = () => states.push(space.query(read, { view: 'committed' }));
      space.live(read, { view: 'committed' }).subscribe(note);
      note();
    }
    return { ann, bob, states };
  }

  async function mustBeSound(backend: Device, name: string, states: readonly State[]): Promise<void> {
    const last = await backend.read([name], (tx) => read(tx.in(name)), { timeoutMs });
    await expect.poll(() => states.at(-1), PATIENT).toEqual(last);
    for (const { rooms, bookings } of states) {
      expect(new Set(bookings.map(({ room, hour }) => `${room} ${hour}`)).size).toBe(bookings.length);
      expect(bookings.filter(({ room }) => !rooms.some(({ id }) => id === room))).toEqual([]);
    }
  }

  const cast = () => Promise.all([site.device('ann'), site.device('bob'), site.device('backend')]);

  it('of two devices and a backend that want one unique value, one gets it and the others are told', async () => {
    const [annsDevice, bobsDevice, backend] = await cast();
    for (let round = 0; round < ROUNDS; round++) {
      const name = site.own(`slots/${round}`);
      const { ann, states } = await begin(annsDevice, bobsDevice, name);
      const bobsHome = await bobsDevice.open(site.own(`slots/home-${round}`));
      const slot = { room: 'blue', hour: 9 };
      const work = backend.transact([name], { id: `book ${round}`, timeoutMs }, (tx) =>
        tx.in(name).booking.insert({ id: 'backend', ...slot }));
      // In every other round, the backend has won before the devices are heard.
      if (round % 2 === 1) for (const device of [annsDevice, bobsDevice]) device.goOffline();
      const receipts = [ann.mutate.book({ id: 'ann', ...slot }), bobsHome.mutate.bookIn({ id: 'bob', to: name, ...slot })];
      const done = await work;
      for (const device of [annsDevice, bobsDevice]) device.goOnline();

      const ends = [...await endsOf(receipts), endOf(done)];
      expect(ends.toSorted()).toEqual(['applied', 'not-unique', 'not-unique']);
      expect([ann, bobsHome].map(({ conflicts }) => conflicts.length)).toEqual(ends.slice(0, 2).map((end) => Number(end !== 'applied')));
      await mustBeSound(backend, name, states);
      expect(states.at(-1)?.bookings).toEqual([{ id: ['ann', 'bob', 'backend'][ends.indexOf('applied')], ...slot }]);
    }
  }, 240_000);

  it('of two offline tills that sell the last item, exactly one succeeds', async () => {
    const [annsDevice, bobsDevice, backend] = await cast();
    const stockOf = (tx: ReadTx<typeof app>): number => tx.stockMove.index('byProduct').get('tea').sum('amount');
    for (let round = 0; round < ROUNDS; round++) {
      const to = site.own(`tills/${round}`);
      const shops = await Promise.all([annsDevice.open(to), bobsDevice.open(to)]);
      // In every other round, Bob sells from a space of his own, which another node may have.
      const tills = [shops[0], round % 2 === 0 ? shops[1] : await bobsDevice.open(site.own(`tills/home-${round}`))];
      const sales = Array.from({ length: 299 }, (_, at) => ({ id: `earlier ${at}`, product: 'tea', amount: -1 }));
      await shops[0].mutate.moveStock({ to, moves: [{ id: 'delivery', product: 'tea', amount: 300 }, ...sales] }).until('committed');
      await expect.poll(() => shops[1].query(stockOf), PATIENT).toBe(1);

      for (const device of [annsDevice, bobsDevice]) device.goOffline();
      const receipts = tills.map((till, at) => till.mutate.moveStock({ to, moves: [{ id: `till ${at}`, product: 'tea', amount: -1 }] }));
      expect(shops.map((shop) => shop.query(stockOf))).toEqual([0, 0]);
      for (const device of [annsDevice, bobsDevice]) device.goOnline();

      const ends = await endsOf(receipts);
      expect(ends.toSorted()).toEqual(['applied', 'sold-out']);
      expect(tills.map(({ conflicts }) => conflicts.length)).toEqual(ends.map((end) => Number(end !== 'applied')));
      const moves = await backend.read([to], (tx) => tx.in(to).stockMove.all(), { timeoutMs });
      expect(moves.reduce((stock, { amount }) => stock + amount, 0)).toBe(0);
      await expect.poll(() => shops.map((shop) => shop.query(stockOf, { view: 'committed' })), PATIENT).toEqual([0, 0]);
    }
  }, 240_000);

  it('a parent is deleted or gets its children, never both, and whoever loses is told', async () => {
    const [annsDevice, bobsDevice, backend] = await cast();
    const results = new Set<string>();
    for (let round = 0; round < ROUNDS; round++) {
      const name = site.own(`parents/${round}`);
      const { ann, bob, states } = await begin(annsDevice, bobsDevice, name);
      // The rounds let the deletion come last, come first, and race.
      const late = [annsDevice, bobsDevice][round % 3];
      late?.goOffline();
      const receipts = [ann.mutate.removeRoom('blue'), bob.mutate.book({ id: 'bob', room: 'blue', hour: 9 })];
      if (late === bobsDevice) await receipts[0]?.until('decided');
      const done = await backend.transact([name], { id: `add ${round}`, timeoutMs }, (tx) =>
        tx.in(name).booking.insert({ id: 'backend', room: 'blue', hour: 10 }));
      late?.goOnline();

      const ends = [...await endsOf(receipts), endOf(done)].join();
      expect(['still-referenced,applied,applied', 'applied,reference-missing,reference-missing']).toContain(ends);
      expect([ann.conflicts.length, bob.conflicts.length]).toEqual(ends.startsWith('applied') ? [0, 1] : [1, 0]);
      await mustBeSound(backend, name, states);
      results.add(ends);
    }
    expect(results.size).toBe(2);
  }, 240_000);
}
