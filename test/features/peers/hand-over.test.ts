/** A device that has never reached the server hands its updates to one that has. */
import { describe, expect, it } from 'vitest';
import { encodePeerMessage } from '../../../packages/sdk/src/protocol/index.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World, type Member } from './world.js';

/** A new device of `user` with two updates, connected with `to`, that has asked it to vouch. */
function asking(world: World, user: string, to: Member): Member {
  const device = world.newcomer(user, 0, undefined, `new device of ${user}`);
  device.machine.goOnline(world.server.now);
  device.add(1);
  device.add(2);
  world.pass(3);
  world.connect(device, to);
  device.peers.handOver(to.machine.replica, world.server.now);
  world.settle();
  return device;
}

function vouch(world: World, voucher: Member, device: Member): void {
  voucher.peers.vouch(device.machine.replica, device.user, world.server.now);
  world.settle();
}

describe('a device that has never reached the server', () => {
  it('hands its updates to a voucher, who brings them to the server under their author', () => {
    const world = new World({ mayVouch: (user) => user === 'bob' });
    const bob = world.member('bob');
    const ann = asking(world, 'ann', bob);
    expect(bob.peers.list).toMatchObject([{ user: undefined, asks: { user: 'ann', spaces: ['team'], isAllowed: true } }]);
    expect([bob.total(), ann.peers.list[0]?.handOver]).toEqual([0, 'asked']);
    vouch(world, bob, ann);
    expect([bob.total(), ann.peers.list[0]?.handOver]).toEqual([3, 'done']);
    expect(bob.peers.list).toMatchObject([{ user: 'ann', why: 'not-certified', asks: undefined }]);
    bob.online();
    world.pass(5);
    expect(world.commits).toEqual(['ann', 'ann']);

    // It goes on handing over while the voucher has the server.
    ann.add(4);
    world.pass(5);
    expect([bob.total('committed'), ann.peers.list[0]?.handOver]).toEqual([7, 'done']);
    ann.online();
    world.pass(5);
    expect([ann.total('committed'), ...world.commits]).toEqual([7, 'ann', 'ann', 'ann']);
    expect([ann.open('team').pending(), ann.open('team').conflicts(), ann.reports, bob.reports]).toEqual([[], [], [], []]);
    expect([ann, bob].map(({ peers }) => peers.list)).toMatchObject([[{ handOver: undefined, why: undefined }], [{ why: undefined }]]);
  });

  it('reaches other users through a device of its own user, without any setting', () => {
    const world = new World();
    const [phone, bob] = [world.member('ann'), world.member('bob')];
    const tablet = asking(world, 'ann', phone);
    vouch(world, phone, tablet);
    phone.add(10);
    world.connect(phone, bob);
    bob.online();
    world.pass(5);
    expect([bob.total('committed'), ...world.commits]).toEqual([13, 'ann', 'ann', 'ann']);
  });

  it('cannot name another user to a voucher whom the operator has not named', () => {
    const world = new World();
    const bob = world.member('bob');
    const ann = asking(world, 'ann', bob);
    expect(bob.peers.list[0]?.asks).toMatchObject({ user: 'ann', isAllowed: false });
    expect(() => vouch(world, bob, ann)).toThrow(expect.objectContaining({ code: 'may-not-vouch' }));
    expect(bob.total()).toBe(0);
  });

  it('gets a certificate only for the user whom the voucher has confirmed', () => {
    const world = new World({ mayVouch: () => true });
    const bob = world.member('bob');
    const device = asking(world, 'boss', bob);
    expect(() => bob.peers.vouch(device.machine.replica, 'ann', world.server.now))
      .toThrow(expect.objectContaining({ code: 'not-asked' }));
  });

  it('finds no voucher among those who may only read', () => {
    const world = new World({ mayVouch: () => true });
    const eve = world.member('eve', { '*': 'r' });
    const ann = asking(world, 'ann', eve);
    expect(() => vouch(world, eve, ann)).toThrow(expect.objectContaining({ code: 'may-not-vouch' }));
  });

  it('is sent no data, and believes no commit', () => {
    const world = new World({ mayVouch: () => true });
    const bob = world.member('bob');
    bob.add(100);
    const ann = asking(world, 'ann', bob);
    vouch(world, bob, ann);
    bob.online();
    world.pass(5);
    expect([ann.total(), ann.peers.isCertified, ann.peers.list[0]?.user]).toEqual([3, false, undefined]);
    const commits = [...world.server.certified.values()].flat().find(({ kind }) => kind === 'signed-commits');
    if (commits === undefined) throw new Error('Bob has got commits');
    ann.arrive(ann.links[0] ?? 0, encodePeerMessage(commits));
    world.settle();
    expect([ann.open('team').csn, ...ann.cuts]).toEqual([0, 'forged']);
  });

  it('gives nothing to a replica that its user has not chosen', () => {
    const world = new World({ mayVouch: () => true });
    const [bob, mallory] = [world.member('bob'), world.member('mallory')];
    const ann = asking(world, 'ann', bob);
    world.connect(ann, mallory);
    vouch(world, bob, ann);
    expect(() => vouch(world, mallory, ann)).toThrow(expect.objectContaining({ code: 'not-asked' }));
    expect([bob.total(), mallory.total()]).toEqual([3, 0]);
  });

  it('says that updates stay behind in a space that the voucher does not have', () => {
    const world = new World({ mayVouch: () => true });
    const bob = world.member('bob');
    const ann = asking(world, 'ann', bob);
    ann.add(5, 'diary');
    ann.peers.handOver(bob.machine.replica, world.server.now);
    world.settle();
    vouch(world, bob, ann);
    expect(ann.peers.list).toMatchObject([{ handOver: 'partly-done', spaces: [spaceOf('team')] }]);
  });
});
