/**
 * Offers a new version of the page while somebody uses the page, and loads it while the page is
 * hidden. A reload loses nothing: bookings are stored, and an open form is kept. If the browser
 * cannot store waiting changes, the new version is offered only after they have been sent.
 */
import { useEffect } from 'react';
import type { PageUpdate } from '../installed/update.js';
import { useStore } from './basics/useStore.js';

export interface UpdateBarProps {
  readonly update: PageUpdate;
  /** True if a reload would lose nothing. */
  readonly safe: boolean;
}

export function UpdateBar({ update, safe }: UpdateBarProps) {
  const state = useStore(update);
  const isOffered = state !== 'none' && safe;
  useEffect(() => {
    if (!isOffered) return;
    const take = (): void => {
      if (document.visibilityState === 'hidden') update.takeOver();
    };
    document.addEventListener('visibilitychange', take);
    return () => document.removeEventListener('visibilitychange', take);
  }, [isOffered, update]);
  return (
    <section
      aria-label="Newer version"
      aria-live="polite"
      data-testid="update"
      data-state={isOffered ? state : 'none'}
    >
      {isOffered && (
        <div className="banner is-update">
          <span>
            <strong>A new version of this calendar is ready.</strong> You won’t lose your bookings
            or what you are typing.
          </span>
          <button type="button" onClick={update.takeOver} data-testid="take-update">
            Reload now
          </button>
        </div>
      )}
    </section>
  );
}
