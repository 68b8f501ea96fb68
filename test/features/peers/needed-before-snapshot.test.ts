/** What a peer shows of an update that needs another one, whose commit a snapshot has skipped. */
import { describe, expect, it } from 'vitest';
import { World, type Member } from './world.js';

/** Cleo commits Ann's gift, which Ann undoes meanwhile. Returns Bob, who gets a snapshot. */
function carryUndoToNewcomer(world: World, ann: Member, cleo: Member): Member {
  const team = ann.open('team');
  const gift = team.mutate('give', { to: 'team', amount: 8 }, world.server.now);
  world.connect(ann, cleo);
  ann.leavePeers();
  team.undo(gift.id, world.server.now);
  cleo.online();
  for (let count = 0; count < 2_100; count++) cleo.add(0);
  world.pass(5);
  const bob = world.member('bob');
  world.connect(ann, bob);
  return bob;
}

const outcomesAt = (member: Member) => member.open('team').pending().map(({ outcome }) => outcome);

describe('a peer that has a needed update only in a snapshot', () => {
  it('applies the update that needs it, as its author does', () => {
    const world = new World();

    const bob = carryUndoToNewcomer(world, world.member('ann'), world.member('cleo'));

    expect(outcomesAt(bob)).toEqual([{ kind: 'applied' }]);
  });

  it('rejects the update that needs it, if the server has rejected the needed one', () => {
    const world = new World();
    const ann = world.member('ann');
    const cleo = world.member('cleo');
    const dan = world.member('dan');
    dan.open('team').mutate('setMoney', { team: 0 }, world.server.now);
    dan.online();
    world.pass(3);
    dan.offline();

    const bob = carryUndoToNewcomer(world, ann, cleo);

    expect(outcomesAt(bob)).toMatchObject([{ kind: 'rejected', code: 'dependency-refused' }]);
  });
});
