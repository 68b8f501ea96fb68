/** Stores a few fields in a small file. Writing blocks the process, so use it rarely. */
import * as fs from 'node:fs';
import { join } from 'node:path';
import { fileModeIn, removePath, renameOver, syncFolder } from '@oxbow/sdk/internal/disk';
import { fieldsIn, parseJson } from '@oxbow/sdk/internal';
import { dataError } from './data-error.js';

export interface NoteFile {
  /**
   * Undefined: there is no file. A damaged file reads as an object without fields. Errors:
   * `data-unavailable`.
   */
  read(): Readonly<Record<string, unknown>> | undefined;
  /** The file is on disk when this returns. Errors: `data-unavailable`. */
  write(fields: object): void;
  /** Does nothing if there is no file. Errors: `data-unavailable`. */
  remove(): void;
}

export function noteFile(folder: string, name: string): NoteFile {
  const path = join(folder, name);
  return {
    read: () => guarded(path, () =>
      (fs.existsSync(path) ? fieldsIn(parseJson(fs.readFileSync(path, 'utf8'))) : undefined)),
    write: (fields) => guarded(path, () => replace(folder, path, `${JSON.stringify(fields, undefined, 2)}\n`)),
    remove: () => guarded(path, () => {
      removePath(path);
      syncFolder(folder);
    }),
  };
}

/**
 * Writes a second file, syncs it and renames it over the first. So a crash leaves the old text or
 * the new one.
 */
function replace(folder: string, path: string, text: string): void {
  const beside = `${path}.new`;
  fs.writeFileSync(beside, text, { flush: true, mode: fileModeIn(folder) });
  renameOver(beside, path);
  syncFolder(folder);
}

function guarded<T>(path: string, task: () => T): T {
  try {
    return task();
  } catch (cause) {
    throw dataError(path, cause);
  }
}
