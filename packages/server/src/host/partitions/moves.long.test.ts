import { test } from 'vitest';
import type { PartitionRow } from '../../cluster/placement/partition-map.js';
import { begin, check, replace, SPACES } from './testing/moving.js';
import { PartitionCluster } from './testing/partition-cluster.js';
import { SteadyWriter } from './testing/steady-writer.js';

test.each(['a', 'b', 'c', 'd'])('groups finish their move to other nodes if node %s is killed in the middle', (killed) => {
  for (const afterMs of [100, 400, 800, 1_300, 2_000]) {
    const { cluster, writer } = begin();
    cluster.wish(replace('b', 'd'));
    writer.write(afterMs);
    cluster.kill(killed);
    writer.write(2_000);
    cluster.start(killed);
    writer.write(2_000);
    check(cluster, writer);
  }
});

/** Five nodes. At random moments, nodes are stopped, killed or started, and groups move. */
test.each([1, 2, 3, 4])('groups move while nodes come and go at random (seed %i)', (seed) => {
  let dice = seed * 7_919;
  const pick = <T>(first: T, ...others: readonly T[]): T => {
    dice = dice * 48_271 % 0x7fff_ffff;
    return [first, ...others][dice % (others.length + 1)] ?? first;
  };
  const names = ['a', 'b', 'c', 'd', 'e'] as const;
  const paxos = pick({}, { keptSlotsMax: 16, keptBytesMax: 2_000 });
  const cluster = new PartitionCluster(4, paxos);
  cluster.add('d');
  cluster.add('e');
  const writer = new SteadyWriter(cluster, 'r1', SPACES.slice(0, 4), pick(...names));
  /** The map changes only when the last moves are done. */
  const maybeMove = (): void => {
    const reports = cluster.reports(cluster.upNodes[0] ?? '');
    const isSettled = ({ group }: PartitionRow): boolean => reports.get(group)?.isSettled === true;
    if (![...cluster.map.rows].every(isSettled)) return;
    const moved = [pick(0, 1, 2, 3), pick(0, 1, 2, 3)];
    const change = replace(pick(...names), pick(...names));
    cluster.wish((row) => (moved.includes(row.number) ? change(row) : row.wish),
      () => pick(0, 0, 300, 2_500));
  };
  for (let step = 0; step < 12; step++) {
    const name = pick(...names);
    const isUp = cluster.upNodes.includes(name);
    const what = pick('end', 'end', 'move', 'move', 'move');
    if (what === 'move') maybeMove();
    else if (!isUp) cluster.start(name);
    else if (cluster.upNodes.length > 3) pick(() => cluster.kill(name), () => cluster.stop(name))();
    writer.write(pick(300, 900, 2_000, 4_000));
  }
  for (const name of names) if (!cluster.upNodes.includes(name)) cluster.start(name);
  writer.write(3_000);
  check(cluster, writer);
});
