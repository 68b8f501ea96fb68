/**
 * Cancels a drag on the day and week view when the user presses Escape, or when the browser takes
 * the movement for a gesture of its own. The board component ignores Escape. After a gesture of the
 * browser it leaves its preview on the screen, which looks like a booking that nobody made. So we
 * tell the component that the pointer was released, and ignore the move that it then reports.
 */
import { useEffect, useRef } from 'react';

/**
 * After a drag the browser sends a click to the card under the pointer, which would open that
 * booking. Ignores this click.
 */
export function ignoreClick(): void {
  const ignore = (event: MouseEvent): void => {
    // A click by keyboard has `detail` 0. Let it pass, because the user means it. The click after
    // the drag may never come.
    if (event.detail > 0) event.stopPropagation();
  };
  const stop = (): void => removeEventListener('click', ignore, { capture: true });
  addEventListener('click', ignore, { capture: true });
  addEventListener('pointerdown', stop, { capture: true, once: true });
}

/**
 * The returned function is true while the board reports a cancelled drag. The caller must ignore
 * that report.
 */
export function useInterruption(): () => boolean {
  const isInterrupted = useRef(false);
  useEffect(() => {
    const end = (): void => {
      isInterrupted.current = true;
      window.dispatchEvent(new PointerEvent('pointerup', { isPrimary: true }));
      isInterrupted.current = false;
    };
    const onKey = ({ key }: KeyboardEvent): void => {
      if (key !== 'Escape') return;
      end();
      // The mouse button is still down. When the user releases it, the browser sends a click.
      if (document.querySelector('.board:active') !== null) ignoreClick();
    };
    // Get this event before the board component does, because the component forgets the drag when
    // it gets the event.
    addEventListener('pointercancel', end, { capture: true });
    addEventListener('keydown', onKey, { capture: true });
    return () => {
      removeEventListener('pointercancel', end, { capture: true });
      removeEventListener('keydown', onKey, { capture: true });
    };
  }, []);
  return () => isInterrupted.current;
}
