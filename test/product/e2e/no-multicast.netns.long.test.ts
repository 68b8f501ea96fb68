/**
 * Two browsers, each on a host of its own (../cluster/hosts.ts), pair with the dialog from the
 * guide on a network that drops multicast, so that neither can resolve the other's mDNS name.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { chromium, type Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { findBrowsers } from '../../../scripts/browsers.mjs';
import { Hosts } from '../../servers/cluster/hosts.js';
import { FLAGS } from './browser.js';
import { closeWhenConnected, PATIENCE, serveGuide, shown } from './pairing/guide.js';

/** The whole browser, because the headless shell treats the camera permission differently. */
const program = findBrowsers().Chromium;

async function exchangeLinks(inviter: Page, other: Page): Promise<void> {
  await other.fill('#paste', await shown(inviter, 'invitation'));
  await inviter.fill('#paste', await shown(other, 'answer'));
}

async function startOver(...pages: readonly Page[]): Promise<void> {
  for (const page of pages) {
    await page.reload();
    await page.waitForFunction(() => 'crew' in window, undefined, PATIENCE);
    await page.click('#pair');
  }
}

it.runIf(program !== undefined)('without multicast, the error names mDNS, and the camera permission of either device cures it', async () => {
  const hosts = Hosts.start(2);
  onTestFinished(() => hosts.stop());
  const guide = await serveGuide();
  const server = await guide.startServer();
  const start = async (user: string, host: number): Promise<Page> => {
    hosts.addGateway(host);
    for (const port of guide.ports) {
      const lent = await hosts.lend(host, port);
      onTestFinished(() => { lent.close(); });
    }
    const executablePath = join(guide.folder, user);
    writeFileSync(executablePath, `#!/bin/sh\nexec ${hosts.prefix(host).join(' ')} '${program}' "$@"\n`, { mode: 0o755 });
    const browser = await chromium.launch({ executablePath, args: [...FLAGS, '--use-fake-device-for-media-stream'] });
    onTestFinished(() => browser.close());
    return guide.open(await browser.newContext(), user);
  };
  const [ann, bob] = [await start('ann', 0), await start('bob', 1)];
  await server.close();

  // With multicast, the hidden addresses do no harm.
  await startOver(ann, bob);
  for (const page of [ann, bob]) expect(await shown(page, 'invitation')).toContain(',~');
  await exchangeLinks(ann, bob);
  await closeWhenConnected(ann, bob);

  hosts.dropMulticast();
  await startOver(ann, bob);
  await exchangeLinks(ann, bob);
  await expect.poll(() => ann.textContent('#problem'), PATIENCE).toMatch(/mDNS.*multicast.*camera/);
  expect(await ann.inputValue('#link')).toBe('');

  await ann.context().grantPermissions(['camera']);
  await ann.click('#scan');
  expect(await shown(ann, 'invitation')).toContain(hosts.address(0));
  await startOver(bob);
  await exchangeLinks(ann, bob);
  await closeWhenConnected(ann, bob);

  await startOver(ann, bob);
  expect(await shown(bob, 'invitation')).toContain(',~');
  await exchangeLinks(bob, ann);
  await closeWhenConnected(ann, bob);

  // With a real address in one of the codes, a failure must have another cause.
  hosts.part(0, 1);
  await startOver(ann, bob);
  await exchangeLinks(ann, bob);
  await expect.poll(() => ann.textContent('#problem'), PATIENCE).toContain('guest Wi-Fi');
}, 600_000);
