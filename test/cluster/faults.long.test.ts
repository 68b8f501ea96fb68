/**
 * Runs a cluster of three processes and clients with the real SDK while faults strike them. The
 * results are checked with the same code as in the simulation. This test finds errors that a
 * simulated disk, network or clock would hide.
 *
 * It runs each fault twice. `OXBOW_FAULT_ROUNDS=300 npx vitest run test/cluster` runs more, and
 * `OXBOW_FAULT_SEED` changes the random choices in the faults.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { bundledApp } from './bundled-app.js';
import { faults, networkFaults } from './faults.js';
import { Hosts, whyNoHosts } from './hosts.js';
import { Nodes } from './nodes.js';
import { holdsThrough } from './trial.js';

const ROUNDS = Number(process.env.OXBOW_FAULT_ROUNDS ?? 2 * faults.length);
const SEED = Number(process.env.OXBOW_FAULT_SEED ?? 1);
const HOSTS = 3;
const noHosts = whyNoHosts();

it('a cluster keeps every acknowledged append, once and in one order, through each kind of fault', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-faults-'));
  const nodes = await Nodes.start({ folder, app: await bundledApp(folder), isProxied: true });
  try {
    await holdsThrough({ nodes, faults, rounds: ROUNDS, seed: SEED });
  } finally {
    await nodes.stop();
    rmSync(folder, { recursive: true, force: true });
  }
}, ROUNDS * 30_000);

if (noHosts === undefined) {
  const rounds = Math.ceil(ROUNDS / 3);
  it('a cluster on separate hosts keeps every acknowledged append while their network fails in every way', async () => {
    const folder = mkdtempSync(join(tmpdir(), 'oxbow-hosts-'));
    const hosts = Hosts.start(HOSTS);
    let nodes;
    try {
      nodes = await Nodes.start({ folder, app: await bundledApp(folder), hosts });
      await holdsThrough({ nodes, faults: networkFaults(hosts), rounds, seed: SEED });
    } finally {
      await nodes?.stop();
      hosts.stop();
      rmSync(folder, { recursive: true, force: true });
    }
  }, rounds * 30_000);
} else {
  it(`network faults were not tested, as no hosts can be created here: ${noHosts}`, () => {
    expect(whyNoHosts()).toBeDefined();
  });
}
