/** What the inspector tells of files and presence, with a real server. */
import { defineApp, mutation, table, unchecked } from '@oxbow/sdk';
import { files } from '@oxbow/sdk/files';
import { inspect } from '@oxbow/sdk/inspector';
import { testServer } from '@oxbow/server/testing';
import { expect, onTestFinished, test } from 'vitest';

interface Report { id: string; photos: { file: string }[] }

const app = defineApp({
  name: 'reports', version: 1, files: {}, presence: unchecked<{ cell: string }>(),
  tables: { report: table<Report>()({ key: 'id' }) },
  mutations: { put: mutation({ args: unchecked<Report>(), apply: (tx, report) => tx.report.put(report, { overwrite: true }) }) },
});

async function start() {
  const server = await testServer({ app, rights: () => ['team'] });
  onTestFinished(server.close);
  const [ann, bob] = [await server.device('ann'), await server.device('bob')];
  return { server, ann, bob, anns: await ann.open('team'), bobs: await bob.open('team') };
}

test('the inspector follows a file from a waiting row to the server', async () => {
  const { server, ann, bob, anns } = await start();
  ann.goOffline();
  const id = await files(anns).add(new Uint8Array(5));
  anns.mutate.put({ id: 'r1', photos: [{ file: id }, { file: id }] });
  expect(inspect(ann).files('team')).toMatchObject([{ id, rows: ['report r1'], server: 'missing', hereBytes: 5, sentBytes: 0 }]);
  ann.goOnline();
  await server.settle();
  expect(inspect(bob).files('team')).toMatchObject([{ id, rows: ['report r1'], server: 'stored', bytes: 5, hereBytes: 0 }]);
});

test('the inspector tells its subscribers who is present', async () => {
  const { ann, bobs } = await start();
  const inspector = inspect(ann);
  let told = inspector.presence('team');
  inspector.subscribe(() => (told = inspector.presence('team')));
  for (const cell of ['a1', 'b7']) {
    bobs.presence.set({ cell });
    await expect.poll(() => told).toMatchObject({ total: 1, others: [{ user: 'bob', value: { cell } }] });
  }
  inspector.close();
});
