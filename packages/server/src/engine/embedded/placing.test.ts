import { execute, Tables, type ReplicaId } from '@oxbow/sdk/internal';
import { beforeEach, describe, expect, test } from 'vitest';
import type { NodeLabels } from '../../cluster/node-labels.js';
import type { Command, CommandResult } from '../../cluster/outputs.js';
import { mapApp, MapRows } from '../../cluster/placement/map-app.js';
import { foundPartitions } from '../../cluster/placement/partition-map.js';
import { planTable } from '../../cluster/placement/plan.js';
import { Placing, type PlacingView } from './placing.js';

/** A cluster whose groups have one slot each, and are always as the map wishes. */
class World {
  readonly members = ['a', 'b', 'c'];
  readonly up = new Set<string>(this.members);
  readonly labels = new Map<string, NodeLabels>();
  isLeading = true;
  /** Groups that have no leader. */
  readonly leaderless = new Set<number>();
  /** The voters of groups that are not as the map wishes. */
  readonly voters = new Map<number, readonly string[]>();
  rows = new MapRows();
  csn = 0;
  now = 0;
  placing = this.#newPlacing();
  readonly #tables = new Tables(mapApp);
  #tasks: { readonly atMs: number; readonly task: () => void }[] = [];

  constructor() {
    const nodes = new Map(this.members.map((name) =>
      // reason: any text can be an id in a test.
      [name, { id: `${name}.12345678` as never, name, peerAddress: name, clientUrl: '' }]));
    const table = planTable({ nodes: [...nodes.values()], partitions: 16, copies: 3 });
    this.write('found', { partitions: 16, together: [], rows: foundPartitions({ table, nodes, firstGroup: 1 }) });
    this.placing.start();
    this.pass(2_000);
  }

  #newPlacing(): Placing {
    return new Placing({
      monotonicMs: () => this.now,
      clock: {
        now: () => this.now, soon: (task) => task(),
        after: (delayMs, task) => {
          const waiting = { atMs: this.now + delayMs, task };
          this.#tasks.push(waiting);
          return () => (this.#tasks = this.#tasks.filter((other) => other !== waiting));
        },
      },
      isLeading: () => this.isLeading,
      view: () => this.view,
      write: ({ name, args }) => this.write(name, args),
      regroup: () => expect.unreachable('the groups of this map keep their slots'),
      partitionBytes: () => 2 ** 20,
    });
  }

  /** The node has forgotten what the leaders of the groups have told. */
  restart(): void {
    this.placing.stop();
    this.placing = this.#newPlacing();
    this.placing.start();
  }

  get view(): PlacingView | undefined {
    const { map, nodes } = this.rows;
    if (map === undefined) return undefined;
    return {
      nodes, rows: map.rows, partitions: map.partitions, csn: this.csn,
      busy: new Set(), mayRegroup: false,
      members: this.members, ready: this.up, labelsOf: (name) => (this.up.has(name) ? this.labels.get(name) ?? {} : undefined),
      reports: new Map(map.rows.filter(({ group }) => !this.leaderless.has(group)).map(({ group, wish }) => {
        const voters = this.voters.get(group) ?? wish;
        const leader = voters.find((name) => this.up.has(name)) ?? '';
        return [group, { leader, voters, learners: [], isSettled: voters === wish }];
      })),
    };
  }

