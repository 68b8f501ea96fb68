/** Chooses where a server keeps files, and the secret from which it makes their tickets. */
import { randomBytes } from 'node:crypto';
import { OxbowError } from '@oxbow/sdk/protocol';
import { noteFile } from '../drivers/disk/note-file.js';
import { filesIn, FolderStore } from '../drivers/files/folder-store.js';
import { S3Bucket } from '../drivers/files/s3-bucket.js';
import { resolveS3, type S3Place } from '../drivers/files/s3-options.js';
import { S3Owner, type OwnerParts } from '../drivers/files/s3-owner.js';
import { S3Store } from '../drivers/files/s3-store.js';
import type { Logger } from '../drivers/process/log.js';
import type { FileDrivers } from './node-files.js';
import type { ServerOptions } from './server-options.js';

export interface OpenFiles extends FileDrivers {
  /** Undefined: the store is not in S3. */
  readonly owner?: S3Owner;
  /** Call this after the node has stopped. */
  close(): Promise<void>;
}

const KEY_CHARS_MIN = 32;
export const NO_STORE = 'The app has files, and a node on a database has no disk for them. ' +
  'Give all nodes the same --files s3://bucket/prefix.';
export const NO_KEY = 'The app has files, and the nodes have no common secret for their tickets. ' +
  'Give all nodes the same --files-key-file.';

/** Errors: `config-invalid`. */
export function checkFilesOptions({ files: { key, s3 } = {} }: ServerOptions): void {
  if (s3 !== undefined) resolveS3(s3);
  if (key === undefined || (typeof key === 'string' && key.length >= KEY_CHARS_MIN)) return;
  const message = `Cannot use the key for files: give at least ${KEY_CHARS_MIN} random characters.`;
  throw new OxbowError('config-invalid', message);
}

/**
 * Call this while the data directory is locked. Undefined: the server has no place for files.
 * `cluster`: see `OwnerParts`. Errors: `data-unavailable`, `package-missing`.
 */
export async function openFiles(
  options: ServerOptions, logger: Logger, cluster: () => string | undefined,
): Promise<OpenFiles | undefined> {
  const { app, data, engine, files: { s3 } = {} } = options;
  const key = app.files && keyOf(options);
  const passesOn = engine !== undefined;
  const place = s3 !== undefined ? await inS3(resolveS3(s3), { cluster, passesOn })
    : data !== undefined ? inFolder(data) : undefined;
  if (app.files !== undefined && (place === undefined || key === undefined)) {
    logger.log('warn', 'files-off', { message: place === undefined ? NO_STORE : NO_KEY });
  }
  return place && { ...place, key, random: () => randomBytes(8).toString('hex') };
}

type Place = Pick<OpenFiles, 'store' | 'owner' | 'close'>;

function inFolder(data: string): Place {
  const store = new FolderStore(filesIn(data));
  return { store, close: () => store.close() };
}

/** Sends no request, so a server starts while the store is away. */
async function inS3(place: S3Place, parts: OwnerParts): Promise<Place> {
  const bucket = await S3Bucket.open(place);
  const owner = new S3Owner(bucket, parts);
  return {
    owner, store: new S3Store(bucket, owner),
    close: () => {
      owner.stop();
      return Promise.resolve(bucket.close());
    },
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
