/** Registers the service worker, and tells the user when it has fetched a new version. */
import { useHealth } from '@oxbow/sdk/react';
import { useRegisterSW } from 'virtual:pwa-register/react';
import type { Session } from '../session.ts';
import { Notice } from './Notice.tsx';

const CHECK_EVERY_MS = 5 * 60_000;

/** Browsers look for a new version only when a page loads, but this app stays open for days. */
function keepChecking(registration: ServiceWorkerRegistration | undefined): void {
  function check() {
    if (document.hidden) return;
    registration?.update().catch(() => {
      // The device is offline, so the next check will have to do.
    });
  }
  setInterval(check, CHECK_EVERY_MS);
  document.addEventListener('visibilitychange', check);
}

export function NewVersion({ session }: { session: Session | null }) {
  const cannotSave = useHealth(session?.replica, (health) => health.cannotSave);
  const { needRefresh, updateServiceWorker } = useRegisterSW({
    onRegisteredSW: (_url, registration) => keepChecking(registration),
  });
  const [isAvailable] = needRefresh;
  if (!isAvailable || cannotSave) return null;
  return (
    <Notice button="Reload" onClick={updateServiceWorker}>
      There is a new version of this app. Reloading keeps your changes.
    </Notice>
  );
}
