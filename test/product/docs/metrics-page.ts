/**
 * Returns the text of docs/reference/metrics.md, from the list that the server makes its metrics
 * of.
 */
import {
  METRIC_TOPICS, type Metric,
} from '../../../packages/server/src/drivers/process/metric-list.js';
import { tableOf } from './table.js';

export const metricsPage = (): string => `# Metrics

A server has these metrics at \`/metrics\`. Their names and meanings stay the same in later versions.
[Monitoring](../operate/monitoring.md) has a dashboard and alerts for them.

Each process counts for itself, over all its partitions. With \`--processes\`, each value also has the
label \`process\`. Besides these, there are the usual metrics of Node, such as
\`process_resident_memory_bytes\` and \`nodejs_eventloop_lag_p99_seconds\`. The delay of the event loop is
sampled ten times a second, so a pause of less than 100 ms may go unnoticed.

${Object.entries(METRIC_TOPICS).map(([title, metrics]) => section(title, metrics)).join('\n\n')}

<!-- Written by \`npm run docs\` from packages/server/src/drivers/process/metric-list.ts. -->
`;

function section(title: string, metrics: Readonly<Record<string, Metric>>): string {
  const rows = Object.entries(metrics).map(([name, { type, help, labels = [], engine = 'both' }]) => [
    `\`oxbow_${name}${labels.length === 0 ? '' : `{${labels.join(',')}}`}\``, type, engine, help,
  ]);
  return `## ${title}\n\n${tableOf(['name and labels', 'type', 'engine', 'meaning'], rows)}`;
}
