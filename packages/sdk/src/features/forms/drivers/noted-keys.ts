/**
 * Remembers which pending refusals the user has hidden, for all tabs and across reloads. A guest's
 * updates stay pending for ever, and so would their notices. Without `localStorage`, or if it is
 * full or forbidden, they stay hidden only in this page.
 */
const inMemory = new Map<string, string>();
const listeners = new Set<() => void>();

const itemOf = (space: string): string => `oxbow/hidden-refusals/${space}`;

/** Returns the keys with a line break between them, which is cheap to compare. */
export function hiddenIn(space: string): string {
  try {
    return inMemory.get(space) ?? localStorage.getItem(itemOf(space)) ?? '';
  } catch {
    return '';
  }
}

export function setHiddenIn(space: string, keys: readonly string[]): void {
  const text = keys.join('\n');
  try {
    localStorage.setItem(itemOf(space), text);
    inMemory.delete(space);
  } catch {
    inMemory.set(space, text);
  }
  // The browser tells only the other tabs.
  for (const listener of listeners) listener();
}

export function onHidden(fn: () => void): () => void {
  const listener = (): void => fn();
  listeners.add(listener);
  globalThis.addEventListener?.('storage', listener);
  return () => {
    listeners.delete(listener);
    globalThis.removeEventListener?.('storage', listener);
  };
}
