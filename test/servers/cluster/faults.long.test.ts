/**
 * Runs a cluster of three processes and clients with the real SDK while faults strike them. The
 * results are checked with the same code as in the simulation. This test finds errors that a
 * simulated disk, network or clock would hide.
 *
 * It runs each fault twice. `OXBOW_FAULT_ROUNDS=300 npx vitest run test/servers/cluster` runs more,
 * and `SEED` changes the random choices in the faults.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { it } from 'vitest';
import { SEED } from '../../chance.js';
import { bundledApp } from './bundled-app.js';
import { faults } from './faults.js';
import { Nodes } from './nodes.js';
import { holdsThrough } from './trial.js';

const ROUNDS = Number(process.env.OXBOW_FAULT_ROUNDS ?? 2 * faults.length);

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
