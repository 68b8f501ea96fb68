/** Nodes and app bundles that are too old are refused with cause and cure, and nothing is lost. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { SDK_VERSION } from '@oxbow/sdk/internal';
import { build } from 'esbuild';
import { expect, test } from 'vitest';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { Nodes, type NodesOptions } from '../../servers/cluster/nodes.js';
import { Scene, WAIT } from './accounts-scene.js';
import { todaysProgram } from './accounts-servers.js';
import { LAST_RELEASE, pathIn, releasedProgram, TOO_OLD, versionOf, type Program } from './builds.js';
import { packFolder } from './packed-folder.js';
import { balancesAfter, balancesAt, commit, EARNED, round } from './payments.js';

const serve = ({ command, app }: Program, data: string): Promise<unknown> => promisify(execFile)(
  process.execPath, [command, 'serve', '--app', app, '--data', data, '--port', '0', '--dev-auth'], { timeout: WAIT.timeout });

/** Updates the first of some nodes that are too old, sees it refuse, and follows its advice. */
async function expectRefusalAndCure(scene: Scene, options: Partial<NodesOptions>): Promise<void> {
  const nodes = await Nodes.start({ folder: scene.folder, ...releasedProgram(scene.folder, 'accounts', TOO_OLD), ...options });
  scene.atEnd(() => nodes.stop());
  const today = await todaysProgram(scene.folder);
  const bank = await scene.client(nodes.urls, { isReleased: true });
  await commit(bank, EARNED);

  await nodes.signal(0, 'SIGTERM');
  nodes.spawn(0, today);
  await expect.poll(() => nodes.logs[0], WAIT).toMatch(/nodes-outdated.*run a version of Oxbow before \d[\d.]*: [bc].*[Uu]pdate them/);
  await commit(bank, round('meanwhile'));
  expect(await nodes.isReady(0)).toBe(false);

  for (const node of nodes.numbers.slice(1)) {
    await nodes.signal(node, 'SIGTERM');
    nodes.spawn(node, today);
  }
  await nodes.ready();
  await commit(bank, round('later'));
  expect(await balancesAt(await scene.client(nodes.urls)))
    .toEqual(balancesAfter([...EARNED, ...round('meanwhile'), ...round('later')]));
}

test('a node refuses to join a cluster of nodes that are too old, and has every write after all are updated', async () => {
  await expectRefusalAndCure(new Scene(), {});
});

test('a node refuses to share PostgreSQL with a node that is too old, and has every write after both are updated', async () => {
  const scene = new Scene();
  const postgres = await scene.running(SharedPostgres.join());
  await expectRefusalAndCure(scene, { count: 2, engine: await postgres.createDatabase() });
});

// Right after a release, this build still has its version.
const otherReleases = [TOO_OLD, LAST_RELEASE].filter((one) => versionOf(one) !== SDK_VERSION);

test.each(otherReleases)('a server refuses the app bundle of build %s before it opens the data', async (released) => {
  const scene = new Scene();
  const data = scene.unpack('accounts-node.gz');
  const contentsOfData = (): Buffer => {
    packFolder(data, join(scene.folder, 'packed'));
    return readFileSync(join(scene.folder, 'packed'));
  };
  const before = contentsOfData();
  const { app } = releasedProgram(scene.folder, 'accounts', released);

  await expect(serve({ command: 'packages/server/bin/oxbow.js', app }, data)).rejects.toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^(?=[^]*bundle-outdated)[^]*was built with Oxbow \d.*build the bundle again/),
  });

  expect(contentsOfData().equals(before)).toBe(true);
});

test.each([
  ['as it is', 'app'],
  ['with server rules', 'appWithJobs'],
  ['spread into another object', '{ ...app }'],
])('a server that is too old to know constraints refuses a bundle that has some, %s', async (_, expression) => {
  const { folder } = new Scene();
  const app = join(folder, 'app.mjs');
  const contents = `import { app, appWithJobs } from '../../features/spaces/rooms-app.ts';\nexport default ${expression};`;
  await build({
    stdin: { contents, resolveDir: import.meta.dirname }, outfile: app,
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });

  await expect(serve({ command: pathIn(TOO_OLD, 'server.mjs'), app }, join(folder, 'data')))
    .rejects.toMatchObject({ stderr: expect.stringContaining('server-rules-missing') });
});
