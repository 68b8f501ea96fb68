/** Gets a token from the app's web server. It uses POST, which no service worker or CDN caches. */
export async function fetchToken(url: string): Promise<string> {
  const response = await fetch(url, { method: 'POST' });
  const text = (await response.text()).trim();
  const mistake = response.ok ? mistakeIn(text) : `the status ${response.status}`;
  if (mistake === undefined) return text;
  throw new Error(`POST ${url} has answered with ${mistake}`);
}

function mistakeIn(text: string): string | undefined {
  // Many login systems answer a request without a session with their login page.
  if (text.startsWith('<')) return 'a web page';
  if (/^[{"]/.test(text)) return 'JSON. Return the token as plain text';
  return undefined;
}
