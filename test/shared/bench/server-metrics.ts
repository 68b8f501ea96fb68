/** Reads the metrics of servers. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Nodes } from '../../servers/cluster/nodes.js';

/** How long the nodes may need to spread the partitions among them. */
const SPREAD_MS = 120_000;

/** Waits until all nodes lead about equally many partitions. */
export async function spread(nodes: Nodes): Promise<void> {
  const deadline = Date.now() + SPREAD_MS;
  for (;;) {
    const led = await Promise.all(nodes.numbers.map((node) => gauge(nodes, node, 'oxbow_partitions_led')));
    if (Math.min(...led) > 0 && Math.max(...led) - Math.min(...led) <= 1) return;
    if (Date.now() > deadline) throw new Error(`the nodes lead ${led.join(', ')} partitions`);
    await sleep(200);
  }
}

const gauge = (nodes: Nodes, node: number, name: string): Promise<number> =>
  metricAt(nodes.http(node, '/metrics'), name);

/** Reads a metric from a server. */
export async function metricAt(url: string, name: string): Promise<number> {
  const text = await (await fetch(url)).text();
  const [, value] = new RegExp(`^${name}(?:\\{[^}]*\\})? (\\S+)`, 'm').exec(text) ?? [];
  if (value === undefined) throw new Error(`there is no metric ${name}`);
  return Number(value);
}
