/** What peers do when the operator revokes a certificate or a key, or takes a right away. */
import { describe, expect, it } from 'vitest';
import type { Revocation } from '../../../packages/sdk/src/protocol/index.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';
import { keyNamed } from '../../../packages/server/src/group/testing/test-certifier.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { World, type Member } from './world.js';

/** The member reaches the server with these rights, and loses the server again. */
function visit(world: World, member: Member, spaces: Claims['spaces']): void {
  world.server.tokens.set(member.user, { user: member.user, spaces });
  member.online();
  world.pass(20);
  member.offline();
  world.pass(3);
}

describe('a device that stays connected to the server', () => {
  it('learns of a revocation, and sends the revoked user nothing more', () => {
    const revocations = { madeAt: 1, revoked: [] as Revocation[] };
    const world = new World({ revocations });
    const [ann, mallory] = [world.member('ann'), world.member('mallory')];
    ann.online();
    world.connect(ann, mallory);
    ann.add(1);
    world.pass(1);
    expect(mallory.total()).toBe(1);
    revocations.revoked.push({ user: 'mallory', before: world.server.now });
    revocations.madeAt = 2;
    world.pass(1);
    ann.add(10);
    world.pass(1);
    expect([ann.linkCount, mallory.total()]).toEqual([0, 1]);

    ann.offline();
    const again = world.restarted(ann);
    world.connect(again, mallory);
    expect(again.cuts).toEqual(['the certificate is revoked']);
  });

  it('learns that a stolen key was removed, and gets certificates by the new one', () => {
    let key = keyNamed('server');
    const publicKeys = [key.publicKey];
    const revocations = { madeAt: 1, revoked: [] };
    const world = new World({ publicKeys, revocations, sign: (text) => key.sign(text) });
    const [ann, bob, mallory] = [world.member('ann'), world.member('bob'), world.member('mallory')];
    for (const one of [ann, bob]) one.online();
    world.pass(20);
    key = keyNamed('next');
    publicKeys[0] = key.publicKey;
    revocations.madeAt = 2;
    world.pass(1);
    for (const one of [ann, bob]) one.offline();
    world.pass(3);
    for (const other of [bob, mallory]) world.connect(ann, other);
    ann.add(1);
    world.settle();
    expect([bob.total(), mallory.total()]).toEqual([1, 0]);
  });
});

describe('a device to which the server has refused a space', () => {
  it('exchanges only its other spaces with peers, until it has the right again', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    for (const one of [ann, bob]) {
      one.open('other');
      visit(world, one, { '*': 'rw' });
    }
    world.connect(ann, bob);
    visit(world, bob, { other: 'rw' });
    for (const space of ['team', 'other']) {
      ann.add(1, space);
      bob.add(10, space);
    }
    world.pass(1);
    expect([ann.total(), bob.total()]).toEqual([1, 10]);
    expect([ann, bob].map((one) => one.total('tentative', 'other'))).toEqual([11, 11]);
    expect([ann, bob].map(({ peers }) => peers.list[0]?.spaces)).toEqual([['other'], ['other']]);

    visit(world, bob, { '*': 'rw' });
    expect([ann.total(), bob.total()]).toEqual([11, 11]);
    expect([...ann.reports, ...ann.cuts, ...bob.cuts]).toEqual([]);
  });

  it('does not use the space among peers after a restart either', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    world.connect(ann, bob);
    visit(world, bob, { other: 'rw' });
    expect(bob.linkCount).toBe(0);
    const again = world.restarted(bob);
    expect(again.machine.replica).toBe(bob.machine.replica);
    again.peers.prepare(world.server.now);
    world.connect(ann, again);
    ann.add(1);
    world.pass(1);
    expect([again.total(), again.peers.isCertified, again.peers.whyAlone]).toEqual([0, false, 'revoked']);
  });

  it('still reads among peers if the server has only refused its updates', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    bob.add(10);
    visit(world, bob, { team: 'r' });
    world.connect(ann, bob);
    ann.add(1);
    world.settle();
    expect(bob.total() % 10).toBe(1);
  });
});

describe('a device whose right to read has ended', () => {
  it('keeps only its own updates, takes nothing from peers, and joins them again with the right', () => {
    const world = new World();
    const [ann, bob] = [world.member('ann'), world.member('bob')];
    ann.add(1);
    visit(world, ann, { '*': 'rw' });
    visit(world, bob, { '*': 'rw' });
    world.connect(ann, bob);
    ann.add(10);
    world.settle();
    bob.add(100);
    world.settle();
    const kinds = () => [...new Set([...bob.meta.keys()].flatMap((key) =>
      (key.startsWith('team') ? key.split('\u0000')[1] ?? [] : [])))].sort();
    const hasAnns = () => [...bob.meta.values()].some((text) => /by\\":10\b/.test(text));
    expect([bob.total(), hasAnns(), kinds()]).toEqual([111, true, expect.arrayContaining(['certificate'])]);

    world.server.tokens.set('bob', { user: 'bob', spaces: { other: 'rw' } });
    bob.online();
    world.settle();
    bob.hear({ kind: 'fail', space: spaceOf('team'), code: 'access-ended', message: 'No right.' });
    world.pass(1);
    bob.offline();
    world.connect(ann, bob);
    world.pass(5);
    expect([bob.total(), bob.total('committed'), kinds()])
      .toEqual([100, 0, ['forbidden', 'head', 'pages', 'signed']]);
    expect(hasAnns()).toBe(false);

    // Bob's update names Ann's as seen, and he can no longer bring that one. So his waits.
    bob.leavePeers();
    visit(world, bob, { '*': 'rw' });
    expect([bob.total(), bob.total('committed')]).toEqual([101, 1]);
    world.connect(ann, bob);
    world.pass(5);
    visit(world, ann, { '*': 'rw' });
    visit(world, bob, { '*': 'rw' });
    expect([ann.total('committed'), bob.total('committed')]).toEqual([111, 111]);
    expect([...ann.reports, ...bob.reports]).toEqual([]);
  });
});
