/** A real Prometheus on loopback, with the alert rules of deploy/monitoring. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { freeAddress } from '../../../packages/server/src/drivers/testing/free-address.js';
import {
  PrivateFolder, type Daemon,
} from '../../../packages/server/src/engine/postgres/testing/private-folder.js';

export const ALERTS_FILE = fileURLToPath(new URL('../../../deploy/monitoring/alerts.yaml', import.meta.url));
export const JOB = 'oxbow';

export type Labels = Readonly<Record<string, string>>;

export interface Rule {
  readonly name: string;
  readonly query: string;
  readonly health: string;
  readonly state: 'inactive' | 'pending' | 'firing';
}

export class Prometheus {
  readonly #folder = new PrivateFolder();
  readonly #address: string;
  readonly #daemon: Daemon;

  /** Scrapes these addresses twice a second. The first scrape comes after 5 s. */
  static async start(targets: readonly string[]): Promise<Prometheus> {
    const prometheus = new Prometheus(await freeAddress(), targets);
    await prometheus.#daemon.until(() => prometheus.rules());
    return prometheus;
  }

  private constructor(address: string, targets: readonly string[]) {
    const folder = this.#folder;
    // JSON is YAML.
    const config = folder.write('prometheus.yaml', JSON.stringify({
      global: { scrape_interval: '500ms', evaluation_interval: '500ms' },
      rule_files: [folder.write('alerts.yaml', readFileSync(ALERTS_FILE, 'utf8'))],
      scrape_configs: [{ job_name: JOB, static_configs: [{ targets }] }],
    }));
    this.#address = address;
    this.#daemon = folder.start('prometheus', [
      `--config.file=${config}`, `--web.listen-address=${address}`,
      `--storage.tsdb.path=${join(folder.path, 'data')}`,
    ], 'KILL');
  }

  /** Rejects if Prometheus cannot evaluate the expression. */
  async query(query: string): Promise<{ readonly labels: Labels; readonly value: number }[]> {
    const { result } = await this.#ask<{ result: { metric: Labels; value: [number, string] }[] }>(
      `query?${new URLSearchParams({ query }).toString()}`);
    return result.map(({ metric, value }) => ({ labels: metric, value: Number(value[1]) }));
  }

  async rules(): Promise<Rule[]> {
    const { groups } = await this.#ask<{ groups: { rules: Rule[] }[] }>('rules');
    return groups.flatMap(({ rules }) => rules);
  }

  async stop(): Promise<void> {
    await this.#daemon.end('SIGKILL');
    await this.#folder.remove();
  }

  async #ask<Data>(path: string): Promise<Data> {
    const response = await fetch(`http://${this.#address}/api/v1/${path}`);
    if (!response.ok) throw new Error(`${decodeURIComponent(path)}: ${await response.text()}`);
    // reason: the HTTP API of Prometheus documents these answers.
    return (await response.json() as { data: Data }).data;
  }
}
