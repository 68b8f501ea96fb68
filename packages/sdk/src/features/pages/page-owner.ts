/**
 * Each user's pages have a cache of their own, which a client deletes without the other code. The
 * name begins with `pages-`, so that older pages and service workers find it, too.
 */
export const PREFIX = 'pages-oxbow/';

/** The name that older releases use. Only the user's ID tells it from other libraries' caches. */
export const olderNameOf = (user: string): string => `pages-${user}`;

export async function forgetPagesOf(user: string): Promise<void> {
  if (typeof caches === 'undefined') return;
  await Promise.all([caches.delete(PREFIX + user), caches.delete(olderNameOf(user))]);
}
