/** The order of a device's updates in a space that only an alternative of one of them uses. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { expect, test } from 'vitest';
import { Stage } from '../../shared/stage/stage.js';

const app = defineApp({
  name: 'rooms', version: 1,
  tables: { booking: table<{ hour: number }>()({ key: 'hour' }) },
  mutations: {
    book: mutation({
      args: unchecked<{ room: string; hour: number; orElse?: string }>(),
      spaces: ({ room }) => [room],
      check: (tx, { room, hour }) => !tx.in(room).booking.has(hour),
      apply: (tx, { room, hour }) => tx.in(room).booking.put({ hour }, { overwrite: true }),
      alternatives: ({ orElse, hour }) => (orElse === undefined ? [] : [{ room: orElse, hour }]),
    }),
  },
});

test('a booking that the server moves to another room comes before a later one for that room', async () => {
  const stage = await Stage.start(app);
  const [ann, bob] = [await stage.device('ann', { offline: true }), await stage.device('bob')];
  await (await bob.open('bob')).mutate.book({ room: 'a', hour: 9 }).until('decided');
  // The space that is opened first would be sent first.
  const [team, home] = [await ann.open('team'), await ann.open('home')];
  const earlier = home.mutate.book({ room: 'a', hour: 9, orElse: 'b' });
  const later = team.mutate.book({ room: 'b', hour: 9 });
  await later.until('saved');
  ann.goOnline();
  const outcomes = await Promise.all([earlier.until('decided'), later.until('decided')]);
  expect(outcomes.map(({ kind }) => kind)).toEqual(['alternative', 'rejected']);
});
