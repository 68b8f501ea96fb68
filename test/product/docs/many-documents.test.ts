/** Runs the wiki of docs/examples/wiki.md as it is printed there, against a real server. */
import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { isAtLength } from '../../chance.js';

const root = fileURLToPath(new URL('../../../', import.meta.url));
const files = new Map([...readFileSync(join(root, 'docs/examples/wiki.md'), 'utf8')
  .matchAll(/```ts\n(\/\/ (\w+\.ts)\n[\s\S]*?)```/g)].map(([, code = '', name = '']) => [name, code]));
let folder: string;

beforeAll(() => {
  mkdirSync(join(root, '.tmp'), { recursive: true });
  folder = mkdtempSync(join(root, '.tmp', 'wiki-'));
  writeFileSync(join(folder, 'package.json'), '{"type":"module"}');
  for (const [name, code] of files) writeFileSync(join(folder, name), code);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { cwd: folder, timeout: 240_000 });

/** Ann writes the wiki, Bob takes it on a trip, and Ann deletes a page that he is editing. */
const STORY = `
  import { setTimeout as sleep } from 'node:timers/promises';
  import { contentOf, passagesOf } from '@oxbow/sdk/text';
  import { testServer } from '@oxbow/server/testing';
  import app from './app.ts';
  import backend from './backend.ts';
  import { indexSpace, pageSpace, privateSection, searchSpace, TEAM } from './names.ts';
  import { downloadSection } from './offline.ts';
  import { createPage, listPages, openPage } from './pages.ts';
  import { rightsOf } from './rights.ts';
  import { searchOnDevice, searchPages } from './search.ts';

  const server = await testServer({ app, rights: rightsOf });
  const patient = { timeoutMs: 120_000 };
  const settle = () => server.settle(patient);
  const seen = { reports: [] };
  const device = (user) => server.device(user, { onReport: ({ code }) => seen.reports.push(user + ': ' + code) });
  async function writePage(wiki, index, title, text) {
    const id = createPage(index, title);
    const page = await openPage(wiki, index.id, id);
    page.body.splice(0, 0, text);
    page.close();
    // The server shares this process, and would report a long run of pages as a stalled event loop.
    await sleep(0);
    return id;
  }
  async function found(wiki, sections, typed) {
    const query = searchPages(wiki, sections, typed);
    await settle();
    const { value = [], missing } = query.get();
    query.close();
    return { titles: value.map(({ title }) => title), missing };
  }

  const ann = await device('ann');
  const annsIndex = await ann.open(indexSpace(TEAM));
  ann.goOffline();
  const travel = await writePage(ann, annsIndex, 'Travel', 'Book trains early.');
  ann.goOnline();
  const fares = await writePage(ann, annsIndex, 'Trains', 'Fares are refunded.');
  for (let n = 0; n < 34; n++) await writePage(ann, annsIndex, 'Page ' + n, 'Text number ' + n);
  const PRIVATE = privateSection('ann');
  const diary = await writePage(ann, await ann.open(indexSpace(PRIVATE)), 'Diary', 'I dislike trains.');
  await settle();

  const bob = await device('bob');
  const bobsIndex = await bob.open(indexSpace(TEAM));
  const sidebar = listPages(bobsIndex);
  seen.onServer = await found(bob, [TEAM], 'train');
  seen.listed = sidebar.get().length;
  seen.storedAfterSearch = await bob.stored();
  seen.byAnn = (await found(ann, [TEAM, PRIVATE], 'dislike')).titles;

  const eve = await server.device('eve', { onReport: () => undefined });
  seen.byEve = await found(eve, [TEAM, PRIVATE], 'dislike');
  seen.refusedToEve = await Promise.all([indexSpace(PRIVATE), pageSpace(PRIVATE, diary)].map(async (name) => {
    const { health } = await eve.open(name);
    while (health.stalled?.code !== 'forbidden' && !health.loaded) await sleep(20);
    return !health.loaded;
  }));
  await eve.close({ discard: true });

  const download = downloadSection(bob, bobsIndex);
  await download.whenCurrent();
  await writePage(ann, annsIndex, 'Hotels', 'Stay near the station.');
  await settle();
  const { available, total } = await download.whenCurrent();
  seen.downloaded = [available, total];

  bob.goOffline();
  const copy = await searchOnDevice(bob, TEAM);
  seen.onDevice = await found(bob, [TEAM], 'station');
  copy.close();
  const onTrain = await openPage(bob, TEAM, travel);
  seen.readOffline = onTrain.body.toString();
  const doomed = await openPage(bob, TEAM, fares);
  doomed.body.splice(0, 0, 'Most ');
  doomed.body.flush();
  onTrain.body.splice(0, 0, 'Zebra: ');
  onTrain.close();

  await annsIndex.mutate.deletePage({ id: fares }).until('committed');
  bob.goOnline();
  await settle();
  seen.toldToBob = passagesOf(doomed.space.conflicts).map(({ code, text }) => [code, text]);
  doomed.close();
  seen.afterTrip = (await found(ann, [TEAM], 'zebra')).titles;
  seen.afterDeletion = [(await found(ann, [TEAM], 'refunded')).titles, sidebar.get().some(({ id }) => id === fares)];

  // Ann's device checks its stored spaces now and then, and could report the erasure before Bob's.
  await ann.close({ discard: true });
  const stop = new AbortController();
  const working = backend({ url: server.url, token: server.backendToken, signal: stop.signal });
  const outbox = await (await server.backend()).open('outbox');
  while (await outbox.read((tx) => tx.oxbowJob.all().length, patient) > 0) await sleep(50);
  stop.abort();
  await working;
  // Bob has closed the page, and it has left his list, but his device must learn of the erasure.
  while (seen.reports.length === 0) await sleep(50);
  const cat = await device('cat');
  seen.leftOnServer = await Promise.all([fares, travel].map((id) =>
    cat.read([pageSpace(TEAM, id)], (tx) => contentOf(tx.in(pageSpace(TEAM, id)).body, id) !== undefined, patient)));
  seen.inHistory = await Promise.all([indexSpace(TEAM), searchSpace(TEAM)].map(async (name) => {
    const space = await cat.open(name);
    await space.read(() => undefined, patient);
    const bundle = await new Response(await space.exportBundle()).text();
    return ['Travel', 'Trains', 'refunded'].filter((word) => bundle.includes(word));
  }));
  console.log(JSON.stringify(seen));
  await server.close();
`;

test('the wiki lists, searches and downloads its pages, hides private ones, and erases a deleted one', async () => {
  writeFileSync(join(folder, 'story.mjs'), STORY);
  const { stdout, stderr } = await node('--conditions=oxbow-source', '--import', 'tsx', 'story.mjs');
  expect(stderr).toBe('');
  expect(JSON.parse(stdout)).toEqual({
    reports: ['bob: space-deleted'],
    listed: 36,
    onServer: { titles: ['Trains', 'Travel'], missing: [] },
    storedAfterSearch: ['{team}/index'],
    byAnn: ['Diary'],
    byEve: { titles: [], missing: ['{private-ann}/search'] },
    refusedToEve: [true, true],
    downloaded: [38, 38],
    onDevice: { titles: ['Hotels'], missing: [] },
    readOffline: 'Book trains early.',
    toldToBob: [['deleted', 'Most ']],
    afterTrip: ['Travel'],
    afterDeletion: [[], false],
    leftOnServer: [false, true],
    inHistory: [['Travel'], ['Travel']],
  });
});

if (isAtLength) {
  test("the wiki's files have the right types", async () => {
    const flags = ['--ignoreConfig', '--noEmit', '--strict', '--skipLibCheck', '--module', 'nodenext', '--target', 'es2023', '--types', 'node', '--allowImportingTsExtensions'];
    const { stdout } = await node(join(root, 'node_modules/typescript-7/bin/tsc'), ...flags, ...files.keys())
      .catch((error: { stdout: string }) => ({ stdout: error.stdout || 'tsc has failed' }));
    expect(stdout).toBe('');
  });
}
