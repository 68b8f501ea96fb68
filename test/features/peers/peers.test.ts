import { describe, expect, it, vi } from 'vitest';
import type { Revocation } from '../../../packages/sdk/src/protocol/index.js';
import { STEPS } from '../spaces/world.js';
import { World, type Member } from './world.js';

describe('replicas without a server', () => {
  it('show each other what they write', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    ann.add(1);
    bob.add(10);
    world.settle();
    expect([ann.total(), bob.total()]).toEqual([11, 11]);
    expect([ann.total('committed'), bob.total('committed')]).toEqual([0, 0]);
    expect(ann.peers.list).toEqual([{ replica: bob.machine.replica, user: 'bob', spaces: ['team'] }]);
    expect([...ann.reports, ...bob.reports]).toEqual([]);
  });

  it('keep a closed space until the server has the updates of others in it', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    ann.add(1);
    world.settle();
    bob.close('team');
    world.pass(3);
    expect(bob.machine.spaceIds).toEqual(['team']);
    bob.online();
    world.pass(5);
    expect([world.commits, bob.machine.spaceIds]).toEqual([['ann'], []]);
    expect(ann.peers.list).toMatchObject([{ spaces: [] }]);
    expect([...ann.reports, ...bob.reports]).toEqual([]);
  });

  it('exchange a space again at once after one of them has closed it and opened it again', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    world.settle();
    bob.close('team');
    world.pass(1);
    expect(bob.machine.spaceIds).toEqual([]);
    ann.add(1);
    bob.reopen('team');
    world.pass(1);
    bob.add(10);
    world.pass(1);
    expect([ann.total(), bob.total()]).toEqual([11, 11]);
    expect([...ann.reports, ...bob.reports, ...ann.cuts]).toEqual([]);
  });

  it('pass on what they got from others', () => {
    const world = new World();
    const [ann, bob, cleo] = [world.member('ann'), world.member('bob'), world.member('cleo')];
    ann.add(1);
    world.connect(ann, bob);
    world.connect(bob, cleo);
    cleo.add(100);
    world.settle();
    expect([ann.total(), bob.total(), cleo.total()]).toEqual([101, 101, 101]);
  });

  it('bring the updates of others to the server, and each commits once under its author', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    ann.add(1);
    world.settle();
    bob.add(10);
    bob.online();
    world.pass(5);
    expect(world.commits).toEqual(['ann', 'bob']);
    ann.online();
    world.pass(5);
    expect(world.commits).toEqual(['ann', 'bob']);
    expect([ann.total('committed'), bob.total('committed')]).toEqual([11, 11]);
    expect([...ann.reports, ...bob.reports]).toEqual([]);
  });

  it('take an id with a key, if they have one from before they used peers', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann', undefined, 1), world.member('bob')];
    expect(ann.machine.replica).not.toContain('old');
    world.connect(ann, bob);
    ann.add(1);
    world.settle();
    expect(bob.total()).toBe(1);
  });

  it('part with those whose certificates are revoked, and tell each other of it', () => {
    const revoked: Revocation[] = [];
    const revocations = { madeAt: 1, revoked };
    const world = new World({ revocations });
    const [ann, bob, mallory] = [world.member('ann'), world.member('bob'), world.member('mallory')];
    for (const [a, b] of [[ann, mallory], [bob, mallory], [ann, bob]] as const) world.connect(a, b);
    mallory.add(1);
    world.settle();
    revoked.push({ user: 'mallory', before: world.server.now });
    revocations.madeAt = 2;
    ann.online();
    world.settle();
    ann.offline();
    world.pass(3);
    expect([ann.linkCount, bob.linkCount, mallory.linkCount]).toEqual([1, 1, 0]);
    ann.add(10);
    world.settle();
    expect([bob.total(), mallory.total()]).toEqual([11, 1]);
    bob.online();
    world.pass(5);
    expect(bob.total('committed')).toBe(10);
    expect(world.commits).toContain('mallory');
  });

  it('take a new connection at once if the old one has died without a word', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    // Some of the new connections win the tie with the dead one, and some lose it.
    for (let round = 1; round <= 8; round++) {
      world.connect(ann, bob);
      ann.add(1);
      world.settle();
      expect(bob.total()).toBe(round);
      expect(ann.peers.list).toMatchObject([{ user: 'bob' }]);
      bob.vanish();
    }
    world.connect(ann, bob);
    world.pass(45);
    expect([ann.linkCount, bob.linkCount]).toEqual([1, 1]);
  });

  it('keep one of two living connections', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    for (let round = 1; round <= 8; round++) {
      world.connect(ann, bob);
      ann.add(1);
      world.settle();
      expect([ann.linkCount, bob.linkCount, bob.total()]).toEqual([1, 1, round]);
    }
  });

  it('keep a connection for each id if one of them has got a new id since they first met', () => {
    const world = new World();
    const ann = world.member('ann');
    const bob = world.member('bob');
    world.connect(ann, bob);
    const oldId = ann.machine.replica;
    ann.add(1, 'copied');
    ann.open('copied').insides.withhold();
    for (const member of [ann, bob]) member.online();
    world.pass(5);
    // The first connection knows Ann by her old id, for which this space has no certificate.
    for (const member of [ann, bob]) member.open('other');
    world.pass(5);
    for (const member of [ann, bob]) member.offline();
    world.pass(3);
    expect(ann.machine.replica).not.toBe(oldId);

    world.connect(ann, bob);
    for (const space of ['team', 'other']) {
      ann.add(10, space);
      bob.add(100, space);
    }
    world.settle();
    expect([ann.total(), bob.total()]).toEqual([110, 110]);
    expect([ann.total('tentative', 'other'), bob.total('tentative', 'other')]).toEqual([110, 110]);
    expect(ann.peers.list).toEqual([
      { replica: bob.machine.replica, user: 'bob', spaces: ['team', 'other'], whyBySpace: { copied: 'not-shared' } },
    ]);

    world.connect(ann, bob);
    expect([ann.linkCount, bob.linkCount]).toEqual([2, 2]);
  });

  it('are introduced again at once if one of them has lost its end of the connection', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    for (const one of [ann, bob]) {
      one.peers.prepare(world.server.now);
      one.online();
    }
    world.pass(20);
    bob.vanish();
    bob.peers.prepare(world.server.now);
    world.pass(2);
    expect(bob.peers.list).toMatchObject([{ user: 'ann' }]);
  });

  it('stay connected if one of them has no space open yet', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.newcomer('bob')];
    bob.machine.goOnline(world.server.now);
    world.connect(ann, bob);
    expect([ann.linkCount, ...ann.cuts, ...bob.cuts]).toEqual([1]);
  });

  it('keep what they write to themselves if their user may only read', () => {
    const world = new World();
    const [ann, eve] = [world.member('ann'), world.member('eve', { '*': 'r' })];
    world.connect(ann, eve);
    eve.add(10);
    ann.add(1);
    world.settle();
    expect([ann.total(), eve.total()]).toEqual([1, 11]);
    expect([ann.linkCount, ...ann.cuts, ...eve.cuts]).toEqual([1]);
  });

  it('accept what a user wrote before losing the right to write, and nothing later', () => {
    const world = new World();
    const [ann, bob, cleo] = [world.member('ann'), world.member('bob'), world.member('cleo')];
    ann.add(1);
    world.connect(ann, bob);
    ann.leavePeers();
    world.server.tokens.set('ann', { user: 'ann', spaces: { '*': 'r' } });
    ann.online();
    world.pass(1);
    ann.offline();
    world.pass(3);
    ann.add(10);
    for (const [a, b] of [[ann, cleo], [ann, bob], [bob, cleo]] as const) world.connect(a, b);
    expect([ann, bob, cleo].map((member) => member.total())).toEqual([11, 1, 1]);
    expect([ann, bob, cleo].map((member) => member.linkCount)).toEqual([2, 2, 2]);
  });

  it('go on when an author takes a new id, although they have built on updates under the old one', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    ann.add(1);
    world.settle();
    bob.add(10);
    world.settle();
    ann.add(100);
    world.settle();
    ann.leavePeers();
    // As if a copy of Ann's profile had been found.
    ann.open('team').insides.withhold();
    ann.online();
    world.pass(5);
    // Her second update waits for Bob's, which she had seen.
    expect(ann.total('committed')).toBe(1);
    ann.offline();
    world.pass(3);
    // Bob hears of it, and goes on writing.
    world.connect(ann, bob);
    bob.add(1_000);
    world.settle();
    for (const member of [bob, ann]) member.online();
    world.pass(10);
    expect([ann.total('committed'), bob.total('committed')]).toEqual([1_111, 1_111]);
    expect([ann, bob].map((member) => member.open('team').pending())).toEqual([[], []]);
  });

  it('run the updates of others under their authors, before any commit has named these', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    ann.add(1);
    world.connect(ann, bob);
    expect(bob.open('team').insides.state.layers.log.entries.map(({ user }) => user)).toEqual(['ann']);
  });

  it('send nothing to a replica whose certificate has ended, take its updates, and say why', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    bob.clockAheadMs = 30 * 86_400_000;
    ann.add(1);
    bob.add(10);
    world.connect(ann, bob);
    expect([ann.total(), bob.total()]).toEqual([1, 11]);
    expect([ann, bob].map(({ peers }) => peers.list[0]?.why)).toEqual(['certificate-ended', 'certificate-ended']);
  });

  it('take the updates of a replica that is too far behind, and say why it gets none', () => {
    const world = new World();
    const [ann, cleo] = [world.member('ann'), world.member('cleo')];
    ann.add(1);
    cleo.online();
    for (let i = 0; i < 2_100; i++) cleo.add(0);
    world.pass(5);
    // Bob gets all rows at once, so he has no commits to pass on.
    const bob = world.member('bob');
    world.connect(ann, bob);
    expect([ann.open('team').csn, bob.total()]).toEqual([0, 1]);
    expect([ann, bob].map(({ peers }) => peers.list[0]?.why)).toEqual(['too-far-behind', 'too-far-behind']);
  });

  it('pass on a commit that was the last thing to arrive from the server', () => {
    const world = new World();
    const ann = world.member('ann');
    const bob = world.member('bob');
    const cleo = world.member('cleo');
    cleo.add(1);
    cleo.online();
    world.pass(5);

    // Bob signs only when nothing else is left to do, and loses the server once he has the commit.
    bob.online();
    while (bob.open('team').csn === 0) {
      const hasMoved = STEPS.some((kind) => bob.step(kind)) || world.server.endTurn();
      world.server.settle();
      if (!hasMoved) expect(bob.stepPeers()).toBe(true);
    }
    bob.offline();
    world.pass(5);
    world.connect(ann, bob);
    expect(ann.total('committed')).toBe(1);
  });

  it('pass on a commit that came without a signature and waited for its part in another space', () => {
    const world = new World();
    const [ann, bob, cleo] = [world.member('ann'), world.member('bob'), world.member('cleo')];
    bob.open('other');
    bob.online();
    world.settle();
    bob.offline();
    cleo.open('other');
    cleo.open('team').mutate('setMoney', { other: 1 }, world.server.now);
    cleo.online();
    world.pass(5);

    // The server answers for 'team' before it has certified Bob, and for 'other' only afterwards.
    // A leader gets the frames in this order if another node forwards them.
    const { machine } = world.server;
    const take = machine.frame.bind(machine);
    let held: (() => void) | undefined;
    let certify: (() => void) | undefined;
    const frames = vi.spyOn(machine, 'frame').mockImplementation((...asked) => {
      if (asked[1].startsWith('{"kind":"open","space":"other"')) held = () => take(...asked);
      else if (asked[1].startsWith('{"kind":"certify"')) certify = () => take(...asked);
      else take(...asked);
    });
    bob.online();
    world.settle();
    certify?.();
    world.settle();
    expect(bob.open('team').csn).toBe(0);
    frames.mockRestore();
    held?.();
    world.settle();
    bob.offline();
    world.pass(5);
    world.connect(ann, bob);
    expect([bob.open('team').csn, ann.open('team').csn]).toEqual([1, 1]);
  });

  it('pass on commits to those who cannot reach the server', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    ann.add(1);
    bob.online();
    world.pass(5);
    expect(ann.total('committed')).toBe(1);
    expect(ann.open('team').pending()).toEqual([]);
  });
});

