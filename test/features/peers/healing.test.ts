/** Groups of peers whose links, or whose server, fall silent. Nothing here closes a connection. */
import { describe, expect, it } from 'vitest';
import * as limits from '../../../packages/sdk/src/protocol/data/limits.js';
import { World, type Member } from './world.js';

/** A member that has the server, and keeps connections ready. */
function prepared(world: World, user: string, address?: string): Member {
  const member = world.newcomer(user, 0, address);
  member.open('team');
  member.online();
  member.peers.prepare(world.server.now);
  world.settle();
  return member;
}

const many = (world: World, count: number, name = 'user'): Member[] =>
  Array.from({ length: count }, (_, i) => prepared(world, `${name}-${i}`));

function loseServer(world: World): void {
  for (const member of world.members) member.offline();
  world.pass(3);
}

const usersOf = ({ peers }: Member): unknown[] => peers.list.map(({ user }) => user).sort();

/** How many of the members the first one reaches over links between them. */
function reached(members: readonly Member[]): number {
  const found = new Set(members.slice(0, 1));
  for (const member of found) {
    for (const other of members) if (usersOf(member).includes(other.user)) found.add(other);
  }
  return found.size;
}

describe('a silent link', () => {
  function pair() {
    const world = new World();
    const [ann, bob] = [prepared(world, 'ann'), prepared(world, 'bob')];
    loseServer(world);
    return { world, ann, bob };
  }

  it('is not listed, costs one ping, and brings all updates when it recovers after ten minutes', () => {
    const { world, ann, bob } = pair();
    const pings = ann.framesOf('ping');
    world.part(() => true);
    ann.add(1);
    bob.add(10);
    world.pass(600);
    expect([usersOf(ann), ann.peers.whyAlone, ann.framesOf('ping') - pings]).toEqual([[], 'no-introducer', 1]);
    world.mend();
    world.pass(1);
    expect([ann.total(), bob.total(), usersOf(ann), ann.peers.whyAlone]).toEqual([11, 11, ['bob'], undefined]);
    expect([...ann.cuts, ...bob.cuts]).toEqual([]);
  });

  it('outlasts a page that was frozen before its updates were acknowledged', () => {
    const { world, ann, bob } = pair();
    world.part(() => true);
    ann.add(1);
    world.pass(1);
    ann.isFrozen = true;
    world.mend();
    world.pass(200);
    ann.isFrozen = false;
    world.pass(1);
    ann.add(10);
    world.settle();
    expect([bob.total(), ...ann.cuts, ...bob.cuts]).toEqual([11]);
  });

  it('is replaced through another member, and one link is left if it recovers', () => {
    const world = new World();
    const [ann, bob, cleo] = [prepared(world, 'ann'), prepared(world, 'bob'), prepared(world, 'cleo')];
    loseServer(world);
    world.silence(ann, bob);
    world.pass(11);
    cleo.leavePeers();
    ann.add(1);
    world.settle();
    expect([bob.total(), usersOf(ann)]).toEqual([1, ['bob']]);
    world.mend();
    world.pass(1);
    expect([ann.linkCount, bob.linkCount, usersOf(bob)]).toEqual([1, 1, ['ann']]);
  });

  it('is replaced at once, although calls failed during an earlier outage', () => {
    const world = new World();
    const office = prepared(world, 'office', 'at the office');
    const ann = prepared(world, 'ann');
    loseServer(world);
    world.part(() => true);
    world.pass(100);
    world.mend();
    world.pass(1);
    expect(usersOf(ann)).toEqual(['office']);
    world.silence(ann, office);
    world.pass(22);
    ann.add(1);
    world.settle();
    expect([office.total(), usersOf(ann)]).toEqual([1, ['office']]);
  });

  it('takes no place of a link that answers, and the oldest of too many ends', () => {
    const world = new World();
    const ann = prepared(world, 'ann');
    loseServer(world);
    const gone: Member[] = [];
    world.part((a) => gone.includes(a));
    for (let i = 0; i <= limits.peerLinksMax; i++) {
      const other = world.member(`gone-${i}`);
      world.connect(ann, other);
      gone.push(other);
    }
    world.pass(20);
    expect([ann.linkCount, ...ann.cuts]).toEqual([limits.peerLinksMax, 'nothing was heard for long']);
    const [bob, cleo] = [world.member('bob'), world.member('cleo')];
    world.connect(bob, cleo);
    world.connect(ann, bob);
    expect(usersOf(ann)).toEqual(['bob', 'cleo']);
    world.mend();
    world.settle();
    expect(usersOf(ann).filter((user) => user === 'gone-0' || user === 'gone-1')).toEqual(['gone-1']);
  });
});

