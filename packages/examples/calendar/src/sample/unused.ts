/** Gives a newcomer a calendar with bookings in it, and never touches one that is in use. */
import type { Session } from '../session/session.js';
import type { Clock } from '../time/clock.js';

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
    import('./week.js').then(({ fillPresent }) => fillPresent(space, urls, clock)).catch(reportError);
  };
  const stop = team.health.subscribe(fill);
  fill();
}
