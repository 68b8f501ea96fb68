/** Reads the flags that name an S3 store, for `oxbow serve` and for commands without a server. */
import { Option, type Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/protocol';
import { memberNotes } from '../../drivers/disk/member-note.js';
import { S3Bucket } from '../../drivers/files/s3-bucket.js';
import { resolveS3, type S3Options } from '../../drivers/files/s3-options.js';
import { S3Owner } from '../../drivers/files/s3-owner.js';
import { S3Store } from '../../drivers/files/s3-store.js';
import { readSecret } from '../../drivers/settings/settings-file.js';

export interface S3Flags {
  readonly s3Endpoint?: string;
  readonly s3Region?: string;
  readonly s3AccessKeyId?: string;
  readonly s3SecretFile?: string;
}

export interface StoreFlags extends S3Flags {
  readonly filesStore?: string;
}

export const withS3Options = (command: Command): Command => command
  .option('--s3-endpoint <url>', 'the address of a store other than Amazon\'s')
  .option('--s3-region <name>', 'its region (default: AWS_REGION; with --s3-endpoint, us-east-1)')
  .option('--s3-access-key-id <id>', 'the id of an access key (default: as the AWS tools find one)')
  .option('--s3-secret-file <file>', 'the secret of that key');

/** In these commands `--files` is a folder. They find the store in the variables of a node. */
export const withStoreOptions = (command: Command): Command => withS3Options(command.addOption(
  new Option('--files-store <url>', 'with --data or --engine: the s3:// of --files of serve').env('OXBOW_FILES')));

/** The variable of `serve --files` must not give a folder. */
export const folderOption = (variable: string, description: string): Option =>
  new Option('--files <folder>', description).env(variable);

/** Undefined: there is no `url`. Errors: `config-invalid`. */
export function s3Of(url: string | undefined, flags: S3Flags): S3Options | undefined {
  const { s3Endpoint: endpoint, s3Region: region, s3AccessKeyId: id, s3SecretFile: file } = flags;
  if (url === undefined) {
    if ((endpoint ?? region ?? id ?? file) === undefined) return undefined;
    throw new OxbowError('config-invalid', 'Cannot use --s3-… without a store: name it as s3://bucket/prefix, too.');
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
 * `use` gets undefined if the flags name no store. With `data`, it can change the store only if the
 * server of that directory owns it. Errors: `config-invalid`, `package-missing`.
 */
export async function withStore<T>(
  flags: StoreFlags, use: (store: S3Store | undefined) => Promise<T>, data?: string,
): Promise<T> {
  const options = s3Of(flags.filesStore, flags);
  if (options === undefined) return use(undefined);
  const bucket = await S3Bucket.open(resolveS3(options));
  const owner = data === undefined ? undefined
    : new S3Owner(bucket, { cluster: () => clusterIn(data), passesOn: false });
  return use(new S3Store(bucket, owner)).finally(() => bucket.close());
}

function clusterIn(data: string): string | undefined {
  const note = memberNotes(data).read();
  return note?.kind === 'member' ? note.cluster : undefined;
}
