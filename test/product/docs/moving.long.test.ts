/** Runs docs/examples/moving.md in Chromium, on what the real Replicache and Dexie have stored. */
import { execFile } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { promisify } from 'node:util';
import type { Page } from 'playwright-core';
import { expect, onTestFinished, test } from 'vitest';
import { giveThrough, importFile } from '../../../packages/server/src/cli/import/import-file.js';
import { versionOf } from '../../shared/bench/client/fetched-peers.js';
import { bundleForPage, chromiumFor, launchBrowser, servePage } from '../e2e/browser.js';
import { fetchedPackages } from '../install/fetched-packages.js';
import { root } from './examples.js';
import { serve, writeExamples } from './moving-files.js';

const chromium = chromiumFor('carrying over data from browsers');
const PATIENT = { timeout: 60_000 };

type Note = { id: string; text: string };
type Pending = { clientID: string; id: number; name: string; args: { id: 'a' | 'b'; title: string } };

// The globals of the page. The libraries are installed only when the tests run.
declare function logIn(url: string, user: string, space: string): Promise<void>;
declare function carry(): Promise<void>;
declare function carryUntil(count: number): Promise<void>;
declare const space: {
  health: { pending: number };
  conflicts: unknown[];
  query<T>(read: (tx: { note: { all(): Note[] } }) => T): T;
  read<T>(read: (tx: object) => T, options: object): Promise<T>;
  mutate: { remove(id: unknown): { until(stage: string): Promise<unknown> } };
};
declare const rep: {
  mutate: Record<'vote' | 'rename', (args: object) => Promise<void>>;
  query(read: () => void): Promise<void>;
  experimentalPendingMutations(): Promise<Pending[]>;
  close(): Promise<void>;
};
declare const Replicache: new (options: object) => typeof rep;
declare const db: {
  version(version: number): { stores(stores: object): void };
  notes: Record<'add' | 'bulkAdd', (rows: object) => Promise<unknown>>;
};
declare const Dexie: new (name: string) => typeof db;

/** `carryUntil` never returns from the `count`th mutation, like a page that is about to close. */
const pageOf = (app: string, example: string): string => `
  import { defineClient } from '@oxbow/sdk';
  import { Dexie } from 'dexie';
  import { Replicache } from 'replicache';
  import app from './${app}';
  import { carryOver } from './${example}';
  Object.assign(window, {
    Dexie, Replicache,
    async logIn(url, user, name) {
      const replica = await defineClient({ app, url, token: () => user }).open(user);
      window.space = await replica.open(name);
    },
    carry: () => carryOver(space, 'tracker'),
    carryUntil: (count) => new Promise((resolve, reject) => {
      const stopping = (name) => (args) => {
        const receipt = space.mutate[name](args);
        if (--count > 0) return receipt;
        resolve();
        return { until: () => new Promise(() => {}) };
      };
      const mutate = { replay: stopping('replay'), adopt: stopping('adopt') };
      carryOver({ id: space.id, query: (read) => space.query(read), mutate }, 'tracker')
        .then(() => reject(new Error('It has ended too early.')), reject);
    }),
  });`;

function project(): string {
  const parent = join(root, '.tmp/moving');
  fetchedPackages(parent, { dexie: versionOf('dexie'), replicache: versionOf('replicache') });
  return writeExamples(parent);
}

async function site(app: string, example: string) {
  const folder = project();
  writeFileSync(join(folder, 'page.js'), pageOf(app, example));
  const server = await serve(folder, (await import(join(folder, app))).default);
  const pages = await servePage(await bundleForPage(pathToFileURL(join(folder, 'page.js'))));
  onTestFinished(() => pages.close());
  const browser = await launchBrowser(chromium ?? '');
  onTestFinished(() => browser.close());

  async function device() {
    const context = await browser.newContext();
    async function tab() {
      const page = await context.newPage();
      await page.goto(pages.url);
      await page.waitForFunction(() => 'logIn' in window);
      return page;
    }
    async function loggedIn(user: string, name: string) {
      const page = await tab();
      await page.evaluate((given) => logIn(...given), [server.url, user, name] as const);
      return page;
    }
    return { tab, loggedIn };
  }
  return { folder, server, device };
}

