/** The order across spaces of updates that a page had not saved when the user left it. */
import 'fake-indexeddb/auto';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { indexedDb, openReplica } from '@oxbow/sdk';
import { server } from '@oxbow/sdk/node';
import { createServer } from '@oxbow/server';
import { FakeBrowser } from '../../../packages/sdk/src/drivers/testing/fake-browser.js';
import { app } from './cards-app.js';

it('an update follows an unsaved one whose number another page has used meanwhile', async () => {
  const data = mkdtempSync(join(tmpdir(), 'oxbow-order-left-pages-'));
  const node = createServer({
    app, data, port: 0, logger: { log: () => undefined },
    auth: { authorize: async () => ({ user: 'ann', spaces: { '*': 'rw' } }) },
  });
  onTestFinished(async () => {
    vi.unstubAllGlobals();
    await node.close();
    rmSync(data, { recursive: true, force: true });
  });
  const { url } = await node.listen();
  const browser = new FakeBrowser();
  const open = (offline: boolean) => openReplica({
    app, user: 'ann', storage: indexedDb('left'), offline, sync: [server(url, { token: 'ann' })],
  });

  const page = browser.open();
  const first = await open(true);
  const home = await first.open('home');
  const work = await first.open('work');
  await page.leave();
  const earlier = work.mutate.send({ to: 'inbox', id: 'lunch', title: 'at twelve' });
  const later = home.mutate.send({ to: 'inbox', id: 'lunch', title: 'make it one' });

  browser.open();
  const second = await open(false);
  await (await second.open('work')).mutate.put({ id: 'roof', title: 'Roof' }).until('decided');
  await second.close({ discard: true });

  page.comeBack();
  first.goOnline();
  await Promise.all([earlier.until('decided'), later.until('decided')]);
  const title = await (await first.open('inbox')).read((tx) => tx.card.get('lunch')?.title);
  await first.close({ discard: true });
  expect(title).toBe('make it one');
});
