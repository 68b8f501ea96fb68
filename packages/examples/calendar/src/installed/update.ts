/**
 * Finds a new version of the page, offers it and loads it. If the page simply reloaded, it would
 * interrupt the user. If it never reloaded, an installed app would stay old for weeks. So we offer
 * the new version while somebody uses the page, and load it while the page is hidden
 * (UpdateBar.tsx). No data is lost either way: bookings are in the replica's store, and
 * view/booking/unfinished.ts keeps the open form.
 */
import { Workbox } from 'workbox-window';
import type { Store } from '../stores/store.js';

/**
 * `ready`: a new version is downloaded. `taken-elsewhere`: another tab uses it already, and this
 * tab still shows the old one.
 */
export type Update = 'none' | 'ready' | 'taken-elsewhere';

export interface PageUpdate extends Store<Update> {
  /** Reloads the page with the new version. */
  takeOver(): void;
}

const CHECK_EVERY_MS = 30 * 60_000;

/** For a page that has no service worker. */
export const NO_UPDATE: PageUpdate = {
  get: () => 'none',
  subscribe: () => () => undefined,
  takeOver: () => undefined,
};

class WorkerUpdate implements PageUpdate {
  readonly #workbox = new Workbox('page-worker.js');
  readonly #listeners = new Set<() => void>();
  #update: Update = 'none';
  #isAsked = false;

  get = (): Update => this.#update;

  subscribe = (fn: () => void): (() => void) => {
    this.#listeners.add(fn);
    return () => void this.#listeners.delete(fn);
  };

  takeOver = (): void => {
    if (this.#update === 'taken-elsewhere') location.reload();
    this.#isAsked = true;
    this.#workbox.messageSkipWaiting();
  };

  async start(): Promise<void> {
    const registration = await navigator.serviceWorker.getRegistration();
    let hasWorker = registration?.active instanceof ServiceWorker;
    this.#workbox.addEventListener('waiting', () => this.#set('ready'));
    navigator.serviceWorker.addEventListener('controllerchange', () => {
      if (this.#isAsked) location.reload();
      // Another tab has loaded the new version. The first visit also fires this event, when there
      // was no version before. It does not count.
      else if (hasWorker) this.#set('taken-elsewhere');
      hasWorker = true;
    });
    await this.#workbox.register();
    const look = (): void => {
      // Offline there is nothing to find. Errors are ignored, because the next check tries again.
      if (navigator.onLine) this.#workbox.update().catch(() => undefined);
    };
    setInterval(look, CHECK_EVERY_MS);
    document.addEventListener('visibilitychange', () => {
      if (document.visibilityState === 'visible') look();
    });
  }

  #set(update: Update): void {
    this.#update = update;
    this.#listeners.forEach((fn) => fn());
  }
}

/**
 * Keeps the page for offline use and looks for new versions. Does nothing during development, when
 * the files change all the time.
 */
export function keepPage(): PageUpdate {
  if (import.meta.hot !== undefined || !('serviceWorker' in navigator)) return NO_UPDATE;
  const update = new WorkerUpdate();
  update.start().catch((error: unknown) => {
    // eslint-disable-next-line no-console -- reason: the people who serve the page need to know.
    console.warn('This page cannot be opened offline, because its service worker did not start:', error);
  });
  return update;
}
