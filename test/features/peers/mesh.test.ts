/**
 * Many replicas write, meet and part at random, mostly without the server. At the end all of them
 * reach it. Then each update must be committed once, under its author, after everything that its
 * author had seen.
 */
import { describe, expect, it } from 'vitest';
import { byReplica } from '../../../packages/sdk/src/protocol/index.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { runs, seeds } from '../../chance.js';
import { World, type Member } from './world.js';

const SEEDS = runs(10);
const STEPS = 60;

/** Mulberry32: small, and the same on every machine. */
function randomOf(seed: number): (below: number) => number {
  let state = seed;
  return (below) => {
    state = (state + 0x6d2b79f5) | 0;
    let t = Math.imul(state ^ (state >>> 15), 1 | state);
    t = (t + Math.imul(t ^ (t >>> 7), 61 | t)) ^ t;
    return Math.floor((((t ^ (t >>> 14)) >>> 0) / 2 ** 32) * below);
  };
}

function mustBeOrdered(world: World): void {
  const { entries = [] } = world.server.store.stored(spaceOf('team')) ?? {};
  const reached = new Map<string, number>();
  for (const { id, body } of entries) {
    expect(id.seq, `the updates of ${id.replica} are committed in sequence, and once`)
      .toBe((reached.get(id.replica) ?? 0) + 1);
    for (const [replica, seq] of byReplica(body?.context.vector ?? {})) {
      expect(reached.get(replica) ?? 0, 'an update is committed after its context').toBeGreaterThanOrEqual(seq);
    }
    reached.set(id.replica, id.seq);
  }
}

describe('a mesh of replicas', () => {
  for (const seed of seeds(SEEDS)) {
    it(`commits each update once, under its author, and converges (seed ${seed})`, () => {
      const random = randomOf(seed);
      const world = new World();
      const members = Array.from({ length: 3 + random(4) }, (_, i) => world.member(`user-${i}`));
      const any = (): Member => members[random(members.length)] ?? members[0] ?? world.member('nobody');
      const written = new Map<string, number>();
      for (let step = 0; step < STEPS; step++) {
        const member = any();
        switch (random(8)) {
          case 0: world.connect(member, any()); break;
          case 1: member.leavePeers(); break;
          case 2: member.online(); break;
          case 3: member.offline(); break;
          case 4: world.pass(1 + random(4)); break;
          default:
            member.add(1);
            written.set(member.user, (written.get(member.user) ?? 0) + 1);
        }
        if (random(2) === 0) world.settle();
      }
      for (const member of members) member.online();
      world.pass(60);
      const total = [...written.values()].reduce((sum, count) => sum + count, 0);
      expect(members.map((member) => member.total('committed'))).toEqual(members.map(() => total));
      for (const [user, count] of written) {
        expect(world.commits.filter((author) => author === user)).toHaveLength(count);
      }
      // Some replicas were connected twice, and kept one of the two connections.
      const cuts = new Set(members.flatMap((member) => member.cuts));
      cuts.delete('there is another connection');
      expect([...cuts]).toEqual([]);
      mustBeOrdered(world);
    });
  }
});
