/** Runs the code and the advice of docs/guests.md against a real server. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AppDefinition } from '@oxbow/sdk/model';
import { defineClient, memory, server, type Receipt } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { newProject } from '../dev/project.js';
import { PATIENT, Stage } from '../stage/stage.js';
import { examplesOf, root } from './examples.js';

const DOC = '{plan}';
const pagesOf = (tx: object): string[] => Object(tx).page.all().map(({ text }: { text: string }) => text);
const hashOf = (link: string) => new URL(link, 'http://localhost').hash;

/** Ann owns a document with one page. */
async function start() {
  const project = newProject();
  const guide = Object({});
  for (const code of examplesOf(readFileSync(join(root, 'docs/guests.md'), 'utf8'))) {
    const name = /^\/\/ (\S+)/.exec(code)?.[1] ?? '';
    project.save(name, code);
    Object.assign(guide, await import(join(project.root, name)));
  }
  const stage = await Stage.start(guide.default, {
    rightsOf: (user) => (user === 'backend' ? { '*': 'all' } : { [`home/${user}`]: 'rw', '{*': 'ask' }),
  });
  const backend = await stage.device('backend');
  await backend.transact([DOC], { id: 'create' }, (tx) => Object(tx.in(DOC)).owner.put({ user: 'ann' }));
  const ann = await stage.device('ann');
  const doc = Object(await ann.open(DOC));
  await doc.mutate.write({ id: 'a', text: 'Draft' }).until('committed');

  async function visit(user: string, right: string) {
    const link = guide.makeLink(doc, right);
    await expect.poll(() => doc.pending(), PATIENT).toEqual([]);
    const replica = await stage.device(user);
    const space = await guide.openLink(replica, hashOf(link));
    await space.read(pagesOf);
    return { link, replica, space, secret: new URLSearchParams(hashOf(link)).get('secret') };
  }
  return { guide, stage, ann, doc, visit };
}

async function openClient({ app, url }: Stage<AppDefinition>, user: string, token = (name: string) => name) {
  const sync = () => [server(url, { token: () => token(user) })];
  const replica = await defineClient({ app, name: user, sync, storage: () => memory(), onReport() {} }).open(user);
  onTestFinished(() => replica.close());
  return replica;
}

const outcomeOf = (receipt: Receipt) => receipt.until('committed');
const FORBIDDEN = { kind: 'rejected', code: 'forbidden' };

test('a view link lets a visitor read, an edit link lets them write, and neither lets them share', async () => {
  const { doc, visit } = await start();
  const viewer = await visit('vic', 'r');
  const editor = await visit('eda', 'rw');
  expect(await outcomeOf(editor.space.mutate.write({ id: 'a', text: 'Edited' }))).toEqual({ kind: 'applied' });
  expect(await outcomeOf(editor.space.mutate.share({ id: 'public', right: 'r' }))).toMatchObject(FORBIDDEN);
  expect(await viewer.space.read(pagesOf)).toEqual(['Edited']);
  const bundle = await new Response(await viewer.space.exportBundle()).text();
  expect(bundle).toContain('Edited');
  expect(bundle).not.toContain(editor.secret);

  viewer.space.mutate.write({ id: 'a', text: 'Defaced' });
  await expect.poll(() => viewer.space.health.stalled?.code, PATIENT).toBe('forbidden');
  expect(await doc.read(pagesOf)).toEqual(['Edited']);
});

test('revoking a link empties the devices of its visitors only, and the link opens nothing any more', async () => {
  const { guide, stage, doc, visit } = await start();
  const viewer = await visit('vic', 'r');
  const editor = await visit('eda', 'rw');
  await outcomeOf(doc.mutate.revoke({ id: guide.linkId(editor.secret) }));
  await expect.poll(() => editor.space.query(pagesOf), PATIENT).toEqual([]);
  expect(await viewer.space.read(pagesOf)).toEqual(['Draft']);
  const late = await stage.device('len');
  await expect(guide.openLink(late, hashOf(editor.link))).rejects.toThrow('not active');
  // A viewer knows the ID of each link.
  await expect(guide.openLink(late, `#doc=${DOC}&secret=${guide.linkId(viewer.secret)}`)).rejects.toThrow('not active');
});

test.each([[[]], [['--recover']]])('a restore with the flags %j ends the links, and a new link works', async (flags) => {
  const { guide, stage, ann, doc, visit } = await start();
  const { link, secret } = await visit('vic', 'r');
  const backup = await stage.backUp();
  await outcomeOf(doc.mutate.revoke({ id: guide.linkId(secret) }));
  ann.goOffline();
  await stage.restore(backup, ...flags);
  await expect(guide.openLink(await stage.device('len'), hashOf(link))).rejects.toThrow('not active');
  ann.goOnline();
  expect(await (await visit('eda', 'r')).space.read(pagesOf)).toEqual(['Draft']);
});

test('a public page shows what was published, but neither the document nor its history', async () => {
  const { guide, stage, ann, doc } = await start();
  doc.mutate.write({ id: 'a', text: 'Final' });
  await guide.publish(ann, doc);
  await expect.poll(() => ann.health.unsynced, PATIENT).toBe(0);
  const stranger = await stage.device('sam');
  const page = await stranger.open(`${DOC}/public`);
  await expect.poll(() => page.query(pagesOf), PATIENT).toEqual(['Final']);
  expect(await new Response(await page.exportBundle()).text()).not.toContain('Draft');
  expect((await stranger.spaces('{*')).names).toEqual([`${DOC}/public`]);
  await outcomeOf(doc.mutate.revoke({ id: 'public' }));
  await expect.poll(() => page.query(pagesOf), PATIENT).toEqual([]);
});

test('a user whose token request is answered with 402 keeps working, and syncs after the payment', async () => {
  const { stage, doc } = await start();
  let refusals = 0;
  let isPaid = true;
  function token(user: string) {
    if (isPaid) return user;
    refusals++;
    throw Object.assign(new Error('Payment required'), { status: 402 });
  }
  const replica = await openClient(stage, 'ann', token);
  const space = Object(await replica.open(DOC));
  await space.read(pagesOf);
  isPaid = false;
  replica.goOffline();
  replica.goOnline();
  const receipt = space.mutate.write({ id: 'b', text: 'Unpaid' });
  await expect.poll(() => refusals, PATIENT).toBeGreaterThan(0);
  expect([space.query(pagesOf), replica.health.loginRequired]).toEqual([['Draft', 'Unpaid'], false]);
  isPaid = true;
  replica.goOnline();
  await outcomeOf(receipt);
  expect(await doc.read(pagesOf)).toEqual(['Draft', 'Unpaid']);
});

test('two clients with their own names keep two accounts open', async () => {
  const { stage } = await start();
  const homes = [];
  for (const user of ['work', 'private']) homes.push(await (await openClient(stage, user)).open(`home/${user}`));
  for (const home of homes) expect(await outcomeOf(Object(home).mutate.write({ id: 'a', text: 'Mine' }))).toEqual({ kind: 'applied' });
});

test('the download has the spaces that the user can read, and fails offline', async () => {
  const { guide, stage, ann } = await start();
  expect(await guide.myData(await stage.device('ann'))).toEqual({ [DOC]: [{ id: 'a', text: 'Draft' }] });
  expect(await guide.myData(await stage.device('sam'))).toEqual({});
  ann.goOffline();
  await expect(guide.myData(ann)).rejects.toMatchObject({ code: 'list-unavailable' });
});
