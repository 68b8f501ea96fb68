/** Binds a shared text to a `<textarea>`. */
import { changeOf, positionAfter } from './machine/changes.js';
import type { Binding, SharedText } from './shared-text.js';

/** What the binding needs of an `HTMLTextAreaElement`. Programs in Node lack that type. */
export interface TextField {
  value: string;
  readOnly: boolean;
  scrollTop: number;
  autocomplete?: string;
  readonly selectionStart: number;
  readonly selectionEnd: number;
  readonly selectionDirection: 'forward' | 'backward' | 'none';
  setSelectionRange(start: number, end: number, direction: 'forward' | 'backward' | 'none'): void;
  addEventListener(type: string, listener: (event?: unknown) => void): void;
  removeEventListener(type: string, listener: (event?: unknown) => void): void;
}

/**
 * Shows the text in a textarea, and saves what the user types there. The selection stays with its
 * characters while others edit. Returns a function that removes the binding.
 *
 * @example
 * ```ts
 * const unbind = bindTextarea(openText(space, 'write', id), element);
 * ```
 */
export function bindTextarea(text: SharedText, element: TextField): () => void {
  let shown = element.value = text.toString();
  // Otherwise the browser keeps what was typed, and the Back button shows it even after a logout.
  element.autocomplete ||= 'off';
  let isComposing = false;
  /** True if this binding has made the element read-only, and not the app. */
  let isLocked = false;
  const lock = (mustLock: boolean): void => {
    if (mustLock ? !element.readOnly : isLocked) element.readOnly = isLocked = mustLock;
  };
  const binding: Binding = {
    isComposing: () => isComposing,
    refresh: () => lock(!text.isEditable),
    changed: ({ changes }) => {
      if (changes.length === 0) return;
      const { selectionStart, selectionEnd, selectionDirection, scrollTop } = element;
      const end = positionAfter(changes, selectionEnd);
      const start = Math.min(positionAfter(changes, selectionStart, 1), end);
      element.value = shown = text.toString();
      element.setSelectionRange(start, end, selectionDirection);
      element.scrollTop = scrollTop;
    },
  };
  const select = (): void => {
    const { selectionStart: start, selectionEnd: end, selectionDirection } = element;
    const [anchor, head] = selectionDirection === 'backward' ? [end, start] : [start, end];
    text.select({ anchor, head });
  };
  let hasFocus = false;
  const listeners = Object.entries<(event?: unknown) => void>({
    input: (event) => {
      const [before, { value, selectionEnd }] = [shown, element];
      const isUndo = String(Object(event).inputType).startsWith('history');
      if (!text.isEditable) element.value = shown;
      else if (value !== before) {
        shown = value;
        try {
          text.replace([changeOf(before, value, selectionEnd)], { binding, isUndo });
        } catch (error) {
          element.value = shown = text.toString();
          text.report(error);
        }
      }
      select();
    },
    focus: () => {
      hasFocus = true;
      select();
    },
    selectionchange: () => hasFocus && select(),
    compositionstart: () => (isComposing = true),
    compositionend: () => (isComposing = false),
    blur: () => {
      isComposing = hasFocus = false;
      text.rest();
      text.select(undefined);
    },
  });
  const unbind = text.bind(binding);
  lock(!text.isEditable);
  for (const [type, listener] of listeners) element.addEventListener(type, listener);
  return () => {
    for (const [type, listener] of listeners) element.removeEventListener(type, listener);
    unbind();
    lock(false);
    text.rest();
    text.select(undefined);
  };
}
