/**
 * Deletes data of a single server while it is stopped, for the command line. For this, the server's
 * code runs for a moment without accepting connections. The deletion is written to the log like any
 * other change, so a crash leaves nothing half done.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { defineApp } from '@oxbow/sdk/model';
import { OxbowError } from '@oxbow/sdk/protocol';
import type { OrderResult, SpaceOrder } from '../cluster/outputs.js';
import { lockData } from '../drivers/disk/data-lock.js';
import { memberNotes } from '../drivers/disk/member-note.js';
import { silentLogger } from '../drivers/process/log.js';
import { createMetrics } from '../drivers/process/metrics.js';
import { RecentSamples } from '../drivers/process/recent-samples.js';
import { hasState } from '../store/lmdb/lmdb-environment.js';
import { nodeLimits } from '../clients/limits.js';
import { resolveCluster } from '../engine/embedded/cluster-options.js';
import { compose, type Composition } from '../engine/embedded/open.js';
import { EMPTY_GAUGES } from './group-host.js';
import { SERVER_VERSION } from './version.js';

const POLL_MS = 20;
const NO_GAUGES = { ...EMPTY_GAUGES, logBytesInFlight: 0, ready: false };
/**
 * Deletes a space or its history. Resolves when the deleted data is completely gone from the data
 * directory. Errors: `config-invalid` (the folder contains no data, or its server belongs to a
 * cluster with others), `data-in-use`, and those of `listen`.
 */
export async function eraseOffline(data: string, order: SpaceOrder): Promise<void> {
  if (!hasState(join(data, 'state'))) {
    throw new OxbowError('config-invalid', `There is no state in '${data}'.`);
  }
  const lock = await lockData(data);
  try {
    const run = new LoneRun();
    try {
      await run.start(data);
      await run.erase(order);
    } finally {
      await run.stop();
    }
  } finally {
    await lock.release();
  }
}

class LoneRun {
  #run: Composition | undefined;
  #failure: OxbowError | undefined;

  async start(data: string): Promise<void> {
    let isReady = false;
    this.#run = await compose({
      // The app is empty, because no space is opened here, and so no table or mutation is needed.
      app: defineApp({ name: 'offline', version: 1, tables: {}, mutations: {} }),
      data, dev: false, limits: nodeLimits, version: SERVER_VERSION,
      clientUrl: 'ws://localhost/sync',
      cluster: resolveCluster(undefined, memberNotes(data).read()),
      verifier: { warnings: [], verify: () => undefined },
      logger: silentLogger,
      metrics: createMetrics(() => NO_GAUGES, () => undefined),
      fsync: new RecentSamples(),
      events: {
        ready: () => (isReady = true),
        failed: (error) => (this.#failure = error),
      },
    });
    const { host, node } = this.#run;
    host.start();
    await this.#until(() => isReady && node.leadership.kind === 'leading');
  }

  async erase(order: SpaceOrder): Promise<void> {
    const node = this.#run?.node;
    if (node === undefined) return;
    const result = await new Promise<OrderResult>((done) => node.order(order, done));
    const { code, message, slot = 0 } = result;
    if (code !== 'done') throw new OxbowError(code, message);
    await this.#until(() => node.hasPurged(slot));
  }

  stop(): Promise<void> {
    const run = this.#run;
    return run === undefined ? Promise.resolve() : new Promise((done) => run.stop(done));
  }

  async #until(isSo: () => boolean): Promise<void> {
    while (!isSo()) {
      if (this.#failure !== undefined) throw this.#failure;
      await sleep(POLL_MS);
    }
  }
}
