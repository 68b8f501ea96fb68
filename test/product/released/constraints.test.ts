/** A page of the last release whose app has no constraints yet, beside a server that has them. */
import type * as sdk from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { app } from '../../features/spaces/rooms-app.js';
import { Stage } from '../../shared/stage/stage.js';
import { releasedSdk } from './builds.js';

test('a page of the last release syncs with a server that has constraints, and gets ordinary rejections', async () => {
  type Booking = sdk.RowOf<typeof app, 'booking'>;
  const old = await releasedSdk<typeof sdk>();
  const oldApp = old.defineApp({
    name: 'rooms',
    version: 1,
    tables: {
      room: old.table<{ id: string }>({ key: 'id' }),
      booking: old.table<Booking>({ key: 'id', indexes: { bySlot: ['room', 'hour'] } }),
    },
    mutations: {
      book: old.mutation({
        args: old.unchecked<Booking & { orElse?: string[] }>(),
        apply: (tx, { orElse: _, ...row }) => tx.booking.put(row),
      }),
    },
  });
  const stage = await Stage.start(app);
  const ann = await (await stage.device('ann')).open('team');
  for (const room of ['blue', 'red']) ann.mutate.addRoom(room);
  await ann.mutate.book({ id: 'first', room: 'blue', hour: 9 }).until('committed');
  const page = await old.openReplica({ app: oldApp, user: 'bob', storage: old.memory(), sync: [old.server(stage.url, { token: 'bob' })] });
  try {
    const bob = await page.open('team');
    const receipts = [
      bob.mutate.book({ id: 'free', room: 'blue', hour: 10 }),
      bob.mutate.book({ id: 'twin', room: 'blue', hour: 9 }),
      bob.mutate.book({ id: 'second choice', room: 'blue', hour: 9, orElse: ['red'] }),
    ];
    await Promise.all(receipts.map((receipt) => receipt.until('committed')));
    expect(bob.conflicts.map(({ outcome }) => ('code' in outcome ? outcome.code : outcome.kind))).toEqual(['not-unique', 'alternative']);
    const rows = await ann.read((tx) => tx.booking.all());
    expect(rows.map(({ id }) => id)).toEqual(['first', 'free', 'second choice']);
    expect(bob.query((tx) => tx.booking.all())).toEqual(rows);
  } finally {
    await page.close({ discard: true });
  }
});
