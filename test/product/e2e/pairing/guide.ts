/** Builds the dialog for pairing from the text of docs/examples/peers.md, and serves it. */
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createServer } from '@oxbow/server';
import type { BrowserContext, Page } from 'playwright-core';
import { build, preview } from 'vite';
import { expect, onTestFinished } from 'vitest';
import { addPeersKey } from '../../../../packages/server/src/drivers/peers/peers-file.js';
import { root } from '../../docs/examples.js';
import { notes } from '../notes-app.js';
import { freePort } from '../processes.js';
import type {} from './page.js';

export const PATIENCE = { timeout: 90_000 };

const MAIN = `
  import { crew, replica } from '../../test/product/e2e/pairing/page.ts';
  import { setUpPairing } from './dialog.js';
  setUpPairing(replica, 'team');
  window.crew = crew;
`;

function exampleIn(language: string): string {
  const guide = readFileSync(join(root, 'docs/examples/peers.md'), 'utf8');
  const [, code] = new RegExp(`## A dialog for pairing.*?\`\`\`${language}\n(.*?)\`\`\``, 's').exec(guide) ?? [];
  if (code === undefined) throw new Error(`The guide has no example in ${language}.`);
  return code;
}

export async function serveGuide() {
  // Within the repository, the page finds its packages.
  mkdirSync(join(root, '.tmp'), { recursive: true });
  const folder = mkdtempSync(join(root, '.tmp/pairing-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  writeFileSync(join(folder, 'dialog.js'), exampleIn('js'));
  writeFileSync(join(folder, 'index.html'), `<!doctype html><meta charset="utf-8">${exampleIn('html')}<script type="module">${MAIN}</script>`);
  const config = { root: folder, configFile: false, logLevel: 'error' } as const;
  await build({ ...config, resolve: { conditions: ['oxbow-source', 'browser'] } });
  const [pagePort, port] = [await freePort(), await freePort()];
  const pages = await preview({ ...config, preview: { host: '127.0.0.1', port: pagePort, strictPort: true } });
  onTestFinished(() => pages.close());
  const file = join(folder, 'peers.json');
  addPeersKey(file);

  return {
    folder,
    ports: [pagePort, port],
    async startServer() {
      const node = createServer({
        app: notes, data: join(folder, 'data'), port, auth: { devAuth: true },
        logger: { log: () => undefined }, peers: { file },
      });
      onTestFinished(() => node.close());
      await node.listen();
      return node;
    },
    async open(context: BrowserContext, user: string, url = `http://127.0.0.1:${pagePort}/`): Promise<Page> {
      const page = await context.newPage();
      await page.addInitScript((items) => { Object.assign(localStorage, items); }, { user, server: `ws://127.0.0.1:${port}/sync` });
      await page.goto(url, PATIENCE);
      await page.waitForFunction(() => 'crew' in window && window.crew.replica.peers.isCertified, undefined, PATIENCE);
      return page;
    },
  };
}

/** Waits until the dialog shows a link of that kind, and returns it. */
export async function shown(page: Page, kind: 'invitation' | 'answer'): Promise<string> {
  await expect.poll(() => page.inputValue('#link'), PATIENCE).toContain(`?space=team#near=${kind === 'answer' ? 'a' : 'o'},`);
  return page.inputValue('#link');
}

export async function closeWhenConnected(...pages: readonly Page[]): Promise<void> {
  for (const page of pages) {
    await expect.poll(() => page.locator('#step, #problem').allTextContents(), PATIENCE).toEqual(['Connected.', '']);
    await page.click('#close');
  }
}
