import { expect, test } from 'vitest';
import { silentLogger } from '../drivers/process/log.js';
import { spaceOf } from '../group/testing/test-server.js';
import { paxosLimits } from '../paxos/data/limits.js';
import { MAP_SPACE } from '../cluster/placement/map-space.js';
import { foundPartitions } from '../cluster/placement/partition-map.js';
import { entry } from '../space/testing/store-calls.js';
import { Division } from './division.js';
import { DividingCluster } from '../host/partitions/testing/dividing-cluster.js';
import { beginDivision, checkDivided, GROUPS, NODES, SPACES } from '../host/partitions/testing/division.js';
import { SteadyWriter } from '../host/partitions/testing/steady-writer.js';

test('a cluster that has spaces is divided into partitions while a client writes to all spaces', () => {
  const { cluster, writer } = beginDivision();
  writer.write(6_000);
  checkDivided(cluster, writer);
  expect(GROUPS.filter((group) => cluster.spacesIn('a', group).length > 0).length).toBeGreaterThan(4);
});

test('a node that is started with another --together after the division says that this has no effect', () => {
  const { cluster, writer } = beginDivision();
  checkDivided(cluster, writer);
  for (const [name, together] of [['a', ['rooms']], ['b', []], ['c', ['home/*']]] as const) {
    cluster.kill(name);
    cluster.together = together;
    cluster.start(name);
    cluster.pass(3_000);
  }
  expect(cluster.logged.filter((line) => line.includes('together'))).toEqual([expect.stringContaining(' c together-ignored')]);
  expect(NODES.map((name) => cluster.statusOf(name)?.togetherIgnored)).toEqual([
    undefined, undefined, expect.stringContaining("--together 'home/*' has no effect, because the partitions were made with --together 'rooms'"),
  ]);
});

test('a space that moves into its partition does not wait for an election timeout', () => {
  const { cluster, writer } = beginDivision(['home/1']);
  const status = (): ReturnType<typeof cluster.statusOf> => cluster.statusOf('a');
  for (let ms = 0; ms < 20_000 && status()?.count === 0; ms += 50) writer.write(50, 50);
  let [longestMs, sinceMs, { done }] = [0, cluster.now, writer];
  for (let ms = 0; ms < 20_000 && status()?.isDivided !== true; ms += 50) {
    writer.write(50, 50);
    if (writer.done > done) [sinceMs, done] = [cluster.now, writer.done];
    longestMs = Math.max(longestMs, cluster.now - sinceMs);
  }
  expect(status()?.isDivided).toBe(true);
  expect(longestMs).toBeLessThan(paxosLimits.electionCutMs);
});

test('clients are served while the nodes are started again with partitions, one after the other', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  for (const name of NODES) {
    cluster.kill(name);
    writer.write(1_500);
    cluster.start(name);
    writer.write(2_000);
    const before = writer.done;
    writer.write(1_000);
    expect(writer.done, `commits after ${name} was started`).toBeGreaterThan(before + SPACES.length);
  }
  writer.write(4_000);
  checkDivided(cluster, writer);
});

test('a cluster is divided without a node that was removed before', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  cluster.kill('c');
  cluster.pass(2_000);
  cluster.remove('c');
  for (const name of ['a', 'b']) {
    cluster.kill(name);
    cluster.start(name);
  }
  writer.write(10_000);
  expect(writer.finish(10_000)).toEqual([]);
  cluster.pass(5_000);
  for (const name of ['a', 'b']) {
    expect(cluster.statusOf(name), name).toMatchObject({ awaited: [], undivided: 0, here: GROUPS.length });
  }
  expect(cluster.failures).toEqual([]);
});

test('no partitions are made while a voter is down, also if it is not on the list', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  cluster.kill('c');
  for (const name of ['a', 'b']) {
    cluster.kill(name);
    cluster.start(name, true, ['a', 'b']);
  }
  writer.write(4_000);
  expect(cluster.statusOf('a')).toMatchObject({ awaited: ['c'], count: 0 });
  cluster.start('c');
  writer.write(4_000);
  checkDivided(cluster, writer);
});

test('nothing is divided while a node runs without partitions, also if the leader has them', () => {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', SPACES);
  writer.write(1_000);
  const [, , first = ''] = cluster.upNodes;
  cluster.kill(first);
  cluster.start(first);
  writer.write(2_000);
  expect(cluster.order({ kind: 'transfer', name: first })).toBe('done');
  writer.write(5_000);
  expect(cluster.upNodes[0]).toBe(first);
  const awaited = NODES.filter((name) => name !== first);
  expect(cluster.statusOf(first)).toMatchObject({ count: 0, awaited });
  expect(writer.finish(5_000)).toEqual([]);
});

