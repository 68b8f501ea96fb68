/**
 * Keyboard shortcuts for frequent actions. They are off while the user types or a dialog is open.
 */
import { useEffect, useRef } from 'react';

export type Shortcuts = Readonly<Record<string, () => void>>;

/**
 * Shortcuts are off while one of these elements has the focus. A checkbox gets the focus by a
 * click, but nobody types in it, so shortcuts stay on there.
 */
const TYPED_IN = 'input:not([type=checkbox]), textarea, select, dialog, [contenteditable=true]';

const isTyping = (target: EventTarget | null): boolean =>
  target instanceof HTMLElement && target.closest(TYPED_IN) !== null;

/**
 * The name of a pressed key, such as "n" or "?". Together with Ctrl or the Apple key: "ctrl+k",
 * "ctrl+shift+z". Backspace counts as "delete", which is its label on a Mac.
 */
export const nameOfKey = ({ key, ctrlKey, metaKey, shiftKey }: KeyboardEvent): string => {
  if (!ctrlKey && !metaKey) return key === 'Backspace' ? 'delete' : key.toLowerCase();
  return `ctrl+${shiftKey ? 'shift+' : ''}${key.toLowerCase()}`;
};

export function useShortcuts(shortcuts: Shortcuts): void {
  const latest = useRef(shortcuts);
  useEffect(() => {
    latest.current = shortcuts;
  });
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      if (event.altKey || isTyping(event.target)) return;
      if (document.querySelector('dialog[open]') !== null) return;
      const action = latest.current[nameOfKey(event)];
      if (action === undefined) return;
      event.preventDefault();
      action();
    };
    document.addEventListener('keydown', onKey);
    return () => document.removeEventListener('keydown', onKey);
  }, []);
}
