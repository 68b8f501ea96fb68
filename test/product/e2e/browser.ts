/**
 * Starts a real Chromium for the end-to-end tests, and serves pages that are built from our
 * sources. If Chromium is not installed, these tests are skipped, and a message says which. If CI
 * is set, that is an error.
 */
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { fileURLToPath } from 'node:url';
import { build } from 'esbuild';
import { chromium } from 'playwright-core';
import type { Browser, BrowserContext } from 'playwright-core';
import { findBrowsers, findHeadlessChromium } from '../../../scripts/browsers.mjs';
import { backendFlag, type Backend } from './backends.js';

/** Runs without a window, and without services that need the internet. */
export const flagsFor = (backend: Backend, ...features: string[]): string[] => [
  '--headless', '--no-sandbox', '--disable-gpu', '--disable-quic', '--no-first-run',
  '--disable-background-networking', '--disable-component-update', '--disable-sync',
  backendFlag(backend, ...features),
];

export const FLAGS = flagsFor('SQLite');

export const CONNECTABLE_FLAGS = [
  ...FLAGS, '--allow-loopback-in-peer-connection', '--use-fake-device-for-media-stream',
  '--use-fake-ui-for-media-stream',
];

/** The path of a Chromium: OXBOW_CHROMIUM, or the usual places. */
export const findChromium = (): string | undefined =>
  findHeadlessChromium() ?? findBrowsers().Chromium;

/**
 * The path of a Chromium for tests of `what`. If there is none, prints that these tests are skipped
 * and returns undefined. Throws if CI is set.
 */
export function chromiumFor(what: string): string | undefined {
  const path = findChromium();
  if (path !== undefined) return path;
  const notice = `*** No Chromium. NOT TESTED: ${what}. Install it, or set OXBOW_CHROMIUM to its path. ***`;
  if (process.env.CI) throw new Error(notice);
  process.stderr.write(`\n${notice}\n\n`);
  return undefined;
}

/**
 * Starts a browser. Each `newContext()` is an empty profile, so it acts as one more person with
 * their own browser.
 *
 * With `hasPageCache`, pages that are left stay in the back/forward cache, as in real life.
 * Playwright turns that cache off by default.
 */
export function launchBrowser(executablePath: string, hasPageCache = false): Promise<Browser> {
  const ignoreDefaultArgs = hasPageCache ? ['--disable-back-forward-cache'] : [];
  return chromium.launch({ executablePath, args: FLAGS, ignoreDefaultArgs });
}

/**
 * Starts a browser whose pages can connect with each other, even on a machine without a network.
 * Call `allowConnections` for each context.
 */
export const launchConnectable = (executablePath: string): Promise<Browser> =>
  chromium.launch({ executablePath, args: CONNECTABLE_FLAGS });

/**
 * Lets the pages of the context connect with others on this machine. Without a network Chromium
 * offers an address only to pages that may use a microphone. Descriptions of connections name only
 * loopback addresses, so nothing else is ever contacted.
 */
export async function allowConnections(context: BrowserContext): Promise<void> {
  await context.grantPermissions(['microphone']);
  await context.addInitScript(() => {
    const { prototype } = RTCPeerConnection;
    const described = Object.getOwnPropertyDescriptor(prototype, 'localDescription');
    Object.defineProperty(prototype, 'localDescription', {
      get(this: RTCPeerConnection) {
        // reason: the getter of the browser.
        const own = described?.get?.call(this) as RTCSessionDescription | null;
        const sdp = own?.sdp.split('\r\n')
          .filter((line) => !line.startsWith('a=candidate') || line.includes(' 127.0.0.1 '));
        return own && { type: own.type, sdp: sdp?.join('\r\n') };
      },
    });
  });
}

/**
 * Starts a browser whose profile is stored in `folder`, so that it can be closed or killed, and
 * started again. With `keepsPages`, pages that are left stay in the back/forward cache, which
 * Playwright turns off by default.
 */
export function launchProfile(
  executablePath: string, folder: string,
  { keepsPages = false, backend = 'SQLite' }: { keepsPages?: boolean; backend?: Backend } = {},
): Promise<BrowserContext> {
  return chromium.launchPersistentContext(folder, {
    executablePath, args: flagsFor(backend),
    ...(keepsPages && { ignoreDefaultArgs: ['--disable-back-forward-cache'] }),
  });
}

/**
 * Bundles a module and all its imports into one script for a page. `entry` is a URL relative to the
 * caller's `import.meta.url`.
 */
export async function bundleForPage(entry: URL): Promise<string> {
  const result = await build({
    entryPoints: [fileURLToPath(entry)],
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'browser',
    target: 'es2022',
    conditions: ['oxbow-source'],
    logLevel: 'error',
  });
  const [output] = result.outputFiles;
  if (output === undefined) throw new Error(`${entry.href} was bundled into nothing`);
  return output.text;
}

export interface PageServer {
  /** The address of the page, with a slash at the end. */
  readonly url: string;
  close(): Promise<void>;
}

/** Serves an empty page that runs `script`, on a free port of this machine. */
export async function servePage(script: string): Promise<PageServer> {
  const server = createServer((request, response) => {
    const isScript = request.url === '/page.js';
    response.setHeader('content-type', isScript ? 'text/javascript' : 'text/html; charset=utf-8');
    response.end(isScript ? script : '<!doctype html><script type="module" src="/page.js"></script>');
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  // reason: a TCP server that listens has an address with a port.
  const { port } = server.address() as AddressInfo;
  return {
    url: `http://127.0.0.1:${port}/`,
    close: () => new Promise((resolve) => {
      server.closeAllConnections();
      server.close(() => resolve());
    }),
  };
}
