/** A replica in a real Chromium whose profile is damaged between two visits, or full. */
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect, test } from 'vitest';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import { createServer, silentLogger, type OxbowServer } from '../../../packages/server/src/index.js';
import { randomFor } from '../../chance.js';
import { BACKENDS, sqliteFilesIn, type Backend } from './backends.js';
import { bundleForPage, chromiumFor, launchProfile, servePage, type PageServer } from './browser.js';
import type { DurabilityPage, Opening } from './durability.page.js';
import { notes } from './notes-app.js';

declare const durability: DurabilityPage;

const random = randomFor('stored profile');
/** Chromium compresses what it stores. */
const randomText = (length: number): string =>
  Buffer.from(Uint32Array.from({ length: Math.ceil(length / 5) }, () => random.uint32()).buffer).toString('base64').slice(0, length);

/** Chromium stores a key with each ASCII character raised by one. */
const storedKey = (text: string): Buffer => Buffer.from(Buffer.from(text).map((byte) => byte + 1));

const chromium = chromiumFor('a replica whose profile is damaged or full');
let pages: PageServer;
let folder: string;
let node: OxbowServer;
let url: string;

beforeAll(async () => {
  pages = await servePage(await bundleForPage(new URL('durability.page.ts', import.meta.url)));
});
afterAll(() => pages.close());
beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'oxbow-stored-'));
  node = createServer({ app: notes, data: join(folder, 'server'), auth: { devAuth: true }, logger: silentLogger, port: 0 });
  ({ url } = await node.listen());
});
afterEach(async () => {
  await node.close();
  rmSync(folder, { recursive: true, force: true, maxRetries: 10 });
});

/** Starts the browser with the test's profile, and closes it after `task`. */
async function inProfile(backend: Backend, task: (tab: Page) => Promise<void>): Promise<void> {
  const profile = await launchProfile(chromium ?? '', join(folder, 'profile'), { backend });
  try {
    const tab = await profile.newPage();
    await tab.goto(pages.url);
    await tab.waitForFunction(() => typeof durability === 'object');
    await task(tab);
  } finally {
    await profile.close();
  }
}

describe.runIf(chromium)('a replica whose SQLite file has lost a block', () => {
  async function visit(opening: Opening, task: (tab: Page) => Promise<void>): Promise<void> {
    await inProfile('SQLite', async (tab) => {
      await tab.evaluate((options) => durability.open('notes', options), opening);
      await task(tab);
      await tab.evaluate(() => durability.close());
      // Chromium moves its log into the file only two seconds after the last connection has ended.
      await expect.poll(() => globSync(join(folder, 'profile/Default/IndexedDB/*/*-wal')), { timeout: 30_000 }).toEqual([]);
    });
  }

  /** `key`: only the blocks count that have a record with this word in its key. */
  function zeroBlock(type: 'leaf' | 'overflow', position: number, key = ''): void {
    const [file = ''] = sqliteFilesIn(join(folder, 'profile'));
    const database = new DatabaseSync(file);
    const places = database.prepare("select * from dbstat where name = 'records' and pagetype = ?").all(type);
    database.close();
    const bytes = readFileSync(file);
    const blocks = places.map(({ pgoffset, pgsize }) => bytes.subarray(Number(pgoffset), Number(pgoffset) + Number(pgsize)));
    const block = blocks.filter((one) => one.includes(storedKey(key))).at(position);
    if (block === undefined) throw new Error('The file has no such block');
    block.fill(0);
    writeFileSync(file, bytes);
  }

  test.for([1, 20])('reports that the newest of %i saved updates are missing', async (count) => {
    await visit({}, async (tab) => {
      for (let n = 0; n < count; n++) {
        await tab.evaluate(({ id, text }) => durability.write([id], 'saved', text), { id: `n${n}`, text: randomText(300) });
      }
    });
    zeroBlock('leaf', -1);
    await visit({}, async (tab) => {
      expect((await tab.evaluate(() => durability.counts())).length).toBeLessThan(count);
      expect(await tab.evaluate(() => durability.reports())).toEqual(['store-damaged']);
    });
  });

  test.for([
    { block: 'some of the conflicts', count: 30, position: 1, text: 'Conflicts that you had not dismissed are gone.' },
    { block: 'a conflict and all other records of its space', count: 1, position: 0, text: "space 'team'" },
  ])('reports that the block had $block', async ({ count, position, text: expected }) => {
    await visit({ server: url }, async (tab) => {
      for (let n = 0; n < count; n++) {
        await tab.evaluate(({ id, text }) => durability.refuse(id, text), { id: `n${n}`, text: randomText(300) });
      }
    });
    zeroBlock('leaf', position, 'conflict');
    await visit({}, async (tab) => {
      expect(await tab.evaluate(() => durability.conflicts())).toBeLessThan(count);
      expect(await tab.evaluate(() => durability.reports())).toEqual(['store-damaged']);
      expect(await tab.evaluate(() => durability.damageText())).toContain(expected);
    });
  });

  // Chromium fails to read a damaged value that it has compressed, and returns null for others.
  test.for([
    ['update', 'random'], ['update', 'repetitive'], ['conflict', 'repetitive'],
  ] as const)('loses only the big %s with %s text that had the block, and reports that', async ([kind, sort]) => {
    const big = sort === 'random' ? randomText(500_000) : randomText(250_000).repeat(2);
    await visit({ server: url }, async (tab) => {
      await tab.evaluate(() => durability.refuse('small', 'x'));
      if (kind === 'conflict') await tab.evaluate((text) => durability.refuse('big', text), big);
      await tab.evaluate(() => durability.goOffline());
      await tab.evaluate(() => durability.write(['a'], 'saved'));
      if (kind === 'update') await tab.evaluate((text) => durability.write(['big'], 'saved', text), big);
      await tab.evaluate(() => durability.write(['b'], 'saved'));
    });
    zeroBlock('overflow', 1);
    await visit({}, async (tab) => {
      expect(await tab.evaluate(() => durability.reports())).toContain('store-damaged');
      await tab.evaluate(() => durability.write(['c'], 'saved'));
    });
    await visit({ server: url }, async (tab) => {
      await tab.evaluate(() => durability.write(['d'], 'committed'));
      expect(await tab.evaluate(() => durability.counts('committed'))).toEqual(['a:1', 'b:1', 'c:1', 'd:1']);
      expect(await tab.evaluate(() => durability.conflicts())).toBe(1);
      expect(await tab.evaluate(() => durability.reports())).toEqual([]);
    });
  });

  test('keeps the unsent updates of all spaces if the block had committed rows', async () => {
    await visit({ server: url, tabs: true }, async (tab) => {
      await tab.evaluate((text) => durability.write(['big'], 'committed', text), randomText(50_000));
      await tab.evaluate(() => durability.goOffline());
      await tab.evaluate(() => durability.write(['a'], 'saved'));
      for (const name of ['work', 'zoo']) await tab.evaluate((of) => durability.writeIn(of, 'b', 'saved'), name);
    });
    zeroBlock('overflow', 1);
    await visit({ tabs: true }, async (tab) => {
      expect(await tab.evaluate(() => durability.counts())).toEqual(['a:1']);
      expect(await tab.evaluate(() => durability.reports())).toContain('store-lost');
      expect(await tab.evaluate(() => durability.reports())).not.toContain('store-failed');
      expect(await tab.evaluate(() => durability.storage())).toMatchObject({ kind: 'indexeddb', evicted: { unsynced: [] } });
    });
    await visit({ server: url, tabs: true }, async (tab) => {
      await tab.waitForFunction(() => durability.unsynced() === 0 && durability.pending() === 0);
      expect(await tab.evaluate(() => durability.counts('committed'))).toEqual(['a:1', 'big:1']);
      for (const name of ['work', 'zoo']) expect(await tab.evaluate((of) => durability.countsIn(of), name)).toEqual(['b:1']);
      expect(await tab.evaluate(() => durability.reports())).toEqual([]);
    });
  });
});

