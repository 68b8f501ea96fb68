import { describe, expect, test, vi } from 'vitest';
import {
  defineApp, mutation, reject, table, unchecked, type AppDefinition,
} from '../../model/index.js';
import { encodeUpdate, type SpaceId, type Update } from '../../protocol/index.js';
import { updatesIn, writeBundle } from '../../protocol/exchange/bundle.js';
import { ownPendingMax } from '../../protocol/data/limits.js';
import { holderOf } from '../../replica/space/unsynced.js';
import { committed, foreign, OneSpace, replicaId } from '../../replica/testing/one-space.js';
import { Primary } from '../../replica/testing/primary.js';
import { shelfApp } from '../../replica/testing/shelf-app.js';
import { CarriedUpdate } from '../../replica/carried-update.js';
import { ownReceiptOf, takeSigned, takeUnsynced, unsyncedIn } from './rescued-space.js';

// reason: test data may use any text as an id.
const ROOM = 'room' as SpaceId;
const item = (id: string) => ({ id, shelf: 'a', rank: 0 });

function fileOf<A extends AppDefinition>(one: OneSpace<A>) {
  const file = unsyncedIn(ROOM, one.space);
  if (file === undefined) throw new Error('nothing is unsynced');
  return file;
}

test('the files of two copies of a store that have used the same ids can both be imported completely', () => {
  const [one, copy] = [new OneSpace(shelfApp, 'other'), new OneSpace(shelfApp, 'other')];
  // The received update raises the Lamport counter of the first copy.
  one.space.receiveUpdates([foreign(['r', 1, 40], ['later', {}])]);
  one.mutate('put', item('1'));
  copy.space.mutate('put', item('2'), 100);
  copy.space.mutate('put', item('3'), 101);
  const reader = new OneSpace(shelfApp);
  for (const each of [one, copy]) takeUnsynced(fileOf(each), reader.space);
  expect(reader.space.query((tx) => tx.item.all().map(({ id }) => id))).toEqual(['1', '2', '3']);
});

describe('an own update that is not saved yet', () => {
  const sentBy = ({ space }: OneSpace<typeof shelfApp>) =>
    space.tentativeAfter(0, 100).updates.map(({ args }) => args);

  test('is sent ahead of the imported updates whose author had seen it in a file', () => {
    const laptop = new OneSpace(shelfApp);
    const tablet = new OneSpace(shelfApp, 'tablet');
    laptop.mutate('put', item('earlier'));
    takeUnsynced(fileOf(laptop), tablet.space);
    tablet.mutate('put', item('later'));

    takeUnsynced(fileOf(tablet), laptop.space);

    expect(sentBy(laptop)).toEqual([item('earlier'), item('later')]);
  });

  test('is sent first even if the file is from a version that does not say what its author had seen', () => {
    const laptop = new OneSpace(shelfApp);
    laptop.mutate('put', item('earlier'));
    const file = fileOf(laptop);
    const updates = [...updatesIn(file.bundle), foreign(['tablet', 1, 2], ['put', item('later')])];

    takeUnsynced({ ...file, bundle: writeBundle(ROOM, holderOf(updates)) }, laptop.space);

    expect(sentBy(laptop)).toEqual([item('earlier'), item('later')]);
  });

  test('still waits for the disk if the imported file does not contain it', () => {
    const laptop = new OneSpace(shelfApp);
    const tablet = new OneSpace(shelfApp, 'tablet');
    laptop.mutate('put', item('unsaved'));
    tablet.mutate('put', item('unrelated'));

    takeUnsynced(fileOf(tablet), laptop.space);

    expect(sentBy(laptop)).toEqual([item('unrelated')]);
  });
});

