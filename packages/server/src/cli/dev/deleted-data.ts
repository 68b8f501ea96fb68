/**
 * Completes the deletion of a running dev server's data folder. Windows cannot delete the files
 * that LMDB has open, so the state stays behind without its log, and no server would start on it.
 */
import { existsSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { removePathAsync } from '@oxbow/sdk/internal/disk';
import { belongToNoCluster } from '../../drivers/disk/member-note.js';

/** A file manager deletes one file after the other, and may not have reached the log yet. */
const LOOKS = 20;
const LOOK_MS = 100;

/**
 * Tells the folder of the state from another one that has taken its place. Its time of birth would
 * not do, because some systems give the time of its last change instead.
 */
export function identityOfState(data: string): string | undefined {
  const found = statSync(join(data, 'state'), { bigint: true, throwIfNoEntry: false });
  return found?.ino.toString();
}

/**
 * Call this when the server has stopped, with the identity of the state that it served. A restored
 * backup has no log either, and must stay. Returns true if it has deleted the state.
 */
export async function finishDeletion(data: string, served: string): Promise<boolean> {
  for (let look = 0; look < LOOKS; look++) {
    if (existsSync(join(data, 'app.json')) || identityOfState(data) !== served) return false;
    if (isEmpty(join(data, 'log'))) {
      belongToNoCluster(data);
      await removePathAsync(join(data, 'state'));
      return true;
    }
    await sleep(LOOK_MS);
  }
  return false;
}

function isEmpty(folder: string): boolean {
  try {
    return readdirSync(folder).length === 0;
  } catch (error) {
    return Object(error).code === 'ENOENT';
  }
}
