/** A real Prometheus scrapes running servers, and evaluates the dashboard and the alert rules. */
import { spawnSync } from 'node:child_process';
import { expect, onTestFinished, test } from 'vitest';
import {
  METRIC_TOPICS, type EngineName,
} from '../../../packages/server/src/drivers/process/metric-list.js';
import { query } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { programPath } from '../../../packages/server/src/engine/postgres/testing/private-folder.js';
import { Bank } from '../ways/bank.js';
import { PATIENT, Site } from '../ways/site.js';
import { ways, type Way } from '../ways/ways.js';
import { rows, variables } from './dashboard.js';
import { JOB, Prometheus } from './prometheus.js';

/** On a busy or full machine, these rightly begin to count towards their `for`. */
const ABOUT_THE_MACHINE = /Slow|Overloaded|Disk/;

const WATCHED: readonly Way[] = [
  // A cluster without partitions has the same metrics as one with them.
  ...ways.filter(({ name, database }) => name !== 'a cluster' && database === undefined),
  { name: 'PostgreSQL', nodes: 2, flags: [], copies: 1, database: 'directly' },
];

test.each(WATCHED)('on $name, the dashboard has values, and the alerts are silent until something fails', async (way) => {
  const engine = way.database === undefined ? 'embedded' : 'postgres';
  const site = new Site(way);
  onTestFinished(() => site.remove());
  await site.install();
  const prometheus = await Prometheus.start(site.nodes.numbers.map((node) => new URL(site.nodes.http(node, '')).host));
  onTestFinished(() => prometheus.stop());
  /** The alerts that fire, or will when their `for` has passed. */
  const alerts = async (): Promise<string[]> => (await prometheus.rules())
    .filter(({ name, state }) => state !== 'inactive' && !ABOUT_THE_MACHINE.test(name)).map(({ name }) => name);

  await site.beginTest();
  await new Bank(site).during(async () => {
    await expect.poll(() => prometheus.query('rate(oxbow_transactions_total[1m]) > 0'), PATIENT).not.toEqual([]);
    await expect.poll(alerts, PATIENT).toEqual([]);
    const url = site.engine;
    if (url === undefined) return;
    // The metric of failures has no values before the first one.
    await expect.poll(async () => {
      await query(url, 'select pg_terminate_backend(pid) from pg_stat_activity where usename = user and pid <> pg_backend_pid()');
      return alerts();
    }, PATIENT).toContain('OxbowDatabaseFailures');
  }).finally(() => site.endTest());

  await expect.poll(() => emptyQueries(prometheus, engine), PATIENT).toEqual([]);
  expect((await prometheus.rules()).filter(({ health }) => health !== 'ok')).toEqual([]);
  expect(await missingInRules(prometheus, engine)).toEqual([]);
  expect(remarksOn(await site.get('/metrics'))).toEqual([]);

  await site.nodes.signal(0, 'SIGKILL');
  const more = way.copies > 1 ? ['OxbowVoterMissing', 'OxbowPartitionsFrail'] : [];
  await expect.poll(alerts, PATIENT).toEqual(expect.arrayContaining(['OxbowDown', ...more]));
});

/** The queries of the dashboard that find nothing, or nothing with the labels of their legend. */
async function emptyQueries(prometheus: Prometheus, engine: EngineName): Promise<string[]> {
  const queries = [
    ...Object.entries(variables).map(([name, { series }]) => ({ expr: series, legend: `{{${name}}}` })),
    ...rows.filter((row) => (row.engine ?? engine) === engine)
      .flatMap(({ panels }) => panels).flatMap((panel) => panel.queries),
  ];
  const empty: string[] = [];
  for (const { expr, legend } of queries) {
    const found = await prometheus.query(
      expr.replaceAll('$job', JOB).replaceAll('$instance', '.+').replaceAll('$__rate_interval', '1m'));
    const labels = legend.match(/(?<=\{\{)\w+/g) ?? [];
    if (!found.some((series) => labels.every((label) => label in series.labels))) empty.push(expr);
  }
  return empty;
}

/** The metrics that the rules name, and that neither these servers nor the other engine have. */
async function missingInRules(prometheus: Prometheus, engine: EngineName): Promise<string[]> {
  const ofOtherEngine = Object.values(METRIC_TOPICS).flatMap((topic) => Object.entries(topic))
    .filter(([, metric]) => (metric.engine ?? engine) !== engine)
    .flatMap(([name]) => [`oxbow_${name}`, `oxbow_${name}_bucket`]);
  // After a scrape that has timed out, a node has no present values.
  const present = (await prometheus.query(`last_over_time({job="${JOB}"}[1m])`)).map(({ labels }) => labels['__name__']);
  const named = (await prometheus.rules()).flatMap((rule) => rule.query.match(/\b(oxbow|process|nodejs)_\w+/g) ?? []);
  expect(named).toContain('oxbow_ready');
  return named.filter((name) => !present.includes(name) && !ofOtherEngine.includes(name));
}

/** What `promtool` dislikes. prom-client gives three gauges of Node the ending of a counter. */
function remarksOn(input: string): string[] {
  const { stderr } = spawnSync(programPath('promtool'), ['check', 'metrics'], { input, encoding: 'utf8' });
  return stderr.split('\n').filter((line) => line !== '' && !/^nodejs_active_\w+_total /.test(line));
}
