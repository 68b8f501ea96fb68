/** Keeps the address of a file current, for a hook or an editor that shows the file. */
import type { FileUrl } from './space-files.js';

/** The space is closed, or the id is none: any writer can put any text into a row. */
export const FINAL = /^(space-not-open|replica-closed|bad-argument)$/;
const RETRY_MS = 1_000;
/** One long timer would stand still while the device sleeps. */
const WATCH_MS = 250;

/**
 * Asks until there is an address, and again when that has ended. The returned function stops this,
 * and releases the address. A failure of the platform, which has none of our codes, would only
 * repeat itself, so it is shown once and also passed to `onBroken`.
 */
export function followUrl(
  urlOf: (signal: AbortSignal) => Promise<FileUrl>,
  show: (url: string | undefined, error?: unknown) => void,
  onBroken?: (error: unknown) => void,
): () => void {
  const abort = new AbortController();
  const { signal } = abort;
  let given: FileUrl | undefined;
  let timer: ReturnType<typeof setTimeout> | undefined;
  let code: unknown;
  const watch = (endsAt: number): void => {
    timer = setTimeout(() => (Date.now() < endsAt ? watch(endsAt) : ask()), WATCH_MS);
  };
  const ask = (): void => void urlOf(signal).then((value) => {
    [given, code] = [value, undefined];
    if (signal.aborted) return value.release();
    show(value.url);
    if (value.endsAt !== undefined) watch(value.endsAt);
  }, (error: unknown) => {
    if (signal.aborted) return;
    const before = code;
    ({ code } = Object(error));
    const isBroken = typeof code !== 'string' || code === 'platform-unsupported';
    // An address that has ended stays, because a video can still play what it has loaded.
    if (isBroken || code !== before) show(given?.url, error);
    if (isBroken) onBroken?.(error);
    else if (!FINAL.test(String(code))) timer = setTimeout(ask, RETRY_MS);
  });
  ask();
  return () => {
    abort.abort();
    clearTimeout(timer);
    given?.release();
  };
}
