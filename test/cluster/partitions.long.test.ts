/**
 * Runs a cluster with 256 partitions, in real processes, and clients with the real SDK at all of
 * its nodes. Nodes are killed without warning while the clients write to several spaces. The
 * results are checked with the same code as in the simulation.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { partitionOf } from '../../packages/server/src/cluster/placement/space-hash.js';
import { bundledApp } from './bundled-app.js';
import { kills } from './faults.js';
import { Nodes } from './nodes.js';
import { holdsThrough } from './trial.js';

const ROUNDS = Number(process.env.OXBOW_FAULT_ROUNDS ?? 4);
const SEED = Number(process.env.OXBOW_FAULT_SEED ?? 1);
/** `team-0` is in group 0. Each of the others is in a partition of its own. */
const SPACES = ['team-0', 'hall', 'quay', 'harbour', 'mill', 'school'];

let folder = '';
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'oxbow-partitions-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it('a cluster with partitions keeps every acknowledged append, once and in one order, while its nodes are killed', async () => {
  // reason: the name of a space is text, and these are valid.
  const partitions = SPACES.map((space) => partitionOf(space as Parameters<typeof partitionOf>[0], 256));
  expect(new Set(partitions).size).toBe(SPACES.length);
  const nodes = await Nodes.start({
    folder, app: await bundledApp(folder), flags: ['--partitions', '--together', 'team-*'],
  });
  try {
    await holdsThrough({ nodes, faults: kills, rounds: ROUNDS, seed: SEED, spaces: SPACES });
  } finally {
    await nodes.stop();
  }
}, ROUNDS * 30_000);
