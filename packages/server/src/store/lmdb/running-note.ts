/**
 * The file `running`, which is in a state's folder while the store is open. If it is there at the
 * start, the last process has crashed, and damage in the state may have been the cause.
 *
 * A kill cannot harm what LMDB has synced, and checking a large state takes long, so one crash is
 * forgiven. While nothing casts doubt on the state, the file names the machine's boot and the
 * folder. The next start empties it, so a second crash leads to a check, as do a power failure and
 * a copy of the folder. None of this needs a sync, because it only counts within one boot.
 */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fileModeIn, isDiskFull, removePath, syncFolder } from '@oxbow/sdk/internal/disk';

const BOOT_ID = '/proc/sys/kernel/random/boot_id';

const noteIn = (folder: string): string => join(folder, 'running');

/** True if the last process closed the store without a failure. */
export const endedCleanly = (folder: string): boolean => !fs.existsSync(noteIn(folder));

/** Returns true if the last process has crashed and may be forgiven, which works only once. */
export function forgiveCrash(folder: string): boolean {
  if (endedCleanly(folder)) return false;
  const noted = fs.readFileSync(noteIn(folder), 'utf8');
  noteRunning(folder, { isTrusted: false });
  return noted !== '' && noted === bootAndFolder(folder);
}

/** If the state `isTrusted`, the next crash is forgiven. */
export function noteRunning(folder: string, { isTrusted }: { readonly isTrusted: boolean }): void {
  fs.writeFileSync(noteIn(folder), '', { mode: fileModeIn(folder) });
  try {
    if (isTrusted) fs.appendFileSync(noteIn(folder), bootAndFolder(folder));
  } catch (error) {
    // A server must start on a full disk, too. The empty note only costs it a check.
    if (!isDiskFull(error)) throw error;
  }
}

export function noteCleanEnd(folder: string): void {
  removePath(noteIn(folder));
  syncFolder(folder);
}

/** Returns an empty string if the system does not identify its boot. */
function bootAndFolder(folder: string): string {
  const { dev, ino } = fs.statSync(folder, { bigint: true });
  try {
    return `${fs.readFileSync(BOOT_ID, 'utf8').trim()} ${dev} ${ino}`;
  } catch {
    // Only Linux has this file, and a sandbox may hide it. Every crash then leads to a check.
    return '';
  }
}
