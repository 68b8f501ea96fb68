/** Chooses where a server keeps files, and the secret from which it makes their tickets. */
import { randomBytes } from 'node:crypto';
import { invariant, OxbowError } from '@oxbow/sdk/internal';
import { changed } from '../backup/file-copying.js';
import type { NodeLimits } from '../clients/limits.js';
import { noteFile } from '../drivers/disk/note-file.js';
import { filesIn, FolderStore } from '../drivers/files/folder-store.js';
import {
  generationInBucket, generationInFolder, inDataDirectory, type DataPlace,
} from '../drivers/files/generation-places.js';
import { S3Bucket } from '../drivers/files/s3-bucket.js';
import { resolveS3, type S3Options, type S3Place } from '../drivers/files/s3-options.js';
import { OWNER_TRUSTED_MS, S3Owner, type OwnerParts } from '../drivers/files/s3-owner.js';
import { S3Store } from '../drivers/files/s3-store.js';
import type { Logger } from '../drivers/process/log.js';
import type { EngineFiles } from '../engine/prepared-engine.js';
import type { FileDrivers } from './node-files.js';
import { mustBeFilesKey } from './secrets.js';
import type { ServerOptions } from './server-options.js';

export interface OpenFiles extends FileDrivers {
  /** Both are undefined if the store is not in S3. */
  readonly owner?: S3Owner;
  readonly bucket?: S3Bucket;
  /** Call this when the node is ready. */
  watch(): void;
  /** Call this after the node has stopped. */
  close(): Promise<void>;
}

export interface FilesParts {
  readonly logger: Logger;
  readonly limits: Pick<NodeLimits, 'databaseFileBytesMax'>;
  /** See `OwnerParts`. */
  readonly cluster: () => string | undefined;
  /** Undefined: the engine keeps no files. */
  readonly engine: EngineFiles | undefined;
  /** Undefined: those of the options still hold. */
  readonly credentials: S3Options['credentials'];
}

export const NO_KEY = 'The app has files, and the nodes have no common secret for their tickets. ' +
  'Give all nodes the same --files-key-file.';

/** Errors: `config-invalid`. */
export function checkFilesOptions({ engine, files }: ServerOptions): void {
  const { key, s3, folder } = files ?? {};
  if (s3 !== undefined) resolveS3(s3);
  if (key !== undefined) mustBeFilesKey(key);
  if (folder === undefined || (typeof folder === 'string' && folder !== '' && engine && !s3)) return;
  const message = 'Cannot use this folder for files: it is for a server with `engine` and without S3. ' +
    'For S3, write s3://bucket/prefix. Other servers keep files in their data directory.';
  throw new OxbowError('config-invalid', message);
}

/**
 * Call this while the data directory is locked, or the database is open. Errors:
 * `data-unavailable`, `package-missing`, `database-…`.
 */
export async function openFiles(options: ServerOptions, parts: FilesParts): Promise<OpenFiles> {
  const { app, data, files: { s3, folder } = {} } = options;
  const { logger, limits, cluster, engine, credentials } = parts;
  const path = folder ?? (data === undefined ? undefined : filesIn(data));
  const end = new AbortController();
  let place: Place;
  if (s3 !== undefined) {
    const given = { ...resolveS3(s3), ...(credentials && { credentials }) };
    const own = engine?.generation
      ?? (data === undefined ? undefined : inDataDirectory(data, options.cluster !== undefined));
    invariant(own !== undefined, 'a server has a data directory or a database');
    place = await inS3(given, { cluster, passesOn: engine !== undefined }, own, end.signal);
  } else if (path !== undefined) {
    const store = new FolderStore(path);
    const generation = engine && generationInFolder(path, engine.generation, end.signal);
    place = { store, generation, close: () => store.close() };
  } else {
    invariant(engine !== undefined, 'a server has a data directory or a database');
    place = { store: engine.store(limits.databaseFileBytesMax), close: () => Promise.resolve() };
  }
  // Whoever may read the database must not get into the bucket by that.
  const stored = app.files && s3 === undefined ? await engine?.prepare() : undefined;
  const key = app.files && (keyOf(options) ?? stored);
  if (app.files !== undefined && key === undefined) logger.log('warn', 'files-off', { message: NO_KEY });
  let timer: NodeJS.Timeout | undefined;
  return {
    ...place, key, random: () => randomBytes(8).toString('hex'),
    watch: () => {
      if ((s3 ?? app.files) !== undefined) timer ??= watch(place, logger, end.signal);
    },
    close: () => {
      clearInterval(timer);
      end.abort();
      return place.close();
    },
  };
}

type Place = Pick<OpenFiles, 'store' | 'owner' | 'bucket' | 'generation' | 'close'>;

/**
 * Looks at the owner and advances the generation now and then, and logs each new problem. So a
 * bucket is taken, or passed on, without waiting for an upload.
 */
function watch(
  { owner, generation }: Place, logger: Logger, ended: AbortSignal,
): NodeJS.Timeout | undefined {
  if (generation === undefined) return undefined;
  let logged: string | undefined;
  const claim = async (): Promise<void> => {
    await owner?.mustOwn();
    await changed((done) => generation.advance(done));
    logged = undefined;
  };
  const look = (): void => void claim().catch(({ code, message }: OxbowError) => {
    if (!ended.aborted && message !== logged) logger.log('error', 'files-failed', { code, message });
    logged = message;
  });
  look();
  return setInterval(look, OWNER_TRUSTED_MS).unref();
}

/** Sends no request, so a server starts while the store is away. */
async function inS3(
  place: S3Place, parts: OwnerParts, data: DataPlace, ended: AbortSignal,
): Promise<Place> {
  const bucket = await S3Bucket.open(place);
  const owner = new S3Owner(bucket, parts);
  return {
    owner, bucket, store: new S3Store(bucket, owner),
    generation: generationInBucket(bucket, owner, data, ended),
    close: () => Promise.resolve(bucket.close()),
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
