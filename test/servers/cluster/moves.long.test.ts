/**
 * Runs a cluster with 256 partitions in real processes. While clients write, an operator adds a
 * node, empties one, and replaces one that is lost for good.
 */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import { afterEach, beforeEach, it } from 'vitest';
import { adminTokenOf } from '../../../packages/server/src/admin/admin-http.js';
import type { ClusterStatus } from '../../../packages/server/src/cluster/status/cluster-status.js';
import type { MovesStatus } from '../../../packages/server/src/cluster/placement/moves.js';
import { SEED } from '../../chance.js';
import { bundledApp } from './bundled-app.js';
import type { Fault } from './faults.js';
import { nameOf, Nodes } from './nodes.js';
import { holdsThrough } from './trial.js';

const SPACES = ['hall', 'quay', 'harbour', 'mill', 'school'];
const REST_MS = 300_000;

let folder = '';
beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'oxbow-moves-'))));
afterEach(() => rmSync(folder, { recursive: true, force: true }));

it('clients write while a node joins, another one is drained, and a lost one is replaced', async () => {
  const nodes = await Nodes.start({
    folder, app: await bundledApp(folder), flags: ['--partitions'], count: 5, founders: 3,
  });
  try {
    await holdsThrough({ nodes, faults: changes, rounds: changes.length, seed: SEED, spaces: SPACES });
  } finally {
    await nodes.stop();
  }
}, 4 * REST_MS);

const [A, B, C, D, E] = [0, 1, 2, 3, 4];

const changes: readonly Fault[] = [
  {
    name: 'a fourth node joins',
    async run(nodes) {
      nodes.spawn(D);
      await command(nodes, A, 'add', D);
      await rests(nodes, A, { a: 192, b: 192, c: 192, d: 192 });
    },
  },
  {
    name: 'a node is drained and removed, while another one is killed and comes back',
    async run(nodes) {
      await command(nodes, A, 'drain', B);
      await sleep(1_000);
      await nodes.signal(C, 'SIGKILL');
      await sleep(1_000);
      nodes.spawn(C);
      await rests(nodes, A, { a: 256, b: 0, c: 256, d: 256 });
      await command(nodes, A, 'remove', B);
      await nodes.signal(B, 'SIGKILL');
    },
  },
  {
    name: 'a node is lost for good, and another one takes its place',
    async run(nodes) {
      await nodes.signal(C, 'SIGKILL');
      nodes.spawn(E);
      await command(nodes, A, 'add', E);
      await command(nodes, A, 'remove', C);
      await rests(nodes, A, { a: 256, d: 256, e: 256 });
    },
  },
];

/** Gives a command as an operator does: again, if the cluster is not ready for it yet. */
async function command(nodes: Nodes, at: number, what: string, node: number): Promise<void> {
  let said = '';
  for (const deadline = Date.now() + 60_000; Date.now() < deadline; await sleep(500)) {
    const answer = await asked(nodes, at, `${what}?name=${nameOf(node)}`, 'POST').catch(String);
    if (typeof answer !== 'string' && answer.ok) return;
    said = typeof answer === 'string' ? answer : await answer.text();
  }
  throw new Error(`the command to ${what} ${nameOf(node)} was refused: ${said}`);
}

/** Waits until no partition has to move. `copies`: how many partitions each node must have then. */
async function rests(nodes: Nodes, at: number, copies: Record<string, number>): Promise<void> {
  let seen: MovesStatus | undefined;
  for (const deadline = Date.now() + REST_MS; Date.now() < deadline; await sleep(1_000)) {
    const answer = await asked(nodes, at, 'status').catch(() => undefined);
    seen = (await answer?.json() as ClusterStatus | undefined)?.partitions?.moves;
    const counts = Object.fromEntries(seen?.nodes.map((node) => [node.name, node.copies]) ?? []);
    if (seen?.isAtRest === true && isDeepStrictEqual(counts, copies)) return;
  }
  throw new Error(`the partitions do not come to rest: ${JSON.stringify(seen)}`);
}

function asked(nodes: Nodes, at: number, page: string, method = 'GET'): Promise<Response> {
  const token = adminTokenOf(readFileSync(nodes.secretFile, 'utf8').trim());
  return fetch(nodes.http(at, `/cluster/${page}`), { method, headers: { authorization: `Bearer ${token}` } });
}
