/**
 * Five browsers, each on a host of its own (../cluster/hosts.ts), lose first the server and then
 * the network. Nobody is left who could introduce them, so their own connections must recover.
 */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { createServer } from '@oxbow/server';
import { expect, it, onTestFinished } from 'vitest';
import { addPeersKey } from '../../../packages/server/src/drivers/peers/peers-file.js';
import { Hosts } from '../../servers/cluster/hosts.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage } from './browser.js';
import type {} from './by-hand/page.js';
import { SCENE_MS } from './engines/engines.js';
import { notes } from './notes-app.js';

const USERS = ['ann', 'bob', 'cleo', 'dan', 'eve'];
/** Chromium calls a connection `failed` after 15 to 18 seconds. */
const AWAY_MS = 20_000;
const PATIENCE = { timeout: 180_000, interval: 500 };

const chromium = chromiumFor('browsers that lose their network');

it.runIf(chromium !== undefined)('five browsers without a server lose the network for 20 s, and find each other again', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-network-away-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  const hosts = Hosts.start(USERS.length);
  onTestFinished(() => hosts.stop());
  const file = join(folder, 'peers.json');
  addPeersKey(file);
  const node = createServer({
    app: notes, data: join(folder, 'data'), port: 0, auth: { devAuth: true },
    logger: { log: () => undefined }, peers: { file },
  });
  onTestFinished(() => node.close());
  const { url } = await node.listen();
  const pages = await servePage(await bundleForPage(new URL('by-hand/page.ts', import.meta.url)));
  onTestFinished(() => pages.close());

  const devices = await Promise.all(USERS.map(async (user, host) => {
    hosts.addGateway(host);
    for (const { port } of [new URL(url), new URL(pages.url)]) {
      const lent = await hosts.lend(host, Number(port));
      onTestFinished(() => { lent.close(); });
    }
    const program = join(folder, user);
    writeFileSync(program, `#!/bin/sh\nexec ${hosts.prefix(host).join(' ')} '${chromium}' "$@"\n`, { mode: 0o755 });
    const browser = await launchBrowser(program);
    onTestFinished(() => browser.close());
    const page = await browser.newPage();
    await page.goto(pages.url, PATIENCE);
    await page.evaluate(async (a) => {
      await window.byHand.open(a.user, a.url);
      await window.byHand.peers(a.user).prepare();
    }, { user, url });
    return { user, page };
  }));

  const haveLinks = (count: number): Promise<void> => expect.poll(() => Promise.all(devices.map(({ user, page }) =>
    page.evaluate((own) => window.byHand.peers(own).list.filter((one) => one.user).length, user))), PATIENCE)
    .toEqual(USERS.map(() => count));
  const write = (when: string): Promise<unknown> => Promise.all(devices.map(({ user, page }) =>
    page.evaluate((a) => window.byHand.write(a.user, `${a.when} ${a.user}`), { user, when })));
  /** For each device, the users whose notes it has. */
  const seen = (when: string): Promise<string[][]> => Promise.all(devices.map(({ user, page }) =>
    page.evaluate((a) => a.all.filter((of) => window.byHand.has(a.user, `${a.when} ${of}`)), { user, when, all: USERS })));
  const allSee = (when: string): Promise<void> =>
    expect.poll(() => seen(when), PATIENCE).toEqual(USERS.map(() => USERS));

  await expect.poll(() => Promise.all(devices.map(({ user, page }) =>
    page.evaluate((own) => window.byHand.peers(own).list.length >= 3, user))), PATIENCE).not.toContain(false);
  await node.close();
  await haveLinks(4);
  await write('before');
  await allSee('before');

  for (const host of USERS.keys()) hosts.unplug(host);
  await write('apart');
  await Promise.all([sleep(AWAY_MS), haveLinks(0)]);
  expect(await seen('apart')).toEqual(USERS.map((user) => [user]));

  hosts.mend();
  await allSee('apart');
  await haveLinks(4);
  await write('after');
  await allSee('after');
}, SCENE_MS);
