/**
 * Finds the sync servers that the page connects to. If there are several, they are nodes of one
 * cluster.
 */

/**
 * Uses the servers in the address of the page: `?server=` may be repeated or contain commas. If
 * there are none, uses `named`, the list that the web server has written into the page (serve.mjs).
 * A path in it is on the origin of the page. The default is port 8787 on the host of the page.
 */
export function serverUrls(page: URL, named: string | undefined): readonly string[] {
  const given = [...page.searchParams.getAll('server').flatMap(listed)];
  if (given.length > 0) return given;
  const configured = listed(named ?? '')
    .map((url) => (url.startsWith('/') ? page.origin.replace(/^http/, 'ws') + url : url));
  if (configured.length > 0) return configured;
  return [`${page.protocol === 'https:' ? 'wss' : 'ws'}://${page.hostname}:8787/sync`];
}

const listed = (text: string): string[] =>
  text.split(',').map((url) => url.trim()).filter((url) => url !== '');
