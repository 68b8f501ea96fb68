/** A device keeps signed commits for its peers. They go when an operator erases the history. */
import { expect, it } from 'vitest';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World } from './world.js';

it.each(['the erasure as a commit', 'all rows anew'])('a device that gets %s stores no erased commit', (how) => {
  const world = new World();
  const [ann, bob] = [world.member('ann'), world.member('bob')];
  const hasErased = () => [...bob.meta.values()].some((text) => text.includes('7654321'));
  for (const one of [ann, bob]) one.online();
  ann.add(7_654_321);
  ann.add(-7_654_320);
  world.pass(20);
  bob.offline();
  world.pass(3);
  expect(hasErased()).toBe(true);

  if (how === 'all rows anew') ann.add(1);
  world.pass(1);
  world.server.machine.erase(spaceOf('team'), 'history', 1, world.server.now);
  world.pass(1);
  bob.online();
  world.pass(20);
  bob.offline();
  world.pass(3);
  expect([hasErased(), bob.total()]).toEqual([false, ann.total()]);
});

it('a device that knows of a deletion does not show the earlier edits of a peer', () => {
  const world = new World();
  const [ann, bob] = [world.member('ann'), world.member('bob')];
  for (const one of [ann, bob]) one.online();
  ann.add(1);
  world.pass(1);
  bob.offline();
  bob.add(10);
  world.server.machine.erase(spaceOf('team'), 'space', 1, world.server.now);
  world.pass(20);
  world.connect(ann, bob);
  world.pass(3);
  expect([ann.total(), bob.peers.list[0]?.why]).toEqual([0, 'too-far-behind']);
});
