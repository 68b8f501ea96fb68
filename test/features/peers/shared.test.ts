import { describe, expect, it, vi } from 'vitest';
import { World, type Member } from './world.js';

const write = (world: World, member: Member) =>
  member.open('team').mutate('add', { id: 'c', by: 1 }, world.server.now);

function pair() {
  const world = new World();
  return { world, ann: world.member('ann'), bob: world.member('bob') };
}

describe('an update without a server', () => {
  it('becomes shared when a peer has saved it, and not before', () => {
    const { world, ann, bob } = pair();
    world.connect(ann, bob);
    world.pass(1);
    bob.isDiskSlow = true;
    const receipt = write(world, ann);
    world.pass(2);
    expect([bob.total(), receipt.stage, ann.machine.unshared.unsynced]).toEqual([1, 'saved', 1]);
    bob.isDiskSlow = false;
    world.pass(1);
    expect([receipt.stage, ann.machine.unshared.unsynced]).toEqual(['shared', 0]);
    expect([...ann.reports, ...bob.reports]).toEqual([]);
  });

  it('becomes shared on the next link if the confirmation was lost', () => {
    const { world, ann, bob } = pair();
    world.connect(ann, bob);
    bob.lie = (frame) => (frame.startsWith('{"kind":"taken"') ? '{"kind":"pong"}' : frame);
    const receipt = write(world, ann);
    world.pass(1);
    bob.leavePeers();
    bob.lie = (frame) => frame;
    expect(receipt.stage).toBe('saved');
    world.connect(ann, bob);
    world.pass(1);
    expect(receipt.stage).toBe('shared');
  });

  it('stays saved if the peer has no disk', () => {
    const { world, ann, bob } = pair();
    bob.hasDisk = false;
    world.connect(ann, bob);
    const receipt = write(world, ann);
    world.pass(1);
    expect([bob.total(), receipt.stage]).toEqual([1, 'saved']);
  });

  it('stays saved if the peer has the update of a copy under its number', () => {
    const { world, ann, bob } = pair();
    const copy = world.member('ann');
    world.connect(copy, bob);
    write(world, copy);
    world.pass(1);
    copy.leavePeers();
    const receipt = write(world, ann);
    world.connect(ann, bob);
    world.pass(1);
    expect([receipt.id, receipt.stage]).toEqual([{ replica: copy.machine.replica, seq: 1 }, 'saved']);
  });
});

describe('an update that a server has only in memory', () => {
  it('stays saved and unsynced when its author connects again, until it is committed', () => {
    const world = new World();
    const ann = world.member('ann');
    ann.online();
    world.pass(1);
    const stalledDisk = vi.spyOn(world.server.disk, 'run').mockReturnValue(false);
    const receipt = write(world, ann);
    world.settle();
    ann.cut();
    world.pass(2);
    const lastHeard = [...world.server.heard.values()].at(-1);
    const opened = lastHeard?.find((message) => message.kind === 'opened');
    expect(opened?.summary.vector).toEqual({ [ann.machine.replica]: 1 });
    expect([receipt.stage, ann.machine.unshared.unsynced]).toEqual(['saved', 1]);
    stalledDisk.mockRestore();
    world.pass(1);
    expect([receipt.stage, ann.machine.unshared.unsynced]).toEqual(['committed', 0]);
  });
});
