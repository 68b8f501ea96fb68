/**
 * The trial of faults.long.test.ts, with each node on a simulated host whose network fails.
 * `OXBOW_FAULT_ROUNDS` and `SEED` work as they do there, but this test runs a third of
 * the rounds.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it, onTestFinished } from 'vitest';
import { SEED } from '../../chance.js';
import { bundledApp } from './bundled-app.js';
import { faults, networkFaults } from './faults.js';
import { Hosts } from './hosts.js';
import { Nodes } from './nodes.js';
import { holdsThrough } from './trial.js';

const ROUNDS = Math.ceil(Number(process.env.OXBOW_FAULT_ROUNDS ?? 2 * faults.length) / 3);

it('a cluster on separate hosts keeps every acknowledged append while their network fails in every way', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-hosts-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const hosts = Hosts.start(3);
  onTestFinished(() => hosts.stop());
  const nodes = await Nodes.start({ folder, app: await bundledApp(folder), hosts });
  onTestFinished(() => nodes.stop());
  await holdsThrough({ nodes, faults: networkFaults(hosts), rounds: ROUNDS, seed: SEED });
}, ROUNDS * 30_000);
