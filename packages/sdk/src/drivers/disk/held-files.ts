/**
 * Renames and deletes files. On Windows both fail while a virus scanner, an indexer or a sync
 * client has the file open. That takes only a moment, so these functions try again there for about
 * five seconds.
 */
import * as fs from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';

const HELD = new Set(['EPERM', 'EACCES', 'EBUSY', 'ENOTEMPTY']);
const PAUSES_MS = [10, 20, 40, 80, 160, 320, 640, 1_280, 2_560];

/** Renames a file or a folder. If a file has the new name, it is replaced. */
export function renameOver(from: string, to: string, platform = process.platform): void {
  patiently(() => fs.renameSync(from, to), platform);
}

/** Like `renameOver`, but does not block the event loop. */
export const renameOverAsync = (from: string, to: string): Promise<void> =>
  patientlyAsync(() => fs.promises.rename(from, to));

/** Deletes a file, a link, or a folder with all that is in it, if it exists. */
export const removePath = (path: string): void =>
  patiently(() => fs.rmSync(path, { recursive: true, force: true }), process.platform);

/** Like `removePath`, but does not block the event loop. */
export const removePathAsync = (path: string): Promise<void> =>
  patientlyAsync(() => fs.promises.rm(path, { recursive: true, force: true }));

function patiently(change: () => void, platform: NodeJS.Platform): void {
  for (const pauseMs of platform === 'win32' ? PAUSES_MS : []) {
    try {
      return change();
    } catch (error) {
      if (!HELD.has(codeOf(error))) throw error;
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, pauseMs);
    }
  }
  change();
}

async function patientlyAsync(change: () => Promise<void>): Promise<void> {
  for (const pauseMs of process.platform === 'win32' ? PAUSES_MS : []) {
    try {
      return await change();
    } catch (error) {
      if (!HELD.has(codeOf(error))) throw error;
      await sleep(pauseMs);
    }
  }
  await change();
}

const codeOf = (error: unknown): string => String(Object(error).code);