test('a carried update of a newer version of the app does not become an own one, where it would block all later ones', () => {
  const reader = new OneSpace(shelfApp);
  const toAdopt = [
    { ...foreign(['r', 1, 1], ['put', item('1')]), version: 99 },
    { ...foreign(['r', 2, 2], ['put', item('2')]), app: 2 },
    foreign(['r', 3, 3], ['put', item('3')]),
  ].map(encodeUpdate);
  expect(takeSigned({ taken: [], toAdopt }, reader.space)).toHaveLength(1);
  expect(reader.space.tentative.map(({ args }) => args)).toEqual([item('3')]);
  expect(reader.errors.map(({ code }) => code)).toEqual(['updates-left-out']);
});

describe('a file is sent completely', () => {
  const put = (id: string) => ['put', item(id)] as const;

  /** Sends everything that the replica must bring. Returns what the server has committed. */
  function committedBy(reader: OneSpace<typeof shelfApp>): string[] {
    reader.write();
    const server = new Primary(shelfApp);
    const { updates } = reader.space.tentativeAfter(0, 100);
    server.receive(updates.filter((update) => reader.space.isToBring(update)));
    while (server.commit(0));
    return server.base().pages.flatMap(({ rows }) => rows.map(([key]) => key));
  }

  /** The file of a replica that has read these updates from another file. */
  function fileWith(updates: readonly Update[]) {
    const tablet = new OneSpace(shelfApp, 'tablet');
    tablet.space.receiveUpdates(updates.map((update) => ({ ...update, rescued: true })));
    return fileOf(tablet);
  }

  /**
   * The replica `other` has lost its second update in a power failure, and made others. A bundle
   * had shown the lost one to the reader before.
   */
  function afterPowerFailure() {
    const [other, reader] = [new OneSpace(shelfApp, 'other'), new OneSpace(shelfApp)];
    other.mutate(...put('1'));
    other.write();
    other.mutate(...put('lost'));
    reader.space.receiveUpdates(other.space.tentative);
    other.restart();
    for (const id of ['2', '3']) other.mutate(...put(id));
    return { other, reader };
  }

  test('although the reader knows another update by one of its ids', () => {
    const { other, reader } = afterPowerFailure();
    for (let times = 0; times < 2; times++) takeUnsynced(fileOf(other), reader.space);
    expect(reader.space.tentative.map(({ args }) => args)).toEqual(['1', 'lost', '2', '3'].map(item));
    expect(committedBy(reader)).toEqual(['1', '2', '3']);
  });

  test('and names the time of a needed update that only seems to be settled', () => {
    const server = new Primary(shelfApp);
    server.receive([foreign(['r', 1, 1], put('copy 1')), foreign(['r', 2, 2], put('copy 2'))]);
    while (server.commit(0));
    const reader = new OneSpace(shelfApp);
    reader.space.receiveBase(server.base());
    const needed = { ...foreign(['r', 1, 1], put('1')), at: 41 };
    const needs = { policy: 'reject', seqs: { r: [1] } } as const;
    const dependent = { ...foreign(['r', 2, 2], put('2')), at: 42, needs };

    takeUnsynced(fileWith([needed, dependent]), reader.space);

    expect(reader.space.tentative).toMatchObject([
      { formerly: dependent.id, needs, context: { seen: [{ ...needed.id, at: 41 }] } },
    ]);
  });

  test('and names both IDs of such an update if it was reissued', () => {
    const server = new Primary(shelfApp);
    server.receive([foreign(['r', 1, 1], put('copy 1')), foreign(['r', 2, 2], put('copy 2'))]);
    while (server.commit(0));
    const reader = new OneSpace(shelfApp);
    reader.space.receiveBase(server.base());
    const formerly = { replica: replicaId('former'), seq: 7 };
    const needed = { ...foreign(['r', 1, 1], put('1')), at: 41, formerly };
    const needs = { policy: 'reject', seqs: { r: [1] } } as const;
    const dependent = { ...foreign(['r', 2, 2], put('2')), at: 42, needs };

    takeUnsynced(fileWith([needed, dependent]), reader.space);

    expect(reader.space.tentative.at(-1)?.context.seen).toContainEqual({ ...needed.id, at: 41, formerly });
  });

  test('although a bundle has shown its last update on top of another one', () => {
    const { other, reader } = afterPowerFailure();
    reader.space.receiveUpdates(other.space.tentative);
    takeUnsynced(fileOf(other), reader.space);
    expect(committedBy(reader)).toEqual(['1', '2', '3']);
  });

  test('or refused when too many updates wait, and then nothing that an earlier file brought is lost', () => {
    const { other, reader } = afterPowerFailure();
    // An older build has taken these from files, although it knew another second update.
    const tab = { ...foreign(['other_1', 1, 9], put('tab')), context: { csn: 0, vector: { other: 3 } } };
    const stuck = [...other.space.tentative.slice(2), tab];
    reader.space.receiveUpdates(stuck.map((update) => ({ ...update, rescued: true })));
    const full = vi.spyOn(reader.space.insides.state.layers.log, 'countOf').mockReturnValue(ownPendingMax);
    expect(() => takeUnsynced(fileOf(other), reader.space))
      .toThrow(expect.objectContaining({ code: 'too-many-pending' }));
    expect(reader.space.tentative.map(({ args }) => args)).toContainEqual(item('tab'));
    full.mockRestore();
    takeUnsynced(fileOf(other), reader.space);
    expect(committedBy(reader)).toEqual(['1', '2', '3', 'tab']);
  });

  test('although the reader has read the lost update from an earlier file', () => {
    const { other, reader } = afterPowerFailure();
    takeUnsynced(fileWith(reader.space.tentative), reader.space);
    takeUnsynced(fileOf(other), reader.space);
    expect(committedBy(reader)).toEqual(['1', '2', '3', 'lost']);
  });

  test('although another tab of its author had seen an update whose id the reader knows otherwise', () => {
    const { other, reader } = afterPowerFailure();
    const tab = { ...foreign(['other_1', 1, 9], put('tab')), context: { csn: 0, vector: { other: 3 } } };
    takeUnsynced(fileWith([...other.space.tentative, tab]), reader.space);
    expect(committedBy(reader)).toEqual(['1', '2', '3', 'tab']);
  });
});

