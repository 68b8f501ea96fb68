/** `oxbow space import` with the file that version 0.2 has exported, which names no types. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { expect, test } from 'vitest';
import { importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { Scene, WAIT } from './accounts-scene.js';
import { app } from './app.js';
import { startForImport } from './servers.js';

test('an export of version 0.2 is imported, and a client goes on in the space', async () => {
  const scene = new Scene('4166b556');
  const { urls, give } = await scene.running(startForImport(scene.folder, {}));

  // reason: the name is valid.
  await importFile(scene.stored('team.jsonl'), { space: 'copy' as SpaceId, dates: 'dates' }, give);

  const replica = await scene.running(openReplica({ app, storage: memory(), sync: [server(urls, { token: 'dev:ann' })] }));
  const copy = await replica.open('copy');
  // Without a schema, nothing says that the list of guests was a set.
  expect(await copy.read((tx) => tx.booking.all(), { timeoutMs: WAIT.timeout }))
    .toEqual([{ id: '1', room: 'a', hour: 9, title: 'Grüße', day: new Date(5), edits: 0, guests: [] }]);
  expect(await copy.mutate.retitle({ id: '1', title: 'new' }).until('committed')).toEqual({ kind: 'applied' });
});
