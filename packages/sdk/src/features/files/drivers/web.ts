/** Requests and hashes for files, with `fetch` and WebCrypto. */
import type { Done } from '../../../drivers/storage/storage.js';
import { failed, succeeded } from '../../../drivers/storage/store-queue.js';
import { errorMessage, OxbowError } from '../../../protocol/index.js';
import { OCTET_STREAM } from '../../../protocol/files/routes.js';

type Bytes = Uint8Array<ArrayBuffer>;

export function http(
  { method, url, body }: { method: string; url: string; body?: Bytes | undefined },
  done: Done<{ status: number; bytes: Bytes }>,
): () => void {
  const abort = new AbortController();
  settle('files-unavailable', done, async () => {
    // React Native on Android refuses a body without a type. A page or a worker, which has an
    // origin, must not name one, or each chunk would wait for a preflight.
    const isTyped = body !== undefined && !('origin' in globalThis);
    const headers: Record<string, string> = isTyped ? { 'Content-Type': OCTET_STREAM } : {};
    const answer = await send(url, { method, headers, body: body ?? null, signal: abort.signal });
    return { status: answer.status, bytes: new Uint8Array(await answer.arrayBuffer()) };
  });
  return () => abort.abort();
}

/** For each server on another origin: how its last request was sent, if that has succeeded. */
const provenWays = new Map<string, RequestCredentials>();

/**
 * Sends cookies to another origin, as a socket does, because a sign-in proxy needs them. The
 * browser then withholds an answer that allows every origin (`*`), as those of some proxies do,
 * and doesn't tell why. So unless one way has just worked, both are tried.
 */
async function send(url: string, request: RequestInit): Promise<Response> {
  const origin = /^https?:\/\/[^/]+/i.exec(url)?.[0];
  const isForeign = origin !== undefined && 'origin' in globalThis && origin !== globalThis.origin;
  if (!isForeign) return fetch(url, request);
  const sendWith = async (credentials: RequestCredentials): Promise<Response> => {
    const answer = await fetch(url, { ...request, credentials });
    if (answer.ok && !answer.redirected) provenWays.set(origin, credentials);
    return answer;
  };
  const proven = provenWays.get(origin);
  if (proven === undefined) return sendWith('include').catch(() => sendWith('same-origin'));
  let answer: Response | undefined;
  try {
    return (answer = await sendWith(proven));
  } finally {
    if (!answer?.ok || answer.redirected) provenWays.delete(origin);
  }
}

export function sha256(bytes: Bytes, done: Done<Uint8Array>): void {
  settle('part-unavailable', done, async () => (hasWebCrypto()
    ? new Uint8Array(await crypto.subtle.digest('SHA-256', bytes))
    : (await import('./plain-hashes.js')).sha256(bytes)));
}

export function hmac(key: string, text: string, done: Done<Uint8Array>): void {
  settle('part-unavailable', done, async () => {
    const encoder = new TextEncoder();
    const [secret, bytes] = [encoder.encode(key), encoder.encode(text)];
    if (!hasWebCrypto()) return (await import('./plain-hashes.js')).hmacSha256(secret, bytes);
    const kind = { name: 'HMAC', hash: 'SHA-256' };
    const signer = await crypto.subtle.importKey('raw', secret, kind, false, ['sign']);
    return new Uint8Array(await crypto.subtle.sign(kind, signer, bytes));
  });
}

/** React Native and pages that are not secure have none. */
const hasWebCrypto = (): boolean => 'subtle' in crypto;

/** `code`: that of the error if the job rejects. */
export function settle<T>(code: string, done: Done<T>, job: () => Promise<T>): void {
  void job().then(
    (value) => done(succeeded(value)),
    (cause: unknown) => done(failed(new OxbowError(code, errorMessage(cause), { cause }))),
  );
}