describe.runIf(chromium)('a replica whose downloads fill the quota', () => {
  /** Another user writes `count` notes of 30 kB into each of these spaces. */
  async function fill(names: readonly string[], count: number): Promise<void> {
    const ben = await openReplica({ app: notes, storage: memory(), dev: false, sync: [server(url, { token: 'dev:ben' })] });
    for (const name of names) {
      const space = await ben.open(name);
      const receipts = Array.from({ length: count }, (_, n) => space.mutate.write({ id: `n${n}`, text: randomText(30_000) }));
      await Promise.all(receipts.map((receipt) => receipt.until('committed')));
      space.close();
    }
    await ben.close();
  }

  /** Chromium remembers the free space for half a minute, so the quota is set before any write. */
  async function openWithQuota(tab: Page, quotaSize: number): Promise<void> {
    const devtools = await tab.context().newCDPSession(tab);
    await devtools.send('Storage.overrideQuotaForOrigin', { origin: new URL(pages.url).origin, quotaSize });
    await tab.evaluate((to) => durability.open('notes', { server: to, tabs: true }), url);
  }

  async function downloadUntilFull(tab: Page, names: readonly string[]): Promise<void> {
    await openWithQuota(tab, 3e6);
    await tab.evaluate((list) => durability.keepOffline(list), names);
    await tab.waitForFunction(() => durability.downloadStall() === 'store-full');
    await tab.evaluate(() => durability.goOffline());
  }

  const save = (tab: Page, id: string, chars: number): Promise<void> =>
    tab.evaluate((note) => durability.write([note.id], 'saved', note.text), { id, text: randomText(chars) });
  const MANY = Array.from({ length: 40 }, (_, n) => `page/${n}`);

  test.for(BACKENDS)('stalls them and saves an edit, on %s', async (backend) => {
    await fill(MANY, 4);
    await inProfile(backend, async (tab) => {
      await downloadUntilFull(tab, MANY);
      await save(tab, 'a', 60_000);
      expect(await tab.evaluate(() => durability.storage())).toMatchObject({ status: 'ok' });
      expect(await tab.evaluate(() => durability.downloaded())).toBeGreaterThan(0);
    });
  });

  test.for(BACKENDS)('gives up a space that is larger than the quota, on %s', async (backend) => {
    await fill(['huge'], 200);
    await inProfile(backend, async (tab) => {
      await downloadUntilFull(tab, ['huge']);
      await save(tab, 'a', 60_000);
      expect(await tab.evaluate(() => durability.downloaded())).toBe(0);
    });
  });

  test('deletes downloads for more work than the reserve holds, also if the quota has shrunk since', async () => {
    await fill(MANY, 4);
    await inProfile('SQLite', async (tab) => {
      await downloadUntilFull(tab, MANY);
      for (const id of ['a', 'b']) await save(tab, id, 200_000);
    });
    await inProfile('SQLite', async (tab) => {
      await openWithQuota(tab, 1.5e6);
      await tab.evaluate(() => durability.goOffline());
      await save(tab, 'c', 200_000);
      expect(await tab.evaluate(() => durability.counts())).toEqual(['a:1', 'b:1', 'c:1']);
      expect(await tab.evaluate(() => durability.reports())).not.toContain('store-damaged');
    });
  });
});
