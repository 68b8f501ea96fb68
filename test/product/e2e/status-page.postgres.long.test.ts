/** The status page of nodes on a database, in a real browser, while the database stops. */
import { expect, onTestFinished, test } from 'vitest';
import { silentLogger } from '../../../packages/server/src/drivers/process/log.js';
import { app } from '../../../packages/server/src/drivers/testing/test-app.js';
import { PostgresServer } from '../../../packages/server/src/engine/postgres/testing/postgres-server.js';
import { createServer } from '../../../packages/server/src/host/create-server.js';
import { chromiumFor, launchBrowser } from './browser.js';

const TOKEN = 'an-admin-token-that-only-this-test-knows';
const PASSWORD = 'the-password-of-this-database';
const executable = chromiumFor('the status page of nodes on a database');

test.runIf(executable !== undefined)('the status page shows the nodes on a database, and says when it is away', async () => {
  const postgres = await PostgresServer.start({ password: PASSWORD });
  const servers = ['a', 'b'].map((node) => createServer({
    app, port: 0, auth: { devAuth: true }, logger: silentLogger, adminToken: TOKEN,
    engine: { url: postgres.url, node, schema: '<b>rooms</b>' },
  }));
  const browser = await launchBrowser(executable ?? '');
  onTestFinished(async () => {
    await Promise.all([browser, ...servers].map((part) => part.close()));
    await postgres.close();
  });
  await Promise.all(servers.map((server) => server.listen()));
  const page = await browser.newPage();
  const complaints: string[] = [];
  page.on('pageerror', (error) => complaints.push(error.message));
  await page.goto(`http://127.0.0.1:${servers[0]?.address?.port ?? 0}/cluster#token=${TOKEN}`);
  const summary = (): Promise<string | null> => page.locator('#summary').textContent();

  await expect.poll(() => page.locator('#shares .figures').allTextContents()).toEqual(['512', '512']);
  await expect.poll(summary).toMatch(/^2 nodes share 1,024 partitions/);
  expect(await page.locator('#nodes .name').allTextContents()).toEqual(['a', 'b']);
  expect(await page.locator('#database dd').first().textContent()).toBe('<b>rooms</b>');
  expect(await page.locator('#log').isVisible()).toBe(false);

  await postgres.stop();
  await expect.poll(summary).toMatch(/^This node cannot write to the database/);
  expect(await page.locator('#database .problem').textContent()).toContain('database-away');
  expect(await page.content()).not.toContain(PASSWORD);
  await postgres.start();
  await expect.poll(summary).toMatch(/^2 nodes share/);
  expect(complaints).toEqual([]);
});
