/**
 * The hidden file into which a backup is written until it is complete. It has users' rows, and an
 * operator who deletes old backups would not see it. So it is deleted when the backup fails or is
 * interrupted, and after `kill -9` or a power cut, a later backup into the same folder deletes it.
 *
 * Backups of several machines may share a folder, so no lock can tell whether such a file is still
 * in use. Its writer keeps the file's time fresh instead.
 */
import * as fs from 'node:fs';
import { constants } from 'node:os';
import { basename, dirname, join } from 'node:path';
import { removePath, renameOver, syncFolder } from '@oxbow/sdk/internal/disk';

const TOUCH_MS = 10_000;
/** Long enough for the cache of a network volume, and for clocks that differ a little. */
const ABANDONED_MS = 5 * 60_000;
const END_SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** Lets `write` fill a hidden file, which gets the name `path` if that succeeds. */
export async function throughPartialFile<T>(
  path: string, write: (partial: string) => Promise<T>,
): Promise<T> {
  const partial = join(dirname(path), `.${basename(path)}.partial`);
  const remove = (): void => removePath(partial);
  const exit = (signal: NodeJS.Signals): void => process.exit(128 + constants.signals[signal]);
  // A program that listens for a signal decides by itself whether it ends.
  const signals = END_SIGNALS.filter((signal) => process.listenerCount(signal) === 0);
  for (const signal of signals) process.on(signal, exit);
  process.on('exit', remove);
  // If the file is gone or the disk fails, writing or renaming it reports that.
  const touch = (): void => fs.utimes(partial, new Date(), new Date(), () => undefined);
  const touching = setInterval(touch, TOUCH_MS).unref();
  try {
    const result = await write(partial);
    renameOver(partial, path);
    syncFolder(dirname(path));
    return result;
  } finally {
    clearInterval(touching);
    for (const signal of signals) process.off(signal, exit);
    process.off('exit', remove);
    remove();
  }
}

/** This user's files in the folder that are named like partial backups, and are not in use. */
export function abandonedFilesIn(folder: string): string[] {
  const paths = fs.readdirSync(folder)
    .filter((name) => /^\..+\.partial$/su.test(name)).map((name) => join(folder, name));
  return paths.filter((path) => {
    const found = fs.lstatSync(path, { throwIfNoEntry: false });
    if (found?.isFile() !== true) return false;
    const mayDelete = [0, found.uid].includes(process.geteuid?.() ?? 0);
    return mayDelete && Date.now() - found.mtimeMs > ABANDONED_MS;
  });
}
