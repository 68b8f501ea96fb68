/**
 * Builds the image, starts servers from it as the compose files, the chart and the units say, and
 * commits through each server.
 */
import { existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { build } from 'esbuild';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { mintToken } from '../../../packages/server/src/cli/token.js';
import { app } from '../../../packages/server/src/drivers/testing/test-app.js';
import { buildImage, type Image } from './image.js';
import { Site, type Container } from './site.js';
import { checkedManifests, composeSpecs, podSpecs, unitSpecs, unitText } from './specs.js';
import { ALL_OPTIONS, DEPLOY, rendered, ROOT, run } from './tools.js';

const BUILD_MS = 900_000;
const WAIT = { timeout: 90_000, interval: 250 };
const folder = mkdtempSync(join(tmpdir(), 'oxbow-containers-'));
const inputs = join(folder, 'inputs');
const secret = (name: string): string => readFileSync(join(inputs, 'secrets', name), 'utf8');
let image: Image;

beforeAll(async () => {
  mkdirSync(inputs);
  await run(join(DEPLOY, 'make-secrets.sh'), [join(inputs, 'secrets')]);
  await build({
    entryPoints: [join(ROOT, 'packages/server/src/drivers/testing/test-app.ts')], outfile: join(inputs, 'app.js'),
    bundle: true, platform: 'node', format: 'esm', conditions: ['oxbow-source'],
  });
  image = await buildImage(folder);
}, BUILD_MS);
afterAll(() => rmSync(folder, { recursive: true, force: true }));

test('the image builds without a warning, and has the client for S3, but neither tests nor build tools', () => {
  expect(image.warnings).toEqual([]);
  const files = readdirSync(join(image.root, 'opt/oxbow/packages'), { recursive: true, encoding: 'utf8' });
  expect(files).toContain('server/dist/command/main.js');
  expect(files.filter((file) => /\.test\.|testing|examples/.test(file))).toEqual([]);
  expect(existsSync(join(image.root, 'opt/oxbow/node_modules/typescript'))).toBe(false);
  expect(existsSync(join(image.root, 'opt/oxbow/node_modules/@aws-sdk/client-s3'))).toBe(true);
});

test('the server of one-server.yaml is healthy, is not root, stops at SIGTERM and keeps its data', async () => {
  const site = new Site(image, folder, 1);
  const containers = site.startAll(await composeSpecs(site, inputs, 'one-server'));
  const only = firstOf(containers);
  const [, ...healthCheck] = image.config.Healthcheck.Test;
  await mustServe(containers);
  expect(await only.exec(healthCheck)).toMatchObject({ code: 0 });
  expect(await only.exec(['id', '-un'])).toMatchObject({ output: 'node\n' });
  expect(await only.exec(['stat', '-c', '%U', '/opt/oxbow'])).toMatchObject({ output: 'root\n' });
  expect(await only.exec(['oxbow', 'space', 'list', '--url', 'http://127.0.0.1:8787']))
    .toMatchObject({ code: 0, output: expect.stringContaining('team') as string });
  await mustStop(containers);
  expect(await only.exec(healthCheck)).toMatchObject({ code: 1 });
  only.startAgain();
  await mustBeReady(containers);
  expect(await commitThrough(only, 'later')).toEqual(['0', 'later']);
});

test('the nodes of three-nodes.yaml form one cluster', async () => {
  const site = new Site(image, folder, 3);
  const containers = site.startAll(await composeSpecs(site, inputs, 'three-nodes'));
  expect(containers).toHaveLength(3);
  await mustServe(containers);
  expect(await firstOf(containers).exec(['oxbow', 'cluster', 'status'])).toMatchObject({ code: 0 });
  await mustStop(containers);
});

test('the nodes of postgres.yaml share one database', async () => {
  const site = new Site(image, folder, 2);
  await site.startDatabase('database', secret('database-password'));
  const containers = site.startAll(await composeSpecs(site, inputs, 'postgres'));
  expect(containers).toHaveLength(2);
  await mustServe(containers);
  await mustStop(containers);
});

test.each(['embedded', 'postgres'] as const)('the chart fits the schema of Kubernetes, with all options for the engine %s', async (engine) => {
  const text = await rendered(engine, ALL_OPTIONS);
  expect((await checkedManifests(text)).map(({ kind }) => kind)).toEqual(expect.arrayContaining([
    engine === 'embedded' ? 'StatefulSet' : 'Deployment', 'Service', 'PodDisruptionBudget', 'Ingress', 'ServiceMonitor',
  ]));
  const spoiled = text.replace('readinessProbe', 'readynessProbe').replace('port: 8787', 'port: http').replace('mountPath: /app, ', '');
  await expect(checkedManifests(spoiled)).rejects.toThrow(/port is no int.*readynessProbe is unknown.*mount_path/s);
});

test.each([['embedded', 3], ['postgres', 2]] as const)('the pods of the chart pass their probes and commit, on the engine %s', async (engine, count) => {
  const site = new Site(image, folder, count);
  if (engine === 'postgres') await site.startDatabase('database', secret('database-password'));
  const { specs, container } = podSpecs(site, inputs, await checkedManifests(await rendered(engine)));
  const pods = site.startAll(specs);
  await mustServe(pods);
  for (const { httpGet } of [container.startupProbe, container.livenessProbe, container.readinessProbe]) {
    const port = container.ports.find(({ name }) => name === httpGet.port)?.containerPort;
    await expect.poll(() => statusOf(`http://${firstOf(pods).address}:${port}${httpGet.path}`), WAIT).toBe(200);
  }
  await mustStop(pods);
});

test('a pod that a larger `replicas` has started joins by `cluster add`', async () => {
  const site = new Site(image, folder, 4);
  const specsFor = async (replicas: number) =>
    podSpecs(site, inputs, await checkedManifests(await rendered('embedded', [`replicas=${replicas}`]))).specs;
  const pods = site.startAll([...await specsFor(3), ...(await specsFor(4)).slice(3)]);
  await mustServe(pods.slice(0, 3));
  expect(await firstOf(pods).exec(['oxbow', 'cluster', 'add', 'oxbow-3'])).toMatchObject({ code: 0 });
  await mustBeReady(pods);
  expect(await commitThrough(firstOf(pods.slice(3)), '3')).toEqual(['0', '1', '2', '3']);
});

test('three machines with cluster.conf form one cluster', async () => {
  const site = new Site(image, folder, 3);
  const machines = site.startAll(['a', 'b', 'c'].flatMap((name, at) => unitSpecs(
    site, inputs, `${name}.internal`,
    unitText('oxbow.service', 'cluster.conf').replace('NODE=a', `NODE=${name}`)
      .replace('wss://a.example', `ws://${site.address(at)}:8787`),
  )));
  await mustServe(machines);
  await mustStop(machines);
});

test('two machines with postgres.conf and two processes each share one database', async () => {
  const site = new Site(image, folder, 2);
  await site.startDatabase('database.internal', secret('database-password'));
  const unit = `${unitText('oxbow.service', 'postgres.conf')}Environment=OXBOW_PROCESSES=2\n`;
  const machines = site.startAll(['a', 'b'].flatMap((name) => unitSpecs(site, inputs, name, unit)));
  await mustServe(machines);
  const metrics = async (): Promise<string> => (await fetch(`http://${firstOf(machines).address}:8787/metrics`)).text();
  await expect.poll(async () => (await metrics()).match(/^oxbow_ready\{.* 1$/gm), WAIT).toHaveLength(2);
  await mustStop(machines);
});

function firstOf<T>([first]: readonly T[]): T {
  if (first === undefined) throw new Error('The list is empty.');
  return first;
}

const statusOf = async (url: string): Promise<number> => (await fetch(url)).status;

async function mustBeReady(containers: readonly Container[]): Promise<void> {
  for (const { address } of containers) {
    await expect.poll(() => statusOf(`http://${address}:8787/readyz`), WAIT).toBe(200);
  }
}

/** Commits a row through each server. Each one must have the rows of those before it. */
async function mustServe(containers: readonly Container[]): Promise<void> {
  await mustBeReady(containers);
  const ids: string[] = [];
  for (const [at, container] of containers.entries()) {
    ids.push(String(at));
    expect(await commitThrough(container, String(at))).toEqual(ids);
  }
}

/** Returns the ids of all committed rows. */
async function commitThrough({ address }: Container, id: string): Promise<string[]> {
  const secretFile = join(inputs, 'secrets/jwt-secret');
  const token = await mintToken({ user: 'ann', space: ['team'], secretFile, expires: '1h' });
  const replica = await openReplica({ app, storage: memory(), sync: [server(`ws://${address}:8787/sync`, { token })] });
  try {
    const team = await replica.open('team');
    await team.mutate.put({ id, text: '' }).until('decided');
    return team.query((tx) => tx.item.all(), { view: 'committed' }).map((item) => item.id);
  } finally {
    await replica.close({ discard: true });
  }
}

async function mustStop(containers: readonly Container[]): Promise<void> {
  for (const { code, output } of await Promise.all(containers.map((container) => container.stop()))) {
    expect(code, output).toBe(0);
    for (const name of readdirSync(join(inputs, 'secrets'))) expect(output).not.toContain(secret(name));
  }
}
