/** Gets a token from the app's web server. It uses POST, which no service worker or CDN caches. */
export async function fetchToken(url: string): Promise<string> {
  const response = await fetch(url, { method: 'POST' });
  // Many login systems answer a request without a session with their login page.
  const text = await response.text();
  if (response.ok && !/^\s*</.test(text)) return text.trim();
  const answer = response.ok ? 'a web page' : `the status ${response.status}`;
  throw new Error(`POST ${url} has answered with ${answer}`);
}
