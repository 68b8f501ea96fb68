/**
 * `npm run fixtures` stores sample data of this build, and its client and server programs, in a
 * folder that is named after the commit. Run it on the commit of a release, after `npm run build`.
 * `npm run fixtures -- COMMIT` names an earlier commit that has the same product. The tests in this
 * folder then check that later builds can open the data.
 */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { build } from 'esbuild';
import { file, memory, openReplica, server } from '@oxbow/sdk/node';
import { backupData } from '../../../packages/server/src/backup/backup-data.js';
import { SERVER_VERSION } from '../../../packages/server/src/host/version.js';
import { bundleForPage, findChromium, launchBrowser, servePage } from '../e2e/browser.js';
import { app } from './app.js';
import { Author } from './author.js';
import { packFolder } from './packed-folder.js';
import type { ReleasedPage } from './released.page.js';
import { startCluster, startNode } from './servers.js';
import { writeAccounts } from './write-accounts.js';
import { writeBoard } from './write-board.js';
import { writeCafe } from './write-cafe.js';
import { writeDepot } from './write-depot.js';
import { writeInn } from './write-inn.js';
import { writeKiosk } from './write-kiosk.js';
import { writeLab } from './write-lab.js';
import { writeOffice } from './write-office.js';
import { writeShop } from './write-shop.js';
import { writeYard } from './write-yard.js';

declare const releasedPage: ReleasedPage;

const git = (...args: readonly string[]): string => execFileSync('git', args).toString().trim();

const commit = git('rev-parse', '--short=8', process.argv[2] ?? 'HEAD');
const changed = git(
  'diff', '--name-only', commit, '--',
  ...['sdk', 'server'].flatMap((name) => [`packages/${name}/src`, `packages/${name}/package.json`]),
  ':!*.test.ts', ':!*.test-d.ts', ':!*/testing/*');
if (changed !== '') throw new Error(`The product is not that of ${commit}. These files differ:\n${changed}`);
const into = join(import.meta.dirname, commit);
const folder = mkdtempSync(join(tmpdir(), 'oxbow-released-'));

/** What each author does, in this order. */
type Steps = Pick<Author, 'bookOnline' | 'clash' | 'writeOffline'>;

/**
 * Lets one author do all steps. Between two steps, another client books the hours that the author
 * wants next.
 */
async function writeAs(name: string, author: Steps, urls: readonly string[]): Promise<void> {
  await author.bookOnline();
  const other = await openReplica({
    app, storage: memory(), sync: [server(urls, { token: 'dev:dan' })],
  });
  const team = await other.open('team');
  for (const hour of [10, 11]) {
    const id = `dan-${name}-${hour}`;
    await team.mutate.book({
      id, room: name, hour, title: 'booked by dan', day: new Date('2026-11-30'), guests: new Set(), orElse: [],
    }).until('decided');
  }
  await other.close({ discard: true });
  await author.clash();
  await author.writeOffline();
}

async function writePage(name: string, urls: readonly string[], withTabs: boolean): Promise<void> {
  const chromium = findChromium();
  if (chromium === undefined) throw new Error('Install Chromium, or set OXBOW_CHROMIUM to its path.');
  const pages = await servePage(await bundleForPage(new URL('released.page.ts', import.meta.url)));
  const browser = await launchBrowser(chromium);
  const tab = await browser.newPage();
  await tab.goto(pages.url);
  await tab.waitForFunction(() => typeof releasedPage === 'object');
  await tab.evaluate((options) => releasedPage.open(options), { name, urls, withTabs });
  await writeAs(name, {
    bookOnline: () => tab.evaluate(() => releasedPage.bookOnline()),
    clash: () => tab.evaluate(() => releasedPage.clash()),
    writeOffline: () => tab.evaluate(() => releasedPage.writeOffline()),
  }, urls);
  await tab.evaluate(() => releasedPage.close());
  const stored = await tab.evaluate(() => releasedPage.stored());
  writeFileSync(join(into, withTabs ? 'browser-tabs.json' : 'browser.json'), `${JSON.stringify(stored, null, 1)}\n`);
  await browser.close();
  await pages.close();
}

async function writeFileReplica(name: string, urls: readonly string[]): Promise<void> {
  const replica = await openReplica({
    app, storage: file(join(folder, 'replica')), sync: [server(urls, { token: `dev:${name}` })],
  });
  await writeAs(name, await Author.open(name, replica), urls);
  writeFileSync(join(into, 'team.bundle'), await (await replica.open('team')).exportBundle());
  writeFileSync(join(into, 'unsynced.oxbow'), await replica.exportUnsynced());
  await replica.close();
  packFolder(join(folder, 'replica'), join(into, 'file-replica.gz'));
}

async function writeNode(): Promise<void> {
  const data = join(folder, 'node');
  const node = await startNode(data);
  await writePage('ann', node.urls, false);
  await writePage('bob', node.urls, true);
  await writeFileReplica('cem', node.urls);
  // Copy the folder while the server still runs. The copy is like a disk after a power failure: the
  // stored state lacks the last entries of the log.
  packFolder(data, join(into, 'node-killed.gz'));
  await node.close();
  packFolder(data, join(into, 'node.gz'));
  await backupData(data, join(into, 'node.backup'), new Date().toISOString());
}

