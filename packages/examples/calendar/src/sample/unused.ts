/** Gives a newcomer a calendar with bookings in it, and never touches one that is in use. */
import type { Session } from '../session/session.js';
import type { Store } from '../stores/store.js';
import type { Clock } from '../time/clock.js';

const listeners = new Set<() => void>();
let isFilling = false;

/** True while the sample is on its way, so that the page doesn't ask the user to add rooms. */
export const filling: Store<boolean> = {
  get: () => isFilling,
  subscribe(listener) {
    listeners.add(listener);
    return () => listeners.delete(listener);
  },
};

function setFilling(value: boolean): void {
  isFilling = value;
  for (const listener of listeners) listener();
}

/** Waits for the server, because a device without its data cannot know that there are none. */
export function fillIfUnused(
  { team, space, me }: Session, urls: readonly string[], clock: Clock,
): void {
  const isUnused = (): boolean => team.query((tx) => tx.room.scan().none()
    && tx.booking.scan().none() && tx.person.all().every(({ id }) => id === me));
  if (!isUnused()) return;
  const fill = (): void => {
    const { loaded, behind, online } = team.health;
    if (!online || !loaded || behind !== 0) return;
    stop();
    if (!isUnused()) return;
    setFilling(true);
    import('./week.js').then(({ fillPresent }) => fillPresent(space, urls, clock))
      // Other replicas write the sample, and may be done before this one has received it.
      .then(() => team.read(() => undefined))
      .finally(() => setFilling(false)).catch(reportError);
  };
  const stop = team.health.subscribe(fill);
  fill();
}