test('a division waits for a lost node until it is removed, and then goes on, also if the clock was set back', () => {
  const { cluster } = beginDivision();
  const isBegun = (): boolean => (cluster.statusOf(cluster.upNodes[0] ?? '')?.count ?? 0) > 0;
  for (let ms = 0; ms < 20_000 && !isBegun(); ms += 5) cluster.pass(5);
  const [leader = '', , lost = ''] = cluster.upNodes;
  cluster.kill(lost);
  cluster.pass(3_000);
  expect(cluster.statusOf(leader)).toMatchObject({ undivided: GROUPS.length, awaited: [lost] });
  cluster.setBackMs = 3_600_000;
  cluster.pass(1_000);
  expect(cluster.order({ kind: 'remove', name: lost })).toBe('done');
  for (let ms = 0; ms < 20_000 && cluster.statusOf(leader)?.isDivided !== true; ms += 500) cluster.pass(500);
  expect(cluster.statusOf(leader)).toMatchObject({ undivided: 0, isDivided: true });
  expect(cluster.spacesIn(leader, 0)).toEqual(['rooms']);
});

test('a space is erased only when group 0 has no old copy of it, and the map of the partitions never', () => {
  const { cluster, writer } = beginDivision();
  const home = spaceOf('home/1');
  const isMoved = (): boolean =>
    GROUPS.some((group) => cluster.spacesIn(cluster.upNodes[0] ?? '', group).includes(home));
  for (let ms = 0; ms < 20_000 && !isMoved(); ms += 5) cluster.pass(5);
  expect(cluster.erase({ kind: 'delete-space', name: home })).toBe('change-under-way');
  checkDivided(cluster, writer);
  expect(cluster.erase({ kind: 'delete-space', name: home })).toBe('done');
  cluster.pass(1_000);
  const stored = GROUPS.flatMap((group) => cluster.stateOf('b', group).read(home) ?? []);
  expect(stored.map(({ rows }) => rows.filter(({ table }) => table === 'counter'))).toEqual([[]]);
  expect(cluster.erase({ kind: 'delete-space', name: MAP_SPACE })).toBe('space-unknown');
  expect(cluster.stateOf('b', 0).read(MAP_SPACE)?.deleted).toBeUndefined();
});

test.each([
  ['a node that was still copying its partitions when they moved away deletes the copies', false],
  ['so does a node that is killed as soon as the copies are complete', true],
])('%s', async (_, isKilled) => {
  const { cluster } = beginDivision(['home/1']);
  cluster.copyMs.set('c', 5_000);
  const until = (isReached: () => boolean): void => {
    for (let ms = 0; ms < 20_000 && !isReached(); ms += 5) cluster.pass(5);
    expect(isReached()).toBe(true);
  };
  until(() => cluster.statusOf('a')?.undivided === 0);
  until(() => cluster.drain('c') === 'done');
  until(() => cluster.wishes('a').every((wish) => !wish.includes('c')));
  until(() => ['a', 'b'].every((name) => cluster.statusOf(name)?.isDivided === true));
  expect(await cluster.erasedBy(1, 1)).toEqual(['a', 'b']);
  expect(cluster.statesOn('c')).toEqual([0]);
  until(() => cluster.statesOn('c').length > 1);
  if (isKilled) {
    cluster.kill('c');
    cluster.start('c');
  }
  until(() => cluster.statesOn('c').length === 1);
  // The question makes the node remove the rest of the copies from its files at once.
  await cluster.erasedBy(1, 1);
  cluster.pass(1_000);
  expect(await cluster.erasedBy(1, 1)).toEqual(['a', 'b', 'c']);
  expect(cluster.failures).toEqual([]);
});

test('a node can be replaced only if others have copies of its partitions', () => {
  const { cluster } = beginDivision(SPACES, { machine: 'm1' });
  const canBeReplaced = (): readonly unknown[] =>
    [false, true].map((isLogLost) => cluster.canBeReplaced('a', isLogLost));
  expect(canBeReplaced()).toEqual([true, true]);
  for (let ms = 0; ms < 20_000 && cluster.statusOf('a')?.isDivided !== true; ms += 500) cluster.pass(500);
  expect(cluster.statusOf('a')).toMatchObject({ undivided: 0, isDivided: true });
  expect(canBeReplaced()).toEqual([false, false]);
});