describe('a group', () => {
  it('is one ring again after one link by hand, also when those two devices leave', () => {
    const world = new World();
    const left = many(world, 6, 'left');
    loseServer(world);
    const right = many(world, 6, 'right');
    loseServer(world);
    const all = [...left, ...right].sort((a, b) => (a.machine.replica < b.machine.replica ? -1 : 1));
    expect(reached(all)).toBe(6);
    const [[one], [other]] = [left, right];
    if (one === undefined || other === undefined) throw new Error('both parts have members');
    world.connect(one, other);
    world.pass(1);
    const gaps = all.filter((member, i) => !usersOf(member).includes(all.at(i - 1)?.user));
    expect(gaps.map(({ user }) => user)).toEqual([]);
    for (const member of [one, other]) member.leavePeers();
    world.pass(1);
    expect(reached(all.filter((member) => member !== one && member !== other))).toBe(10);
  });

  it('keeps a third link ready, to a finger', () => {
    const world = new World();
    many(world, 8);
    const ring = (): readonly string[] => world.members.map(({ machine }) => machine.replica).sort();
    const stepsOf = ({ machine, peers }: Member): number[] => peers.list.map(({ replica }) =>
      (ring().indexOf(replica) - ring().indexOf(machine.replica) + ring().length) % ring().length);
    const steps = stepsOf(prepared(world, 'ann'));
    expect(steps).toEqual(expect.arrayContaining([1, 8]));
    expect(steps.filter((step) => step === 2 || step === 4)).not.toEqual([]);
  });
});

describe('a server that falls silent', () => {
  function served() {
    const world = new World();
    const [ann, bob] = [prepared(world, 'ann'), prepared(world, 'bob')];
    const silence = (seconds: number): void => {
      ann.isServerSilent = bob.isServerSilent = true;
      world.pass(seconds);
    };
    return { world, ann, bob, silence };
  }

  it.each([0, 1.5])('is replaced by peers within 5 s, which do not pause when its link ends (after %s s)', (seconds) => {
    const { world, ann, bob, silence } = served();
    world.pass(10 + seconds);
    silence(0);
    ann.add(1);
    silence(4.5);
    expect(bob.total()).toBe(1);
    const said = ann.framesOf('members');
    silence(40);
    expect([ann.machine.syncLinks.size, ann.framesOf('members')]).toEqual([0, said]);
  });

  it('is replaced by the office within 5 s, although no link was ready', () => {
    const world = new World();
    const [office, ann] = [prepared(world, 'office', 'at the office'), prepared(world, 'ann')];
    ann.peers.leave(world.server.now);
    world.pass(2);
    ann.isServerSilent = true;
    // Her call through the server gets no answer.
    ann.peers.prepare(world.server.now);
    ann.add(1);
    world.pass(4.5);
    expect(office.total()).toBe(1);
  });

  it('keeps its connection if it is only slow, and peers begin at most once', () => {
    const { world, ann, silence } = served();
    const [links, said] = [[...ann.machine.syncLinks.keys()], ann.framesOf('members')];
    for (let round = 0; round < 20; round++) {
      silence(7);
      for (const member of world.members) member.isServerSilent = false;
      world.settle();
    }
    expect([[...ann.machine.syncLinks.keys()], ann.framesOf('members') - said]).toEqual([links, 2]);
  });

  it('gets no more pings than usual from a replica without peers', () => {
    const world = new World();
    prepared(world, 'ann');
    world.pass(30);
    const pongs = [...world.server.frames.values()].flat().filter((frame) => frame.includes('"pong"'));
    expect(pongs.length).toBeLessThanOrEqual(3);
  });
});
