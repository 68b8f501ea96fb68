/** Two people edit one text with real keys, in real browsers and through a real server. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { openText, textOf } from '@oxbow/sdk/text';
import { createServer, silentLogger, type OxbowServer } from '@oxbow/server';
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { notes } from '../../features/text/notes-app.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage, type PageServer } from './browser.js';
import { ENGINES } from './engines/engines.js';
import type { Profile, Tab } from './engines/tab.js';
import type { TextPage } from './text.page.js';

declare const page: TextPage;

let [folder, url, spaces] = ['', '', 0];
let node: OxbowServer;
let pages: PageServer;

beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-text-'));
  node = createServer({ app: notes, data: join(folder, 'server'), port: 0, auth: { devAuth: true }, logger: silentLogger });
  ({ url } = await node.listen());
  pages = await servePage(await bundleForPage(new URL('text.page.ts', import.meta.url)));
});
afterAll(async () => {
  await Promise.all([pages.close(), node.close()]);
  rmSync(folder, { recursive: true, force: true });
});

const addressOf = (user: string, editor: string, space: string): string =>
  `${pages.url}?${new URLSearchParams({ user, editor, space, server: url })}`;

async function inNode(name: string) {
  const replica = await openReplica({ app: notes, storage: memory(), sync: [server(url, { token: 'dev:cid' })] });
  onTestFinished(() => replica.close({ discard: true }));
  const space = await replica.open(name);
  const text = openText(space, 'write', 'n');
  const insert = async (behind: string, words: string): Promise<void> => {
    await expect.poll(() => text.toString()).toContain(behind);
    text.splice(text.toString().indexOf(behind) + behind.length, 0, words);
    await text.flush()?.until('decided');
  };
  return { insert, stored: () => space.query((tx) => textOf(tx.body, 'n')) };
}

for (const engine of ENGINES) describe.runIf(engine.isHere)(`in ${engine.name}`, () => {
  let profiles: Profile[] = [];
  beforeAll(async () => {
    profiles = await Promise.all(['ann', 'bob'].map((user) => engine.launch(join(folder, `${engine.name}-${user}`))));
  });
  afterAll(() => Promise.all(profiles.map((profile) => profile.close())));

  const ready = (tab: Tab): Promise<void> => tab.until(() => typeof page === 'object');
  const shows = (tab: Tab, content: string) => expect.poll(() => tab.evaluate(() => page.content())).toBe(content);
  const behind = (tab: Tab, words: string) => tab.evaluate((its) => page.select(its, true), words);
  async function open(editor: string, space = `s${++spaces}`): Promise<[Tab, Tab]> {
    const tabs = await Promise.all(profiles.map((profile, at) => profile.open(addressOf(at === 0 ? 'ann' : 'bob', editor, space))));
    await Promise.all(tabs.map(ready));
    return tabs as [Tab, Tab];
  }
  async function close(tabs: readonly Tab[]): Promise<void> {
    for (const tab of tabs) {
      expect(await tab.evaluate(() => page.reports)).toEqual([]);
      await tab.goto('about:blank');
    }
  }

  test('two people write a rich text online and offline, with a reload, and keep cursor, selection and undo', async () => {
    const [ann, bob] = await open('rich');
    await ann.type('One.\nTwo.');
    await shows(bob, 'doc(paragraph("One."), paragraph("Two."))');

    // Each cursor stays while the other person types in the same paragraph.
    await behind(ann, 'One');
    await behind(bob, 'One.');
    for (const [first, second] of [[' by', ' Then'], [' Ann', ' Bob'], ['x\b', '.']] as const) {
      await Promise.all([ann.type(first), bob.type(second)]);
      await expect.poll(async () => new Set(await Promise.all([ann, bob].map((tab) => tab.evaluate(() => page.content())))).size).toBe(1);
    }
    await shows(ann, 'doc(paragraph("One by Ann. Then Bob."), paragraph("Two."))');

    await bob.evaluate(() => page.select('Then'));
    await ann.type('\n');
    await shows(bob, 'doc(paragraph("One by Ann"), paragraph(". Then Bob."), paragraph("Two."))');
    expect(await bob.evaluate(() => [page.selected(), String(getSelection())])).toEqual(['Then', 'Then']);
    await bob.type('z', true);
    await shows(ann, 'doc(paragraph("One by Ann"), paragraph("."), paragraph("Two."))');

    for (const tab of [ann, bob]) await tab.evaluate(() => page.setOnline(false));
    await ann.evaluate(() => page.select('Two'));
    await ann.type('b', true);
    await behind(ann, 'One');
    await ann.type(' more');
    await behind(bob, 'Tw');
    await bob.type('ooo\nt');
    // The last keystrokes are not written yet when the page ends.
    await bob.reload();
    await ready(bob);
    await shows(bob, 'doc(paragraph("One by Ann"), paragraph("."), paragraph("Twooo"), paragraph("to."))');
    await ann.evaluate(() => {
      page.setOnline(true);
      page.text.flush();
    });
    await ann.until(() => page.space.pending().length === 0);
    await bob.evaluate(() => page.setOnline(true));
    for (const tab of [ann, bob]) {
      await shows(tab, 'doc(paragraph("One more by Ann"), paragraph("."), paragraph(strong("Twooo")), paragraph("t", strong("o"), "."))');
    }
    await close([ann, bob]);
  });

  test.each(['code', 'textarea'])('two people type at once in the editor %s, and a selection stays', async (editor) => {
    const [ann, bob] = await open(editor);
    await ann.type('<>');
    await shows(bob, '<>');
    await behind(ann, '<');
    await behind(bob, '>');
    await Promise.all([ann.type('aaa\nab\b'), bob.type('bbb bb')]);
    for (const tab of [ann, bob]) await shows(tab, '<aaa\na>bbb bb');
    await bob.evaluate(() => page.select('bbb'));
    await ann.type('!');
    await shows(bob, '<aaa\na!>bbb bb');
    expect(await bob.evaluate(() => page.selected())).toBe('bbb');
    await close([ann, bob]);
  });
});

const chromium = chromiumFor('input methods, cursors and images in a shared text');

describe.runIf(chromium !== undefined)('in Chromium with its devtools', () => {
  let browser: Awaited<ReturnType<typeof launchBrowser>>;
  beforeAll(async () => void (browser = await launchBrowser(chromium ?? '')));
  afterAll(() => browser.close());

  async function open(user: string, editor: string, space: string, given?: Awaited<ReturnType<typeof browser.newContext>>) {
    const context = given ?? await browser.newContext();
    onTestFinished(() => context.close());
    const tab = await context.newPage();
    await tab.goto(addressOf(user, editor, space));
    await tab.waitForFunction(() => typeof page === 'object');
    return tab;
  }

  test.each(['rich', 'code', 'textarea'])('an input method composes in the editor %s while edits arrive', async (editor) => {
    const space = `s${++spaces}`;
    const [tab, cid] = [await open('ann', editor, space), await inNode(space)];
    const devtools = await tab.context().newCDPSession(tab);
    await tab.keyboard.type('ab');
    await expect.poll(cid.stored).toBe('ab');
    for (const [text, remote] of [['に', '1'], ['にほ', '2'], ['にほん', '3']] as const) {
      await devtools.send('Input.imeSetComposition', { text, selectionStart: text.length, selectionEnd: text.length });
      await cid.insert('a', remote);
      await tab.waitForFunction((its) => JSON.stringify(page.space.query((tx) => tx.body.all())).includes(`["${its}"]`), remote);
    }
    await devtools.send('Input.insertText', { text: '日本' });
    await expect.poll(() => tab.evaluate(() => page.content())).toContain('a321b日本');
    await tab.keyboard.type('!');
    await expect.poll(cid.stored).toBe('a321b日本!');
    expect(await tab.evaluate(() => page.reports)).toEqual([]);
  });

  test('Ctrl+Z leaves the paragraphs that another person has written inside the undone passage', async () => {
    const space = `s${++spaces}`;
    const [ann, bob] = [await open('ann', 'rich', space), await open('bob', 'rich', space)];
    const bothShow = async (content: string): Promise<void> => {
      for (const tab of [ann, bob]) await expect.poll(() => tab.evaluate(() => page.content())).toBe(content);
    };
    await ann.keyboard.type('Agenda\nOther business');
    await bothShow('doc(paragraph("Agenda"), paragraph("Other business"))');
    await bob.evaluate(() => page.select('Agenda', true));
    await bob.keyboard.type('\nFirst point\nSecond point');
    const all = 'doc(paragraph("Agenda"), paragraph("First point"), paragraph("Second point"), paragraph("Other business"))';
    await bothShow(all);
    await ann.keyboard.press('ControlOrMeta+z');
    await bothShow('doc(paragraph, paragraph("First point"), paragraph("Second point"))');
    await ann.keyboard.press('ControlOrMeta+y');
    await bothShow(all);
    for (const tab of [ann, bob]) expect(await tab.evaluate(() => page.reports)).toEqual([]);
  });

  test('keystrokes are saved if their tab is closed at once', async () => {
    const [space, context] = [`s${++spaces}`, await browser.newContext()];
    const tab = await open('ann', 'rich', space, context);
    await tab.evaluate(() => page.setOnline(false));
    await tab.keyboard.type('last words');
    await Promise.all([tab.waitForEvent('close'), tab.close({ runBeforeUnload: true })]);
    const again = await open('ann', 'rich', space, context);
    await expect.poll(() => again.evaluate(() => page.content())).toBe('doc(paragraph("last words"))');
  });

  /** Puts HTML with a huge picture on the clipboard, as a mail program does. */
  async function copyMail(tab: Awaited<ReturnType<typeof open>>, kind: 'png' | 'svg'): Promise<void> {
    await tab.context().grantPermissions(['clipboard-read', 'clipboard-write']);
    await tab.evaluate(async (isPng) => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 600, height: 600 });
      const noise = new ImageData(600, 600);
      for (let at = 0; at < noise.data.length; at += 60_000) crypto.getRandomValues(noise.data.subarray(at, at + 60_000));
      canvas.getContext('2d')?.putImageData(noise, 0, 0);
      const src = isPng ? canvas.toDataURL() : `data:image/svg+xml;base64,${'A'.repeat(1_500_000)}`;
      const html = new Blob([`<p>like this <img alt="mail" src="${src}"></p><p>but green</p>`], { type: 'text/html' });
      await navigator.clipboard.write([new ClipboardItem({ 'text/html': html, 'text/plain': new Blob(['like this'], { type: 'text/plain' }) })]);
    }, kind === 'png');
  }
  const showsMail = (tab: Awaited<ReturnType<typeof open>>) =>
    tab.waitForFunction(() => document.querySelector<HTMLImageElement>('img[alt="mail"]')?.naturalWidth === 600);

  test('a paste that cannot be stored is taken back and reported, and the next keys change the selected words', async () => {
    const space = `s${++spaces}`;
    const [ann, bob] = [await open('ann', 'rich', space), await open('bob', 'rich', space)];
    await ann.keyboard.type('Intro.\nPay 100 euros.');
    await ann.evaluate(() => page.select('Intro.', true));
    await copyMail(ann, 'svg');
    await ann.keyboard.press('Control+V');
    await expect.poll(() => ann.evaluate(() => page.reports)).toEqual([expect.stringContaining('too large')]);
    await ann.keyboard.type('!');
    await ann.evaluate(() => page.select('100'));
    await ann.keyboard.type('250');
    for (const tab of [ann, bob]) {
      await expect.poll(() => tab.evaluate(() => page.content())).toBe('doc(paragraph("Intro.!"), paragraph("Pay 250 euros."))');
    }
  });

  test('a picture in pasted HTML becomes a file, which follows when it is cut and pasted into another space', async () => {
    const [first, second] = [`s${++spaces}`, `s${++spaces}`];
    const ann = await open('ann', 'rich', first);
    await copyMail(ann, 'png');
    await ann.keyboard.press('Control+V');
    await showsMail(await open('bob', 'rich', first));

    // Cid has never had the bytes, except by looking at the first page.
    const cid = await open('cid', 'rich', first);
    await showsMail(cid);
    for (const keys of ['Control+A', 'Control+X']) await cid.keyboard.press(keys);
    await expect.poll(() => ann.evaluate(() => page.content())).toBe('doc(paragraph)');
    await cid.goto(addressOf('cid', 'rich', second));
    await cid.waitForFunction(() => typeof page === 'object');
    await cid.keyboard.press('Control+V');
    const dan = await open('dan', 'rich', second);
    await showsMail(dan);
    expect(await dan.evaluate(() => page.content())).toBe('doc(paragraph("like this ", image), paragraph("but green"))');
    for (const tab of [ann, cid]) expect(await tab.evaluate(() => page.reports)).toEqual([]);
  });

  test('a pasted picture becomes a file, and the other person sees it and the cursor', async () => {
    const space = `s${++spaces}`;
    const [ann, bob] = [await open('ann', 'rich', space), await open('bob', 'rich', space)];
    await ann.keyboard.type('Look: ');
    await ann.evaluate(async () => {
      const canvas = new OffscreenCanvas(30, 20);
      canvas.getContext('2d')?.fillRect(0, 0, 30, 20);
      const clipboardData = new DataTransfer();
      clipboardData.items.add(new File([await canvas.convertToBlob()], 'black.png', { type: 'image/png' }));
      document.activeElement?.dispatchEvent(new ClipboardEvent('paste', { clipboardData, bubbles: true, cancelable: true }));
    });
    await bob.waitForFunction(() => document.querySelector<HTMLImageElement>('img[alt="black.png"]')?.naturalWidth === 30);
    await ann.evaluate(() => page.select('Look'));
    await expect.poll(() => bob.locator('.oxbow-selection, .oxbow-cursor').allTextContents()).toEqual(['Look', 'ann']);
  });
});
