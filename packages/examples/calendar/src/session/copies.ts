/**
 * Finds out what would be lost with this device. The number of waiting changes does not tell that:
 * a device nearby may have copies of them, and this device may carry the only copy of a colleague's
 * change. So the connected devices take a snapshot together.
 */
import type { Session } from './session.js';

export interface Copies {
  /** The number of changes that are not final, and that no other device has saved. */
  readonly onlyHere: number;
  /** The names of the people whose devices have answered. */
  readonly asked: readonly string[];
}

/** Errors: those of `peers.snapshot`. */
export async function copiesOf(session: Session): Promise<Copies> {
  const { replica, nearby, team, own, nameOf } = session;
  if (nearby === undefined) {
    // A meeting waits in both calendars, under one id.
    const ids = [...team.pending(), ...own.pending()].map(({ id }) => `${id.replica}/${id.seq}`);
    return { onlyHere: new Set(ids).size, asked: [] };
  }
  const { devices: [here, ...others] } = await replica.peers.snapshot();
  const users = new Set(others.flatMap(({ user }) => user ?? []));
  return { onlyHere: here.onlyCount, asked: [...users].map(nameOf).sort() };
}

/** True if this device has changes that the server lacks, or unread notices of refused ones. */
export const hasWork = ({ team, own }: Session): boolean =>
  [team, own].some((space) => space.pending().length > 0 || space.conflicts.length > 0);

/** True if unread notices of refused changes are all that keeps a sign-out from deleting data. */
export const isKeptForRefusals = (session: Session): boolean =>
  session.hasRoles && hasWork(session)
  && [session.team, session.own].every((space) => space.pending().length === 0);

/** True if signing out can delete the data. Without real sign-in, it never does. */
export const isDeletable = (session: Session): boolean => session.hasRoles && !hasWork(session);

/**
 * True unless the server confirms now that it has a copy of the data. After a restore, even synced
 * work can be only on this device, and only the server can tell. A connection isn't enough for
 * that, because the restored server may not know the user yet, and because `health.online` stays
 * true for a while after a server has died.
 */
export async function mayDeleteOnlyCopy({ team, own }: Session): Promise<boolean> {
  const spaces = [team, own];
  const looksSynced = (): boolean => spaces
    .every(({ health }) => health.online && health.behind === 0 && health.stalled === undefined);
  if (!looksSynced()) return true;
  const reads = await Promise.allSettled(spaces.map((space) => space.read(() => undefined)));
  return reads.some(({ status }) => status === 'rejected') || !looksSynced();
}