  write(name: string, args: unknown): void {
    this.csn += 1;
    // reason: any text can be an id in a test.
    const update = { id: { replica: 'r' as ReplicaId, seq: this.csn }, name, version: 1, args, at: 1 };
    const { outcome, effects } = execute(mapApp, this.#tables, { update, user: null, side: 'server', dev: true });
    expect(outcome).toEqual({ kind: 'applied' });
    this.#tables.apply(effects);
    this.rows.take(effects);
  }

  pass(ms: number): void {
    for (const end = this.now + ms; this.now < end; this.now += 100) {
      const due = this.#tasks.filter(({ atMs }) => atMs <= this.now);
      this.#tasks = this.#tasks.filter(({ atMs }) => atMs > this.now);
      for (const { task } of due) task();
    }
  }

  /** Undefined: the members of group 0 have to decide. */
  command(command: Command): CommandResult | undefined {
    let result: CommandResult | undefined;
    const isTaken = this.placing.command(command, (answer) => (result = answer));
    this.pass(1_000);
    expect(isTaken).toBe(result !== undefined);
    return result;
  }

  /** How many partitions each node should have. */
  get wished(): Record<string, number> {
    const all = this.rows.map?.rows.flatMap(({ wish }) => wish) ?? [];
    return Object.fromEntries([...new Set(all)].sort().map((name) => [name, all.filter((one) => one === name).length]));
  }

  add(name: string, labels: NodeLabels = {}): void {
    this.members.push(name);
    this.labels.set(name, labels);
    this.up.add(name);
    this.pass(20_000);
  }
}

let world: World;
beforeEach(() => (world = new World()));

test('a new member gets its share, but only while this node leads group 0', () => {
  world.isLeading = false;
  world.add('d');
  expect(world.wished).toEqual({ a: 16, b: 16, c: 16 });
  world.isLeading = true;
  world.pass(20_000);
  expect(world.wished).toEqual({ a: 12, b: 12, c: 12, d: 12 });
  expect(world.placing.status()).toMatchObject({ isAtRest: true, nodes: [{ name: 'a', copies: 12 }, {}, {}, { name: 'd', copies: 12 }] });
});

test('a drained node is emptied, can then be removed, and can get its share again before that', () => {
  world.add('d');
  expect(world.command({ kind: 'remove', name: 'b' })).toMatchObject({ code: 'node-not-empty' });
  expect(world.command({ kind: 'drain', name: 'b' })).toMatchObject({ code: 'done' });
  world.pass(20_000);
  expect(world.wished).toEqual({ a: 16, c: 16, d: 16 });
  expect(world.placing.status()?.nodes.find(({ name }) => name === 'b')).toMatchObject({ copies: 0, isDrained: true });
  expect(world.command({ kind: 'remove', name: 'b' })).toBeUndefined();
  expect(world.command({ kind: 'add', name: 'b' })).toMatchObject({ code: 'done' });
  world.pass(20_000);
  expect(world.wished).toEqual({ a: 12, b: 12, c: 12, d: 12 });
});

test('the partitions of a lost node go to others when it is removed, but not before', () => {
  world.add('d');
  world.up.delete('c');
  world.pass(100_000);
  expect(world.wished).toMatchObject({ c: 12 });
  expect(world.command({ kind: 'remove', name: 'c' })).toBeUndefined();
  world.members.splice(world.members.indexOf('c'), 1);
  world.pass(20_000);
  expect(world.wished).toEqual({ a: 16, b: 16, d: 16 });
});

test('a lost node is not removed if partitions would never have a majority again', () => {
  for (const name of ['b', 'c']) world.up.delete(name);
  expect(world.command({ kind: 'remove', name: 'c' })).toMatchObject({ code: 'quorum-at-risk' });
});

describe('while a drain shrinks the groups, a node that is down', () => {
  beforeEach(() => {
    for (const { group, wish } of world.rows.map?.rows ?? []) world.voters.set(group, [...wish]);
  });

  test.each([['planned', false], ['begun', true]])('is removed only by force once the moves are %s', (_, haveBegun) => {
    // Groups that are not settled get no new wish.
    if (haveBegun) world.voters.clear();
    world.command({ kind: 'drain', name: 'c' });
    for (const { group } of world.rows.map?.rows ?? []) world.voters.set(group, ['a', 'b', 'c']);
    expect(world.wished).toEqual(haveBegun ? { a: 16, b: 16 } : { a: 16, b: 16, c: 16 });
    world.up.delete('a');
    const refusal = { code: 'quorum-at-risk', message: expect.stringContaining('`oxbow cluster remove a --force`') as string };
    expect(world.command({ kind: 'remove', name: 'a' })).toEqual(refusal);
    expect(world.placing.preview({ kind: 'remove', name: 'a' })).toEqual(refusal);
    expect(world.placing.preview({ kind: 'remove', name: 'a', isForced: true })).toMatchObject({ code: 'done' });
    expect(world.command({ kind: 'remove', name: 'a', isForced: true })).toBeUndefined();
  });

  test('is not removed if it may be one of the last two voters', () => {
    for (const name of ['b', 'c']) world.command({ kind: 'drain', name });
    world.up.delete('b');
    expect(world.command({ kind: 'remove', name: 'b' })).toMatchObject({ code: 'quorum-at-risk' });
  });

  test('is removed if it is the drained one', () => {
    world.command({ kind: 'drain', name: 'c' });
    world.up.delete('c');
    expect(world.command({ kind: 'remove', name: 'c' })).toBeUndefined();
  });
});

test('force removes neither a node that runs nor one that the present voters need', () => {
  expect(world.command({ kind: 'remove', name: 'c', isForced: true })).toMatchObject({ code: 'node-not-empty' });
  for (const name of ['b', 'c']) world.up.delete(name);
  expect(world.command({ kind: 'remove', name: 'c', isForced: true })).toMatchObject({ code: 'quorum-at-risk' });
});

test('a node is not removed while a partition that may need it has no leader', () => {
  world.add('d');
  const last = world.rows.map?.rows.find(({ wish }) => wish.includes('b'));
  const { group = 0, wish = [] } = last ?? {};
  world.voters.set(group, wish);
  expect(world.command({ kind: 'drain', name: 'b' })).toMatchObject({ code: 'done' });
  world.pass(20_000);
  expect(world.wished).toEqual({ a: 16, c: 16, d: 16 });
  world.leaderless.add(group);
  world.pass(1_000);
  expect(world.command({ kind: 'remove', name: 'b' })).toMatchObject({ code: 'node-not-empty' });
  world.restart();
  expect(world.command({ kind: 'remove', name: 'b' })).toMatchObject({ code: 'no-leader' });
});

test('the map counts how often a node joins a group, also for a leader that plans with an old map', () => {
  const [row] = world.rows.map?.rows ?? [];
  const { number = 0, wish = [] } = row ?? {};
  const [first = '', second = '', third = ''] = wish;
  const change = (from: readonly string[], to: readonly string[]): void =>
    world.write('wish', { changes: [{ number, from, wish: to }] });
  change(wish, [first, second, 'd']);
  change([first, second, 'd'], wish);
  change(wish, [third, second, first]);
  expect(world.rows.map?.rows[0]).toMatchObject({ wish: [third, second, first], joins: { d: 1, [third]: 1 } });
});

test('the last node that can hold partitions is not drained', () => {
  for (const [name, copies] of [['a', 'two copies'], ['b', 'a single copy']] as const) {
    expect(world.command({ kind: 'drain', name }))
      .toMatchObject({ code: 'done', message: expect.stringContaining(`Each partition will have ${copies}`) as string });
  }
  expect(world.command({ kind: 'drain', name: 'c' })).toMatchObject({ code: 'quorum-at-risk' });
  expect(world.command({ kind: 'drain', name: 'x' })).toMatchObject({ code: 'node-unknown' });
});

test('a preview says what would move, and changes nothing', () => {
  world.add('d');
  const before = world.csn;
  expect(world.placing.preview({ kind: 'drain', name: 'd' }).message)
    .toBe("'d' has 12 partitions now. These copies would be sent: 4 to 'a', 4 to 'b', 4 to 'c', about 12 MiB in all. " +
      'In the end, each partition has 3 copies.');
  expect(world.placing.preview({ kind: 'remove', name: 'd' })).toMatchObject({ code: 'node-not-empty' });
  world.up.delete('d');
  expect(world.placing.preview({ kind: 'remove', name: 'd' }).message).toContain('Until then, 12 partitions would have 2 copies.');
  expect(world.placing.preview({ kind: 'add', name: 'e' })).toMatchObject({ code: 'node-unreachable' });
  world.up.add('e');
  expect(world.placing.preview({ kind: 'add', name: 'e' }).message).toContain("These copies would be sent: 9 to 'e'");
  expect(world.csn).toBe(before);
});

test('copies move to another machine when nodes say that they share one', () => {
  world.add('d');
  for (const name of ['a', 'b']) world.labels.set(name, { machine: 'm1' });
  world.pass(20_000);
  for (const { wish } of world.rows.map?.rows ?? []) {
    expect(wish).toHaveLength(3);
    expect(wish.filter((name) => name === 'a' || name === 'b')).toHaveLength(1);
  }
});
