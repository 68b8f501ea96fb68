/** Caches the current page, and drops the pages of any other user. */
export async function keepPage(user: string) {
  const url = location.href;
  await forgetPages(`pages-${user}`);
  const cache = await caches.open(`pages-${user}`);
  if (navigator.onLine) await cache.add(url);
}

export async function forgetPages(except?: string) {
  for (const name of (await globalThis.caches?.keys()) ?? []) {
    if (name.startsWith('pages-') && name !== except) await caches.delete(name);
  }
}

/** Uses the cached page only if the network fails or hangs. */
export async function loadPage(request: Request) {
  const cached = await caches.match(request, { ignoreVary: true });
  if (!cached) return fetch(request);
  const late = new Promise<Response>((done) => setTimeout(done, 5000, cached));
  return Promise.race([fetch(request).catch(() => cached), late]);
}