it('a replica that cannot sign still gets commits from the server', () => {
  const world = new World();
  const ann = world.member('ann');
  const bob = world.member('bob');
  ann.add(1);
  ann.online();
  world.pass(5);

  vi.spyOn(bob.peers, 'signed').mockImplementation((_token, _signatures, now) => bob.peers.signingFailed(now));
  bob.online();
  world.settle();
  expect(bob.total('committed')).toBe(1);
});

it('a replica that works offline on purpose exchanges nothing with others', () => {
  const world = new World();
  const [ann, bob] = [world.member('ann'), world.member('bob')];
  world.connect(ann, bob);
  ann.machine.goOffline();
  ann.add(1);
  world.pass(5);
  expect([ann.linkCount, bob.linkCount, bob.total()]).toEqual([0, 0, 0]);
});

describe('replicas that keep connections ready', () => {
  const prepared = (world: World, names: readonly string[]): Member[] => names.map((name) => {
    const member = world.member(name, undefined, 0, name === 'office' ? 'at the office' : undefined);
    member.online();
    member.peers.prepare(world.server.now);
    world.pass(2);
    return member;
  });

  it('go on together when the server is lost, and exchange nothing before', () => {
    const world = new World();
    const [ann, bob] = prepared(world, ['ann', 'bob']);
    if (ann === undefined || bob === undefined) throw new Error('two were made');
    expect([ann.linkCount, bob.linkCount]).toEqual([1, 1]);
    ann.add(1);
    world.settle();
    expect(ann.framesOf('signed-updates')).toBe(0);
    ann.offline();
    bob.offline();
    ann.add(10);
    world.pass(1);
    expect(bob.total()).toBe(1);
    world.pass(2);
    expect(bob.total()).toBe(11);
  });

  it('sync through another one that still has the server', () => {
    const world = new World();
    const [ann, bob] = prepared(world, ['ann', 'bob']);
    if (ann === undefined || bob === undefined) throw new Error('two were made');
    ann.offline();
    ann.add(1);
    bob.add(10);
    world.pass(10);
    expect([ann.total('committed'), bob.total('committed')]).toEqual([11, 11]);
    expect(world.commits).toEqual(['bob', 'ann']);
  });

  it('are introduced by others when no server is there', () => {
    const world = new World();
    const members = prepared(world, ['ann', 'bob', 'cleo', 'dan', 'eve']);
    for (const member of members) member.offline();
    world.pass(5);
    const [ann, bob] = members;
    const links = members.map(({ linkCount }) => linkCount);
    expect(Math.min(...links)).toBeGreaterThanOrEqual(4);
    bob?.leavePeers();
    ann?.add(1);
    world.pass(5);
    // Nobody is left who could introduce Bob again.
    expect(members.map((member) => member.total())).toEqual([1, 0, 1, 1, 1]);
    expect(bob?.peers.whyAlone).toBe('no-introducer');
  });

  it('find each other again through a replica at a fixed address', () => {
    const world = new World();
    const members = prepared(world, ['ann', 'bob', 'cleo', 'office']);
    for (const member of members) member.offline();
    for (const member of members) member.leavePeers();
    const [ann, , , office] = members;
    ann?.add(1);
    world.pass(20);
    expect(members.map((member) => member.total())).toEqual([1, 1, 1, 1]);
    expect(members.map(({ linkCount }) => linkCount)).toEqual([3, 3, 3, 3]);
    expect(office?.peers.whyAlone).toBeUndefined();
  });

  it('call a replica ever more rarely if it ends each connection', () => {
    const revoked: Revocation[] = [];
    const revocations = { madeAt: 1, revoked };
    const world = new World({ revocations });
    const [mallory, office] = prepared(world, ['mallory', 'office']);
    if (mallory === undefined || office === undefined) throw new Error('two were made');
    mallory.offline();
    revoked.push({ user: 'mallory', before: world.server.now });
    revocations.madeAt = 2;
    office.offline();
    office.online();
    world.pass(1);
    office.offline();
    const before = mallory.framesOf('hello');
    world.pass(60);
    expect(mallory.framesOf('hello') - before).toBeGreaterThan(1);
    expect(mallory.framesOf('hello') - before).toBeLessThan(6);
  });

  it('say that the replica at the fixed address does not answer, and go on calling it', () => {
    const world = new World();
    const [ann, office] = prepared(world, ['ann', 'office']);
    if (ann === undefined || office === undefined) throw new Error('two were made');
    world.members.pop();
    for (const member of [ann, office]) member.offline();
    office.leavePeers();
    world.pass(20);
    expect(ann.peers.whyAlone).toBe('no-answer');
    world.members.push(office);
    world.pass(60);
    expect([ann.linkCount, ann.peers.whyAlone]).toEqual([1, undefined]);
  });
});

