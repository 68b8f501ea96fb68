/**
 * Where `oxbow serve --processes` keeps its data. The first process uses the data directory that
 * the operator names. The others have folders in it.
 */
import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { ensureFolder, ensureSubfolder, removePath, renameOver } from '@oxbow/sdk/internal/disk';
import { isStray } from './stray-files.js';

const FOLDER = 'processes';

/** `number`: the number of the process, from 1. */
export const dataOfProcess = (data: string, number: number): string =>
  number === 1 ? data : join(data, FOLDER, String(number));

/** Creates a data directory. That of a further process lies in a folder which is private, too. */
export function ensureData(directory: string): void {
  const parent = dirname(directory);
  if (basename(parent) === FOLDER && /^\d+$/.test(basename(directory))) {
    ensureFolder(dirname(parent));
    ensureSubfolder(parent);
  }
  ensureFolder(directory);
}

/** The numbers of the processes that have folders here, without the first one. */
export function otherProcesses(data: string): readonly number[] {
  const folder = join(data, FOLDER);
  if (!existsSync(folder)) return [];
  return readdirSync(folder).map(Number).filter((number) => number > 1).sort((a, b) => a - b);
}

/**
 * Clears the folder of a process whose node has left the cluster, because the node's id is never
 * used again. If it is not certain that the folder `isEmpty`, it is kept under another name, which
 * `oxbow cluster doctor` shows.
 */
export function clearProcess(data: string, number: number, isEmpty: boolean): void {
  const folder = dataOfProcess(data, number);
  // Files do not move while the app has no `files`.
  const files = join(folder, 'files');
  const hasFiles = existsSync(files) && !readdirSync(files).every(isStray);
  if (isEmpty && !hasFiles) return removePath(folder);
  for (let count = 1; ; count++) {
    const aside = join(data, `set-aside-${count}-process-${number}`);
    if (!existsSync(aside)) return renameOver(folder, aside);
  }
}
