import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { copiesOn, movesBetween, planTable } from './plan.js';
import type { PlacedNode, Table } from './plan.js';

const named = (count: number): PlacedNode[] => Array.from({ length: count }, (_, i) => ({ name: `n${i}` }));

/** How many partitions each node holds, or leads. */
function loads(nodes: readonly PlacedNode[], table: Table, what: 'held' | 'led' = 'held'): number[] {
  const counts = new Map(nodes.map(({ name }) => [name, 0]));
  for (const set of table) {
    for (const name of what === 'held' ? set : set.slice(0, 1)) counts.set(name, (counts.get(name) ?? 0) + 1);
  }
  return [...counts.values()];
}

const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);

describe('a table of partitions', () => {
  it('gives each of 100 nodes its share of 4,096 partitions, and moves little when one joins or leaves', () => {
    const nodes = named(100);
    const options = { partitions: 4_096, copies: 3 };
    const first = planTable({ ...options, nodes });
    expect(spread(loads(nodes, first))).toBeLessThanOrEqual(2);
    expect(spread(loads(nodes, first, 'led'))).toBeLessThanOrEqual(1);

    const more = [...nodes, { name: 'new' }];
    const joined = planTable({ ...options, nodes: more, last: first });
    const gained = movesBetween(first, joined);
    expect(new Set(gained.map(({ to }) => to))).toEqual(new Set(['new']));
    expect(gained).toHaveLength(Math.floor(4_096 * 3 / 101));
    expect(spread(loads(more, joined))).toBeLessThanOrEqual(3);

    const fewer = nodes.slice(1);
    const left = planTable({ ...options, nodes: fewer, last: first });
    const lost = movesBetween(first, left);
    expect(new Set(lost.map(({ from }) => from))).toEqual(new Set(['n0']));
    expect(spread(loads(fewer, left))).toBeLessThanOrEqual(2);
  });

  it('does not change while the nodes stay the same, whatever their order', () => {
    const nodes = named(7);
    const table = planTable({ nodes, partitions: 256, copies: 3 });
    expect(planTable({ nodes, partitions: 256, copies: 3, last: table })).toEqual(table);
    expect(planTable({ nodes: nodes.toReversed(), partitions: 256, copies: 3 })).toEqual(table);
  });

  it('holds every partition on different machines and zones, as far as there are any', () => {
    const nodes = [0, 1, 2].flatMap((zone) => [0, 1].flatMap((machine) => [0, 1, 2, 3].map((process) => (
      { name: `n${zone}${machine}${process}`, zone: `z${zone}`, machine: `m${zone}${machine}` }))));
    const table = planTable({ nodes, partitions: 256, copies: 3 });
    const zoneOf = new Map(nodes.map(({ name, zone }) => [name, zone]));
    for (const set of table) expect(new Set(set.map((name) => zoneOf.get(name))).size).toBe(3);
    expect(spread(loads(nodes, table))).toBeLessThanOrEqual(2);
  });

  it('moves copies apart when a second machine joins', () => {
    const one = [{ name: 'a', machine: 'm1' }, { name: 'b', machine: 'm1' }];
    const together = planTable({ nodes: one, partitions: 16, copies: 2 });
    const nodes = [...one, { name: 'c', machine: 'm2' }];
    const apart = planTable({ nodes, partitions: 16, copies: 2, last: together });
    for (const set of apart) expect(set).toContain('c');
  });

  it('has as many copies as there are machines, each on another one, through any series of changes', () => {
    const change = fc.record({
      joins: fc.boolean(), at: fc.nat(20), machine: fc.nat(5), zone: fc.option(fc.nat(2), { nil: undefined }),
    });
    fc.assert(fc.property(fc.array(change, { minLength: 1, maxLength: 12 }), (changes) => {
      let nodes = named(3);
      let table = planTable({ nodes, partitions: 64, copies: 3 });
      let number = 0;
      for (const { joins, at, machine, zone } of changes) {
        const added = { name: `x${number++}`, machine: `m${machine}`, ...(zone === undefined ? {} : { zone: `z${zone}` }) };
        const isLeaving = !joins && nodes.length > 1;
        nodes = isLeaving ? nodes.toSpliced(at % nodes.length, 1) : [...nodes, added];
        const next = planTable({ nodes, partitions: 64, copies: 3, last: table });
        const names = new Set(nodes.map(({ name }) => name));
        for (const set of next) {
          expect(new Set(set).size).toBe(copiesOn(nodes, 3));
          expect(set.every((name) => names.has(name))).toBe(true);
          const machines = set.map((name) => nodes.find((node) => node.name === name)?.machine ?? name);
          expect(new Set(machines).size).toBe(set.length);
        }
        expect(planTable({ nodes, partitions: 64, copies: 3, last: next })).toEqual(next);
        table = next;
      }
    }), { numRuns: 200 });
  });
});
