/** A tab that was frozen takes over a disk to which other tabs have written meanwhile. */
import { assert, describe, expect, test } from 'vitest';
import { outcomeEffect } from '../../../model/index.js';
import type { Outcome } from '../../../protocol/index.js';
import { committed, OneSpace } from '../../../replica/testing/one-space.js';
import { Primary } from '../../../replica/testing/primary.js';
import { shelfApp } from '../../../replica/testing/shelf-app.js';
import { fromDisk, toDisk } from './bring-together.js';
import { becomeFollower, forgetIssuedAnew, toldApplied, toldKept } from './tab-side.js';

const REFUSED: Outcome = { kind: 'rejected', code: 'shelf-full' };
const ITEM = { id: 'x', shelf: 'a', rank: 0 };

/** The tab has last heard that all its updates were applied. The disk has dropped the commit. */
function frozenTab(outcome: Outcome) {
  const tab = new OneSpace(shelfApp);
  const receipt = tab.mutate('put', ITEM);
  const [update] = tab.space.tentative;
  assert(update);
  becomeFollower(tab.space);
  toldKept(tab.space, { saved: { [update.id.replica]: 1 }, shared: {} });
  toldApplied(tab.space, [], { [update.id.replica]: 0 });

  const disk = new OneSpace(shelfApp);
  disk.mutate('put', ITEM);
  disk.write();
  disk.commit({ ...committed(1, update), outcome, effects: [] });
  disk.space.insides.settler.trim(1);
  return { memory: tab.space, disk: disk.space, receipt };
}

describe('the receipt of a tab that gets all rows from the disk', () => {
  test('tells of a rejection that came after the last report of the leader tab', () => {
    const { memory, disk, receipt } = frozenTab(REFUSED);
    fromDisk(memory, disk);
    expect(receipt).toMatchObject({ stage: 'committed', outcome: REFUSED });
  });

  test('does not say applied if the user has dismissed the rejection in another tab', () => {
    const { memory, disk, receipt } = frozenTab(REFUSED);
    disk.dismiss(receipt.id);
    fromDisk(memory, disk);
    expect(receipt).toMatchObject({ stage: 'committed', outcome: { kind: 'unknown' } });
  });

  test('says applied if the disk knows that', () => {
    const { memory, disk, receipt } = frozenTab({ kind: 'applied' });
    fromDisk(memory, disk);
    expect(receipt).toMatchObject({ stage: 'committed', outcome: { kind: 'applied' } });
  });
});

test('a restore reports a lost update although the disk and the tab both keep a later one', () => {
  const primary = new Primary(shelfApp, 'h', {
    user: () => 'ann',
    overrule: ({ id }) => (id.seq === 2
      ? { outcome: REFUSED, effects: [outcomeEffect(id, { csn: 2, outcome: REFUSED })] }
      : undefined),
  });
  const tab = new OneSpace(shelfApp);
  const disk = new OneSpace(shelfApp);
  for (const one of [tab, disk]) {
    one.mutate('put', ITEM);
    one.mutate('put', { ...ITEM, id: 'y' });
    one.write();
  }
  // The tab skips the first commit and receives the second. The disk skips both.
  primary.receive(tab.space.tentative);
  primary.commit(0);
  tab.space.receiveBase(primary.base());
  primary.commit(0);
  tab.commit(...primary.entries.slice(1));
  toDisk(tab.space, disk.space);
  const { recoverableCommits } = disk.space.insides.state;
  expect(recoverableCommits).toMatchObject([{ csn: 1, id: { seq: 2 } }]);
  tab.space.insides.state.recoverableCommits = recoverableCommits;

  primary.rollBack(0, 'restored');
  tab.space.receiveBase(primary.base());
  expect(tab.errors).toMatchObject([{ code: 'updates-rolled-back' }]);
  expect(tab.errors[0]?.message).toContain('has lost 1 of your updates');
});

test('a tab that takes over the disk keeps an update that was reissued under its first id', () => {
  const tab = new OneSpace(shelfApp);
  const disk = new OneSpace(shelfApp);
  becomeFollower(tab.space);
  const receipt = tab.mutate('put', ITEM);
  const [entry] = tab.space.insides.state.layers.log.entries;
  assert(entry);
  // A page that comes back does this if nobody has used the number meanwhile.
  entry.update = { ...entry.update, formerly: entry.update.id };
  becomeFollower(disk.space);
  disk.space.insides.state.ids.tabNumber = undefined;
  disk.space.receiveUpdates([entry.update]);
  tab.mutate('put', { ...ITEM, id: 'y' });

  forgetIssuedAnew(tab.space, disk.space);
  fromDisk(tab.space, disk.space);
  expect(tab.space.tentative.map(({ id }) => id.seq)).toEqual([1, 2]);
  expect(tab.space.insides.state.held(receipt.id)?.receipt).toBe(receipt);
  expect(toDisk(tab.space, disk.space).map(({ id }) => id.seq)).toEqual([2]);
});

test('a tab that takes over the disk keeps an update whose first id now belongs to a similar one', () => {
  const tab = new OneSpace(shelfApp);
  const disk = new OneSpace(shelfApp);
  becomeFollower(tab.space);
  for (const id of ['a', 'b', 'c', 'd']) tab.mutate('put', { ...ITEM, id });
  const [first, second, third] = tab.space.insides.state.layers.log.entries;
  assert(first && second && third);
  // A page has come back, and moved two updates of the same millisecond up by one number.
  second.update = { ...second.update, formerly: first.update.id };
  third.update = { ...third.update, formerly: second.update.id, at: second.update.at };
  becomeFollower(disk.space);
  disk.space.insides.state.ids.tabNumber = undefined;
  disk.space.receiveUpdates([first.update, second.update]);

  forgetIssuedAnew(tab.space, disk.space);
  fromDisk(tab.space, disk.space);
  expect(tab.space.tentative.map(({ id }) => id.seq)).toEqual([1, 2, 3, 4]);
});