/** Also checks that the server has all updates of the page, and has applied each of them. */
async function settledRows(page: Page, table: string): Promise<Note[]> {
  await expect.poll(() => page.evaluate(() => space.health.pending), PATIENT).toBe(0);
  expect(await page.evaluate(() => space.conflicts.length)).toBe(0);
  return page.evaluate((name) => space.read((tx) => Reflect.get(tx, name).all(), { timeoutMs: 60_000 }), table);
}

test('the examples compile', async () => {
  const folder = project();
  const compilerOptions = { strict: true, noEmit: true, skipLibCheck: true, module: 'preserve', target: 'es2022', types: [] };
  writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions }));
  const tsc = join(root, 'node_modules/typescript-7/bin/tsc');
  const { stdout } = await promisify(execFile)(process.execPath, [tsc, '-p', folder]).catch((error) => error);
  expect(stdout).toBe('');
}, 300_000);

test.runIf(chromium !== undefined)("Replicache's unsent mutations happen once, and those that the old server has applied don't repeat", async () => {
  const { folder, server, device } = await site('tracker-app.ts', 'from-replicache.ts');
  const [laptop, phone] = [await device(), await device()];
  const old = { isFrozen: false, issues: { a: { id: 'a', title: 'A', votes: 0 }, b: { id: 'b', title: 'B', votes: 0 } }, clients: new Map<string, number>() };
  function push(mutations: readonly Pending[]) {
    if (old.isFrozen) return 503;
    for (const { clientID, id, name, args } of mutations) {
      if (id <= (old.clients.get(clientID) ?? 0)) continue;
      old.clients.set(clientID, id);
      if (name === 'vote') old.issues[args.id].votes += 1;
      else old.issues[args.id].title = args.title;
    }
    return 200;
  }
  async function oldTab({ tab }: typeof laptop) {
    const page = await tab();
    await page.exposeFunction('push', push);
    await page.evaluate(() => {
      const note = (tx: Map<string, unknown>, args: Pending['args']) => tx.set(args.id, args);
      const mutators = { rename: note, vote: note };
      const pusher = async ({ mutations }: { mutations: Pending[] }) =>
        ({ httpRequestInfo: { httpStatusCode: await push(mutations), errorMessage: '' } });
      Object.assign(window, { rep: new Replicache({ name: 'tracker', mutators, pusher }) });
    });
    return page;
  }
  const vote = (page: Page, id: string, times: number) => page.evaluate(async ([issue, count]) => {
    for (let n = 0; n < count; n++) await rep.mutate.vote({ id: issue });
  }, [id, times] as const);
  const rename = (page: Page, id: string, title: string) =>
    page.evaluate((args) => rep.mutate.rename(args), { id, title });
  const stored = (page: Page) => page.evaluate(async () => {
    const other = new Replicache({ name: 'tracker', mutators: { rename() {}, vote() {} } });
    await other.query(() => undefined);
    const { length } = await other.experimentalPendingMutations();
    await other.close();
    return length;
  });

  // No pull confirms these, so they stay in the queues.
  const [first, second, bens] = [await oldTab(laptop), await oldTab(laptop), await oldTab(phone)];
  await vote(first, 'a', 2);
  await rename(first, 'a', "Ann's");
  await expect.poll(() => old.issues.a.title, PATIENT).toBe("Ann's");
  await rename(bens, 'a', "Ben's");
  await expect.poll(() => old.issues.a.title, PATIENT).toBe("Ben's");
  old.isFrozen = true;
  await Promise.all([vote(first, 'a', 10), vote(second, 'a', 10), vote(bens, 'a', 5)]);
  await vote(second, 'deleted', 1);
  await rename(second, 'b', 'Unsent');
  await expect.poll(() => stored(first), PATIENT).toBe(25);
  await expect.poll(() => stored(bens), PATIENT).toBe(6);
  for (const page of [first, second, bens]) await page.close();

  const main = '{acme}/main';
  const lines = [
    ...Object.values(old.issues).map((row) => ({ space: main, table: 'issue', row })),
    ...[...old.clients].map(([id, last]) => ({ space: main, table: 'oldClient', row: { id, last } })),
    ...['ann', 'ben'].map((user) => ({ space: '{acme}', table: 'member', row: { user, name: user, role: 'admin' } })),
  ];
  writeFileSync(join(folder, 'rows.jsonl'), lines.map((line) => JSON.stringify(line)).join('\n'));
  await importFile(join(folder, 'rows.jsonl'), {}, giveThrough(server));

  const closed = await laptop.loggedIn('ann', main);
  await closed.evaluate(() => carryUntil(8));
  await closed.close();
  const tabs = [await laptop.loggedIn('ann', main), await laptop.loggedIn('ann', main), await phone.loggedIn('ben', main)];
  for (let start = 0; start < 2; start++) {
    await Promise.all(tabs.map((page) => page.evaluate(() => carry())));
    for (const page of tabs) await settledRows(page, 'issue');
    for (const page of tabs) {
      expect(await settledRows(page, 'issue')).toEqual([{ id: 'a', title: "Ben's", votes: 27 }, { id: 'b', title: 'Unsent', votes: 0 }]);
    }
  }
}, 300_000);

