import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { runs } from '../../../../../test/chance.js';
import {
  copiesOn, LED_MAX, movesBetween, planGroups, type PlacedNode, type PlannedGroup,
} from './plan.js';

const OPTIONS = { partitions: 256, copies: 3 };

const named = (count: number): PlacedNode[] => Array.from({ length: count }, (_, i) => ({ name: `n${i}` }));

const sizeOf = (groups: readonly PlannedGroup[]): number => groups.flatMap(({ slots }) => slots).length;
const ledBy = (groups: readonly PlannedGroup[], { name }: PlacedNode): readonly PlannedGroup[] =>
  groups.filter(({ wish }) => wish[0] === name);
const heldBy = (groups: readonly PlannedGroup[], { name }: PlacedNode): number =>
  sizeOf(groups.filter(({ wish }) => wish.includes(name)));
const spread = (counts: readonly number[]): number => Math.max(...counts) - Math.min(...counts);

/** The rules for every plan in which all groups may be split and merged. */
function expectSound(groups: readonly PlannedGroup[], nodes: readonly PlacedNode[]): void {
  expect(groups.flatMap(({ slots }) => slots).sort((a, b) => a - b).join())
    .toBe(Array.from({ length: 256 }, (_, slot) => slot).join());
  const led = nodes.map((node) => ledBy(groups, node));
  expect(spread(led.map(sizeOf))).toBeLessThanOrEqual(1);
  expect(Math.max(...led.map(({ length }) => length))).toBeLessThanOrEqual(LED_MAX);
  const machines = new Map(nodes.map(({ name, machine = name }) => [name, machine]));
  const copies = copiesOn(nodes, 3);
  expect(groups.filter(({ wish }) => wish.length !== copies ||
    new Set(wish.flatMap((name) => machines.get(name) ?? [])).size !== copies)).toEqual([]);
  expect(JSON.stringify(planGroups({ ...OPTIONS, nodes, last: groups }))).toBe(JSON.stringify(groups));
}

/** Without labels, the loads differ by little more than what one node leads. */
function expectEven(groups: readonly PlannedGroup[], nodes: readonly PlacedNode[]): void {
  expect(spread(nodes.map((node) => heldBy(groups, node))), `${nodes.length} nodes`)
    .toBeLessThanOrEqual(1.25 * Math.ceil(256 / nodes.length));
}

describe('a plan', () => {
  it('begins with one group for each of 1 to 64 nodes, which leads it', () => {
    for (let count = 1; count <= 64; count++) {
      const nodes = named(count);
      const groups = planGroups({ ...OPTIONS, nodes });
      expect(groups).toHaveLength(count);
      expectSound(groups, nodes);
      expectEven(groups, nodes);
    }
  });

  it('stays even and sends little while a cluster grows to 64 nodes and shrinks again', () => {
    let last = planGroups({ ...OPTIONS, nodes: named(3) });
    const counts = Array.from({ length: 61 }, (_, i) => i + 4);
    for (const count of [...counts, ...counts.toReversed().map((one) => one - 1)]) {
      const nodes = named(count);
      const groups = planGroups({ ...OPTIONS, nodes, last });
      expectSound(groups, nodes);
      expectEven(groups, nodes);
      const share = 3 * 256 / count;
      expect(movesBetween(last, groups).length, `${count} nodes`).toBeLessThanOrEqual(2.5 * share);
      last = groups;
    }
  });

  it('does not depend on the order of nodes and groups', () => {
    const last = planGroups({ ...OPTIONS, nodes: named(6) });
    expect(planGroups({ ...OPTIONS, nodes: named(7).toReversed(), last: last.toReversed() }))
      .toEqual(planGroups({ ...OPTIONS, nodes: named(7), last }));
  });

  it('has each group in three zones, and equal loads, if the zones are equal', () => {
    const nodes = [0, 1, 2].flatMap((zone) => [0, 1].flatMap((machine) => [0, 1, 2, 3].map((process) => (
      { name: `n${zone}${machine}${process}`, zone: `z${zone}`, machine: `m${zone}${machine}` }))));
    const groups = planGroups({ ...OPTIONS, nodes });
    for (const { wish } of groups) expect(new Set(wish.map((name) => name[1])).size).toBe(3);
    expectEven(groups, nodes);
  });

  it('gives each process of a single machine one group, whatever their number was', () => {
    let last = planGroups({ ...OPTIONS, nodes: named(1) });
    for (const count of [2, 3, 4, 8, 5, 1]) {
      const nodes = named(count).map((node) => ({ ...node, machine: 'm' }));
      last = planGroups({ ...OPTIONS, nodes, last });
      expect(last).toHaveLength(count);
      expectSound(last, nodes);
    }
  });

  it('lets only the nodes of the preferred zone lead, and all nodes when these have left', () => {
    const plain = named(6).map((node, i) => ({ ...node, zone: `z${i % 3}` }));
    const nodes = plain.map((node) => ({ ...node, isPreferred: node.zone === 'z1' }));
    const groups = planGroups({ ...OPTIONS, nodes, last: planGroups({ ...OPTIONS, nodes: plain }) });
    expect(nodes.map((node) => sizeOf(ledBy(groups, node)))).toEqual([0, 128, 0, 0, 128, 0]);
    for (const { wish } of groups) expect(new Set(wish.map((name) => Number(name[1]) % 3)).size).toBe(3);
    const down = nodes.map((node) => ({ ...node, isAway: node.isPreferred }));
    expect(planGroups({ ...OPTIONS, nodes: down, last: groups })).toEqual(groups);
    const others = nodes.filter(({ isPreferred }) => !isPreferred);
    expectSound(planGroups({ ...OPTIONS, nodes: others, last: groups }), others);
  });

  it('follows its rules through any series of changes of nodes with labels', async () => {
    const change = fc.record({
      joins: fc.boolean(), at: fc.nat(20), machine: fc.nat(5), zone: fc.option(fc.nat(2), { nil: undefined }),
    });
    await fc.assert(fc.property(fc.array(change, { minLength: 1, maxLength: 12 }), (changes) => {
      let nodes = named(3);
      let last = planGroups({ ...OPTIONS, nodes });
      for (const [i, { joins, at, machine, zone }] of changes.entries()) {
        const added = { name: `x${i}`, machine: `m${machine}`, ...(zone === undefined ? {} : { zone: `z${zone}` }) };
        nodes = !joins && nodes.length > 1 ? nodes.toSpliced(at % nodes.length, 1) : [...nodes, added];
        last = planGroups({ ...OPTIONS, nodes, last });
        expectSound(last, nodes);
      }
    }), { numRuns: runs(100) });
  });
});
