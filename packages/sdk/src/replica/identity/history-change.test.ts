/** What own updates say about lost commits, if their device has lost the right meanwhile. */
import { expect, test } from 'vitest';
import { defineApp, mutation, table, unchecked } from '../../model/index.js';
import { committed, foreign, OneSpace } from '../testing/one-space.js';

interface Item {
  readonly id: string;
}

const app = defineApp({
  name: 'items',
  version: 1,
  tables: { item: table<Item>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<Item>(), apply: (tx, item) => tx.item.put(item) }) },
});

function afterCommitOfAnn(): OneSpace<typeof app> {
  const one = new OneSpace(app);
  one.commit(committed(1, foreign(['other', 1, 1], ['put', { id: 'a' }]), { user: 'ann' }));
  return one;
}

test('a pending update names the lost commits that it saw before the rows were dropped', () => {
  const one = afterCommitOfAnn();
  one.mutate('put', { id: 'a' });
  one.write();
  one.space.dropRows();
  const kept = one.space.insides.state.ledger.lines();
  one.space.receiveBase({ history: 'restored', csn: 0, at: 0, lamport: 0, ledger: [], pages: [] });
  expect(one.space.tentative.map(({ context }) => context.lost)).toEqual([{ other: 1 }]);
  expect(kept).toEqual([{ replica: 'other', seq: 1, user: null }]);
});

test('a pending update names a lost commit of its own device, whether that gets a conflict or not', () => {
  const one = new OneSpace(app);
  const { replica } = one.space.insides.state.ids;
  const head = { csn: 1, at: 1, lamport: 1, pages: [] };
  // The store has lost the first update, which a file has brought to the server.
  one.space.receiveBase({ ...head, history: 'h', ledger: [{ replica, seq: 1, user: null }] });
  one.mutate('put', { id: 'a' });
  one.write();
  one.space.receiveBase({ ...head, history: 'restored', ledger: [] });
  const lostOf = ({ space }: typeof one) => space.insides.state.layers.log.entries.map(({ update }) => update.context.lost);
  expect(lostOf(one)).toEqual([{ [replica]: 1 }]);

  const listing = new OneSpace(app);
  listing.mutate('put', { id: 'a' });
  listing.write();
  listing.commit(...listing.ownUpdates().map((update) => committed(1, update)));
  listing.mutate('put', { id: 'a' });
  listing.write();
  listing.space.receiveBase({ ...head, history: 'restored', ledger: [] });
  expect(lostOf(listing)).toEqual([{ [replica]: 1 }]);
});

test('a commit that is kept for a recovery names the lost commits that it saw', () => {
  const one = afterCommitOfAnn();
  one.mutate('put', { id: 'a' });
  one.write();
  one.commit(...one.ownUpdates().map((update) => committed(2, update)));
  one.space.keepRecoverableCommits('restored');
  one.space.dropRows();
  one.space.receiveBase({ history: 'restored', csn: 0, at: 0, lamport: 0, ledger: [], pages: [] });
  expect(one.space.insides.state.conflicts.list.map(({ lost }) => lost)).toEqual([{ other: 1 }]);
});

test('without own updates, the numbers of other devices are dropped with the rows', () => {
  const one = afterCommitOfAnn();
  one.space.dropRows();
  expect(one.space.insides.state.ledger.lines()).toEqual([]);
});
