/**
 * Keeps notes about refusals for all tabs and across reloads, as lists of their keys. Without
 * `localStorage`, or if it is full or forbidden, the notes last only as long as this page.
 *
 * - `hidden`: the pending refusals that the user has hidden. A guest's updates stay pending for
 *   ever, and so would their notices.
 * - `redundant`: the conflicts whose typing has been in their row, which may have changed since.
 */
export type Note = 'hidden' | 'redundant';

const inMemory = new Map<string, string>();
const listeners = new Set<() => void>();

const itemOf = (note: Note, space: string): string => `oxbow/${note}-refusals/${space}`;

/** Returns the keys with a line break between them, which is cheap to compare. */
export function notedAs(note: Note, space: string): string {
  const item = itemOf(note, space);
  try {
    return inMemory.get(item) ?? window.localStorage.getItem(item) ?? '';
  } catch {
    return '';
  }
}

export function noteAs(note: Note, space: string, keys: readonly string[]): void {
  const item = itemOf(note, space);
  const text = keys.join('\n');
  try {
    window.localStorage.setItem(item, text);
    inMemory.delete(item);
  } catch {
    inMemory.set(item, text);
  }
}

/** The browser tells only the other tabs of a note. */
export function tellOfNotes(): void {
  for (const listener of listeners) listener();
}

export function onNoted(fn: () => void): () => void {
  const listener = (): void => fn();
  listeners.add(listener);
  globalThis.addEventListener?.('storage', listener);
  return () => {
    listeners.delete(listener);
    globalThis.removeEventListener?.('storage', listener);
  };
}
