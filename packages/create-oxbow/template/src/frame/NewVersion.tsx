/** Registers the service worker, and tells the user when the server has another version. */
import type { ReplicaHealth } from '@oxbow/sdk';
import { useHealth } from '@oxbow/sdk/react';
import { useRegisterSW } from 'virtual:pwa-register/react';
import type { Session } from '../account/session.ts';
import { Notice } from '../kit/Notice.tsx';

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

/** A plain reload would get the same version again from the service worker. */
export async function loadDeployedVersion(): Promise<void> {
  const registration = await navigator.serviceWorker?.getRegistration();
  await registration?.update().catch(() => {
    // The device is offline, but it may have fetched that version earlier.
  });
  const worker = registration?.installing ?? registration?.waiting;
  while (worker && worker.state !== 'activated' && worker.state !== 'redundant') {
    worker.postMessage({ type: 'SKIP_WAITING' });
    await new Promise((changed) => worker.addEventListener('statechange', changed, { once: true }));
  }
  location.reload();
}

/** True if the server refuses this page, as it does after a rollback. */
export function isAheadOfServer({ links }: Pick<ReplicaHealth, 'links'>): boolean {
  return links.some(({ code }) => code === 'app-newer');
}

export function NewVersion({ session }: { session: Session | null }) {
  const isOutdated = useHealth(session?.home, (health) => health.reloadRequired);
  const isAhead = useHealth(session?.home, isAheadOfServer);
  const { needRefresh } = useRegisterSW({
    onRegisteredSW: (_url, registration) => keepChecking(registration),
    // By default, one tab's reload would also reload the others, and lose what was typed there.
    onNeedReload: () => undefined,
  });
  const [isAvailable] = needRefresh;
  if (isAhead) {
    return (
      <Reload
        session={session}
        why="The server runs an earlier version, so this page cannot sync."
      />
    );
  }
  if (!isAvailable || isOutdated) return null;
  return <Reload session={session} why="There is a new version of this app." />;
}

/** Replaces the screens of a page below the app's `minVersion`, which would misread the rows. */
export function Outdated({ session }: { session: Session }) {
  return <Reload session={session} why="This page is out of date, and must be reloaded." />;
}

function Reload({ session, why }: { session: Session | null; why: string }) {
  const cannotSave = useHealth(session?.replica, (health) => health.cannotSave);
  if (cannotSave) return <p role="alert">{why} Wait until your changes have synced.</p>;
  return (
    <Notice button="Reload" onClick={loadDeployedVersion}>
      {why} Reloading keeps what you have saved, so first save or copy what you are typing.
    </Notice>
  );
}
