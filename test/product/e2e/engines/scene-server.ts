/**
 * A small web server for tests with several tabs. It serves one page at every address. It can also
 * freeze the page, or make the browser delete the site's data.
 */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Tab } from './tab.js';

/**
 * A frozen page waits for the answer to a request. Browsers give up on long waits, so the server
 * answers after this time, and the page sends the request again.
 */
const STILL_MS = 1_000;

export class SceneServer {
  readonly #server: Server;
  #isStill = false;
  #stopped: (() => void) | undefined;
  #heard: ((text: string) => void) | undefined;

  private constructor(script: string) {
    // WebKit keeps only pages that show something in its back/forward cache.
    const page = '<!doctype html><title>Oxbow</title><p>This page runs a script.</p><script type="module" src="/page.js"></script>';
    this.#server = createServer((request, response) => {
      switch (request.url) {
        case '/page.js':
          response.setHeader('content-type', 'text/javascript');
          return response.end(script);
        case '/clear':
          response.setHeader('clear-site-data', '"storage"');
          return response.end();
        case '/still':
          this.#stopped?.();
          return setTimeout(() => response.end(this.#isStill ? 'wait' : 'go on'), this.#isStill ? STILL_MS : 0);
        case '/tell':
          return request.setEncoding('utf8').on('data', (text: string) => {
            this.#heard?.(text);
            response.end();
          });
        default:
          response.setHeader('content-type', 'text/html; charset=utf-8');
          return response.end(page);
      }
    });
  }

  static async start(script: string): Promise<SceneServer> {
    const scene = new SceneServer(script);
    await new Promise<void>((resolve) => scene.#server.listen(0, '127.0.0.1', resolve));
    return scene;
  }

  /** The address of the page, with a slash at the end. */
  get url(): string {
    // reason: a TCP server that listens has an address with a port.
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
  }

  /**
   * Stops the scripts of a page, as a browser does with a tab in the background. The page sends a
   * synchronous request, and its scripts stand still until the answer comes. Do not call the tab
   * before `thaw()`.
   */
  async freeze(tab: Tab): Promise<void> {
    this.#isStill = true;
    const stopped = new Promise<void>((resolve) => { this.#stopped = resolve; });
    await tab.begin(() => {
      const request = new XMLHttpRequest();
      do {
        request.open('GET', '/still', false);
        request.send();
      } while (request.responseText === 'wait');
    });
    await stopped;
  }

  thaw(): void {
    this.#isStill = false;
  }

  /** Makes the browser delete the site's data, as some servers do when a user signs out. */
  async clearSiteData(from: Tab): Promise<void> {
    await from.evaluate(async () => { await (await fetch('/clear')).text(); });
  }

  /** Resolves with the next text that a page sends to the address `/tell`. */
  hears(): Promise<string> {
    return new Promise((resolve) => { this.#heard = resolve; });
  }

  close(): Promise<void> {
    return new Promise((resolve) => {
      this.#server.closeAllConnections();
      this.#server.close(() => resolve());
    });
  }
}
