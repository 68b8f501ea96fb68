/**
 * The objects below one prefix of an S3 bucket. Only this file knows the client of AWS, which is an
 * optional package. Every call fails with `files-unavailable` if the store does not do it.
 */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import type * as Aws from '@aws-sdk/client-s3';
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import type { S3Place } from './s3-options.js';

/** A bundler must neither demand the package nor include it, so the import names a variable. */
const PACKAGE: string = '@aws-sdk/client-s3';
/** For a call with all its attempts. A client waits 30 s for the answer to a chunk. */
const CALL_MS = 20_000;
/** S3 deletes no more objects in one request. */
const DELETED_MAX = 1_000;

export class S3Bucket {
  readonly url: string;
  readonly #aws: typeof Aws;
  #client: Aws.S3Client;
  #place: S3Place;
  readonly #callMs: number;
  readonly #calls = new Set<AbortController>();
  #isClosed = false;

  /** Sends no request. Errors: `package-missing`. */
  static async open(place: S3Place, callMs = CALL_MS): Promise<S3Bucket> {
    return new S3Bucket(await loadClient(), place, callMs);
  }

  private constructor(aws: typeof Aws, place: S3Place, callMs: number) {
    this.url = place.url;
    this.#aws = aws;
    this.#place = place;
    this.#callMs = callMs;
    this.#client = this.#newClient();
  }

