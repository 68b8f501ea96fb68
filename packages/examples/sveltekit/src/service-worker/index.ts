import { loadPage } from '@oxbow/sdk/pages';
import { version } from '$app/env';
import { assets, immutable } from '$app/manifest';
import { self } from '$app/service-worker';

const CACHE = `files-${version}`;
const files = [...immutable, ...assets].map(
  ({ path }) => new URL(path, self.registration.scope).href,
);

async function install() {
  await (await caches.open(CACHE)).addAll(files);
  await self.skipWaiting();
}

async function activate() {
  for (const name of await caches.keys()) {
    if (name.startsWith('files-') && name !== CACHE) await caches.delete(name);
  }
  await self.clients.claim();
}

async function loadFile(request: Request) {
  return (await caches.match(request, { ignoreVary: true })) ?? fetch(request);
}

self.addEventListener('install', (event) => event.waitUntil(install()));
self.addEventListener('activate', (event) => event.waitUntil(activate()));
self.addEventListener('fetch', (event) => {
  const { request } = event;
  if (request.method !== 'GET') return;
  const isData = request.url.includes('/__data.json');
  const isPage = isData || request.mode === 'navigate';
  if (isPage) event.respondWith(loadPage(request));
  else if (files.includes(request.url)) event.respondWith(loadFile(request));
});
