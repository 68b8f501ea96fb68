/**
 * `npm run bench -- peers` compares Oxbow's connections between browsers with y-webrtc. Both run in
 * Chromium, take turns, and use only this machine. `--runs` says how often.
 */
import { mkdirSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { Plugin } from 'esbuild';
import type { Browser, Page } from 'playwright-core';
import { allowConnections, findChromium, launchConnectable } from '../../product/e2e/browser.js';
import { gzipKib, pageScript } from './client/bundles.js';
import { fetchedPeers } from './client/fetched-peers.js';
import { ownProcessorMs } from './client/machine-load.js';
import type { ClientFlags } from './client.js';
import { oxbowServer, signallingServer, type Introducer } from './peers/introducers.js';
import { median } from './statistics.js';

const here = fileURLToPath(new URL('.', import.meta.url));
const scratch = join(here, '../../../.tmp/bench');
const RUNS = 3;
const QUESTIONS = 220;
/** The first answers are slow, because the browser has not compiled the code yet. */
const UNCOUNTED = 20;
const UPDATES = 5_000;
const CHARS = 200;
const MESH = 20;
/** After this time without a new connection or message, a mesh is at rest. */
const REST_MS = 5_000;

interface Library {
  readonly name: string;
  readonly script: string;
  introducer(): Promise<Introducer>;
  /** The imports of an app that stores its data and connects browsers. */
  readonly imports: string;
}

/** With `tabs()`, because y-webrtc also connects the tabs of one browser. */
const STORED = `import { defineApp, indexedDb, mutation, openReplica, server, table, tabs } from '@oxbow/sdk';
  globalThis.used = [defineApp, indexedDb, mutation, openReplica, server, table, tabs];`;
const OXBOW: Library = {
  name: 'oxbow', script: 'oxbow.js', introducer: () => oxbowServer(scratch),
  imports: `${STORED} import { peers } from '@oxbow/sdk/peers'; globalThis.more = peers;`,
};
const Y_WEBRTC: Library = {
  name: 'y_webrtc', script: 'y-webrtc.js', introducer: signallingServer,
  imports: `import { Doc } from 'yjs'; import { IndexeddbPersistence } from 'y-indexeddb';
    import { WebrtcProvider } from 'y-webrtc'; globalThis.used = [Doc, IndexeddbPersistence, WebrtcProvider];`,
};
const LIBRARIES = [OXBOW, Y_WEBRTC];
const GROUP_SCRIPT = 'group.js';

/** Leaves out the code that a page loads only when it needs it. */
const later: Plugin = {
  name: 'later',
  setup: ({ onResolve }) => {
    onResolve({ filter: /^\./ }, ({ kind, path }) =>
      (kind === 'dynamic-import' ? { path, external: true } : undefined));
  },
};

export async function measurePeers({ runs }: ClientFlags): Promise<Record<string, number>> {
  const { pages, modules } = await prepare();
  const samples = new Map<string, number[]>();
  const add = (figures: Readonly<Record<string, number>>): void => {
    for (const [name, value] of Object.entries(figures)) {
      samples.set(name, [...samples.get(name) ?? [], value]);
      console.error(`${name} ${value.toPrecision(4)}`);
    }
  };
  try {
    add(await weigh(modules));
    for (let run = 0; run < Number(runs ?? RUNS); run++) {
      for (const library of LIBRARIES) add(await measurePair(pages, library));
    }
    for (const library of LIBRARIES) add(await measureMesh(pages, library));
  } finally {
    await pages.close();
  }
  return Object.fromEntries([...samples].map(([name, values]) => [name, median(values)]));
}

/** The part `presence-peers` of `npm run bench -- backends`. */
export async function measurePeerPresence({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  const { pages } = await prepare();
  const figures: Record<string, number> = {};
  try {
    for (const library of LIBRARIES) {
      figures[`${library.name}.presence_ms`] = await withPair(pages, library, async (ann, bob) => {
        await bob.evaluate(() => members[0]?.mirror());
        return median(await ann.evaluate((count) => members[0]?.point(count, count / 5), isQuick ? 15 : 50) ?? []);
      });
    }
  } finally {
    await pages.close();
  }
  return figures;
}

/**
 * `npm run bench -- group`: a commit at a primary in a page, beside an update in y-webrtc. Each run
 * has two new browsers for each library.
 */
export async function measureGroup({ isQuick }: { readonly isQuick: boolean }): Promise<Record<string, number>> {
  const { pages } = await prepare();
  const count = isQuick ? 2 * UNCOUNTED : QUESTIONS;
  const runs: Record<string, number>[] = [];
  try {
    for (let run = 0; run < (isQuick ? 1 : RUNS); run++) {
      runs.push({
        ...await measureCommits(pages, count),
        'y_webrtc.one_update_ms': await withPair(pages, Y_WEBRTC, (ann, bob) => delayOf(ann, bob, count)),
      });
    }
  } finally {
    await pages.close();
  }
  return Object.fromEntries(Object.keys(runs[0] ?? {})
    .map((name) => [name, median(runs.map((figures) => figures[name] ?? NaN))]));
}

async function measureCommits(pages: Pages, count: number): Promise<Record<string, number>> {
  const [ann, bob] = await Promise.all([pages.open(), pages.open()]);
  const commitMs = async (page: Page, name: string): Promise<number> => {
    const times = await page.evaluate(([id, n]) => inGroup.commit(id, n), [name, count] as const);
    return median(times.slice(UNCOUNTED));
  };
  try {
    for (const page of [ann, bob]) await pages.addGroupDevice(page);
    await ann.evaluate(() => inGroup.group.found({ user: 'ann' }));
    const invitation = await ann.evaluate(() => inGroup.group.invite({ user: 'bob', spaces: { '*': 'rw' } }));
    const answer = await bob.evaluate((text) => inGroup.group.join(text), invitation);
    await ann.evaluate((text) => inGroup.group.admit(text), answer);
    return {
      'oxbow.member_commit_ms': await commitMs(bob, 'bob'),
      'oxbow.primary_commit_ms': await commitMs(ann, 'ann'),
    };
  } finally {
    await pages.end(ann, bob);
  }
}

async function prepare(): Promise<{ readonly pages: Pages; readonly modules: string }> {
  const executable = findChromium();
  if (executable === undefined) throw new Error('There is no Chromium: set OXBOW_CHROMIUM to its path.');
  mkdirSync(scratch, { recursive: true });
  const modules = fetchedPeers(scratch);
  return { modules, pages: await Pages.serve(executable, modules) };
}

async function weigh(modules: string): Promise<Record<string, number>> {
  const kib = async (imports: string): Promise<number> =>
    gzipKib(await pageScript(imports, here, modules, [later]));
  const oxbow = await kib(OXBOW.imports);
  return {
    'oxbow.gzip_kib': oxbow,
    'oxbow.gzip_kib_of_peers': oxbow - await kib(STORED),
    'y_webrtc.gzip_kib': await kib(Y_WEBRTC.imports),
  };
}

/** Connects two members in two browsers, and ends the server that has introduced them. */
async function withPair<R>(
  pages: Pages, library: Library, use: (ann: Page, bob: Page, linkMs: number | undefined) => Promise<R>,
): Promise<R> {
  const introducer = await library.introducer();
  const [ann, bob] = await Promise.all([pages.open(), pages.open()]);
  try {
    for (const [i, page] of [ann, bob].entries()) await pages.addMember(page, library, `user ${i}`, introducer);
    await ann.evaluate(() => members[0]?.seek());
    const linkMs = await bob.evaluate(() => members[0]?.connect());
    await introducer.end();
    return await use(ann, bob, linkMs);
  } finally {
    await pages.end(ann, bob);
  }
}

/** The median time until the other page sees an update. */
async function delayOf(ann: Page, bob: Page, count: number): Promise<number> {
  await bob.evaluate((n) => members[0]?.reply(n), count);
  return median(await ann.evaluate(([n, uncounted]) => members[0]?.ask(n, uncounted), [count, UNCOUNTED] as const) ?? []);
}

function measurePair(pages: Pages, library: Library): Promise<Record<string, number>> {
  return withPair(pages, library, async (ann, bob, linkMs) => {
    const oneUpdateMs = await delayOf(ann, bob, QUESTIONS);
    // The first updates may arrive before `receive` begins.
    const sizeBefore = await bob.evaluate(() => members[0]?.size() ?? 0);
    const beforeMs = ownProcessorMs();
    // Both pages have the clock of this machine.
    const [endMs = NaN, startMs = NaN] = await Promise.all([
      bob.evaluate(([count, size]) => members[0]?.receive(count, size), [UPDATES, sizeBefore] as const),
      ann.evaluate(([count, chars]) => members[0]?.writeMany(count, chars), [UPDATES, CHARS] as const),
    ]);
    return {
      [`${library.name}.first_link_ms`]: linkMs ?? NaN,
      [`${library.name}.one_update_ms`]: oneUpdateMs,
      [`${library.name}.updates_5000_ms`]: endMs - startMs,
      [`${library.name}.updates_5000_processor_ms`]: ownProcessorMs() - beforeMs,
    };
  });
}

/**
 * Many members in one page. Counts the messages that contain one certain update. The members get no
 * `BroadcastChannel`, because it would connect those in one browser without WebRTC.
 */
async function measureMesh(pages: Pages, library: Library): Promise<Record<string, number>> {
  const introducer = await library.introducer();
  const page = await pages.open();
  try {
    await page.evaluate(() => {
      Reflect.deleteProperty(globalThis, 'BroadcastChannel');
      const { send } = RTCDataChannel.prototype;
      globalThis.copies = 0;
      RTCDataChannel.prototype.send = function (this: RTCDataChannel, data: never): void {
        const text = typeof data === 'string' ? data : new TextDecoder().decode(data);
        if (text.includes('an update to count')) globalThis.copies += 1;
        send.call(this, data);
      };
    });
    for (let i = 0; i < MESH; i++) {
      await pages.addMember(page, library, `user ${i}`, introducer);
      await page.evaluate((at) => members[at]?.seek(), i);
    }
    const links = (): Promise<number> =>
      page.evaluate(() => members.reduce((sum, member) => sum + member.links(), 0));
    await atRest(links);
    await introducer.end();
    const linkCount = await atRest(links);
    await page.evaluate(() => members[0]?.write('counted', 'an update to count'));
    await page.waitForFunction(() => members.every((member) => member.has('counted')));
    const copies = await atRest(() => page.evaluate(() => globalThis.copies));
    return {
      [`${library.name}.mesh_links`]: linkCount / MESH,
      [`${library.name}.mesh_copies`]: copies / MESH,
    };
  } finally {
    await pages.end(page);
  }
}

/** Resolves to the number when it has not changed for a while. */
async function atRest(read: () => Promise<number>): Promise<number> {
  for (let before = -1; ;) {
    const present = await read();
    if (present === before) return present;
    before = present;
    await sleep(REST_MS);
  }
}

/** Serves the scripts of the libraries, and opens each page in a browser of its own. */
class Pages {
  readonly #executable: string;
  readonly #browsers = new Map<Page, Browser>();
  readonly #scripts = new Map<string, string>();
  readonly #server = createServer(({ url = '/' }, response) => {
    const script = this.#scripts.get(url.slice(1).split('?')[0] ?? '');
    response.setHeader('content-type', script === undefined ? 'text/html' : 'text/javascript');
    response.end(script ?? '<!doctype html><title>peers</title>');
  });

  private constructor(executable: string) {
    this.#executable = executable;
  }

  static async serve(executable: string, modules: string): Promise<Pages> {
    const pages = new Pages(executable);
    for (const { script } of LIBRARIES) {
      const entry = `import { member } from './peers/${script}'; import { install } from './peers/page.js'; install(member);`;
      pages.#scripts.set(script, await pageScript(entry, here, modules));
    }
    pages.#scripts.set(GROUP_SCRIPT, await pageScript(`import './peers/${GROUP_SCRIPT}';`, here, modules));
    await new Promise<void>((resolve) => pages.#server.listen(0, '127.0.0.1', resolve));
    return pages;
  }

  async open(): Promise<Page> {
    const browser = await launchConnectable(this.#executable);
    const page = await browser.newPage();
    this.#browsers.set(page, browser);
    page.on('pageerror', (error) => console.error(`  ${error.message}`));
    await allowConnections(page.context());
    await page.goto(this.#url);
    await page.evaluate(() => {
      // y-webrtc sends each address on its own. So leave out those of the network here, too.
      const { prototype } = RTCPeerConnection;
      const { addIceCandidate: add } = prototype;
      prototype.addIceCandidate = async function (this: RTCPeerConnection, given?: RTCIceCandidateInit | null) {
        if (given?.candidate?.includes(' 127.0.0.1 ') === true) await Reflect.apply(add, this, [given]);
      };
    });
    return page;
  }

  /** Loads the script once for each member, so that members in one page share nothing. */
  async addMember(page: Page, { script }: Library, name: string, { url }: Introducer): Promise<void> {
    const at = await page.evaluate(() => (globalThis.members ??= []).length);
    await page.addScriptTag({ type: 'module', url: `${this.#url}${script}?${at}` });
    await page.waitForFunction((count) => members.length > count, at);
    await page.evaluate(([i, user, introducer]) => members[i]?.open(user, introducer), [at, name, url] as const);
  }

  async addGroupDevice(page: Page): Promise<void> {
    await page.addScriptTag({ type: 'module', url: this.#url + GROUP_SCRIPT });
    await page.waitForFunction(() => 'inGroup' in globalThis);
  }

  async end(...pages: readonly Page[]): Promise<void> {
    for (const page of pages) await this.#browsers.get(page)?.close();
  }

  async close(): Promise<void> {
    for (const browser of this.#browsers.values()) await browser.close();
    this.#server.closeAllConnections();
    this.#server.close();
  }

  get #url(): string {
    // reason: a TCP server that listens has an address with a port.
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }
}
