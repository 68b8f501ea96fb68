/** A cluster that had spaces before it was started with partitions, and the checks of its data. */
import { expect } from 'vitest';
import { spaceOf } from '../../../group/testing/test-server.js';
import { DividingCluster } from './dividing-cluster.js';
import { SteadyWriter } from './steady-writer.js';

/** Spaces that move into partitions. `rooms` stays in group 0. */
const HOMES = Array.from({ length: 12 }, (_, i) => `home/${i}`);
export const SPACES = [...HOMES, 'rooms'];
export const NODES = ['a', 'b', 'c'];
export const GROUPS = Array.from({ length: 8 }, (_, i) => i + 1);

/** A cluster that has spaces, and whose nodes were just started again with partitions. */
export function beginDivision(
  spaces: readonly string[] = SPACES, labels?: DividingCluster['labels'],
): { readonly cluster: DividingCluster; readonly writer: SteadyWriter } {
  const cluster = new DividingCluster();
  cluster.pass(3_000);
  const writer = new SteadyWriter(cluster, 'r1', spaces);
  writer.write(1_000);
  cluster.labels = labels;
  for (const name of NODES) {
    cluster.kill(name);
    cluster.start(name);
  }
  return { cluster, writer };
}

/** Waits for the end of the division. Then each update is in its space once, on all nodes. */
export function checkDivided(cluster: DividingCluster, writer: SteadyWriter): void {
  expect(writer.finish(30_000)).toEqual([]);
  const isDivided = (name: string): boolean =>
    cluster.statusOf(name)?.undivided === 0 && cluster.spacesIn(name, 0).length === 1;
  for (let i = 0; i < 60 && !NODES.every(isDivided); i++) cluster.pass(500);
  cluster.pass(3_000);
  for (const name of NODES) expect(cluster.spacesIn(name, 0), `group 0 on ${name}`).toEqual(['rooms']);
  for (const group of [0, ...GROUPS]) {
    const digests = NODES.map((name) => cluster.stateOf(name, group).records.sharedDigest());
    expect(new Set(digests).size, `states of group ${group}`).toBe(1);
  }
  for (const [space, made] of writer.made) {
    const found = [0, ...GROUPS].flatMap((group) => cluster.stateOf('b', group).read(spaceOf(space)) ?? []);
    expect(found.map(({ rows }) => rows.map(({ row }) => row['total'])), space).toEqual([[made]]);
  }
  expect(cluster.failures).toEqual([]);
}
