/** Gets a token from the app's web server. It uses POST, which no service worker or CDN caches. */
export async function fetchToken(url: string): Promise<string> {
  const response = await fetch(url, { method: 'POST' });
  const text = (await response.text()).trim();
  const mistake = response.ok ? mistakeIn(text) : `the status ${response.status}`;
  if (mistake === undefined) return text;
  const status = isLoginPage(response, text) ? 401 : response.status;
  throw Object.assign(new Error(`POST ${url} has answered with ${mistake}`), { status });
}

/** Many login systems redirect a request without a session to a page, which may refuse a POST. */
const isLoginPage = ({ redirected, ok, status }: Response, text: string): boolean =>
  redirected && (ok ? text.startsWith('<') : status === 405);

function mistakeIn(text: string): string | undefined {
  if (text.startsWith('<')) return 'a web page';
  if (/^[{"]/.test(text)) return 'JSON. Return the token as plain text';
  return undefined;
}
