/** A part of the SDK that failed to load on a bad network arrives later, without a reload. */
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { build } from 'esbuild';
import { expect, onTestFinished, test } from 'vitest';
import { ENGINES } from './engines/engines.js';
import type { TabsPage } from './tabs.page.js';

declare const tabsPage: TabsPage;

for (const engine of ENGINES) test.runIf(engine.isHere)(`${engine.name} loads a part again after the network has failed`, async () => {
  const { outputFiles } = await build({
    entryPoints: [join(import.meta.dirname, 'tabs.page.ts')], outdir: 'out', write: false,
    bundle: true, splitting: true, minify: true, format: 'esm', conditions: ['oxbow-source'],
  });
  let isBroken = true;
  const web = createServer(({ url = '', socket }, response) => {
    const file = outputFiles.find(({ path }) => url.startsWith(`/${basename(path)}`));
    if (isBroken && url.startsWith('/offline-')) socket.destroy();
    else if (file) response.setHeader('content-type', 'text/javascript').end(file.text);
    else response.setHeader('content-type', 'text/html').end('<script type="module" src="/tabs.page.js"></script>');
  });
  await once(web.listen(0, '127.0.0.1'), 'listening');
  const host = `127.0.0.1:${(web.address() as AddressInfo).port}`;
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-parts-'));
  const profile = await engine.launch(folder);
  onTestFinished(async () => {
    await profile.close();
    web.close();
    rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
  });

  const tab = await profile.open(`http://${host}/`);
  await tab.until(() => typeof tabsPage === 'object');
  await tab.evaluate((url) => tabsPage.open(url, 'parts'), `ws://${host}/sync`);
  await tab.evaluate(() => tabsPage.add('milk'));
  const exported = () => tab.evaluate(() => tabsPage.exported().catch(({ code }) => code));
  expect(await exported()).toBe('part-unavailable');
  isBroken = false;
  await expect.poll(exported).toContain('milk');
});
