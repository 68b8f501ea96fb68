import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import { MOVES_AT_ONCE } from './placer.js';
import { COPIES, LED_MAX } from './plan.js';
import { MovingGroups } from './testing/moving-groups.js';

const named = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`);
const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);
const sum = (counts: readonly number[]): number => counts.reduce((a, b) => a + b, 0);

describe('the placer', () => {
  it('gives a new node its share in one group, and sends nothing else', () => {
    const world = new MovingGroups(['a', 'b', 'c'], 256);
    world.settle();
    expect([world.sent, world.regrouped]).toEqual([0, 0]);
    world.join('d');
    world.settle();
    expect(world.led).toEqual([[64], [64], [64], [64]]);
    expect(world.loads).toEqual([192, 192, 192, 192]);
    expect([world.sent, world.regrouped, world.mostJoining]).toEqual([192, 64, 1]);
  });

  it('empties a drained node without a merge, and gives it a share again when that is undone', () => {
    const world = new MovingGroups(named(4), 256);
    world.drain('n1');
    world.settle();
    expect(world.groups.some(({ voters }) => voters.some((id) => id.startsWith('n1.')))).toBe(false);
    expect(world.led).toEqual([[22, 64], [64, 21], [64, 21]]);
    expect([world.sent, world.regrouped]).toEqual([192, 42]);
    world.drain('n1', false);
    world.settle();
    expect(world.led).toEqual([[64], [64], [64], [64]]);
    expect(world.loads).toEqual([192, 192, 192, 192]);
  });

  it('leaves the groups on drained nodes if all others are removed', () => {
    const world = new MovingGroups(['a', 'b', 'c'], 16);
    world.drain('a');
    world.drain('b');
    world.lose('c');
    world.settle();
    expect(world.groups.every(({ voters }) => voters.length === 2)).toBe(true);
  });

  it('changes nothing while the groups have no leaders', () => {
    const world = new MovingGroups(['a', 'b', 'c'], 16);
    world.join('d');
    expect(world.placer.next(world.placement)).toEqual([]);
    expect(world.placer.nextRegrouping(world.placement)).toBeUndefined();
  });

  it('gives the groups of a node that is down to others only when the node is removed', () => {
    const world = new MovingGroups(named(4), 64);
    world.down.add('n2');
    world.settle();
    expect([world.sent, world.regrouped]).toEqual([0, 0]);
    world.lose('n2');
    world.settle();
    expect(world.loads).toEqual([64, 64, 64]);
    expect(world.sent).toBe(48);
  });

  it('empties a drained node that is down, and splits its groups when they have left it', () => {
    const world = new MovingGroups(named(4), 64);
    world.down.add('n2');
    world.drain('n2');
    world.settle();
    expect(world.loads).toEqual([64, 64, 64]);
    expect(spread(world.led.map(sum))).toBe(1);
  });

  it('keeps one copy on a single machine, and more when other machines join', () => {
    const world = new MovingGroups(['a'], 16);
    for (const name of ['a', 'b', 'c']) world.join(name, { machine: 'm1' });
    world.settle();
    expect(world.groups.map(({ voters }) => voters.length)).toEqual([1, 1, 1]);
    world.join('d', { machine: 'm2' });
    world.join('e', { machine: 'm3' });
    world.settle();
    for (const { voters } of world.groups) {
      expect(voters).toHaveLength(3);
      expect(voters.filter((id) => /^[abc]/.test(id))).toHaveLength(1);
    }
  });

  it('moves groups of one slot, but does not merge them until it may', () => {
    const world = new MovingGroups(['a', 'b', 'c'], 256, { isOld: true });
    world.join('d');
    world.settle();
    expect(world.loads).toEqual([192, 192, 192, 192]);
    expect(world.led.map(({ length }) => length)).toEqual([64, 64, 64, 64]);
    expect([world.sent, world.mostJoining <= MOVES_AT_ONCE]).toEqual([192, true]);
    world.drain('b');
    world.settle();
    expect([world.sent, world.regrouped]).toEqual([2 * 192, 0]);
  });

  it.each([1, 3, 4, 7, 14])('merges 256 groups of one slot into one for each of %i nodes, and copies each slot once', (count) => {
    const world = new MovingGroups(named(count), 256, { isOld: true });
    world.mayRegroup = true;
    world.settle();
    expect(world.led.map(({ length }) => length)).toEqual(named(count).map(() => 1));
    expect(spread(world.led.map(sum))).toBeLessThanOrEqual(1);
    expect(spread(world.loads)).toBeLessThanOrEqual(1.25 * Math.ceil(256 / count));
    expect(world.regrouped).toBe(256);
    // The leaders keep their copies.
    expect(world.sent).toBeLessThanOrEqual(count <= COPIES ? 0 : 2 * 256);
  });

  it('gives 64 nodes equal shares when one joins, one is drained and one is lost', () => {
    const world = new MovingGroups(named(63), 256);
    world.join('new');
    world.settle();
    expect(world.led.map(sum)).toEqual(named(64).map(() => 4));
    world.drain('n7');
    world.lose('n8');
    world.settle();
    expect(spread(world.led.map(sum))).toBe(1);
    expect(world.sent).toBeLessThanOrEqual(3 * 2 * 12);
  });

  const event = fc.record({
    kind: fc.constantFrom('join', 'drain', 'undrain', 'lose', 'stop', 'start', 'regroup'),
    at: fc.nat(20),
    /** How far the moves have come when the next event happens. */
    steps: fc.nat(30),
  });

  it('ends with fair shares and all copies after any changes, and under any leaders of group 0', async () => {
    const seeds = fc.integer({ min: 1, max: 1e9 });
    await fc.assert(fc.property(fc.array(event, { maxLength: 12 }), seeds, fc.boolean(), (events, seed, isOld) => {
      const world = new MovingGroups(named(4), 32, { seed, isOld });
      let needed = 0;
      for (const [i, { kind, at, steps }] of events.entries()) {
        const names = [...world.nodes.keys()];
        const name = names[at % names.length] ?? '';
        if (kind === 'join') world.join(`x${i}`);
        if (kind === 'drain' && world.wanted === COPIES) world.drain(name);
        if (kind === 'undrain') world.drain(name, false);
        if (kind === 'lose' && names.length > 1 && world.canSpare(name)) world.lose(name);
        if (kind === 'stop') world.down.add(name);
        if (kind === 'start') world.down.delete(name);
        if (kind === 'regroup') world.mayRegroup = true;
        needed += world.planned;
        if (at % 3 === 0) world.changeLeader();
        for (let step = 0; step < steps; step++) world.step();
      }
      for (const name of world.nodes.keys()) world.down.delete(name);
      needed += world.planned;
      world.settle();
      const { groups, led, loads, wanted, mayRegroup } = world;
      expect(groups.every(({ voters, learners }) => voters.length === wanted && learners.length === 0)).toBe(true);
      expect(spread(led.map(sum))).toBeLessThanOrEqual(1);
      expect(spread(loads)).toBeLessThanOrEqual(mayRegroup ? 1.25 * Math.ceil(32 / led.length) : 2);
      if (mayRegroup) expect(Math.max(...led.map(({ length }) => length))).toBeLessThanOrEqual(LED_MAX);
      expect(world.planned).toBe(0);
      expect(world.sent).toBeLessThanOrEqual(2 * needed);
    }), { numRuns: runs(60) });
  });
});