/** The division of a cluster whose map never gets a partition. This node leads group 0. */
class StuckDivision {
  isLeading = true;
  /** True if nodes are missing, so that no partition can be made. */
  isWaiting = false;
  /** True if the server can still drop a change of the map. */
  canTakeBack = false;
  /** The partitions whose spaces were copied early, for each time that the node did so. */
  readonly prepared: (readonly number[])[] = [];
  /** For each change of the map, whether the space was open then. */
  readonly seals: boolean[] = [];
  readonly #division: Division;
  #now = 0;
  #tasks: (() => void)[] = [];

  constructor() {
    this.#division = new Division({
      zero: {
        host: {
          writeMap: () => this.seals.push(this.has('home/1')),
          takeBackMap: (done) => {
            if (this.canTakeBack) done();
          },
        },
        isLeading: () => this.isLeading,
        propose: () => undefined,
        moving: {
          prepare: (partitions, done) => {
            this.prepared.push([...partitions]);
            this.#now += 10_000;
            done(true);
          },
          copy: (_, done) => done(), hasSpaces: (done) => done(true), findOld: (done) => done(),
          stored: (done) => done(),
          measure: (done) => done(new Map([[0, 1_000]])),
        },
      },
      clock: {
        after: (_, task) => {
          this.#tasks.push(task);
          return () => undefined;
        },
      },
      monotonicMs: () => this.#now,
      logger: silentLogger, reports: () => new Map(), copied: () => undefined, ended: () => undefined,
      discarded: () => this.prepared.push([-1]), isInUse: () => true,
      rowsOf: () => (this.isWaiting ? []
        : foundPartitions({ table: [[]], nodes: new Map(), firstGroup: 1, areInUse: true })),
    });
    this.#division.loaded(undefined);
    const effects = [{ table: 'setting', key: 'map', row: { id: 'map', partitions: 1, together: [] } }];
    this.#division.chosen([{ space: MAP_SPACE, entries: [entry(1, { effects })] }]);
    this.#division.start();
  }

  has(space: string): boolean {
    return this.#division.hasSpace(spaceOf(space));
  }

  get hasDeletedData(): boolean {
    return this.#division.hasDeletedData;
  }

  /** An operator deletes a space that is still in group 0. */
  delete(name: string): void {
    const space = spaceOf(name);
    this.#division.saved([{ space, entries: [], erasure: { space, what: 'space', at: 0 } }]);
  }

  tick(): void {
    this.#now += 2_000;
    for (const task of this.#tasks.splice(0)) task();
  }

  /** Lets time pass until the spaces are closed. */
  close(): void {
    // The node prepares the copies for 10 s, and waits as long for the others.
    for (let i = 0; i < 20 && this.seals.length === 0; i++) this.tick();
    expect(this.seals).toEqual([false]);
  }
}

test('the leader closes spaces before they move to another group, and opens them again if it stops leading', () => {
  const stuck = new StuckDivision();
  expect(stuck.has('home/1')).toBe(true);
  stuck.close();
  // The map does not change, so the node writes it again at the next tick.
  stuck.isWaiting = true;
  stuck.tick();
  expect(stuck.seals).toEqual([false, false]);
  stuck.isLeading = false;
  stuck.tick();
  expect(stuck.has('home/1')).toBe(true);
  expect(stuck.has(MAP_SPACE)).toBe(true);
});

test('the leader opens closed spaces again if they cannot move after some seconds, and tries again later', () => {
  const stuck = new StuckDivision();
  stuck.close();
  const found = [false];
  const watch = (): void => {
    for (let i = 0; i < 20 && found.length < 3; i++) {
      stuck.tick();
      const isOpen = stuck.has('home/1');
      if (isOpen !== found.at(-1)) found.push(isOpen);
    }
  };
  // The change may be in the log already, so the spaces stay closed.
  watch();
  expect(found).toEqual([false]);
  stuck.canTakeBack = true;
  watch();
  expect(found).toEqual([false, true, false]);
});

test('if a space is deleted while a node has early copies, the node discards them and makes new ones', () => {
  const stuck = new StuckDivision();
  stuck.delete('home/1');
  expect(stuck.hasDeletedData, 'without copies').toBe(false);
  const wait = (copies: number): void => {
    for (let i = 0; i < 20 && stuck.prepared.length < copies; i++) stuck.tick();
  };
  wait(1);
  stuck.delete('home/1');
  expect(stuck.hasDeletedData).toBe(true);
  stuck.tick();
  expect(stuck.hasDeletedData).toBe(false);
  wait(4);
  const DISCARDED = -1;
  expect(stuck.prepared).toEqual([[0], [], [DISCARDED], [0]]);
});
