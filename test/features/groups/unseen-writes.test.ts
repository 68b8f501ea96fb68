/** The primary of a group protects unseen writes as a server does. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk/internal';
import { expect, it, onTestFinished } from 'vitest';
import { eventually, World } from './world.js';

const app = defineApp({
  name: 'rooms', version: 1,
  tables: { booking: table<{ room: string; by: string | null }>()({ key: 'room' }) },
  mutations: {
    book: mutation({
      args: unchecked<{ room: string }>(),
      apply: (tx, { room }) => tx.booking.put({ room, by: tx.user }),
    }),
  },
});

it("a member's put replaces a row that it has seen, but not one that was written while it was away", async () => {
  const world = new World({ app });
  onTestFinished(() => world.end());
  const [ann, bob] = await world.groupOf('ann', 'bob');
  expect(await ann.book('blue')).toBe('applied');
  await eventually(() => bob.bookings()).toEqual(['blue: ann']);
  expect(await bob.book('blue')).toBe('applied');

  await world.close(bob);
  expect(await ann.book('red')).toBe('applied');
  const away = await world.device('bob', bob.disks);
  const late = away.team.mutate.book({ room: 'red' });
  await world.link(ann, away);
  expect(await late.until('decided')).toMatchObject({ kind: 'rejected', code: 'changed-meanwhile' });
  expect(ann.bookings()).toEqual(['blue: bob', 'red: ann']);
});
