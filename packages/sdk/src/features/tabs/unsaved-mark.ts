/**
 * A suspended tab cannot tell the others about updates that it was unable to save. So it holds a
 * lock while it has any, which a tab that signs out can see without its help.
 */
import type { ReplicaHealth } from '../../api/health.js';
import { holdLock, pageLocks } from '../../drivers/page/page-locks.js';
import type { Storage } from '../../drivers/storage/storage.js';
import { lockName, webTabs } from './tab-driver.js';

const ignore = (): void => undefined;

/** Holds the lock whenever `health.cannotSave` is true, until the returned function is called. */
export function markUnsaved({ sharedName }: Storage, health: ReplicaHealth): () => void {
  const tabs = webTabs();
  if (tabs === undefined || sharedName === undefined) return ignore;
  const events = { held: ignore, taken: ignore, lost: ignore };
  let release: (() => void) | undefined;
  const stop = health.subscribe(() => {
    if (health.cannotSave) {
      release ??= tabs.lock(lockName(sharedName, 'unsaved'), 'queue', events);
    } else {
      release?.();
      release = undefined;
    }
  });
  return () => {
    stop();
    release?.();
  };
}

export function hasUnsavedTab({ sharedName }: Storage): Promise<boolean> {
  return new Promise((resolve) => {
    const locks = pageLocks();
    if (locks === undefined || sharedName === undefined) return resolve(false);
    const isFree = (): void => {
      release();
      resolve(false);
    };
    const events = { held: isFree, lost: isFree, taken: () => resolve(true) };
    const how = { mode: 'shared', ifAvailable: true } as const;
    const release = holdLock(locks, lockName(sharedName, 'unsaved'), how, events);
  });
}
