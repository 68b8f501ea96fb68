/**
 * Regroups clusters of real processes while clients pay from account to account. At each step of
 * the regrouping, the first node that gets there is killed (cluster/self-kill.ts).
 */
import { execFile } from 'node:child_process';
import { mkdirSync, readdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import type { PartitionsStatus } from '../../../packages/server/src/cluster/status/partitions-status.js';
import { bundledApp } from '../../servers/cluster/bundled-app.js';
import { Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { STEPS, type Step } from '../../shared/sim/regrouping.js';
import { Scene, settled, WAIT } from './accounts-scene.js';
import { bundledAccounts, HISTORY_DAYS } from './accounts-servers.js';
import { paysThrough, type Past } from './payers.js';
import { COMMITTED, DECIDED, fill, UNDECIDED } from './payments.js';
import { CLUSTER_SECRET } from './servers.js';

const BUILD = '4166b556';
const REST_MS = 240_000;

test(`the stored 256 groups of build ${BUILD} are merged, and a node is killed at each step`, async () => {
  const scene = new Scene(BUILD);
  const folder = scene.unpack('partitions.gz');
  const nodes = await start(scene, { folder, secret: CLUSTER_SECRET });
  await expect.poll(() => statusOf(nodes), { timeout: REST_MS, interval: 500 })
    .toMatchObject({ groups: 256, here: 256, leaderless: 0 });
  await settled(await scene.client(nodes.urls, { store: join(folder, 'replica') }));

  await holdsThroughKills(scene, nodes, {
    // The sources of a merge end, so they have no old copies to delete.
    steps: STEPS.filter((step) => step !== 'old-copies-deleted'),
    order: () => oxbow(nodes, 'regroup'),
    isDone: ({ groups }) => groups === 3,
    before: [...COMMITTED, DECIDED, UNDECIDED],
    earnedAt: scene.times.earnedAt.partitions,
  });
}, 2 * REST_MS);

test('a node joins a new cluster and gets its share, and a node is killed at each step', async () => {
  const scene = new Scene(BUILD);
  const nodes = await start(scene, { folder: scene.folder, count: 4, founders: 3 });
  nodes.spawn(3);
  const earnedAt = await fill(await scene.client(nodes.urls.slice(0, 3)));

  await holdsThroughKills(scene, nodes, {
    steps: STEPS,
    order: () => oxbow(nodes, 'add', 'd'),
    isDone: ({ moves }) => moves?.nodes.map(({ leads }) => leads).join() === '64,64,64,64',
    before: COMMITTED, earnedAt,
  });
}, 2 * REST_MS);

const killsIn = (scene: Scene): string => join(scene.folder, 'kills');

async function start(scene: Scene, options: Omit<NodesOptions, 'app'>): Promise<Nodes> {
  mkdirSync(killsIn(scene));
  const nodes = await Nodes.start({
    ...options, app: await bundledAccounts(scene.folder), logLevel: 'info', readyMs: REST_MS,
    flags: ['--partitions', '--history', `${HISTORY_DAYS}d`],
    execArgv: ['--import', await bundledApp(scene.folder, 'self-kill')],
    env: { OXBOW_KILL_AT: killsIn(scene) },
  });
  scene.atEnd(() => nodes.stop());
  return nodes;
}

interface Regrouping extends Past {
  readonly steps: readonly Step[];
  readonly order: () => Promise<unknown>;
  readonly isDone: (status: PartitionsStatus) => boolean;
}

async function holdsThroughKills(scene: Scene, nodes: Nodes, regrouping: Regrouping): Promise<void> {
  const fault = { name: 'a kill at each step', run: () => killAtEachStep(scene, nodes, regrouping) };
  await paysThrough(scene, nodes, [fault], regrouping);
}

/** Gives the order, and starts killed nodes again until the groups are at rest. */
async function killAtEachStep(scene: Scene, nodes: Nodes, { steps, order, isDone }: Regrouping): Promise<void> {
  for (const step of steps) writeFileSync(join(killsIn(scene), step), '');
  const waiting = (): string[] => readdirSync(killsIn(scene));
  // The node that takes the order may die before it answers.
  await expect.poll(() => waiting().length < steps.length || order().then(() => true), WAIT).toBe(true);
  let deaths = 0;
  for (const deadline = Date.now() + REST_MS; ; await sleep(250)) {
    const dead = nodes.numbers.filter((node) => !nodes.isRunning(node));
    for (const node of dead) nodes.spawn(node);
    deaths += dead.length;
    const status = await statusOf(nodes);
    const isAtRest = status?.moves?.isAtRest === true && isDone(status);
    if (isAtRest && deaths >= steps.length) break;
    if (Date.now() > deadline) throw new Error(`no kill at ${waiting().join()}: ${JSON.stringify(status)}`);
  }
  expect({ waiting: waiting(), deaths }).toEqual({ waiting: [], deaths: steps.length });
  await nodes.ready();
}

const oxbow = (nodes: Nodes, ...args: readonly string[]): Promise<unknown> =>
  promisify(execFile)(process.execPath, [
    'packages/server/bin/oxbow.js', 'cluster', ...args, '--url', nodes.url(0), '--cluster-secret-file', nodes.secretFile,
  ]);

const statusOf = async (nodes: Nodes): Promise<PartitionsStatus | undefined> =>
  (await nodes.status(0))?.partitions;
