/**
 * Counts what deleting a store would lose. Just after the start, a replica has not read its closed
 * spaces yet, so its health shows zeros that prove nothing.
 */
import { INSIDES } from '../../api/insides.js';
import type { Replica } from '../../api/replica.js';
import type { AppDefinition } from '../../model/index.js';
import { OxbowError, type UnsentWork } from '../../protocol/index.js';

const COUNT_MS_MAX = 10_000;
const SEND_MS_MAX = 3_000;
/** Other tabs get this long to hand over their last writes. A frozen one could never confirm it. */
const TABS_MS = 250;
const OF_RECOVERY: readonly unknown[] = ['history-ahead', 'recovery-waits'];

export function workOn<A extends AppDefinition>(
  replica: Replica<A> | undefined, hasUnsavedTab: boolean,
): UnsentWork {
  if (replica?.[INSIDES].closing.isOpen !== true) {
    return { updates: 0, files: 0, conflicts: 0, recovering: 0, isCounted: false };
  }
  replica[INSIDES].closing.writeDrafts();
  const { unsynced, files, conflicts = 0, storage } = replica.health;
  const recovering = replica.unfinished?.filter((one) => OF_RECOVERY.includes(one.stalled?.code));
  return {
    updates: unsynced, files: files?.unsynced ?? 0, conflicts, recovering: recovering?.length ?? 0,
    isCounted: hasCounts(replica) && storage.status !== 'memory' && !hasUnsavedTab,
  };
}

export const isNothing = (work: UnsentWork): boolean =>
  work.isCounted && work.updates + work.files + work.conflicts + work.recovering === 0;

export function unsentWorkError(work: UnsentWork): OxbowError {
  const { updates, files, conflicts, recovering, isCounted } = work;
  const counts = `updates: ${updates}, files: ${files}, conflicts: ${conflicts}, recovering spaces: ${recovering}`;
  const message = `Nothing was deleted, because signing out ${isCounted ? 'would' : 'may'} lose work (${counts}). `
    + 'Ask the user, and then pass { discard: true }.';
  return Object.assign(new OxbowError('unsent-work', message), { work });
}

/** Resolves when the replica has read its store, or has had enough time for that. */
export function untilCounted<A extends AppDefinition>(replica: Replica<A>): Promise<void> {
  return until(replica, () => hasCounts(replica), COUNT_MS_MAX);
}

/** Gives a connected replica a moment to send its work, so that the user isn't warned in vain. */
export async function untilSent<A extends AppDefinition>(replica: Replica<A>): Promise<void> {
  const { health } = replica;
  const parts = replica[INSIDES];
  const { closing, page, features, report } = parts;
  if (closing.isOpen) closing.writeDrafts();
  const hasTabs = page.present.channel !== undefined;
  if (hasTabs) await until(replica, () => false, TABS_MS);
  if (!closing.isOpen || !health.online) return;
  try {
    const { deliver } = await features.storedSpaces();
    if (await deliver(parts, SEND_MS_MAX) !== undefined) return;
  } catch (error) {
    // The work is counted anyway, so the user is still warned.
    if (!(error instanceof OxbowError)) throw error;
    if (closing.isOpen) report(error);
  }
  // The leader tab sends its new count after the commits.
  if (hasTabs) await until(replica, () => health.unsynced === 0, TABS_MS);
}

function until<A extends AppDefinition>(
  replica: Replica<A>, isOver: () => boolean, msMax: number,
): Promise<void> {
  const { closing, clock } = replica[INSIDES];
  return new Promise((resolve) => {
    if (!closing.isOpen || isOver()) return resolve();
    const end = (): void => {
      for (const stop of stops) stop();
      resolve();
    };
    const stops = [
      replica.health.subscribe(() => isOver() && end()),
      closing.withdrawal.subscribe(end),
      clock.after(msMax, end),
    ];
  });
}

function hasCounts<A extends AppDefinition>(replica: Replica<A>): boolean {
  const { conflicts, files } = replica.health;
  return conflicts !== undefined && (files !== undefined || !replica[INSIDES].app.files);
}
