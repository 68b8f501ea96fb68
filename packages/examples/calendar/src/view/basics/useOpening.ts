/** Opens something with a replica for as long as a component is shown, and says how that went. */
import { useCallback, useEffect, useState } from 'react';

export type Opening<T> =
  | { readonly kind: 'opening' }
  | { readonly kind: 'ready'; readonly opened: T }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string };

function failureOf(error: unknown): Opening<never> {
  const code = error instanceof Error && 'code' in error ? String(error.code) : 'unknown';
  const told = error instanceof Error ? error.message : String(error);
  // The message of this error is written for developers, so the user gets another one.
  const message = code === 'store-in-use'
    ? 'It is already open in another tab. Without https, it can be open in only one. Close the other tab.'
    : told;
  return { kind: 'failed', code, message };
}

/** `open` must stay the same function. Returns the state, and a function that retries. */
export function useOpening<T extends { close(): Promise<void> }>(
  open: () => Promise<T>,
): [Opening<T>, () => void] {
  const [opening, setOpening] = useState<Opening<T>>({ kind: 'opening' });
  const [attempt, setAttempt] = useState(0);
  const retry = useCallback(() => setAttempt((n) => n + 1), []);
  useEffect(() => {
    let gone = false;
    const result = open();
    result.then(
      (opened) => gone || setOpening({ kind: 'ready', opened }),
      (error: unknown) => gone || setOpening(failureOf(error)),
    );
    return () => {
      gone = true;
      // If the replica opens after the user has left, close it. A failure has already been shown.
      result.then((opened) => opened.close()).catch(() => undefined);
    };
  }, [open, attempt]);
  return [opening, retry];
}
