/** Chooses where a server keeps files, and the secret from which it makes their tickets. */
import { randomBytes } from 'node:crypto';
import { OxbowError } from '@oxbow/sdk/protocol';
import { noteFile } from '../drivers/disk/note-file.js';
import { filesIn, FolderStore } from '../drivers/files/folder-store.js';
import type { Logger } from '../drivers/process/log.js';
import type { FileDrivers } from './node-files.js';
import type { ServerOptions } from './server-options.js';

export interface OpenFiles extends FileDrivers {
  /** Call this after the node has stopped. */
  close(): Promise<void>;
}

const KEY_CHARS_MIN = 32;
const NO_STORE = 'The app has files, and this server has no place for them. Give it --files.';
const NO_KEY = 'The app has files, and the nodes have no common secret for their tickets. ' +
  'Give all nodes the same --files-key-file.';

/** Errors: `config-invalid`. */
export function checkFilesOptions({ files: { key } = {} }: ServerOptions): void {
  if (key === undefined || (typeof key === 'string' && key.length >= KEY_CHARS_MIN)) return;
  const message = `Cannot use the key for files: give at least ${KEY_CHARS_MIN} random characters.`;
  throw new OxbowError('config-invalid', message);
}

/**
 * Call this while the data directory is locked. Undefined: the server has no place for files.
 * Errors: `data-unavailable`.
 */
export function openFiles(options: ServerOptions, logger: Logger): OpenFiles | undefined {
  const { app, data } = options;
  const store = data === undefined ? undefined : new FolderStore(filesIn(data));
  const key = app.files && keyOf(options);
  if (app.files !== undefined && (store === undefined || key === undefined)) {
    logger.log('warn', 'files-off', { message: store === undefined ? NO_STORE : NO_KEY });
  }
  return store && {
    store, key, random: () => randomBytes(8).toString('hex'), close: () => store.close(),
  };
}

function keyOf({ files, cluster, engine, data }: ServerOptions): string | undefined {
  const given = files?.key ?? (typeof engine === 'object' ? engine : cluster)?.secret;
  if (given !== undefined || cluster !== undefined || data === undefined) return given;
  // A single server keeps its key, so that the URL of a video outlives a restart.
  const note = noteFile(data, 'files-key.json');
  const { key: stored } = note.read() ?? {};
  if (typeof stored === 'string') return stored;
  const key = randomBytes(32).toString('hex');
  note.write({ key });
  return key;
}
