/**
 * The releases of test/product/install/releases.long.test.ts on three nodes that are updated one by
 * one. Ann follows each release, Cid stays online with the first version, and Ben stays offline
 * with it.
 */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { file, openReplica, server, type Receipt } from '@oxbow/sdk/node';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import type starter from '../../../packages/create-oxbow/template/src/app/app.js';
import { SharedPostgres } from '../../../packages/server/src/engine/postgres/testing/shared-postgres.js';
import { Nodes } from '../cluster/nodes.js';
import { newProject } from '../../product/dev/project.js';
import { applyEdits, RELEASES } from '../../product/install/starter-releases.js';
import { endsOf, PATIENT } from '../ways/site.js';

/** Returns the path of a version's module, which imports the SDK of whichever process loads it. */
async function buildReleases(folder: string): Promise<(version: number) => string> {
  const moduleOf = (version: number): string => join(folder, `app-${version}.js`);
  cpSync(join(import.meta.dirname, '../../../packages/create-oxbow/template/src'), join(folder, 'src'), { recursive: true });
  for (const [at, { edits, cure }] of [{ edits: [], cure: [] }, ...RELEASES].entries()) {
    applyEdits(folder, [...edits, ...cure]);
    await build({ entryPoints: [join(folder, 'src/app/app.ts')], outfile: moduleOf(at + 1), bundle: true, format: 'esm', packages: 'external' });
  }
  return moduleOf;
}

test.each(['a cluster', 'PostgreSQL'])('on %s, releases that go out and back node by node lose no value', async (kind) => {
  const { root: folder } = newProject();
  const moduleOf = await buildReleases(folder);
  const database = kind === 'PostgreSQL' ? await SharedPostgres.join() : undefined;
  onTestFinished(() => database?.close());
  const nodes = await Nodes.start({ folder, app: moduleOf(1), engine: database?.url, count: 3 });
  onTestFinished(() => nodes.stop());

  async function open(user: string, version: number) {
    const app: typeof starter = (await import(moduleOf(version))).default;
    const replica = await openReplica({
      app, user, storage: file(join(folder, user)), sync: [server(nodes.urls, { token: `dev:${user}` })], onReport: () => undefined,
    });
    onTestFinished(() => replica.close());
    const team = await replica.open('team');
    const call = (name: string, args: object): Receipt => Object(team.mutate)[name](args);
    return {
      replica, team, call,
      add: (id: string) => call('add', { id, [version < 3 ? 'title' : 'label']: `The ${id}` }),
    };
  }
  type Device = Awaited<ReturnType<typeof open>> & { reload(next: number): Promise<Device> };
  async function device(user: string, version: number): Promise<Device> {
    const opened = await open(user, version);
    return { ...opened, reload: (next) => opened.replica.close({ discard: true }).then(() => device(user, next)) };
  }
  const mustApply = async (...receipts: Receipt[]) => expect(await endsOf(receipts)).toEqual(receipts.map(() => 'applied'));

  const addedMeanwhile: string[] = [];
  /** The writer adds a job whenever a node is down. */
  async function deploy(version: number, writer: typeof ann): Promise<void> {
    const receipts: Receipt[] = [];
    for (const node of nodes.numbers) {
      await nodes.signal(node, 'SIGTERM');
      const id = `job-${addedMeanwhile.length}`;
      if (!writer.team.health.reloadRequired) {
        addedMeanwhile.push(id);
        receipts.push(writer.add(id));
      }
      nodes.spawn(node, { app: moduleOf(version) });
      await nodes.ready();
    }
    await endsOf(receipts);
  }

  let ann = await device('ann', 1);
  const cid = await device('cid', 1);
  await mustApply(ann.add('hall'), ann.add('cake'));
  const ben = await device('ben', 1);
  await expect.poll(() => ben.team.query((tx) => tx.job.has('cake')), PATIENT).toBe(true);
  ben.replica.goOffline();
  const offline = [ben.call('take', { id: 'cake' })];

  // The new field survives an edit on nodes that were rolled back.
  await deploy(2, cid);
  ann = await ann.reload(2);
  await mustApply(ann.call('flag', { id: 'hall' }));
  await deploy(1, cid);
  await mustApply(cid.call('take', { id: 'hall' }));

  await deploy(3, cid);
  await expect.poll(() => cid.team.health.reloadRequired, PATIENT).toBe(true);
  expect(() => cid.add('misread')).toThrow(expect.objectContaining({ code: 'app-outdated' }));
  offline.push(ben.add('lights'));

  // The faulty release rejects new jobs, and two changes are unsent when it is taken back.
  const dan = await device('dan', 3);
  await deploy(4, dan);
  ann = await ann.reload(4);
  expect(await endsOf([ann.add('music')])).toEqual(['mutation-failed']);
  ann.replica.goOffline();
  ann.call('unflag', { id: 'cake' });
  ann.call('flag', { id: 'cake' });
  await deploy(3, dan);
  ann.replica.goOnline();
  await expect.poll(() => ann.team.health.stalled?.code, PATIENT).toBe('app-newer');
  ann = await ann.reload(3);
  await expect.poll(() => ann.team.health.stalled?.code, PATIENT).toBe('update-newer');
  await expect.poll(() => JSON.stringify(nodes.logs), PATIENT).toContain('update-newer');
  await ann.replica.discard('team');
  await expect.poll(() => ann.team.health.pending, PATIENT).toBe(0);
  expect(ann.team.conflicts.map(({ name }) => name)).toEqual(['add', 'unflag']);
  const rejected = [ann, dan].flatMap(({ team }) => team.conflicts.filter(({ name }) => name === 'add'));
  await mustApply(...rejected.map((conflict) => conflict.retry()));

  ben.replica.goOnline();
  await mustApply(...offline);
  const changed: Record<string, object> = { hall: { owner: 'cid', isUrgent: true }, cake: { owner: 'ben', isUrgent: true } };
  const jobs = ['hall', 'cake', 'lights', 'music', ...addedMeanwhile].sort()
    .map((id) => ({ id, label: `The ${id}`, owner: null, rank: expect.any(String), ...changed[id] }));
  for (const { team } of [ann, dan, await ben.reload(3), await cid.reload(3), await device('eve', 3)]) {
    await expect.poll(() => team.query((tx) => tx.job.all()), PATIENT).toEqual(jobs);
  }
}, 900_000);
