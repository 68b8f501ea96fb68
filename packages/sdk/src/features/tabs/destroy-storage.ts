/**
 * Deletes a replica from this device. It is not enough to close the replica of this tab. Another
 * tab has all data in memory, and would write it again as soon as it takes over the store.
 */
import type { Storage } from '../../drivers/storage/storage.js';
import { lockName, webTabs } from './tab-driver.js';
import { OxbowError } from '../../protocol/index.js';
import { promised } from '../../host/promised.js';
import { noteDeletion } from '../../host/withdrawal.js';
import { deletedMessage } from './tab-wire.js';

/**
 * How long to wait for other tabs. They close the store as soon as they are told, unless the
 * browser has frozen them.
 */
const ANSWER_WAIT_MS = 5_000;
const ASK_AGAIN_MS = 50;

/**
 * Deletes everything that a replica has stored on this device, in all spaces. Use it when a user
 * logs out, after closing the replica. It works offline. See docs/build/sign-in.md.
 *
 * Updates that no one else has are lost. Check `health.unsynced` first, and offer `exportUnsynced`
 * to save them to a file.
 *
 * With `tabs()`, this also ends the replicas in other tabs, which report `store-deleted` and show
 * it in `health.storage`.
 *
 * Errors: `store-unavailable`, the errors of opening the storage, and `store-in-use` if the store
 * is still open in this tab, in another process or in a frozen tab. In that last case, nothing is
 * deleted.
 *
 * @example
 * ```ts
 * await replica.close();
 * await destroyStorage(indexedDb(`rooms-${user}`));
 * ```
 */
export async function destroyStorage(storage: Storage): Promise<void> {
  const lead = await takeLead(storage);
  try {
    await (lead.othersTold ? destroyOnceClosed(storage) : destroyNow(storage));
    noteDeletion(storage);
  } finally {
    lead.release();
  }
}

function destroyNow(storage: Storage): Promise<void> {
  return promised<void>((done) => {
    if (storage.destroy === undefined) throw undeletable();
    storage.destroy(done);
  });
}

/**
 * The tab that has the store releases its lock first, and closes the store a moment later. So try
 * again for a while.
 */
async function destroyOnceClosed(storage: Storage): Promise<void> {
  for (let waited = 0; ; waited += ASK_AGAIN_MS) {
    try {
      return await destroyNow(storage);
    } catch (cause) {
      const isClosing = cause instanceof OxbowError && cause.code === 'store-in-use';
      if (!isClosing || waited >= ANSWER_WAIT_MS) throw cause;
    }
    await new Promise((resolve) => { setTimeout(resolve, ASK_AGAIN_MS); });
  }
}

interface Lead {
  readonly release: () => void;
  /**
   * True if another tab had the store. In that case all tabs were told that the store is deleted.
   */
  readonly othersTold: boolean;
}

/**
 * Takes the lock that a tab must hold to use the store. As long as this tab holds it, no other tab
 * can open the store. Tabs that have the store open are told to close it. Errors: `store-in-use`.
 */
function takeLead({ sharedName }: Storage): Promise<Lead> {
  return new Promise((resolve, reject) => {
    const tabs = webTabs();
    const alone: Lead = { release: () => undefined, othersTold: false };
    if (tabs === undefined || sharedName === undefined) return resolve(alone);
    const name = lockName(sharedName, 'lead');
    const release = tabs.lock(name, 'at-once', {
      held: () => resolve({ release, othersTold: false }),
      // If the page may not hold locks, no other tab shares the store either.
      lost: () => resolve(alone),
      taken: () => {
        const channel = tabs.channel(`oxbow:${sharedName}`, () => undefined);
        channel.post(deletedMessage());
        const end = (): void => {
          clearTimeout(timer);
          channel.close();
        };
        const timer = setTimeout(() => {
          leaveQueue();
          end();
          reject(inUse());
        }, ANSWER_WAIT_MS);
        const held = (): void => {
          end();
          resolve({ release: leaveQueue, othersTold: true });
        };
        const leaveQueue = tabs.lock(name, 'queue', { held, lost: held, taken: () => undefined });
      },
    });
  });
}

const inUse = (): OxbowError =>
  new OxbowError('store-in-use', 'Cannot delete a store that is open. Close its replica in all tabs.');

const undeletable = (): OxbowError =>
  new OxbowError('store-unavailable', 'Cannot delete this storage: its driver has no destroy().');
