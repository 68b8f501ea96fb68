/**
 * Opens the replica of a calendar without a server. Its `group()` takes the place of `server()`,
 * and all else is as in session/open.ts.
 */
import { destroyStorage, indexedDb, memory, openReplica, server, tabs } from '@oxbow/sdk';
import type { Replica } from '@oxbow/sdk';
import { group, type Group } from '@oxbow/sdk/group';
import { peers } from '@oxbow/sdk/peers';
import { calendar } from '../app.js';
import type { Calendar } from '../session/reading.js';
import { worksOffline } from '../stores/remembered.js';
import { forget, remember, type Known } from './known.js';

export interface Device {
  readonly replica: Replica<Calendar>;
  readonly group: Group;
}

/** The store stays the same after a move to a server, so that waiting changes get there. */
export const storeOf = (space: string): string => `calendar-group-${space}`;

/** `me` is undefined until an invitation has named the user. Errors: those of `openReplica`. */
export async function openDevice(space: string, me: string | undefined): Promise<Device> {
  const devices = group(space, { primary: () => import('@oxbow/server/in-page') });
  const replica = await openReplica({
    app: calendar,
    storage: indexedDb(storeOf(space)),
    sync: [devices, tabs(), peers()],
    ...(me !== undefined && { user: me, offline: worksOffline(me) }),
  });
  return { replica, group: devices };
}

/** Makes this device the primary of a new calendar. */
export async function found(title: string, me: string): Promise<Known> {
  const known = { space: `cal-${crypto.randomUUID().slice(-12)}`, title, me };
  const { replica, group: devices } = await openDevice(known.space, me);
  try {
    await devices.found({ user: me });
    remember(known);
  } finally {
    await replica.close();
  }
  return known;
}

/** Deletes all that this browser has of the calendar. Errors: those of `destroyStorage`. */
export async function clear({ replica }: Pick<Device, 'replica'>, space: string): Promise<void> {
  await replica.close({ discard: true });
  await destroyStorage(indexedDb(storeOf(space)));
  forget(space);
}

/**
 * True if the server has the calendar. A replica follows any server, so one without the imported
 * file would empty the calendar on this device. Errors: those of `space.read`.
 */
export async function isImported({ space, me }: Known, urls: readonly string[]): Promise<boolean> {
  const visitor = await openReplica({
    app: calendar, storage: memory(), sync: [server(urls, { token: `dev:${me}` })],
  });
  try {
    const team = await visitor.open(space, { wait: false });
    return await team.read((tx) => tx.person.all().length > 0, { timeoutMs: 15_000 });
  } finally {
    await visitor.close();
  }
}
