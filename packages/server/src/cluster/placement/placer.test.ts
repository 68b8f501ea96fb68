import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { COPIES, MOVES_AT_ONCE, Placer } from './placer.js';
import { movesBetween } from './plan.js';
import { MovingGroups } from './testing/moving-groups.js';

const named = (count: number): string[] => Array.from({ length: count }, (_, i) => `n${i}`);
const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);

/** How many copies the present plan moves. */
const planned = (world: MovingGroups): number =>
  movesBetween(world.rows.map(({ wish }) => wish), new Placer().table(world.placement)).length;

describe('the placer', () => {
  it('gives a new node its share, and moves nothing else', () => {
    const world = new MovingGroups(['a', 'b', 'c'], 256);
    world.settle();
    expect(world.sent).toBe(0);
    world.join('d');
    world.settle();
    expect(world.loads).toEqual([192, 192, 192, 192]);
    expect(world.sent).toBe(192);
    expect(world.mostJoining).toBeLessThanOrEqual(MOVES_AT_ONCE);
    const leads = new Map<string | undefined, number>();
    for (const { wish: [first] } of world.rows) leads.set(first, (leads.get(first) ?? 0) + 1);
    expect([...leads.values()]).toEqual([64, 64, 64, 64]);
  });

  it('empties a drained node, and gives it a share again when that is undone', () => {
    const world = new MovingGroups(named(4), 64);
    world.drain('n1');
    world.settle();
    expect(world.groups.some(({ voters }) => voters.some((id) => id.startsWith('n1.')))).toBe(false);
    expect(world.loads).toEqual([64, 64, 64]);
    expect(world.sent).toBe(48);
    world.drain('n1', false);
    world.settle();
    expect(world.loads).toEqual([48, 48, 48, 48]);
  });

  it('leaves the partitions on drained nodes if all others are removed', () => {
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
  });

  it('gives the partitions of a node that is down to others only when the node is removed', () => {
    const world = new MovingGroups(named(4), 64);
    world.down.add('n2');
    world.settle();
    expect(world.sent).toBe(0);
    world.lose('n2');
    world.settle();
    expect(world.loads).toEqual([64, 64, 64]);
    expect(world.sent).toBe(48);
  });

  it('keeps one copy on a single machine, and more when other machines join', () => {
    const world = new MovingGroups(['a'], 16);
    for (const name of ['a', 'b', 'c']) world.join(name, 'm1');
    world.settle();
    expect(world.groups.every(({ voters }) => voters.length === 1)).toBe(true);
    expect(spread(world.loads)).toBeLessThanOrEqual(2);
    world.join('d', 'm2');
    world.join('e', 'm3');
    world.settle();
    for (const { voters } of world.groups) {
      expect(voters).toHaveLength(3);
      expect(voters.filter((id) => /^[abc]/.test(id))).toHaveLength(1);
    }
  });

  it('gives 100 nodes equal shares of 4,096 partitions when one joins, one is drained and one is lost', () => {
    const world = new MovingGroups(named(100), 4_096);
    world.join('new');
    world.settle();
    expect(world.sent).toBe(Math.floor(4_096 * 3 / 101));
    world.drain('n7');
    world.lose('n8');
    world.settle();
    expect(spread(world.loads)).toBeLessThanOrEqual(2);
    expect(world.sent).toBeLessThanOrEqual(4 * 122);
  });

  const event = fc.record({
    kind: fc.constantFrom('join', 'drain', 'undrain', 'lose', 'stop', 'start'),
    at: fc.nat(20),
    /** How far the moves have come when the next event happens. */
    steps: fc.nat(30),
  });

  it('ends with fair loads and all copies after any changes, and moves no copy without need', () => {
    fc.assert(fc.property(fc.array(event, { maxLength: 12 }), fc.integer({ min: 1, max: 1e9 }), (events, seed) => {
      const world = new MovingGroups(named(4), 32, seed);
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
        needed += planned(world);
        if (at % 3 === 0) world.changeLeader();
        for (let step = 0; step < steps; step++) world.step();
      }
      for (const name of world.nodes.keys()) world.down.delete(name);
      needed += planned(world);
      world.settle();
      expect(world.groups.every(({ voters, learners }) => voters.length === world.wanted && learners.length === 0)).toBe(true);
      expect(spread(world.loads)).toBeLessThanOrEqual(2);
      expect(planned(world)).toBe(0);
      expect(world.sent).toBeLessThanOrEqual(needed);
    }), { numRuns: 100 });
  });
});
