/** Runs the code and the advice of docs/features/guests.md against a real server. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { AppDefinition } from '@oxbow/sdk/internal';
import { defineClient, memory, server, type Receipt } from '@oxbow/sdk/node';
import { expect, onTestFinished, test } from 'vitest';
import { newProject } from '../dev/project.js';
import { PATIENT, Stage } from '../../shared/stage/stage.js';
import { examplesOf, root } from './examples.js';

const DOC = '{plan}';
const pagesOf = (tx: object): string[] => Object(tx).page.all().map(({ text }: { text: string }) => text);

/** Ann owns a document with one page. */
async function start() {
  const project = newProject();
  const guide = Object({});
  for (const code of examplesOf(readFileSync(join(root, 'docs/examples/guests.md'), 'utf8'))) {
    const name = /^\/\/ (\S+)\n/.exec(code)?.[1];
    if (name === undefined) continue;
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
  await doc.mutate.write({ id: 'a', text: 'Draft' }).until('decided');
  return { guide, stage, ann, doc };
}

async function openClient({ app, url }: Stage<AppDefinition>, user: string, token = (name: string) => name) {
  const sync = () => [server(url, { token: () => token(user) })];
  const replica = await defineClient({ app, name: user, sync, storage: () => memory(), onReport() {} }).open(user);
  onTestFinished(() => replica.close({ discard: true }));
  return replica;
}

const outcomeOf = (receipt: Receipt) => receipt.until('decided');

test('a public page shows what was published last, but neither the document nor its history', async () => {
  const { stage, doc } = await start();
  const final = { id: 'a', text: 'Final' };
  doc.mutate.write(final);
  doc.mutate.publish([final, { id: 'b', text: 'The door code' }]);
  await outcomeOf(doc.mutate.publish([final]));
  const stranger = await stage.device('sam');
  const page = await stranger.open(`${DOC}/public`);
  await expect.poll(() => page.query(pagesOf), PATIENT).toEqual(['Final']);
  expect(await new Response(await page.exportBundle()).text()).not.toContain('Draft');
  expect((await stranger.spaces('{*')).names).toEqual([`${DOC}/public`]);
  await outcomeOf(doc.mutate.unpublish());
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
