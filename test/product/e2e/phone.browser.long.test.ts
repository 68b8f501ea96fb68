/** What phones do to pages, with the browsers' own events: hiding, freezing and killing. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import { findBrowsers } from '../../../scripts/browsers.mjs';
import { randomFor } from '../../chance.js';
import { Stage } from '../../shared/stage/stage.js';
import { bundleForPage } from './browser.js';
import { Phone, type PhoneTab } from './engines/phone.js';
import { SceneServer } from './engines/scene-server.js';
import { endNetworkProcesses, showWebKit } from './engines/webkit.js';
import { tabsApp } from './tabs-app.js';
import type { TabsPage } from './tabs.page.js';

declare const tabsPage: TabsPage;

const { Chromium, WebKit } = findBrowsers();

async function serve(page: string) {
  const folder = mkdtempSync(join(tmpdir(), 'oxbow-phone-'));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  const pages = await SceneServer.start(await bundleForPage(new URL(page, import.meta.url)));
  onTestFinished(() => pages.close());
  return { folder, pages };
}

describe.runIf(Chromium)('in a Chromium that shows one tab at a time', () => {
  async function newPhone(freezeAfterMs: number) {
    const { folder, pages } = await serve('tabs.page.ts');
    const stage = await Stage.start(tabsApp);
    const phone = await Phone.launch(Chromium ?? '', folder, freezeAfterMs);
    onTestFinished(() => phone.close());
    const saved: string[] = [];
    const start = (tab: PhoneTab) => tab.evaluate((url) => tabsPage.open(url, 'phone'), stage.url);
    async function open(name: string) {
      const tab = await phone.open(`${pages.url}?${name}`);
      await start(tab);
      return Object.assign(tab, { name });
    }
    async function save(tab: PhoneTab) {
      const word = `word ${100 + saved.length}`;
      await tab.evaluate((id) => tabsPage.add(id), word);
      await tab.until((id) => tabsPage.stage(id) !== 'local', word);
      saved.push(`${word}*1`);
    }
    async function mustHaveAllOnce(tabs: readonly PhoneTab[]) {
      for (const tab of tabs) {
        await tab.show();
        await expect.poll(() => tab.evaluate(() => [tabsPage.words(), tabsPage.pending(), tabsPage.storage()]), { timeout: 90_000 })
          .toEqual([saved, [], 'ok']);
      }
      const team = await (await stage.device('bob')).open('team');
      expect(await team.read((tx) => tx.word.all().map(({ id, times }) => `${id}*${times}`))).toEqual(saved);
    }
    return { stage, start, open, save, mustHaveAllOnce };
  }

  test('three tabs that are hidden, frozen, killed and reloaded at random save each update, and it commits once', async () => {
    const { stage, start, open, save, mustHaveAllOnce } = await newPhone(500);
    const random = randomFor('phone');
    const tabs = [await open('a'), await open('b'), await open('c')];
    const events = Array.from({ length: 4 }, () => ['switch', 'freeze', 'freeze', 'kill', 'reload', 'network']).flat();
    let isOnline = true;
    while (events.length > 0) {
      const [event] = events.splice(random.int(0, events.length), 1);
      let shown = random.pick(tabs);
      const other = random.pick(tabs.filter((tab) => tab !== shown));
      await shown.show();
      await save(shown);
      if (event === 'freeze') {
        await shown.until((name) => localStorage.getItem(`frozen ?${name}`), other.name);
      } else if (event === 'kill') {
        const victim = random.pick(tabs);
        await victim.crash();
        shown = tabs[tabs.indexOf(victim)] = await open(String(events.length));
      } else if (event === 'reload') {
        await shown.reload();
        await start(shown);
      } else if (event === 'network') {
        isOnline = !isOnline;
        await (isOnline ? stage.restart() : stage.stop());
      }
      await save(shown);
    }
    await mustHaveAllOnce(tabs);
  });

  test('the user can sign out beside a frozen tab', async () => {
    const { open, save } = await newPhone(500);
    await save(await open('a'));
    const shown = await open('b');
    await shown.until(() => localStorage.getItem('frozen ?a'));
    expect(await shown.evaluate(() => tabsPage.signOut('phone'))).toBe('done');
  });

  test('a tab that was suspended does not bring back a right that the user has lost', async () => {
    const { stage, open, save } = await newPhone(3_600_000);
    const [one, two] = [await open('a'), await open('b')];
    await one.until(() => tabsPage.right() === 'rw');
    await one.suspend();
    await stage.restart({ auth: { authorize: (user = '') => ({ user, spaces: { team: 'r' } }) } });
    await two.until(() => tabsPage.right() === 'r');
    await save(two);
    await stage.stop();
    await two.crash();
    await one.show();
    await save(one);
    expect(await one.evaluate(() => tabsPage.right())).toBe('r');
  });

  test('each of two tabs saves while the other one is suspended', async () => {
    const { open, save, mustHaveAllOnce } = await newPhone(3_600_000);
    const [one, two] = [await open('a'), await open('b')];
    for (const [shown, hidden] of [[two, one], [one, two], [two, one]] as const) {
      await shown.show();
      await hidden.suspend();
      await save(shown);
    }
    await mustHaveAllOnce([one, two]);
  });
});

test.runIf(WebKit)('WebKit goes on saving rows and files after its storage process was killed twice', async () => {
  const { folder, pages } = await serve('storage-process.page.ts');
  let heard = pages.hears();
  if (WebKit) onTestFinished(await showWebKit(WebKit, folder, pages.url));
  for (let kills = 0; kills < 2; kills++) {
    expect(await heard).toBe('kill');
    heard = pages.hears();
    expect(endNetworkProcesses()).toBe(1);
  }
  expect(await heard).toBe('a,b,c');
});
