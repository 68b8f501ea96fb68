/**
 * The service worker. It keeps all files of one build, so that the calendar opens without any
 * server. It answers from these files before it asks the network, because a slow network would
 * otherwise hold up the page until it times out.
 *
 * A new build is loaded completely beside the old one, and takes over only when the page asks for
 * it (update.ts). So the files of two builds never mix. A download that fails is tried again later.
 */
import {
  cleanupOutdatedCaches, createHandlerBoundToURL, precacheAndRoute,
} from 'workbox-precaching';
import { NavigationRoute, registerRoute } from 'workbox-routing';

interface KeptFile {
  readonly url: string;
  readonly revision: string;
  readonly integrity: string;
}

/**
 * The part of a service worker's global scope that we use. TypeScript's own library for workers
 * cannot be combined with the one for pages.
 */
interface WorkerScope {
  skipWaiting(): Promise<void>;
  readonly clients: { claim(): Promise<void> };
  addEventListener(
    type: 'message' | 'activate',
    fn: (event: { readonly data?: unknown; waitUntil(done: Promise<unknown>): void }) => void,
  ): void;
}

declare const KEPT_FILES: KeptFile[];
// reason: this script runs in a worker, while the compiler knows the page's globals only.
const scope = self as unknown as WorkerScope;

precacheAndRoute(KEPT_FILES);
cleanupOutdatedCaches();
// The pages of the demo are not kept. They need the server anyway, and offer no newer version.
// Sign-in, feeds and the health check are answered by the server.
const denylist = [/^[^?]*\/demo(-device)?\.html(\?|$)/, /^\/(auth\/|feeds\/|healthz$)/];
registerRoute(new NavigationRoute(createHandlerBoundToURL('index.html'), { denylist }));

const isTakeOver = (data: unknown): boolean =>
  typeof data === 'object' && data !== null && 'type' in data && data.type === 'SKIP_WAITING';

scope.addEventListener('message', (event) => {
  if (isTakeOver(event.data)) event.waitUntil(scope.skipWaiting());
});
// Take control of the page that installs the worker, so that it works offline from the first visit
// on.
scope.addEventListener('activate', (event) => event.waitUntil(scope.clients.claim()));