test.runIf(chromium !== undefined)('notes with the same Dexie keys on two devices all arrive once, and a deleted one stays deleted', async () => {
  const { device } = await site('notes-app.ts', 'from-dexie.ts');
  const [laptop, phone] = [await device(), await device()];
  const textsOf = (name: string, length: number) => Array.from({ length }, (_, n) => `${name} ${n}`);
  const oldTab = await laptop.tab();
  const written = [[oldTab, textsOf('laptop', 420)], [await phone.tab(), textsOf('phone', 130)]] as const;
  for (const [page, texts] of written) {
    await page.evaluate(async (all) => {
      Object.assign(window, { db: new Dexie('notes') });
      db.version(1).stores({ notes: '++id' });
      await db.notes.bulkAdd(all.map((text) => ({ text })));
    }, texts);
  }
  const textsIn = async (page: Page) => (await settledRows(page, 'note')).map(({ text }) => text).toSorted();

  const closed = await laptop.loggedIn('ann', 'home/ann');
  await closed.evaluate(() => carryUntil(3));
  await closed.close();
  const tabs: Page[] = [];
  for (const one of [laptop, laptop, phone, phone]) tabs.push(await one.loggedIn('ann', 'home/ann'));
  await Promise.all(tabs.map((page) => page.evaluate(() => carry())));
  for (const page of tabs) await settledRows(page, 'note');
  const all = written.flatMap(([, texts]) => texts).toSorted();
  for (const page of tabs) expect(await textsIn(page)).toEqual(all);

  await tabs[2]?.evaluate(() => {
    const note = space.query((tx) => tx.note.all().find(({ text }) => text === 'laptop 0'));
    return space.mutate.remove(note?.id).until('decided');
  });
  await oldTab.evaluate(() => db.notes.add({ text: 'written late' }));
  await Promise.all(tabs.map((page) => page.evaluate(() => carry())));
  for (const page of tabs) await settledRows(page, 'note');
  const left = [...all.filter((text) => text !== 'laptop 0'), 'written late'];
  for (const page of tabs) expect(await textsIn(page)).toEqual(left);

  const colleague = await laptop.loggedIn('ben', 'home/ben');
  await colleague.evaluate(() => carry());
  expect(await textsIn(colleague)).toEqual([]);
}, 300_000);
