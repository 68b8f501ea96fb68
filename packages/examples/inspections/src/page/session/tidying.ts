/**
 * Forgets the spaces that the device no longer needs. A closed space stays in the store, so
 * otherwise each month that was ever shown would stay. Also finds the work that waits in vain.
 */
import { OxbowError, type ReplicaHealth, type Space } from '@oxbow/sdk';
import type { Inspections } from '../../model/app.js';
import { homeSpace } from '../../model/spaces.js';
import type { Device } from './device.js';

const EVERY_MS = 5_000;
/** The user was removed from a site, or is only a viewer now. */
const NO_RIGHT = ['access-ended', 'forbidden'];

/** How many changes and photos are only on this device. */
export const unsentOf = ({ unsynced, files }: Pick<ReplicaHealth, 'unsynced' | 'files'>): number =>
  unsynced + (files?.unsynced ?? 0);

/**
 * Tidies until `signal` aborts. After each round, `onRefused` gets the number of changes and photos
 * that the user has no right to send.
 */
export async function keepTidy(
  device: Device, signal: AbortSignal, onRefused: (count: number) => void,
): Promise<void> {
  while (!signal.aborted) {
    const spaces: Space<Inspections>[] = [];
    try {
      // Only an open space tells why its updates wait.
      for (const name of await forgetOthers(device)) {
        spaces.push(await device.replica.open(name, { wait: false }));
      }
    } catch (error) {
      if (error instanceof OxbowError && error.code === 'replica-closed') return;
      reportError(error);
    }
    await new Promise((resolve) => setTimeout(resolve, EVERY_MS));
    onRefused(spaces.reduce((sum, space) => sum + refusedIn(space), 0));
    for (const space of spaces) space.close();
  }
}

const refusedIn = ({ health }: Space<Inspections>): number =>
  (NO_RIGHT.includes(health.stalled?.code ?? '') ? unsentOf(health) : 0);

/** Returns the spaces that are kept, and those in which something waits. */
async function forgetOthers({ account, replica, keptNames }: Device): Promise<string[]> {
  const left: string[] = [];
  for (const name of await replica.stored()) {
    try {
      if (name === homeSpace(account.user) || keptNames.get().includes(name)) left.push(name);
      else await replica.forget(name);
    } catch (error) {
      // A tab shows the space, or updates wait in it. A later round forgets it.
      const code = error instanceof OxbowError ? error.code : undefined;
      if (code === 'space-unsynced') left.push(name);
      else if (code !== 'space-open') throw error;
    }
  }
  return left;
}
