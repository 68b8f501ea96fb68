/**
 * A browser may have to change the replica id under which the server knows its updates. Then all
 * its tabs have to follow. Each test repeats a fault that the simulation once found.
 */
import { expect, test } from 'vitest';
import type { ReplicaId, Update } from '../../../protocol/index.js';
import type { SpaceReplica } from '../../../replica/space/space.js';
import { foreign, OneSpace, replicaId } from '../../../replica/testing/one-space.js';
import { Primary } from '../../../replica/testing/primary.js';
import { shelfApp } from '../../../replica/testing/shelf-app.js';
import {
  becomeFollower, followRename, forgetIssuedAnew, holdsRenamed, isBeingRenamed, issuedAnew, rename,
  replaceConflicts, toldKept,
} from './tab-side.js';

type Space = SpaceReplica<typeof shelfApp>;

const [ME, NEW, OTHER] = [replicaId('me'), replicaId('new'), replicaId('other')];
const item = (id: string) => ({ id, shelf: 'a', rank: 0 });

/** A replica with one own update, `me/1`. */
function withUpdate(): OneSpace<typeof shelfApp> {
  const one = new OneSpace(shelfApp);
  one.mutate('put', item('x'));
  return one;
}

const tabsUpdate = (replica: string, seq = 1): Update =>
  foreign([replica, seq, seq], ['put', item(`${replica}${seq}`)]);

const ids = ({ tentative }: Space): string[] =>
  tentative.map(({ id: { replica, seq } }) => `${replica}/${seq}`);

/**
 * The tab that writes to the disk has given the browser another replica id, and this tab knows all
 * updates of that tab.
 */
function follow(space: Space, profile: ReplicaId): void {
  rename(space, profile);
  followRename({ insides: space.insides, reissue: (id) => space.reissue(id) });
}

test('after a change of the replica id, a tab does not send an update again that was saved under its first id', () => {
  const { space } = withUpdate();
  space.reissue(OTHER);
  becomeFollower(space);
  toldKept(space, { saved: { [ME]: 1 }, shared: {} });
  follow(space, NEW);
  expect(ids(space)).toEqual([]);
});

test('after a change of the replica id, a tab does not send an update again that is in the list of conflicts', () => {
  const { space } = withUpdate();
  becomeFollower(space);
  replaceConflicts(space, [{
    id: { replica: ME, seq: 1 }, csn: 0, at: 0, name: 'put', version: 1, args: item('x'), askedAt: 0,
    attempt: [], outcome: { kind: 'rolled-back', was: { kind: 'applied' } }, effects: [], obstacles: [], refused: [],
  }]);
  follow(space, NEW);
  expect(ids(space)).toEqual([]);
});

test('other tabs are told which updates got new ids, even if the commits of these updates are gone', () => {
  const { space } = withUpdate();
  space.reissue(NEW);
  const primary = new Primary(shelfApp, 'h', { user: () => 'ann' });
  primary.receive(space.tentative);
  primary.commit(0);
  space.receiveBase(primary.base());
  expect([ids(space), issuedAnew(space).saved]).toEqual([[], { [ME]: 1 }]);
});

test('if a browser returns to a former replica id, its updates under that id do not count as replaced', () => {
  const { space } = withUpdate();
  space.reissue(NEW);
  space.reissue(ME);
  expect([ids(space), issuedAnew(space).saved]).toEqual([['me/1'], { [NEW]: 1 }]);
});

test('a tab uses the new replica id of its browser only when it has all updates that are saved under that id', () => {
  const { space } = withUpdate();
  becomeFollower(space);
  rename(space, NEW);
  toldKept(space, { saved: { [replicaId('new_1')]: 1 }, shared: {} });
  expect(holdsRenamed(space)).toBe(false);
  space.receiveUpdates([tabsUpdate('new_1')]);
  expect(holdsRenamed(space)).toBe(true);
});

test('other tabs hear of the new ids of updates only when these are on disk, even if the updates were sent before', () => {
  const one = withUpdate();
  one.write();
  one.space.reissue(NEW);
  one.space.stages.releaseUnsaved();
  expect(isBeingRenamed(one.space)).toBe(true);
  one.write();
  expect(isBeingRenamed(one.space)).toBe(false);
});

test('the tab that writes to the disk accepts no updates under a former replica id of this browser', () => {
  const { space } = withUpdate();
  space.reissue(NEW);
  space.receiveUpdates([tabsUpdate('me_1')]);
  expect(ids(space)).toEqual(['new/1']);
});

test('updates whose new ids were never saved are removed from memory if the disk has them under their first ids', () => {
  const [memory, disk] = [withUpdate().space, withUpdate().space];
  memory.reissue(NEW);
  forgetIssuedAnew(memory, disk);
  expect(ids(memory)).toEqual([]);
});

test('the waiting updates of another replica are removed if the server has committed a different update under the id of one of them', () => {
  const { space } = new OneSpace(shelfApp);
  space.receiveUpdates([tabsUpdate('bob', 1), tabsUpdate('bob', 2)]);
  const ledger = [{ replica: replicaId('bob'), user: 'bob', seq: 1, lamport: 7, madeAt: 7 }];
  space.receiveBase({ history: 'h', csn: 1, at: 1, lamport: 7, ledger, pages: [] });
  expect(ids(space)).toEqual([]);
});

test('a tab that is still loading a space recognizes the updates that were sent before a change of the replica id', () => {
  const { space } = new OneSpace(shelfApp);
  const { state } = space.insides;
  becomeFollower(space);
  state.ids.tabNumber = undefined;
  rename(space, NEW, true);
  space.receiveUpdates([tabsUpdate('me')]);
  expect(state.layers.log.entries.map(({ own }) => own)).toEqual([true]);
  expect(state.ids.nextProfile).toBe(NEW);
});