async function writeCluster(): Promise<void> {
  const data = join(folder, 'cluster');
  const nodes = await startCluster(data);
  const eve = await openReplica({
    app, storage: memory(), sync: [server(nodes.urls, { token: 'dev:eve' })],
  });
  await writeAs('eve', await Author.open('eve', eve), nodes.urls);
  await eve.close({ discard: true });
  await nodes.close();
  packFolder(data, join(into, 'cluster.gz'));
}

/**
 * Bundles the SDK for Node and the apps, so that later tests can connect this client to newer
 * servers.
 */
async function writeClient(): Promise<void> {
  await build({
    stdin: {
      contents: [
        "export * from '@oxbow/sdk/node';", "export { peers } from '@oxbow/sdk/peers';",
        "export * from '@oxbow/sdk/backend';", "export { files } from '@oxbow/sdk/files';",
        "export { group } from '@oxbow/sdk/group';", "export { sqlite } from '@oxbow/sdk/sqlite';",
        "export { app } from './app.ts';", "export { accounts } from './accounts-app.ts';",
        "export * from '@oxbow/sdk/text';", "export * from '@oxbow/sdk/text/prosemirror';", "export { keepOffline } from '@oxbow/sdk/offline';",
        "export * from '@oxbow/sdk/order';", "export * from '@oxbow/sdk/workspaces';",
        "export * from '@oxbow/sdk/mirror';",
        "export { office } from './office-app.ts';", "export { wiki } from './wiki-app.ts';",
        "export { shop } from './shop-app.ts';", "export { yard } from './yard-app.ts';",
        "export { lab } from './lab-app.ts';", "export { cafe, menus } from './cafe-app.ts';",
        "export * from '@oxbow/sdk/undo';", "export { depots } from './depot-app.ts';",
        "export { kiosks } from './kiosk-app.ts';", "export { board } from './board-app.ts';",
      ].join('\n'),
      resolveDir: import.meta.dirname, loader: 'ts',
    },
    outfile: join(into, 'client.mjs'), bundle: true, minify: true, format: 'esm', platform: 'node',
    conditions: ['oxbow-source'], external: ['ws', 'lmdb', 'node-datachannel', 'prosemirror-*', 'zod'], logLevel: 'error',
  });
}

async function writeBrowserClient(): Promise<void> {
  await build({
    entryPoints: [join(import.meta.dirname, 'sdk.page.ts')],
    outfile: join(into, 'page.js'), bundle: true, minify: true, format: 'esm', platform: 'browser',
    conditions: ['oxbow-source'], logLevel: 'error',
  });
}

/**
 * Bundles the command `oxbow`. The bundle still needs the packages that are installed in this
 * checkout.
 */
async function writeServer(): Promise<void> {
  const { dependencies } = JSON.parse(readFileSync('package.json', 'utf8')) as {
    readonly dependencies: Readonly<Record<string, string>>;
  };
  await build({
    entryPoints: [join(import.meta.dirname, '../../../packages/server/src/store/lmdb/state-worker.ts')],
    outfile: join(into, 'state-worker.js'), bundle: true, minify: true, format: 'esm',
    platform: 'node', conditions: ['oxbow-source'], logLevel: 'error', external: ['lmdb'],
  });
  await build({
    entryPoints: [join(import.meta.dirname, '../e2e/oxbow.ts')],
    outfile: join(into, 'server.mjs'), bundle: true, minify: true, format: 'esm', platform: 'node',
    conditions: ['oxbow-source'], logLevel: 'error',
    external: Object.keys(dependencies).filter((name) => !name.startsWith('@oxbow/')),
    // The program reads its version from its package, which will have a later one.
    plugins: [{
      name: 'fixed-version',
      setup: ({ onLoad }) => onLoad({ filter: /host\/version\.ts$/ }, () => ({
        contents: `export const SERVER_VERSION = '${SERVER_VERSION}', PACKAGE_URL = import.meta.url;`,
      })),
    }],
  });
}

rmSync(into, { recursive: true, force: true });
mkdirSync(into, { recursive: true });
try {
  await writeNode();
  await writeCluster();
  await writeAccounts(folder, into);
  await writeOffice(folder, into);
  await writeShop(folder, into);
  await writeYard(folder, into);
  await writeLab(folder, into);
  await writeCafe(folder, into);
  await writeDepot(folder, into);
  await writeKiosk(folder, into);
  await writeBoard(folder, into);
  await writeInn(folder, into);
  await writeClient();
  await writeBrowserClient();
  await writeServer();
  // This comes last, because its editor gives the whole process a `document`.
  await (await import('./write-wiki.js')).writeWiki(folder, into);
  process.stdout.write(`${into}\n`);
} finally {
  rmSync(folder, { recursive: true, force: true });
}
