/**
 * Runs Oxbow and the libraries that we compare it with (the "peers") in Chromium, several times.
 * Each measurement is made for all libraries in turn. So if other programs slow down the machine,
 * they slow down all libraries alike. The result is the median of all runs.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { cpus, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Bundles } from './bundles.js';
import { fetchedPeers } from './fetched-peers.js';
import { MachineLoad } from './machine-load.js';
import { absences, METRICS, PEERS, type MetricName, type PeerName } from './metrics.js';
import { scenarios, type Scenario } from './scenarios.js';
import { Sessions } from './sessions.js';

const scratch = fileURLToPath(new URL('../../../../.tmp/bench', import.meta.url));

export interface ClientOptions {
  readonly peers: readonly PeerName[];
  readonly metrics: readonly MetricName[];
  readonly runs: number;
  /** How many seconds to wait at most until other programs leave the machine alone. */
  readonly quietS: number;
}

export interface ClientRun {
  readonly options: ClientOptions;
  readonly date: string;
  readonly chromium: string;
  readonly machine: string;
  /** For each library and measurement, such as `oxbow.bulk_ms`, the values of all runs. */
  readonly samples: Readonly<Record<string, readonly number[]>>;
  /** The last error message of each measurement that has failed. */
  readonly failures: Readonly<Record<string, string>>;
  /** For each measurement, how many processor cores other programs have used on average. */
  readonly foreignCores: readonly number[];
}

export const everything = { peers: PEERS, metrics: METRICS };

export async function measureClientPeers(options: ClientOptions): Promise<ClientRun> {
  const bundles = new Bundles(fetchedPeers(scratch));
  const sessions = await Sessions.start(scratch);
  const load = new MachineLoad();
  const run = new Run(options, sessions, load);
  try {
    for (const peer of options.peers) {
      sessions.serve(peer, await bundles.script(peer));
      run.add(peer, await bundles.weights(peer));
      await run.seed(peer);
    }
    for (let round = 0; round < options.runs; round++) await run.round(round);
    return run.result();
  } finally {
    load.stop();
    await sessions.stop();
    run.save();
  }
}

class Run {
  readonly #options: ClientOptions;
  readonly #sessions: Sessions;
  readonly #load: MachineLoad;
  readonly #samples: Record<string, number[]> = {};
  readonly #failures: Record<string, string> = {};
  readonly #foreignCores: number[] = [];
  /** The measurements that are not repeated. */
  readonly #steady = new Set<string>();

  constructor(options: ClientOptions, sessions: Sessions, load: MachineLoad) {
    this.#options = options;
    this.#sessions = sessions;
    this.#load = load;
  }

  add(peer: PeerName, figures: Partial<Record<MetricName, number>>): void {
    for (const metric of METRICS) {
      const figure = figures[metric];
      if (figure === undefined || !this.#options.metrics.includes(metric)) continue;
      (this.#samples[`${peer}.${metric}`] ??= []).push(figure);
    }
  }

  /** Fills the seeds before the first round, so that no measurement comes right after that work. */
  async seed(peer: PeerName): Promise<void> {
    for (const scenario of scenarios) {
      if (scenario.seed === undefined || !this.#isNeeded(scenario, peer)) continue;
      await this.#sessions.seeded(peer, scenario.seed)
        .catch((error: unknown) => this.#fail(scenario, peer, error));
    }
  }

  async round(round: number): Promise<void> {
    const { peers, quietS } = this.#options;
    for (const scenario of scenarios) {
      // Each run starts with another library, so that no library always comes first after a pause.
      for (let i = 0; i < peers.length; i++) {
        const peer = peers[(i + round) % peers.length];
        if (peer === undefined || !this.#isNeeded(scenario, peer)) continue;
        const name = `${peer}.${scenario.metrics.join()}`;
        if (this.#steady.has(name)) continue;
        await this.#load.quiet(quietS * 1_000);
        const startedMs = Date.now();
        try {
          const figures = await this.#measure(scenario, peer);
          this.add(peer, figures);
          if (round === 0 && scenario.isSteady?.(figures) === true) this.#steady.add(name);
          this.#tell(round, peer, figures, startedMs);
        } catch (error) {
          this.#fail(scenario, peer, error);
        }
      }
    }
  }

  async #measure({ seed, run }: Scenario, peer: PeerName): ReturnType<Scenario['run']> {
    const sessions = this.#sessions;
    return sessions.inProfile((profile) => run({
      profile,
      inBrowser: (task) => sessions.inBrowser(profile, peer, task),
      isWanted: (metric) => this.#isWanted(metric, peer),
    }), seed && await sessions.seeded(peer, seed));
  }

  #isNeeded({ metrics }: Scenario, peer: PeerName): boolean {
    return metrics.some((metric) => this.#isWanted(metric, peer));
  }

  #isWanted(metric: MetricName, peer: PeerName): boolean {
    return this.#options.metrics.includes(metric) && absences[peer]?.[metric] === undefined;
  }

  #fail({ metrics }: Scenario, peer: PeerName, error: unknown): void {
    const text = error instanceof Error ? error.message.split('\n')[0] ?? '' : String(error);
    for (const metric of metrics) this.#failures[`${peer}.${metric}`] = text;
    console.error(`${peer} has failed in ${metrics.join(', ')}: ${text}`);
  }

  result(): ClientRun {
    const [cpu] = cpus();
    const gib = Math.round(totalmem() / 2 ** 30);
    return {
      options: this.#options,
      date: new Date().toISOString().slice(0, 10),
      chromium: this.#sessions.version,
      machine: `${cpus().length} cores (${cpu?.model.trim() ?? 'unknown'}), ${gib} GiB, ` +
        `${process.platform} ${release()}, Node ${process.version}`,
      samples: this.#samples, failures: this.#failures, foreignCores: this.#foreignCores,
    };
  }

  /** Writes all values to a file, for readers who want more than the medians. */
  save(): void {
    mkdirSync(scratch, { recursive: true });
    writeFileSync(join(scratch, 'client.json'), `${JSON.stringify(this.result(), null, 1)}\n`);
  }

  #tell(round: number, peer: PeerName, figures: object, startedMs: number): void {
    const foreign = this.#load.since(startedMs);
    if (foreign !== undefined) this.#foreignCores.push(foreign);
    const tookS = (Date.now() - startedMs) / 1_000;
    const shown = Object.entries(figures).map(([name, value]) => `${name} ${shortNumber(Number(value))}`);
    console.error(`round ${round + 1} ${peer}: ${shown.join(', ') || 'not possible'}` +
      ` (${tookS.toFixed(1)} s; others used ${foreign?.toFixed(2) ?? '?'} cores)`);
  }
}

const shortNumber = (value: number): string => String(Number(value.toPrecision(4)));
