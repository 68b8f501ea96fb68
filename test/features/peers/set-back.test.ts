/** A peer can still pass on signed commits that the server has lost with its disk. */
import { expect, it } from 'vitest';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World } from './world.js';

it.each([0, 2])('a connected device stalls if a peer brings it a lost commit, and the server makes %i others', (others) => {
  // Both servers have the same key and the same history, like two copies of one disk.
  const [lost, world] = [new World(), new World()];
  const [ann, bob, cem] = [lost.member('ann'), world.member('bob'), world.member('cem')];
  ann.online();
  ann.add(100);
  lost.pass(20);
  ann.offline();
  lost.pass(3);
  bob.online();
  cem.online();
  world.pass(20);
  world.members.push(ann);
  world.connect(ann, bob);
  expect(bob.total('committed')).toBe(100);
  bob.leavePeers();
  world.part(() => true);
  for (let count = 0; count < others; count++) cem.add(1);
  world.pass(30);
  expect([bob, cem].map(({ machine }) => [...machine.syncLinks.values()].flatMap((link) => link.refusalOf(spaceOf('team'))?.code ?? [])))
    .toEqual([['history-ahead'], []]);
  expect(bob.total('committed')).toBe(100);
});
