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
    const answer = await fetch(url, { method, headers, body: body ?? null, signal: abort.signal });
    return { status: answer.status, bytes: new Uint8Array(await answer.arrayBuffer()) };
  });
  return () => abort.abort();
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
