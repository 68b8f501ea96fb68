/**
 * Keeps the HTML of an app's routes for a service worker. A server-rendered page contains a user's
 * rows, so each user has a cache of their own, which the usual caching recipes don't give them.
 */
import { OxbowError } from '../../protocol/data/error.js';
import { olderNameOf, PREFIX } from './page-owner.js';

/** How long the network may take before a cached page is shown instead. */
const NETWORK_WAIT_MS = 5_000;

/**
 * Downloads a page for each route, so that {@link loadPage} can open it offline, and deletes all
 * other cached pages. Call it whenever your app starts. See docs/frameworks/offline-pages.md.
 *
 * A route is a path in which `:name` stands for one segment, and a final `*` for one or more. Both
 * are fetched as `_`, and that one page is then used for every address that matches.
 *
 * Errors: `page-unavailable`, after the other routes were cached. The route keeps its last page.
 *
 * @example
 * ```ts
 * await keepPages(user, ['/todos', '/todos/:id']);
 * ```
 */
export async function keepPages(user: string, routes: readonly string[]): Promise<void> {
  if (typeof caches === 'undefined') return;
  for (const name of await cacheNames(user)) if (name !== PREFIX + user) await caches.delete(name);
  // If the user logs out during the downloads, they go into a cache that is already deleted.
  const cache = await caches.open(PREFIX + user);
  if (!navigator.onLine) return;
  const urls = routes.map((route) => new URL(route, location.origin));
  const downloads = await Promise.allSettled(urls.map((url) => download(cache, url)));
  for (const result of downloads) if (result.status === 'rejected') throw result.reason;
  for (const { url } of await cache.keys()) {
    if (!urls.some(({ href }) => href === url)) await cache.delete(url);
  }
}

async function download(cache: Cache, route: URL): Promise<void> {
  const path = route.pathname.split('/').map((part) => (isVariable(part) ? '_' : part)).join('/');
  try {
    const response = await fetch(path, { cache: 'no-store', headers: { accept: 'text/html, */*' } });
    if (response.redirected || !response.ok) await response.body?.cancel();
    // A redirect usually leads to the login page, which must not replace the app.
    if (response.redirected) throw new Error(`It redirects to ${response.url}`);
    if (!response.ok) throw new Error(`Its status is ${response.status}`);
    await cache.put(route, response);
  } catch (cause) {
    const message = `Cannot keep ${path} for offline use (${String(cause)}). It must answer with 200.`;
    throw new OxbowError('page-unavailable', message, { cause });
  }
}

/**
 * Answers a request for a page in your service worker. It uses the network, and falls back to the
 * page that {@link keepPages} has cached if the request fails, takes more than five seconds, or
 * gets a status from 502 up. The query string doesn't affect which page that is.
 */
export async function loadPage(request: Request): Promise<Response> {
  // The Back button accepts any old page from the HTTP cache, which a logout doesn't clear.
  const isFromHistory = request.mode === 'navigate' && request.cache === 'force-cache';
  const fresh: RequestInit = isFromHistory ? { cache: 'no-cache' } : {};
  // A browser that refuses access to its caches must still get the page from the network.
  const cached = request.method === 'GET' && await cachedPageFor(request.url).catch(() => undefined);
  if (!cached) return fetch(request, fresh);
  // A request that was left hanging would make Chromium hold back later ones for the same address.
  const late = new AbortController();
  const timer = setTimeout(() => late.abort(), NETWORK_WAIT_MS);
  try {
    const response = await fetch(request, { ...fresh, signal: late.signal });
    // A page can also stall halfway, and then it would be too late to use the cached one.
    if (/html|json/.test(response.headers.get('content-type') ?? '')) await response.clone().blob();
    if (response.status < 502) return response;
    late.abort();
    return cached;
  } catch {
    return cached;
  } finally {
    clearTimeout(timer);
  }
}

async function cachedPageFor(address: string): Promise<Response | undefined> {
  const [name] = await cacheNames();
  if (name === undefined) return undefined;
  const cache = await caches.open(name);
  const [best] = (await cache.keys())
    .map(({ url }) => ({ url, route: segmentsOf(url) }))
    .filter(({ route }) => matches(route, segmentsOf(address)))
    .sort((a, b) => rankOf(a.route).localeCompare(rankOf(b.route)));
  return best && cache.match(best.url, { ignoreVary: true });
}

/** Deletes the cached pages of all users. Call it on your login page. */
export function forgetPages(): Promise<void> {
  return forgetPagesWith();
}

/** Also deletes the pages that an older release has cached for this user. */
export async function forgetPagesWith(user?: string): Promise<void> {
  for (const name of await cacheNames(user)) await caches.delete(name);
}

async function cacheNames(user?: string): Promise<string[]> {
  try {
    const names = await globalThis.caches?.keys() ?? [];
    return names.filter((name) => name.startsWith(PREFIX) || (user && name === olderNameOf(user)));
  } catch (cause) {
    // A page that may store nothing has no caches.
    if (Object(cause).name === 'SecurityError') return [];
    throw cause;
  }
}

const segmentsOf = (url: string): string[] =>
  new URL(url).pathname.replace(/%../g, (escape) => escape.toUpperCase()).split('/').filter(Boolean);

const isVariable = (segment: string): boolean => segment === '*' || segment.startsWith(':');

function matches(route: readonly string[], path: readonly string[]): boolean {
  const fits = route.at(-1) === '*' ? path.length >= route.length : path.length === route.length;
  return fits && route.every((segment, at) => isVariable(segment) || segment === path[at]);
}

/** As in the routers of frameworks, a fixed segment wins over `:name`, and that over `*`. */
const rankOf = (route: readonly string[]): string =>
  route.map((segment) => (segment === '*' ? 2 : Number(isVariable(segment)))).join('');