  #newClient(): Aws.S3Client {
    const { endpoint, region, credentials } = this.#place;
    return new this.#aws.S3Client({
      // Other stores seldom have a host name for each bucket.
      ...(endpoint === undefined ? {} : { endpoint, forcePathStyle: true, region: 'us-east-1' }),
      ...(region === undefined ? {} : { region }),
      // The client writes into this object.
      ...(credentials === undefined ? {} : { credentials: { ...credentials } }),
      // The server checks each chunk against its SHA-256, and not all stores know these checksums.
      requestChecksumCalculation: 'WHEN_REQUIRED',
      responseChecksumValidation: 'WHEN_REQUIRED',
    });
  }

  /** Later calls get their credentials anew. Those that are under way go on. */
  renew(credentials = this.#place.credentials): void {
    const old = this.#client;
    this.#place = { ...this.#place, ...(credentials && { credentials }) };
    this.#client = this.#newClient();
    setTimeout(() => old.destroy(), this.#callMs).unref();
  }

  /** `ifNew`: leaves an object as it is if it exists, in stores that can do that. */
  put(key: string, bytes: Uint8Array, { ifNew = false } = {}): Promise<void> {
    return this.#call('write to', async (options) => {
      const put = (more: object): Promise<unknown> => this.#client.send(
        new this.#aws.PutObjectCommand({ ...this.#at(key), Body: bytes, ...more }), options);
      if (!ifNew) return void await put({});
      // Backblaze B2 knows no conditions.
      await put({ IfNoneMatch: '*' }).catch(unless('PreconditionFailed'))
        .catch((error: unknown) => unless('NotImplemented')(error) ?? put({}));
    });
  }

  /** Undefined: there is no such object. */
  get(key: string): Promise<Uint8Array | undefined> {
    return this.#call('read from', async (options) => {
      const found = await this.#client.send(new this.#aws.GetObjectCommand(this.#at(key)), options)
        .catch(unless('NoSuchKey'));
      return found?.Body?.transformToByteArray();
    });
  }

  /**
   * The names of the objects and folders in a folder. `folder` is empty or ends with a slash.
   * `isDeep`: the paths of all objects below it instead.
   */
  async list(folder: string, { isDeep = false } = {}): Promise<string[]> {
    const { Bucket, Key: Prefix } = this.#at(folder);
    const names: string[] = [];
    let next: string | undefined;
    do {
      const input = { Bucket, Prefix, ContinuationToken: next, Delimiter: isDeep ? undefined : '/' };
      const page = await this.#call('list', (options) =>
        this.#client.send(new this.#aws.ListObjectsV2Command(input), options));
      const { Contents: objects = [], CommonPrefixes: folders = [] } = page;
      names.push(
        ...objects.map(({ Key = '' }) => Key.slice(Prefix.length)),
        ...folders.map(({ Prefix: path = '' }) => path.slice(Prefix.length, -1)));
      // Some stores put an empty token on the last page, or repeat the one that they were given.
      const token = page.NextContinuationToken;
      next = page.IsTruncated === false || token === '' || token === next ? undefined : token;
    } while (next !== undefined);
    return names;
  }

  async delete(keys: readonly string[]): Promise<void> {
    for (let from = 0; from < keys.length; from += DELETED_MAX) {
      const Objects = keys.slice(from, from + DELETED_MAX)
        .map((key) => ({ Key: this.#at(key).Key }));
      const input = { Bucket: this.#place.bucket, Delete: { Objects, Quiet: true } };
      await this.#call('delete in', async (options) => {
        const command = new this.#aws.DeleteObjectsCommand(input);
        command.middlewareStack.add((next) => (args) => {
          useMd5(args.request);
          return next(args);
        }, { step: 'build', priority: 'low' });
        // The request succeeds even if no object was deleted. Garage reports absent keys there.
        const { Errors: errors = [] } = await this.#client.send(command, options);
        const first = errors.find(({ Code }) => Code !== 'NoSuchKey');
        if (first !== undefined) throw new Error(`${first.Code}: ${first.Message}`);
      });
    }
  }

  /** Calls that are under way fail. */
  close(): void {
    this.#isClosed = true;
    for (const call of this.#calls) call.abort(new Error('the server stops'));
    this.#client.destroy();
  }

  #at(key: string): { Bucket: string; Key: string } {
    return { Bucket: this.#place.bucket, Key: this.#place.prefix + key };
  }

  async #call<T>(
    verb: string, send: (options: { abortSignal: AbortSignal }) => Promise<T>,
  ): Promise<T> {
    const call = new AbortController();
    const client = this.#client;
    const timer = setTimeout(() => {
      call.abort(new Error(`no answer within ${this.#callMs} ms`));
      // All calls of a client share its request for the credentials of a role, which may hang.
      if (this.#client === client && !this.#isClosed) this.renew();
    }, this.#callMs);
    // The client looks at the signal only when it has its credentials.
    const aborted = once(call.signal, 'abort').then(() => Promise.reject(new Error('aborted')));
    this.#calls.add(call);
    try {
      if (this.#isClosed) throw new Error('the server stops');
      return await Promise.race([send({ abortSignal: call.signal }), aborted]);
    } catch (error) {
      const cause: unknown = call.signal.reason ?? error;
      throw new OxbowError(
        'files-unavailable',
        `Cannot ${verb} ${this.url}: ${reasonOf(cause)}. Check the store, its endpoint and region, and the rights of the access key.`,
        { cause });
    } finally {
      clearTimeout(timer);
      this.#calls.delete(call);
    }
  }
}

/**
 * Replaces the CRC32 that the client sends with a list to delete. Dell ECS and older MinIO demand
 * an MD5, and Cloudflare R2 may refuse a request with two checksums.
 */
function useMd5(request: unknown): void {
  const { body, headers }: { body?: string | Uint8Array; headers: Record<string, string> } =
    Object(request);
  if (body === undefined) return;
  for (const name of Object.keys(headers)) {
    if (/^x-amz-(sdk-)?checksum-/iu.test(name)) delete headers[name];
  }
  headers['content-md5'] = hash('md5', body, 'base64');
}

const unless = (name: string) => (error: unknown): undefined => {
  if (error instanceof Error && error.name === name) return undefined;
  throw error;
};

/** The name of an error is the code that the store has sent, such as `AccessDenied`. */
function reasonOf(error: unknown): string {
  const name = error instanceof Error && error.name !== 'Error' ? `${error.name}: ` : '';
  return name + errorMessage(error).replace(/\.$/u, '');
}

async function loadClient(): Promise<typeof Aws> {
  try {
    // reason: `PACKAGE` names that module.
    return await import(/* @vite-ignore */ /* webpackIgnore: true */ PACKAGE) as typeof Aws;
  } catch (cause) {
    throw new OxbowError(
      'package-missing',
      `Cannot keep files in S3 without the package ${PACKAGE}. Run \`npm install ${PACKAGE}\` where @oxbow/server is installed.`,
      { cause });
  }
}
