/** Turns what the PostgreSQL engine reports and knows into metrics. */
import type { CounterName, DatabaseGauges } from '../../drivers/process/metric-list.js';
import type { Metrics } from '../../drivers/process/metrics.js';
import type { EngineMeter, PostgresEngine } from './engine.js';
import { SILENT_MS } from './owners.js';

const COUNTERS: Readonly<Record<Parameters<EngineMeter['count']>[0], CounterName>> = {
  'term': 'database_terms_total',
  'take-over': 'database_takeovers_total',
  'new-history': 'database_new_histories_total',
  'loan-lost': 'loans_lost_total',
};

export const meterOf = (metrics: Pick<Metrics, 'add' | 'record'>): EngineMeter => ({
  written: (commits, durationMs, attempts) => {
    metrics.add('database_write_repeats_total', attempts - 1);
    if (commits === 0) return;
    metrics.record('database_write_seconds', durationMs / 1_000);
    metrics.record('database_write_commits', commits);
  },
  troubled: (code) => metrics.add('database_failures_total', 1, { code }),
  count: (event) => metrics.add(COUNTERS[event]),
});

export function gaugesOf(engine: PostgresEngine): DatabaseGauges {
  const owners = engine.term?.owners;
  const partitions = [...Array(owners?.partitions ?? 0).keys()];
  const living = engine.members.filter(({ silentMs }) => silentMs < SILENT_MS);
  const terms = new Set<string | undefined>(living.map(({ term }) => term));
  const links = engine.linkStates();
  return {
    isUp: engine.readiness().ready,
    nodes: new Set(living.map(({ node }) => node)).size,
    owned: partitions.filter((partition) => owners?.serves(partition) === true).length,
    unowned: partitions.filter((partition) => !terms.has(owners?.ownerOf(partition))).length,
    peersLinked: links.filter(({ channel, isUp }) => channel === 'control' && isUp).length,
    peersBufferedBytes: links.reduce((sum, { bufferedBytes }) => sum + bufferedBytes, 0),
  };
}
