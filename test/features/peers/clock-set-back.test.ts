/** The server's clock is set back, so a new certificate has an earlier date than the one before. */
import { describe, expect, it } from 'vitest';
import type { Revocation } from '../../../packages/sdk/src/protocol/index.js';
import type { Claims } from '../../../packages/server/src/clients/outputs.js';
import { World, type Member } from './world.js';

function visit(world: World, member: Member, spaces: Claims['spaces']): void {
  world.server.tokens.set(member.user, { user: member.user, spaces });
  member.online();
  world.pass(20);
  member.offline();
  world.pass(3);
}

/** Bob knows Ann as a reader. Then the clock is set back, and Ann gets the right to write. */
function afterPromotion() {
  const revocations = { madeAt: 1, revoked: [] as Revocation[] };
  const world = new World({ revocations });
  world.pass(200);
  const ann = world.member('ann');
  const bob = world.member('bob');
  visit(world, ann, { '*': 'r' });
  world.connect(ann, bob);
  ann.leavePeers();
  world.part(() => true);
  world.server.jumpedMs = 200_000;
  visit(world, ann, { '*': 'rw' });
  return { world, revocations, ann, bob };
}

describe("a certificate from after the server's clock was set back", () => {
  it('replaces the former one on its device and on its peers', () => {
    const { world, ann, bob } = afterPromotion();
    ann.add(1);
    world.mend();
    world.connect(ann, bob);
    expect(bob.total()).toBe(1);
  });

  it('is revoked by its own date', () => {
    const { world, revocations, ann, bob } = afterPromotion();
    revocations.revoked.push({ user: 'ann', before: world.server.now - world.server.jumpedMs });
    revocations.madeAt = 2;
    visit(world, bob, { '*': 'rw' });
    bob.add(1);
    world.mend();
    world.connect(ann, bob);
    expect(ann.total()).toBe(0);
  });
});
