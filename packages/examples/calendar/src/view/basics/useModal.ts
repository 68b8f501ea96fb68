/**
 * Opens a `<dialog>` as a modal one, so that the browser keeps the focus inside and closes it with
 * Escape. Then focuses the right field. React's own `autoFocus` comes too early for that, before
 * the dialog is open.
 */
import { useEffect, useRef } from 'react';
import { rememberFocus } from './focus.js';
import { ignoreSecond } from './second-click.js';

/**
 * True on a phone or tablet. There a focused field opens the keyboard on the screen, which covers
 * half of the dialog.
 */
export const isTouched = (): boolean => matchMedia('(pointer: coarse)').matches;

/** Returns the ref for the dialog. The field with the attribute `data-first` gets the focus. */
export function useModal() {
  const dialog = useRef<HTMLDialogElement>(null);
  useEffect(() => {
    const giveBack = rememberFocus();
    if (dialog.current?.open === false) dialog.current.showModal();
    if (!isTouched()) dialog.current?.querySelector<HTMLElement>('[data-first]')?.focus();
    ignoreSecond();
    return () => {
      giveBack();
      ignoreSecond();
    };
  }, []);
  return dialog;
}