describe('replicas whose server reaches no leader for one of their spaces', () => {
  function linked() {
    const world = new World();
    const members = [world.member('ann'), world.member('bob')] as const;
    for (const member of members) {
      member.open('hall');
      member.online();
    }
    world.pass(1);
    world.connect(...members);
    return { world, members };
  }

  it('exchange that space, and only that one, until it has a leader again', () => {
    const { world, members: [ann, bob] } = linked();
    ann.loseLeader('team', 5_000);
    bob.loseLeader('team', 5_000);
    ann.add(1);
    ann.add(7, 'hall');
    world.settle();
    expect([bob.total(), bob.total('committed'), bob.total('committed', 'hall')]).toEqual([1, 0, 7]);
    expect([ann.framesOf('open'), ann.framesOf('signed-updates')]).toEqual([1, 1]);
    world.pass(6);
    ann.add(10);
    world.settle();
    expect([bob.total('committed'), ann.framesOf('signed-updates')]).toEqual([11, 1]);
    expect([...ann.reports, ...bob.reports, ...ann.cuts]).toEqual([]);
  });

  it('get its commits from a replica that is still served', () => {
    const { world, members: [ann, bob] } = linked();
    bob.loseLeader('team', 5_000);
    world.settle();
    ann.add(1);
    world.settle();
    expect([bob.total('committed'), ann.framesOf('signed-commits')]).toEqual([1, 1]);
  });

  it('exchange nothing if the space only has a new leader', () => {
    const { world, members: [ann] } = linked();
    ann.loseLeader('team', 0);
    world.pass(3);
    expect(ann.framesOf('open')).toBe(0);
  });

  it('exchange it if neither says for which spaces it is alone', () => {
    const { world, members: [ann, bob] } = linked();
    for (const member of [ann, bob]) member.lie = (frame) => frame.replace(/,"alone":\[.*?\]/, '');
    for (let round = 1; round <= 2; round++) {
      ann.loseLeader('team', 40_000);
      ann.add(1);
      world.settle();
      expect(bob.total()).toBe(round);
      world.pass(45);
      expect(bob.total('committed')).toBe(round);
    }
    // Bob has asked for 'hall', too, and got no answer.
    expect(bob.framesOf('open')).toBeGreaterThan(ann.framesOf('open'));
    ann.offline();
    world.pass(3);
    ann.add(7, 'hall');
    world.settle();
    expect(bob.total('tentative', 'hall')).toBe(7);
    expect([...ann.reports, ...bob.reports, ...ann.cuts, ...bob.cuts]).toEqual([]);
  });
});
