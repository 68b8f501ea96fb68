/**
 * An operator updates nodes of the last release to this build, one at a time, while clients of both
 * releases write. Each node runs the app that was built with its own release.
 */
import { describe, expect, test } from 'vitest';
import { runCommand } from '../../../packages/server/src/cli/testing/server-process.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import type { Fault } from '../../servers/cluster/faults.js';
import { nameOf, Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { stateDigest } from '../../servers/cluster/state-digest.js';
import { Scene, WAIT } from './accounts-scene.js';
import { todaysProgram } from './accounts-servers.js';
import { LAST_RELEASE, releasedProgram, versionOf } from './builds.js';
import { paysThrough } from './payers.js';
import { COMMITTED, fill, grant } from './payments.js';

const HISTORY = ['--history', '1d'];

/** `afterUpdate` runs after each node, with the number of the nodes that are still old. */
async function updateUnderLoad(
  scene: Scene, options: Partial<NodesOptions>, afterUpdate?: (nodes: Nodes, oldCount: number) => Promise<void>,
): Promise<Nodes> {
  const nodes = await Nodes.start({ folder: scene.folder, ...releasedProgram(scene.folder, 'accounts'), ...options });
  scene.atEnd(() => nodes.stop());
  const today = await todaysProgram(scene.folder);
  const backend = await scene.client(nodes.urls, { isReleased: true });
  const earnedAt = await fill(backend);

  const updates = nodes.numbers.map((node): Fault => ({
    name: `the update of ${nameOf(node)}`,
    async run() {
      await nodes.signal(node, 'SIGTERM');
      nodes.spawn(node, today);
      await nodes.ready();
      expect(await grant(backend)).toBe('repeated');
      await afterUpdate?.(nodes, nodes.numbers.length - node - 1);
    },
  }));
  await paysThrough(scene, nodes, updates, { before: COMMITTED, earnedAt });

  expect(nodes.numbers.filter((node) => !nodes.isRunning(node)), 'ended nodes').toEqual([]);
  expect(nodes.logs.join()).not.toMatch(/bad-frame|nodes-outdated|internal-error/);
  return nodes;
}

async function expectDoctorToNameOldNodes(nodes: Nodes, oldCount: number): Promise<void> {
  const { out, err } = await runCommand(['cluster', 'doctor', '--url', nodes.url(0), '--cluster-secret-file', nodes.secretFile]);
  if (oldCount > 0) expect(out + err).toMatch(new RegExp(`Versions differ: .*c ${versionOf(LAST_RELEASE)}\\+`));
  else expect(out + err).toMatch(/^'a' runs Oxbow (?![^]*versions-differ)/);
}

describe('no acknowledged write is lost while', () => {
  test.each([
    ['a cluster', []],
    ['a cluster with partitions', ['--partitions']],
  ])('%s goes from the last release to this build', async (_, flags) => {
    const scene = new Scene();
    const nodes = await updateUnderLoad(scene, { flags: [...flags, ...HISTORY] }, expectDoctorToNameOldNodes);

    const digests = () => Promise.all(nodes.numbers.map((node) => stateDigest(nodes, node, scene.folder)));
    await expect.poll(async () => new Set(await digests()).size, WAIT).toBe(1);
  });

  test('two nodes on PostgreSQL go from the last release to this build', async () => {
    const scene = new Scene();
    const postgres = await scene.running(SharedPostgres.join());
    await updateUnderLoad(scene, { count: 2, engine: await postgres.createDatabase(), flags: HISTORY });
  });
});
