/**
 * Starts a browser for each session of the benchmark, with a new profile or with the profile of an
 * earlier session.
 */
import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, renameSync, rmSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { chromium, type Page } from 'playwright-core';
import { findBrowsers } from '../../../../scripts/browsers.mjs';
import { backendFlag, backendsIn } from '../../../product/e2e/backends.js';
import type { PeerName } from './metrics.js';

const FLAGS = [
  '--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run',
  '--disable-background-networking', '--disable-component-update', '--disable-sync',
  '--js-flags=--expose-gc', '--enable-blink-features=ForceEagerMeasureMemory',
  backendFlag('SQLite'),
];
/**
 * With these headers, a page is cross-origin isolated. Its clock is then accurate to 5 µs, and it
 * may measure its memory.
 */
const ISOLATED = {
  'cross-origin-opener-policy': 'same-origin', 'cross-origin-embedder-policy': 'require-corp',
};

/** The port changes with each run. A name keeps the origin, to which a seed is bound. */
const HOST = 'bench.localhost';

/** Starts a browser, opens the page of a library, runs `task`, and closes the browser. */
export type InBrowser = <T>(task: (page: Page) => Promise<T>) => Promise<T>;

/** A browser profile with stored events. It is reused, because filling it takes long. */
export interface Seed {
  readonly name: string;
  fill(inBrowser: InBrowser): Promise<unknown>;
  /** Runs on a copy of the filled profile, and throws if events are missing. */
  readonly check?: (page: Page) => Promise<unknown>;
}

export class Sessions {
  readonly executable: string;
  readonly version: string;
  readonly #scratch: string;
  readonly #server: Server;
  readonly #scripts = new Map<string, string>();

  private constructor(scratch: string, executable: string, server: Server) {
    this.#scratch = scratch;
    this.executable = executable;
    this.version = execFileSync(executable, ['--version'], { stdio: ['ignore', 'pipe', 'ignore'] })
      .toString().trim();
    this.#server = server;
    server.on('request', ({ url = '/' }: { url?: string }, response) => {
      const script = this.#scripts.get(url.slice(1, -'.js'.length));
      const type = url.endsWith('.js') ? 'text/javascript' : 'text/html; charset=utf-8';
      response.writeHead(200, { ...ISOLATED, 'content-type': type, 'cache-control': 'no-store' });
      response.end(script ?? `<!doctype html><script type="module" src="${url.replace(/\/$/, '')}.js"></script>`);
    });
  }

  static async start(scratch: string): Promise<Sessions> {
    // The headless shell, which tests prefer, cannot measure the memory of a page.
    const executable = findBrowsers().Chromium;
    if (executable === undefined) throw new Error('There is no Chromium: set OXBOW_CHROMIUM to its path.');
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    mkdirSync(scratch, { recursive: true });
    return new Sessions(scratch, executable, server);
  }

  serve(peer: string, script: string): void {
    this.#scripts.set(peer, script);
  }

  /** The address of a library's page, for a browser that this class has not started. */
  urlOf(peer: string): string {
    return `http://127.0.0.1:${this.#port}/${peer}`;
  }

  get #port(): number {
    // reason: a TCP server that listens has an address with a port.
    return (this.#server.address() as AddressInfo).port;
  }

  /**
   * Runs `task` with a new profile, and deletes the profile afterwards. `original`: the profile
   * begins as a copy of this one.
   */
  async inProfile<T>(task: (profile: string) => Promise<T>, original?: string): Promise<T> {
    const profile = mkdtempSync(join(this.#scratch, 'profile-'));
    try {
      if (original !== undefined) cpSync(original, profile, { recursive: true });
      const result = await task(profile);
      mustUseSqlite(profile);
      return result;
    } finally {
      rmSync(profile, { recursive: true, force: true });
    }
  }

  /**
   * Returns the folder of the seed, and fills it if necessary. It stays for later runs, until the
   * script of the library, the browser or its flags change.
   */
  async seeded(peer: PeerName, seed: Seed): Promise<string> {
    const folder = join(this.#scratch, 'seeds', `${peer}-${seed.name}`);
    const hash = createHash('sha256').update(`${this.version}\n${FLAGS.join()}\n${this.#scripts.get(peer)}`);
    const kept = join(folder, hash.digest('hex').slice(0, 16));
    if (existsSync(kept)) return kept;
    console.error(`seeding ${peer}-${seed.name}…`);
    rmSync(folder, { recursive: true, force: true });
    mkdirSync(folder, { recursive: true });
    await this.inProfile(async (profile) => {
      await seed.fill((task) => this.inBrowser(profile, peer, task));
      mustUseSqlite(profile);
      const { check } = seed;
      if (check !== undefined) await this.inProfile((copy) => this.inBrowser(copy, peer, check), profile);
      renameSync(profile, kept);
    });
    return kept;
  }

  /**
   * Starts a browser with this profile, opens the page of the library, runs `task`, and closes the
   * browser.
   */
  async inBrowser<T>(
    profile: string, peer: string, task: (page: Page) => Promise<T>,
  ): Promise<T> {
    const browser = await chromium.launchPersistentContext(profile, {
      executablePath: this.executable,
      // Playwright would only close this browser, and the benchmark would go on with the next one.
      handleSIGTERM: false,
      args: [...FLAGS, `--host-resolver-rules=MAP ${HOST} 127.0.0.1:${this.#port}`],
    });
    try {
      const page = await browser.newPage();
      page.on('pageerror', (error) => console.error(`  ${peer}: ${error.message}`));
      await page.goto(`http://${HOST}/${peer}`);
      await page.waitForFunction(() => globalThis.workload !== undefined);
      return await task(page);
    } finally {
      await browser.close();
    }
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

function mustUseSqlite(profile: string): void {
  if (!backendsIn(profile).includes('LevelDB')) return;
  throw new Error('This Chromium keeps IndexedDB in LevelDB, unlike Chrome. Set OXBOW_CHROMIUM to version 156 or newer.');
}

/** Returns the size of the IndexedDB folder in a profile whose browser was closed. */
export function storedBytes(profile: string): number {
  const out = execFileSync('du', ['-sb', join(profile, 'Default', 'IndexedDB')]).toString();
  return Number(out.split('\t')[0]);
}
