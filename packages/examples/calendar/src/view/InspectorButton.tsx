/**
 * Opens the SDK's inspector below the calendar, for people who want to see how the data is synced.
 * `?inspect` in the address opens it at once. The code of the inspector is loaded when it is
 * opened. The service worker keeps that code, so this also works offline.
 */
import { useEffect, useState } from 'react';
import type { Session } from '../session/session.js';

const isAskedFor = (): boolean => new URL(location.href).searchParams.has('inspect');

/**
 * The inspector gets a part of the window below the page, and does not cover the page (styles.css).
 */
function useInspector({ replica, space }: Session, isOpen: boolean, onClose: () => void): void {
  useEffect(() => {
    if (!isOpen) return;
    const place = document.createElement('div');
    place.className = 'inspector';
    let close: (() => void) | undefined = () => undefined;
    document.body.append(place);
    import('@oxbow/sdk/inspector').then(({ showInspector }) => {
      if (close === undefined) return;
      close = showInspector(replica, { space, into: place, onClose }).close;
    }, () => {
      // Loading fails, for example, after another tab has loaded a newer version of the page,
      // because the old files are gone then.
      place.textContent = 'The inspector cannot be loaded. Reload the page once your changes are saved.';
    });
    return () => {
      close?.();
      close = undefined;
      place.remove();
    };
  }, [replica, space, isOpen, onClose]);
}

export function InspectorButton({ session }: { readonly session: Session }) {
  const [isOpen, setOpen] = useState(isAskedFor);
  const [onClose] = useState(() => () => setOpen(false));
  useInspector(session, isOpen, onClose);
  return (
    <button
      type="button"
      aria-expanded={isOpen}
      onClick={() => setOpen(!isOpen)}
      data-testid="inspector"
      data-closes-menu
    >
      Inspector
    </button>
  );
}
