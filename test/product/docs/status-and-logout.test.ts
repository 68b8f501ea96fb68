/** What the guides' status line and logout tell a user. The imports add a page to globalThis. */
import '../../features/frameworks/page-globals.js';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { testServer } from '@oxbow/server/testing';
import { createElement } from 'react';
import { createRoot } from 'react-dom/client';
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { newDevice } from '../../features/frameworks/device.js';
import { app } from '../../features/frameworks/todo-app.js';
import { appGuideFiles, writeExamples } from './app-guides.js';

/** The guide's own client needs a web server, so each test passes one with the right address. */
const SESSION = 'export let client; export function use(given) { client = given; }';

let folder: string;

beforeAll(() => {
  const examples = appGuideFiles.filter(({ name }) => ['status.tsx', 'log-out.ts'].includes(name));
  folder = writeExamples([...examples, { name: 'session.js', code: SESSION, output: '' }]);
});
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const imported = (file: string) => import(/* @vite-ignore */ join(folder, file));

test('the status line says why a change is stuck, instead of "Saving…"', async () => {
  const server = await testServer({ app, rights: () => ({ team: 'r' }) });
  onTestFinished(server.close);
  const ann = await server.device('ann');
  const team = await ann.open('team');
  const { Status } = await imported('status.tsx');
  const element = document.createElement('div');
  const root = createRoot(element);
  onTestFinished(() => root.unmount());
  root.render(createElement(Status, { team }));
  await expect.poll(() => element.textContent).toBe('All changes are saved.');

  team.mutate.add('milk');

  await expect.poll(() => element.textContent).toMatch(/^Not syncing\. .*'team'/);
});

/** Logs in Ann, whose work has all synced, and who answers any question with "Cancel". */
async function annsPage() {
  const { newTab } = await newDevice();
  const client = newTab();
  const replica = await client.open('ann');
  const team = await replica.open('team-42');
  await team.mutate.add('milk').until('decided');
  const confirm = vi.fn(() => false);
  vi.stubGlobal('confirm', confirm);
  const session = await imported('session.js');
  session.use(client);
  const { logOut } = await imported('log-out.ts');
  return { client, replica, confirm, logOut };
}

test('the logout asks nothing if the server has all the work', async () => {
  const { client, confirm, logOut } = await annsPage();
  await logOut('ann');
  expect(confirm).not.toHaveBeenCalled();
  expect(client.replicaOf('ann')).toBeUndefined();
});

test('the logout asks while offline, because a restore may have lost synced work', async () => {
  const { client, replica, confirm, logOut } = await annsPage();
  replica.goOffline();
  await logOut('ann');
  expect(confirm).toHaveBeenCalledOnce();
  expect(client.replicaOf('ann')).toBe(replica);
});
