/** A real Prometheus scrapes running servers, and evaluates the dashboard and the alert rules. */
import { spawnSync } from 'node:child_process';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { METRIC_TOPICS } from '../../packages/server/src/drivers/process/metric-list.js';
import { programPath } from '../../packages/server/src/engine/postgres/testing/private-folder.js';
import { Bank } from '../ways/bank.js';
import { PATIENT, Site } from '../ways/site.js';
import { ways } from '../ways/ways.js';
import { rows, variables } from './dashboard.js';
import { JOB, Prometheus } from './prometheus.js';

/** On a busy or full machine, these rightly begin to count towards their `for`. */
const ABOUT_THE_MACHINE = /Slow|Overloaded|Disk/;
const METRICS = Object.values(METRIC_TOPICS).flatMap((topic) => Object.entries(topic));

/** Does what Grafana does with its variables. */
const filledIn = (expr: string): string =>
  expr.replaceAll('$job', JOB).replaceAll('$instance', '.+').replaceAll('$__rate_interval', '1m');

// A cluster without partitions has the same metrics as one with them.
describe.each(ways.filter(({ name }) => name !== 'a cluster'))('on $name', (way) => {
  const site = new Site(way);
  const engine = 'embedded';
  let prometheus: Prometheus;
  /** The alerts that fire, or will when their `for` has passed. */
  const alerts = async (): Promise<string[]> => (await prometheus.rules())
    .filter(({ name, state }) => state !== 'inactive' && !ABOUT_THE_MACHINE.test(name)).map(({ name }) => name);

  beforeAll(async () => {
    await site.install();
    prometheus = await Prometheus.start(site.nodes.numbers.map((node) => new URL(site.nodes.http(node, '')).host));
    await site.beginTest();
    // A label exists only when something has happened.
    await new Bank(site).during(async () => {
      await expect.poll(() => prometheus.query('rate(oxbow_transactions_total[1m]) > 0'), PATIENT).not.toEqual([]);
    });
    await site.endTest();
  });
  afterAll(() => Promise.all([site.remove(), prometheus.stop()]));

  it('promtool finds no fault in the metrics of Oxbow', async () => {
    const input = await site.get('/metrics');
    const { status, stderr } = spawnSync(programPath('promtool'), ['check', 'metrics'], { input, encoding: 'utf8' });
    // The library gives three gauges of Node the ending of a counter. 3 means only such remarks.
    const remarks = stderr.split('\n').filter((line) => line !== '' && !/^nodejs_active_\w+_total /.test(line));
    expect({ status, remarks }).toEqual({ status: 3, remarks: [] });
  });

  it('each variable and each query of the dashboard has values, with the labels of its legend', async () => {
    const queries = [
      ...Object.entries(variables).map(([name, { series }]) => ({ expr: series, legend: `{{${name}}}` })),
      ...rows.filter((row) => (row.engine ?? engine) === engine)
        .flatMap(({ panels }) => panels).flatMap((panel) => panel.queries),
    ];
    await expect.poll(async () => {
      const empty: string[] = [];
      for (const { expr, legend } of queries) {
        const found = await prometheus.query(filledIn(expr));
        const labels = legend.match(/(?<=\{\{)\w+/g) ?? [];
        if (!found.some((series) => labels.every((label) => label in series.labels))) empty.push(expr);
      }
      return empty;
    }, PATIENT).toEqual([]);
  });

  it('each alert rule can be evaluated, names only metrics that exist, and is silent', async () => {
    const rules = await prometheus.rules();
    expect(rules.filter(({ health }) => health !== 'ok')).toEqual([]);
    const ofOtherEngine = METRICS.filter(([, metric]) => (metric.engine ?? engine) !== engine)
      .flatMap(([name]) => [`oxbow_${name}`, `oxbow_${name}_bucket`]);
    const present = (await prometheus.query(`{job="${JOB}"}`)).map(({ labels }) => labels['__name__']);
    const named = rules.flatMap(({ query }) => query.match(/\b(oxbow|process|nodejs)_\w+/g) ?? []);
    expect(named.length).toBeGreaterThan(rules.length);
    expect(named.filter((name) => !present.includes(name) && !ofOtherEngine.includes(name))).toEqual([]);
    await expect.poll(alerts, PATIENT).toEqual([]);
  });

  it('the alerts notice a node that is killed', async () => {
    await site.nodes.signal(0, 'SIGKILL');
    const more = way.copies > 1 ? ['OxbowVoterMissing', 'OxbowPartitionsFrail'] : [];
    await expect.poll(alerts, PATIENT).toEqual(['OxbowDown', ...more]);
  });
});
