/** An update that builds on another must not be judged by a copy's update with the same number. */
import {
  decodeUpdate, defineApp, encodeUpdate, mutation, table, unchecked, type CommitEntry, type SpaceId,
  type Update,
} from '@oxbow/sdk/internal';
import { assert, expect, test } from 'vitest';
import { foreign, OneSpace, replicaId } from '../../../packages/sdk/src/replica/testing/one-space.js';
import { Primary } from '../../../packages/sdk/src/replica/testing/primary.js';
import { SpaceActor } from '../../../packages/server/src/space/actor.js';
import { AppCode } from '../../../packages/server/src/space/running/app-code.js';

const app = defineApp({
  name: 'shop', version: 1,
  tables: { order: table<{ id: string }>()({ key: 'id' }), payment: table<{ id: string }>()({ key: 'id' }) },
  mutations: {
    order: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.order.put({ id }, { overwrite: true }) }),
    pay: mutation({
      args: unchecked<string>(), ifNeededIsRefused: 'reject',
      apply: (tx, id) => {
        tx.order.has(id);
        tx.payment.put({ id }, { overwrite: true });
      },
    }),
  },
});
const limits = {
  keptEntriesMax: 100, keptCharsMax: 1e6, replicasPerSpaceMax: 10, replicasPerUserMax: 10, replicasActiveMax: 10,
  replicasListedMax: 10, spaceBytesMax: 1e9, liftCharsMax: 200, spaceFullBytes: 1_000,
};
const UNKNOWN = { kind: 'rejected', code: 'dependency-unknown' };

/** Gives these updates to a new server, and returns the outcome of the last one. */
function lastOutcomeOf(...updates: readonly Update[]): CommitEntry['outcome'] | undefined {
  // reason: any text can be an id in a test.
  const actor = new SpaceActor('shelves' as SpaceId, { app, code: new AppCode(), limits }, undefined);
  return updates.map((update) => {
    const sent = decodeUpdate(encodeUpdate(update));
    const intake = actor.intake(sent, { replica: update.id.replica, user: 'ann', mayWrite: true }, 10);
    assert(intake.kind === 'executed', JSON.stringify(intake));
    actor.chosen([intake.entry]);
    return intake.entry.outcome;
  }).at(-1);
}

function lastUpdateOf({ space }: OneSpace<typeof app>): Update {
  const update = space.tentative.at(-1);
  assert(update);
  return update;
}

/** Another device has made two orders, and a file has brought only the second under a new ID. */
function paymentForFirstOfTwo() {
  const order = foreign(['r', 1, 1], ['order', 'a']);
  const next = foreign(['r', 2, 2], ['order', 'b']);
  const payer = new OneSpace(app);
  payer.space.receiveUpdates([order, next]);
  payer.mutate('pay', 'a');
  const adopted = { ...next, id: { replica: replicaId('importer'), seq: 1 }, formerly: next.id };
  return { order, next, adopted, payment: lastUpdateOf(payer) };
}

test('a payment is rejected if a copy has used the number of its order, although the next order has arrived', () => {
  const { order, adopted, payment } = paymentForFirstOfTwo();
  const ofCopy = { ...order, args: 'other', at: order.at + 100 };

  expect(lastOutcomeOf(ofCopy, adopted, payment)).toMatchObject(UNKNOWN);
});

test('a payment is applied after its own order, however the next order has arrived', () => {
  const { order, next, adopted, payment } = paymentForFirstOfTwo();

  expect(lastOutcomeOf(order, adopted, payment)).toEqual({ kind: 'applied' });
  expect(lastOutcomeOf(order, next, payment)).toEqual({ kind: 'applied' });
});

test.each([
  ['is rejected if that was the update of a copy', 'other', UNKNOWN],
  ['is applied if that was its order', 'a', { kind: 'applied' }],
])('a payment whose needed number a full download has settled %s', (_, first, expected) => {
  const device = new OneSpace(app);
  device.mutate('order', 'a');
  const order = lastUpdateOf(device);
  device.mutate('pay', 'a');
  device.write();
  const ofCopy = [
    first === 'a' ? order : foreign(['me', 1, 1], ['order', first]),
    foreign(['me', 2, 2], ['order', 'another']),
  ];
  const primary = new Primary(app, 'h', { user: () => 'ann' });
  primary.receive(ofCopy);
  while (primary.commit(0));

  device.space.receiveBase(primary.base());
  device.space.reissue(replicaId('fresh'));

  expect(device.space.conflicts()).toMatchObject([{ name: 'order', outcome: { kind: 'unknown' } }]);
  expect(lastOutcomeOf(...ofCopy, lastUpdateOf(device))).toMatchObject(expected);
});
