/** What a user sees in a space that they may only write to, when a peer brings the commit. */
import { describe, expect, it } from 'vitest';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World, type Member } from './world.js';

/** The balance that the app assumes in a space that has no row for it. */
const WITHOUT_ROW = 10;

function visitServer(world: World, member: Member): void {
  member.online();
  world.pass(3);
  member.offline();
  world.pass(3);
}

/** Ann writes to 'other' from 'team'. Bob takes her update to the server and returns its commit. */
function writeThroughBob(world: World, ann: Member): void {
  const bob = world.member('bob');
  world.connect(ann, bob);
  const receipt = ann.open('team').mutate('setMoney', { other: 7 }, world.server.now);
  world.settle();
  expect(ann.money('other')).toBe(7);
  bob.online();
  world.pass(10);
  expect(receipt.stage).toBe('committed');
}

describe('a write to a space that its author cannot read', () => {
  it('disappears with its commit, even if the space was reopened since the server refused it', () => {
    const world = new World();
    const ann = world.member('ann', { team: 'rw', other: 'w' });
    ann.open('other');
    visitServer(world, ann);
    ann.close('other');
    world.pass(60);
    expect(ann.machine.space(spaceOf('other'))).toBeUndefined();
    ann.reopen('other');

    writeThroughBob(world, ann);

    expect(ann.money('other')).toBe(WITHOUT_ROW);
  });

  it('stays until the first refusal, because the part might only be late', () => {
    const world = new World();
    const ann = world.member('ann', { team: 'rw', other: 'w' });
    ann.open('other');

    writeThroughBob(world, ann);

    expect(ann.money('other')).toBe(7);
    visitServer(world, ann);
    expect(ann.money('other')).toBe(WITHOUT_ROW);
  });
});
