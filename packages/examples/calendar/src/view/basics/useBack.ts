/**
 * On a phone, the back button closes what covers the calendar, such as the sidebar, and does not
 * leave the page.
 */
import { useEffect, useRef } from 'react';

/**
 * The part of the browser's `CloseWatcher` that we use. Some browsers do not have it, and
 * TypeScript does not know it yet.
 */
interface Closing {
  onclose: ((event: Event) => void) | null;
  destroy(): void;
}
interface Platform {
  readonly CloseWatcher?: new () => Closing;
}

export function useBack(isOver: boolean, close: () => void): void {
  const latest = useRef(close);
  useEffect(() => {
    latest.current = close;
  });
  useEffect(() => {
    const { CloseWatcher }: Window & Platform = window;
    if (!isOver || CloseWatcher === undefined) return;
    const watcher = new CloseWatcher();
    watcher.onclose = () => latest.current();
    return () => watcher.destroy();
  }, [isOver]);
}