describe('after a crash, when a file has updates that their author has lost', () => {
  interface Order { readonly id: string; readonly seat: number }
  interface Payment { readonly id: string; readonly order: string }
  const tickets = defineApp({
    name: 'tickets', version: 1,
    tables: {
      order: table<Order>()({ key: 'id', indexes: { bySeat: ['seat'] } }),
      payment: table<Payment>()({ key: 'id' }),
    },
    mutations: {
      order: mutation({
        args: unchecked<Order>(),
        check: (tx, { seat }) => tx.order.index('bySeat').get(seat).none(),
        apply: (tx, order) => tx.order.put(order),
        merge: () => reject('taken'),
      }),
      pay: mutation({
        args: unchecked<Payment>(),
        ifNeededIsRefused: 'reject',
        apply: (tx, payment) => {
          tx.order.has(payment.order);
          tx.payment.put(payment);
        },
      }),
    },
  });
  const shown = ({ space }: OneSpace<typeof tickets>) => space.query((tx) =>
    [...tx.order.all(), ...tx.payment.all()].map(({ id }) => id));

  /**
   * Restarts Ann's replica. Orders 2 and 3 are not on her disk, so number 2 goes to another order,
   * also for seat 2.
   */
  function crash(ann: OneSpace<typeof tickets>): void {
    ann.restart();
    ann.mutate('order', { id: 'later', seat: 2 });
  }
  function annWithOrders(): OneSpace<typeof tickets> {
    const ann = new OneSpace(tickets, 'ann');
    ann.mutate('order', { id: 'first', seat: 1 });
    ann.write();
    ann.mutate('order', { id: 'second', seat: 2 });
    ann.mutate('order', { id: 'third', seat: 3 });
    return ann;
  }

  test('a payment from another replica depends on its own order, not on a new one with the same number', () => {
    const [ann, tablet] = [annWithOrders(), new OneSpace(tickets, 'tablet')];
    takeUnsynced(fileOf(ann), tablet.space);
    tablet.mutate('pay', { id: 'payment', order: 'third' });
    crash(ann);
    takeUnsynced(fileOf(tablet), ann.space);
    // Each new update makes the replica check again whether the needed updates still exist.
    ann.space.receiveUpdates([foreign(['other', 1, 1], ['order', { id: 'z', seat: 9 }])]);
    expect(shown(ann)).toEqual(['first', 'later', 'third', 'z', 'payment']);
  });

  test('a payment from a second file still depends on its order, which has a new number', () => {
    const ann = annWithOrders();
    const orders = fileOf(ann);
    ann.mutate('pay', { id: 'payment', order: 'third' });
    const all = fileOf(ann);
    crash(ann);
    takeUnsynced(orders, ann.space);
    takeUnsynced(all, ann.space);
    expect(shown(ann)).toEqual(['first', 'later', 'third', 'payment']);
    const [order, payment] = ann.space.tentative.slice(-2);
    expect(payment?.needs?.seqs).toEqual({ ann: [order?.id.seq] });
  });
});

