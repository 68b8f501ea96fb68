/**
 * Decides when operators are warned that the disk of the data directory is filling up: with
 * `disk-low` while there is time to act, and with `disk-almost-full` shortly before the server
 * stops.
 *
 * No single percentage suits all disks. A tenth of 4 TB lasts for years. A tenth of 1 GB is gone
 * when the log needs a few more files.
 */
import type { DiskUse } from './disk-use.js';

export type DiskLevel = 'roomy' | 'low' | 'almost-full';

const [MI, GI] = [2 ** 20, 2 ** 30];
/**
 * After a warning, the free space must exceed the limit by this factor before the disk counts as
 * better again.
 */
const MARGIN = 1.1;

/**
 * With less free space than this, the disk counts as low: a tenth of the disk, but at least 512 MiB
 * and at most 10 GiB. On very small disks it is a quarter.
 */
function lowBytes(totalBytes: number): number {
  const share = Math.min(Math.max(totalBytes / 10, 512 * MI), 10 * GI);
  return Math.min(share, totalBytes / 4);
}

/**
 * Files are refused if they would leave less free space than this. So uploads stop after the first
 * warning and before the second, and never stop the log.
 */
export const reservedBytes = (totalBytes: number): number => lowBytes(totalBytes) / 2;

/**
 * `before` is the result of the last check. With it the level does not change back and forth while
 * the free space is close to a limit.
 */
export function diskLevel({ freeBytes, totalBytes }: DiskUse, before: DiskLevel): DiskLevel {
  const low = lowBytes(totalBytes);
  const almostFull = low / 4;
  if (freeBytes < almostFull * (before === 'almost-full' ? MARGIN : 1)) return 'almost-full';
  if (freeBytes < low * (before === 'roomy' ? 1 : MARGIN)) return 'low';
  return 'roomy';
}

/**
 * A text for operators: how full the disk is, what fills it, and what to do if it is filling up.
 */
export function diskText(use: DiskUse, level: DiskLevel): string {
  const { freeBytes, totalBytes, logBytes, stateBytes } = use;
  const others = Math.max(0, totalBytes - freeBytes - logBytes - stateBytes);
  const figures = `${sizeText(freeBytes)} of ${sizeText(totalBytes)} are free; the log takes ${sizeText(logBytes)}, ` +
    `the state ${sizeText(stateBytes)}.`;
  if (level === 'roomy') return figures;
  const cause = others > logBytes + stateBytes
    ? 'Most of the disk is taken by other files: look for uploads in `files`, old backups, logs, and data that were set aside.'
    : 'Most of the disk is taken by this server: delete what your app no longer needs, or use a larger disk.';
  return `${figures} When the disk is full, the server stops. ${cause}`;
}

export function sizeText(bytes: number): string {
  if (bytes >= GI) return `${(bytes / GI).toFixed(1)} GiB`;
  return bytes >= MI ? `${Math.round(bytes / MI)} MiB` : `${Math.round(bytes / 1024)} KiB`;
}
