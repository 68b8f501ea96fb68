/** Gets a token from the app's web server. It uses POST, which no service worker or CDN caches. */
import { tokenTimeoutMs } from '../../protocol/data/limits.js';

export function fetchToken(url: string): Promise<string> {
  // A request that the session has given up would keep one of the browser's six connections.
  const abort = new AbortController();
  const timer = setTimeout(() => abort.abort(), tokenTimeoutMs);
  return tokenFrom(url, abort.signal).finally(() => clearTimeout(timer));
}

async function tokenFrom(url: string, signal: AbortSignal): Promise<string> {
  const post = (more?: RequestInit) => fetch(url, { method: 'POST', signal, ...more });
  const failure = (what: string, status: number): Error =>
    Object.assign(new Error(`POST ${url} has answered with ${what}`), { status });
  // CORS makes a redirect to a login page on another site fail like a missing network.
  const response = await post().catch(async () => {
    const unfollowed = await post({ redirect: 'manual' });
    if (unfollowed.type !== 'opaqueredirect') return unfollowed;
    // The network has just worked, so it is the redirect that fails.
    return post().catch((error: unknown) => {
      throw signal.aborted ? error : failure('a redirect to another site', 401);
    });
  });
  const text = (await response.text()).trim();
  const mistake = response.ok ? mistakeIn(text) : `the status ${response.status}`;
  if (mistake === undefined) return text;
  throw failure(mistake, isLoginPage(response, text) ? 401 : response.status);
}

/** Many login systems redirect a request without a session to a page, which may refuse a POST. */
const isLoginPage = ({ redirected, ok, status }: Response, text: string): boolean =>
  redirected && (ok ? text.startsWith('<') : status === 405);

function mistakeIn(text: string): string | undefined {
  if (text.startsWith('<')) return 'a web page';
  if (/^[{"]/.test(text)) return 'JSON. Return the token as plain text';
  return undefined;
}