describe('an id that a set-back device has used twice', () => {
  /** Three calls of one loop, which have the same name and time. */
  function fileOfBurst(replica: string) {
    const original = new OneSpace(shelfApp, replica);
    for (const id of ['red', 'green', 'blue']) original.space.mutate('put', item(id), 100);
    return fileOf(original);
  }

  test('does not lead to the receipt of a neighbour in the file', () => {
    const file = fileOfBurst('me');
    const restored = new OneSpace(shelfApp, 'me');
    restored.mutate('put', item('hall'));

    takeUnsynced(file, restored.space);

    const receipts = updatesIn(file.bundle).map((update) =>
      ownReceiptOf(new CarriedUpdate(update, restored.space), (id) => restored.space.receipt(id)));
    expect(receipts.map((receipt) => receipt?.args)).toEqual(['red', 'green', 'blue'].map(item));
  });

  test('does not hide an update of the file behind a neighbour that has got this id', () => {
    const file = fileOfBurst('me');
    const restored = new OneSpace(shelfApp, 'me');
    restored.mutate('put', item('hall'));
    restored.space.adopt(updatesIn(file.bundle).slice(0, 1));

    takeUnsynced(file, restored.space);

    expect(restored.space.tentative.map(({ args }) => args)).toEqual(['hall', 'red', 'green', 'blue'].map(item));
  });

  test('is not sent again because of a commit that only had this id first', () => {
    const exported = foreign(['laptop', 1, 1], ['put', item('once')]);
    const server = new Primary(shelfApp, 'h');
    server.receive([exported]);
    server.commit(0);
    const reader = new OneSpace(shelfApp);
    reader.space.receiveBase(server.base());
    const ofCopy = { ...foreign(['renamed', 1, 2], ['put', item('other')], 1), formerly: exported.id };
    reader.commit(committed(2, ofCopy));

    takeSigned({ taken: [], toAdopt: [encodeUpdate(exported)] }, reader.space);

    expect(reader.space.tentative).toEqual([]);
    expect(new CarriedUpdate(exported, reader.space).outcome).toEqual({ kind: 'unknown' });
  });

  test('does not count as applied because the last update of the file has kept its id and time', () => {
    const [original, copy] = [new OneSpace(shelfApp), new OneSpace(shelfApp)];
    original.space.mutate('put', item('first'), 5_000);
    original.space.mutate('put', item('last'), 6_000);
    const receipt = copy.space.mutate('put', item('never sent'), 1_000);
    copy.space.adopt(original.space.tentative.slice(1));
    const server = new Primary(shelfApp, 'h', { user: () => 'ann' });
    server.receive(original.space.tentative);
    while (server.commit(0));

    copy.space.receiveBase({ ...server.base(), outcomesSince: 0 });

    expect(receipt.outcome).toEqual({ kind: 'unknown' });
  });

  test('does not count as applied because both copies have imported the same update after it', () => {
    const [original, copy] = [new OneSpace(shelfApp), new OneSpace(shelfApp)];
    original.space.mutate('put', item('sent'), 5_000);
    const receipt = copy.space.mutate('put', item('never sent'), 1_000);
    for (const { space } of [original, copy]) space.adopt([foreign(['laptop', 1, 1], ['put', item('imported')])]);
    const server = new Primary(shelfApp, 'h', { user: () => 'ann' });
    server.receive(original.space.tentative);
    while (server.commit(0));

    copy.space.receiveBase({ ...server.base(), outcomesSince: 0 });

    expect(receipt.outcome).toEqual({ kind: 'unknown' });
  });

  test('does not count as applied because both copies have retried the same update after it', () => {
    const [original, copy] = [new OneSpace(shelfApp), new OneSpace(shelfApp)];
    original.space.mutate('put', item('sent'), 5_000);
    const receipt = copy.space.mutate('put', item('never sent'), 1_000);
    const { id: formerly } = foreign(['former', 1, 1], ['put', item('retried')]);
    for (const { space } of [original, copy]) space.mutate('put', item('retried'), 500, { formerly });
    const server = new Primary(shelfApp, 'h', { user: () => 'ann' });
    server.receive(original.space.tentative);
    while (server.commit(0));

    copy.space.receiveBase({ ...server.base(), outcomesSince: 0 });

    expect(receipt.outcome).toEqual({ kind: 'unknown' });
  });

  test('does not count as applied if the copies have only retried updates, and the same one last', () => {
    const original = new OneSpace(shelfApp);
    const copy = new OneSpace(shelfApp);
    const retry = ({ space }: typeof copy, seq: number) =>
      space.mutate('put', item(`lost ${seq}`), seq, { formerly: { replica: replicaId('former'), seq } });
    retry(original, 1);
    const receipt = retry(copy, 2);
    for (const one of [original, copy]) retry(one, 3);
    const server = new Primary(shelfApp, 'h', { user: () => 'ann' });
    server.receive(original.space.tentative);
    while (server.commit(0));

    copy.space.receiveBase({ ...server.base(), outcomesSince: 0 });

    expect(receipt.outcome).toEqual({ kind: 'unknown' });
  });

  test('does not count as applied because a download has given the same imported update a new id in both copies', () => {
    const original = new OneSpace(shelfApp);
    const copy = new OneSpace(shelfApp);
    const laptop = new OneSpace(shelfApp, 'laptop');
    laptop.mutate('put', item('imported'));
    const server = new Primary(shelfApp, 'h', { user: () => 'ann' });
    server.receive([foreign(['laptop', 1, 1], ['put', item('under the same id')])]);
    server.commit(0);
    const [, receipt] = [original, copy].map(({ space }, index) => {
      const formerly = { replica: replicaId('former'), seq: index + 1 };
      const retried = space.mutate('put', item(`lost ${index}`), 500, { formerly });
      takeUnsynced(fileOf(laptop), space);
      space.receiveBase(server.base());
      return retried;
    });
    server.receive(original.space.tentative);
    while (server.commit(0));

    copy.space.receiveBase({ ...server.base(), outcomesSince: 0 });

    expect(receipt?.outcome).toEqual({ kind: 'unknown' });
  });

  test('is left to the server to judge, if the reader knows nothing of its replica', () => {
    const reader = new OneSpace(shelfApp);

    takeSigned({ taken: [], toAdopt: [encodeUpdate(foreign(['laptop', 1, 1], ['put', item('1')]))] }, reader.space);

    expect(reader.space.tentative.map(({ context }) => context.isUnsure)).toEqual([true]);
  });
});
