/**
 * Reads the flags that name a store of files, for `oxbow serve` and for commands without a server.
 */
import { Option, type Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';
import { changed } from '../../backup/file-copying.js';
import { memberNotes } from '../../drivers/disk/member-note.js';
import { FolderStore } from '../../drivers/files/folder-store.js';
import { generationInBucket, inDataDirectory } from '../../drivers/files/generation-places.js';
import { S3Bucket } from '../../drivers/files/s3-bucket.js';
import { resolveS3, type S3Options } from '../../drivers/files/s3-options.js';
import { S3Owner } from '../../drivers/files/s3-owner.js';
import { S3Store } from '../../drivers/files/s3-store.js';
import { readSecret } from '../../drivers/settings/settings-file.js';
import { ChunkTable } from '../../engine/postgres/sql/chunk-table.js';
import { Connection } from '../../engine/postgres/sql/connection.js';
import { Lane } from '../../engine/postgres/sql/lane.js';
import { readDatabaseUrl, type DatabaseUrl } from '../../engine/postgres/sql/url.js';
import type { ChunkStore } from '../../files/chunk-store.js';
import { databaseOf, type DatabaseFlags } from '../asking/database-flags.js';
import { withFlags, type Values } from '../flags/flag-table.js';
import { S3 } from '../flags/serve-flags.js';

type S3Flags = Values<typeof S3>;

export interface StoreFlags extends S3Flags {
  readonly filesStore?: string;
}

/** In these commands `--files` is a folder. They find the store in the variables of a node. */
export const withStoreOptions = (command: Command): Command => withFlags(command.addOption(
  new Option('--files-store <url>', 'with --data or --engine: what --files of serve names').env('OXBOW_FILES')), S3);

/** The variable of `serve --files` must not give a folder. */
export const folderOption = (variable: string, description: string): Option =>
  new Option('--files <folder>', description).env(variable);

/** Any other text is taken for a URL, so that a mistyped one does not become a folder. */
export const folderOf = (place: string | undefined): string | undefined =>
  (place !== undefined && /^(?:\.{0,2}[/\\]|[a-z]:(?:\\|\/(?!\/)))/iu.test(place)
    ? place : undefined);

/** Undefined: `url` is missing, or names a folder. Errors: `config-invalid`. */
export function s3Of(url: string | undefined, flags: S3Flags): S3Options | undefined {
  const { s3Endpoint: endpoint, s3Region: region, s3AccessKeyIdFile, s3SecretFile: file } = flags;
  const id = s3AccessKeyIdFile === undefined
    ? flags.s3AccessKeyId : readSecret(s3AccessKeyIdFile, 'S3 access key id');
  if (url === undefined || folderOf(url) !== undefined) {
    if ((endpoint ?? region ?? id ?? file) === undefined) return undefined;
    throw new OxbowError('config-invalid', 'Cannot use --s3-… without a store: name it as s3://bucket/prefix, too.');
  }
  if (!url.includes('://')) {
    const cure = 'begin the path of a folder with / or ./, or give s3://bucket/prefix';
    throw new OxbowError('config-invalid', `Cannot tell where the files are: ${cure}.`);
  }
  const secretAccessKey = file === undefined ? '' : readSecret(file, 'S3 secret');
  return {
    url,
    ...(endpoint === undefined ? {} : { endpoint }),
    ...(region === undefined ? {} : { region }),
    ...((id ?? file) === undefined ? {} : { credentials: { accessKeyId: id ?? '', secretAccessKey } }),
  };
}

/**
 * `use` gets undefined if the files are in a data directory. With `data`, it can change an S3 store
 * only if the server of that directory owns it. Errors: `config-invalid`, `package-missing`.
 */
export async function withStore<T>(
  flags: StoreFlags & DatabaseFlags, use: (store: ChunkStore | undefined) => Promise<T>,
  data?: string,
): Promise<T> {
  const options = s3Of(flags.filesStore, flags);
  const folder = folderOf(flags.filesStore);
  if (folder !== undefined) return use(new FolderStore(folder));
  const place = flags.engine === undefined ? undefined : databaseOf(flags);
  if (!options) return place ? inDatabase(readDatabaseUrl(place), use) : use(undefined);
  const bucket = await S3Bucket.open(resolveS3(options));
  const store = data === undefined ? new S3Store(bucket) : storeOfServer(bucket, data);
  return use(store).finally(() => bucket.close());
}

function storeOfServer(bucket: S3Bucket, data: string): S3Store {
  const owner = new S3Owner(bucket, { cluster: () => clusterIn(data), passesOn: false });
  const generation = generationInBucket(bucket, owner, inDataDirectory(data, false));
  return new S3Store(bucket, {
    mustHaveOwnedLately: () => owner.mustHaveOwnedLately(),
    mustOwn: async () => {
      await owner.mustOwn();
      await changed((done) => generation.mustBeOriginal(done));
    },
  });
}

/** It connects at the first call, because a restore makes the schema only later. */
function inDatabase<T>(url: DatabaseUrl, use: (store: ChunkStore) => Promise<T>): Promise<T> {
  const lane = new Lane(url, 1, () => Connection.open(url));
  return use(new ChunkTable(lane, url.schema, Infinity)).finally(() => lane.renew());
}

function clusterIn(data: string): string | undefined {
  const note = memberNotes(data).read();
  return note?.kind === 'member' ? note.cluster : undefined;
}
