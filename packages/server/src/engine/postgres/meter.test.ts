import { expect, it } from 'vitest';
import { gaugesOf, meterOf } from './meter.js';
import { DatabaseCluster } from './testing/database-cluster.js';
import { NO_FAULTS } from './testing/memory-database.js';

/** Starts the node `a`. `sums` adds up each of its counters and histograms. */
function watched() {
  const sums: Record<string, number> = {};
  const add = (name: string, by = 1, labels: Readonly<Record<string, string>> = {}): void => {
    const key = [name.replace('database_', ''), ...Object.values(labels)].join(' ');
    if (by > 0) sums[key] = (sums[key] ?? 0) + by;
  };
  const cluster = new DatabaseCluster().start('a', { meter: meterOf({ add, record: add }) });
  return { cluster, sums, gauges: () => gaugesOf(cluster.node('a').engine) };
}

it('the metrics show a killed node, its partitions without an owner, and the take-over', () => {
  const { cluster, sums, gauges } = watched();
  cluster.start('b').pass(2_000);
  expect(gauges()).toMatchObject({ isUp: true, nodes: 2, owned: 8, unowned: 0, peersLinked: 1 });
  cluster.kill('b');
  cluster.pass(4_000);
  expect(gauges()).toMatchObject({ nodes: 1, owned: 8, unowned: 8, peersLinked: 0 });
  cluster.pass(3_000);
  expect(gauges()).toMatchObject({ nodes: 1, owned: 16, unowned: 0 });
  expect(sums).toEqual({ terms_total: 1, takeovers_total: 1 });
});

it('the metrics show an outage of the database, and the batch that has waited for its end', () => {
  const { cluster, sums, gauges } = watched();
  const client = cluster.client('a', 'r1').open('home/x');
  cluster.database.faults = { ...NO_FAULTS, lostBefore: 1 };
  client.bring('home/x', client.update('add', { id: 'c', by: 1 }));
  cluster.pass(6_000);
  expect(gauges().isUp).toBe(false);
  cluster.database.faults = NO_FAULTS;
  cluster.pass(2_000);
  expect(gauges().isUp).toBe(true);
  expect(sums['write_commits']).toBe(1);
  expect(Math.round((sums['write_seconds'] ?? 0) / 7)).toBe(1);
  expect(sums['write_repeats_total']).toBeGreaterThan(0);
  expect(sums['failures_total engine-away']).toBeGreaterThan(5);
});

it('the metrics show the new term and the new history after a failover', () => {
  const { cluster, sums } = watched();
  cluster.pass(5_000);
  cluster.database.promote({ lagMs: 3_000, skewMs: 0, downMs: 0 });
  cluster.pass(15_000);
  expect(sums).toMatchObject({ terms_total: 2, new_histories_total: 1 });
});
