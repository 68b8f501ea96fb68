/** Binds a shared text to a `<textarea>`. */
import { positionAfter, type TextChange } from './machine/changes.js';
import { isHighSurrogate } from './machine/rows.js';
import type { Binding, SharedText } from './shared-text.js';

/** What the binding needs of an `HTMLTextAreaElement`. Programs in Node lack that type. */
export interface TextField {
  value: string;
  readOnly: boolean;
  scrollTop: number;
  readonly selectionStart: number;
  readonly selectionEnd: number;
  readonly selectionDirection: 'forward' | 'backward' | 'none';
  setSelectionRange(start: number, end: number, direction: 'forward' | 'backward' | 'none'): void;
  addEventListener(type: string, listener: () => void): void;
  removeEventListener(type: string, listener: () => void): void;
}

/**
 * Shows the text in the element, and writes what the user types there. The selection stays with its
 * characters when others edit. The returned function ends the binding.
 *
 * @example
 * const unbind = bindTextarea(openText(space, 'write', id), element);
 */
export function bindTextarea(text: SharedText, element: TextField): () => void {
  let shown = element.value = text.toString();
  let isComposing = false;
  const binding: Binding = {
    isComposing: () => isComposing,
    refresh: () => {
      if (!text.isOpen) element.readOnly = true;
    },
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
  const listeners = Object.entries<() => void>({
    input: () => {
      const [before, { value, selectionEnd }] = [shown, element];
      if (!text.isOpen) element.value = shown;
      else if (value !== before) {
        shown = value;
        text.replace([changeOf(before, value, selectionEnd)], binding);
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
  for (const [type, listener] of listeners) element.addEventListener(type, listener);
  return () => {
    for (const [type, listener] of listeners) element.removeEventListener(type, listener);
    unbind();
    text.rest();
    text.select(undefined);
  };
}

/** An input ends at the cursor. That tells which of several equal letters is the new one. */
function changeOf(before: string, now: string, cursor: number): TextChange {
  const shared = Math.min(before.length, now.length);
  let [start, rest] = [0, 0];
  const isSameEnd = (): boolean => before.at(-1 - rest) === now.at(-1 - rest);
  while (rest < Math.min(shared, now.length - cursor) && isSameEnd()) rest++;
  while (start < shared - rest && before[start] === now[start]) start++;
  while (rest < shared - start && isSameEnd()) rest++;
  // Two emoji may differ in only one half.
  if (isHighSurrogate(before[start - 1])) start--;
  if (rest > 0 && [before, now].some((one) => isHighSurrogate(one.at(-1 - rest)))) rest--;
  return { from: start, to: before.length - rest, insert: now.slice(start, now.length - rest) };
}
