/** The server's code as a primary runs it, with real replicas. */
import { feed, runReport, work } from '@oxbow/sdk/backend';
import { files } from '@oxbow/sdk/files';
import { build } from 'esbuild';
import { expect, it, onTestFinished } from 'vitest';
import { PageSite } from '../../../packages/server/src/in-page/testing/page-site.js';
import { app } from '../spaces/cards-app.js';
import { endsOf, put, titlesIn } from '../../servers/ways/site.js';

async function started(failure?: 'store-failed'): Promise<PageSite<typeof app>> {
  const site = await new PageSite(app, failure).start('first');
  onTestFinished(() => site.end());
  return site;
}

it('the bundle for a page has no module of Node', async () => {
  const { metafile } = await build({
    entryPoints: ['packages/server/src/in-page/index.ts'], bundle: true, write: false, metafile: true,
    format: 'esm', platform: 'browser', conditions: ['oxbow-source'], logLevel: 'silent',
  });
  const used = Object.values(metafile.outputs).flatMap(({ inputs }) => Object.keys(inputs));
  expect(used).toContain('packages/server/src/host/loop/group-host.ts');
  expect(used.filter((path) => /server\/src\/(admin|backup|cli|engine|files)\/|import-task/.test(path))).toEqual([]);
});

it('a full disk ends the links with its code, and the updates are committed once when there is room', async () => {
  const site = await started();
  const ann = await site.device('ann');
  await put(ann, 'a', 'before');
  site.disk.isFull = true;
  const receipt = (await ann.open('a')).mutate.give({ to: 'b', euros: 1 });
  await expect.poll(() => site.closings).toContain('primary-full');
  expect(site.troubles).toEqual(['primary-full']);
  site.disk.isFull = false;
  await expect.poll(() => site.troubles).toEqual(['primary-full', undefined]);
  ann.wake();
  expect(await endsOf([receipt])).toEqual(['applied']);
  expect((await site.images()).map(({ head }) => head.csn)).toEqual([2, 1]);
});

it('a primary stops while its disk is full, and commits what waited after its next start', async () => {
  const site = await started();
  const ann = await site.device('ann');
  site.disk.isFull = true;
  const receipt = (await ann.open('a')).mutate.put({ id: 'x', title: 'x' });
  await expect.poll(() => site.troubles).toEqual(['primary-full']);
  await site.stop();
  site.disk.isFull = false;
  expect(site.store.spaces).toEqual([]);
  await site.start();
  expect(await endsOf([receipt])).toEqual(['applied']);
});

it('after a write that may or may not be saved, the server fails, and goes on when the store is opened again', async () => {
  const site = await started('store-failed');
  const ann = await site.device('ann');
  site.disk.isFull = true;
  const receipt = (await ann.open('a')).mutate.put({ id: 'x', title: 'x' });
  await expect.poll(() => site.troubles).toEqual(['store-failed']);
  site.disk.isFull = false;
  await site.closeStore();
  await site.start();
  expect(await endsOf([receipt])).toEqual(['applied']);
});

it('in a new history from rows and ledger, a commit that they lack is rolled back, and no other', async () => {
  const site = await started();
  const ann = await site.device('ann');
  const space = await ann.open('a');
  await put(ann, 'a', 'kept');
  const images = (await site.images()).map((image) => ({ ...image, entries: [] }));
  await put(ann, 'a', 'lost');
  await site.stop();
  const waiting = space.mutate.put({ id: 'waiting', title: 'waiting' });
  await site.start('second', images);
  expect(await endsOf([waiting])).toEqual(['applied']);
  expect(await titlesIn(await site.device('bob'), 'a')).toEqual(['kept', 'waiting']);
  expect(space.conflicts).toMatchObject([{ args: { id: 'lost' }, outcome: { kind: 'rolled-back' } }]);
});

it('presence, lists, jobs and the feed work, and files, reports and the past are refused', async () => {
  const site = await started();
  const [ann, bob] = [await site.device('ann'), await site.device('bob')];
  const [own, theirs] = [await ann.open('trip/a'), await bob.open('trip/a')];
  own.presence.set('here');
  await expect.poll(() => theirs.presence.others.map(({ value }) => value)).toEqual(['here']);

  const [end, done, fed] = [new AbortController(), new Array<string>(), new Set<string>()];
  const { signal } = end;
  const running = [
    work(await bob.open('jobs'), { deliver: (title: string) => void done.push(title) }, { signal }),
    feed(bob, { name: 'copy', spaces: 'trip/*', signal }, ({ space }) => void fed.add(space)),
  ];
  expect(await endsOf([own.mutate.order({ id: 'x', title: 'tent', queue: 'jobs' })])).toEqual(['applied']);
  await expect.poll(() => [...done, ...fed]).toEqual(['tent', 'trip/a']);
  end.abort();
  await Promise.all(running);

  expect((await ann.spaces('trip/*', { timeoutMs: 60_000 })).names).toEqual(['trip/a']);
  await expect(runReport(ann, 'money', { spaces: 'trip/*', timeoutMs: 60_000 })).rejects.toMatchObject({ code: 'history-off' });
  await expect(ann.read(['trip/a'], () => 0, { at: new Date(Date.now() - 1_000), timeoutMs: 60_000 }))
    .rejects.toMatchObject({ code: 'history-off' });
  const id = await files(own).add(new Blob(['photo']));
  await put(ann, 'trip/a', 'photo', id);
  await expect(files(own).stored(id)).rejects.toMatchObject({ code: 'files-off' });
});
