/**
 * Runs a cluster with 256 partitions, in real processes, and clients with the real SDK at all of
 * its nodes. Nodes are killed without warning while the clients write to several spaces. The
 * results are checked with the same code as in the simulation.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { SpaceId } from '@oxbow/sdk/internal';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { planTable } from '../../../packages/server/src/cluster/placement/plan.js';
import { partitionOf } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { SEED } from '../../chance.js';
import { bundledApp } from './bundled-app.js';
import { kills } from './faults.js';
import { Nodes } from './nodes.js';
import { holdsThrough } from './trial.js';

const ROUNDS = Number(process.env.OXBOW_FAULT_ROUNDS ?? 4);
/** `team-0` is in group 0. Each of the three other groups has some of the others. */
const SPACES = ['team-0', 'hall', 'quay', 'harbour', 'mill', 'school'];

let folder = '';
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'oxbow-partitions-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it('a cluster with partitions keeps every acknowledged append, once and in one order, while its nodes are killed', async () => {
  const table = planTable({ nodes: ['a', 'b', 'c'].map((name) => ({ name })), partitions: 256, copies: 3 });
  // reason: the name of a space is text, and these are valid.
  const leaders = SPACES.slice(1).map((space) => table[partitionOf(space as SpaceId, 256)]?.[0]);
  expect(new Set(leaders).size).toBe(3);
  const nodes = await Nodes.start({
    folder, app: await bundledApp(folder), flags: ['--partitions', '--together', 'team-*'],
  });
  try {
    await holdsThrough({ nodes, faults: kills, rounds: ROUNDS, seed: SEED, spaces: SPACES });
  } finally {
    await nodes.stop();
  }
}, ROUNDS * 30_000);
