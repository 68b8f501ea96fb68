/**
 * Loads parts of the SDK that few pages need. They are separate files, so pages do not load them at
 * the start. Offline they come from the files that the app has cached. If they are not there
 * either, the call fails with an error before anything was changed.
 */
import type * as guard from '../model/run/guard.js';
import { OxbowError } from '../protocol/index.js';
import type * as jointSpaces from '../features/multi-space/machine/joint-spaces.js';
import type * as keeperView from '../features/tabs/keeper-view.js';
import type * as rescue from '../features/export/rescue.js';
import type * as bundles from '../features/export/space-bundles.js';
import type * as sessionWait from '../api/session-wait.js';
import type * as acrossSpaces from '../features/multi-space/across-spaces.js';
import type * as stallReport from './stall-report.js';

/**
 * Waits for a part of the SDK. `what` names it in the error message. Errors: `part-unavailable`.
 */
export async function loaded<T>(what: string, load: Promise<T>): Promise<T> {
  try {
    return await load;
  } catch (cause) {
    throw new OxbowError(
      'part-unavailable',
      `Cannot load ${what}. Go online, or let the service worker keep all files.`,
      { cause },
    );
  }
}

export const loadBundles = (): Promise<typeof bundles> =>
  loaded('bundles', import('../features/export/space-bundles.js'));

export const loadGuard = (): Promise<typeof guard> =>
  loaded('the guard of mutations', import('../model/run/guard.js'));

export const loadRescue = (): Promise<typeof rescue> =>
  loaded('the export of unsynced updates', import('../features/export/rescue.js'));

export const loadSessionWait = (): Promise<typeof sessionWait> =>
  loaded('the session guarantees', import('../api/session-wait.js'));

export const loadJointSpaces = (): Promise<typeof jointSpaces> =>
  loaded('several spaces', import('../features/multi-space/machine/joint-spaces.js'));

export const loadAcrossSpaces = (): Promise<typeof acrossSpaces> =>
  loaded('several spaces', import('../features/multi-space/across-spaces.js'));

export const loadKeeperView = (): Promise<typeof keeperView> =>
  loaded('the data for the inspector of another tab', import('../features/tabs/keeper-view.js'));

/**
 * Loads the code that exports unsynced updates in advance. Users need it when the network is down,
 * and then the code could not be loaded.
 */
export function prefetchRescue(): void {
  // If this fails, the next call of `loadRescue` reports the error.
  loadRescue().catch(() => undefined);
}

export function reportStalls(...watched: Parameters<typeof stallReport.reportStalls>): void {
  // If this file cannot be loaded, the page is offline, which needs no report.
  import('./stall-report.js').then((part) => part.reportStalls(...watched), () => undefined);
}
