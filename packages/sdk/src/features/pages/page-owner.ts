/** Each user's pages have a cache of their own, which a client deletes without the other code. */
export const PREFIX = 'pages-';

export async function forgetPagesOf(user: string): Promise<void> {
  if (typeof caches !== 'undefined') await caches.delete(PREFIX + user);
}
