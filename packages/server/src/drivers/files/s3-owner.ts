/**
 * Says whether this cluster may change a bucket. A cluster deletes the folders that its rows do not
 * name. So a second one with the same bucket, such as a trial of a restore, would delete the files
 * of the first. The object `owner` has the id of the cluster that came first. Others only read.
 */
import { OxbowError } from '@oxbow/sdk/internal';
import type { S3Bucket } from './s3-bucket.js';

export interface OwnerParts {
  /** The id of this node's cluster. Undefined: the node is starting. */
  readonly cluster: () => string | undefined;
  /**
   * True if the id can change under a running node, as after the failover of a database. The node
   * then passes the bucket on to the new id. A copy of the cluster never had the old one.
   */
  readonly passesOn: boolean;
}

const OWNER = 'owner';
const PROBE = 'probe';
/** After another cluster has adopted the bucket, this one may add chunks for so long. */
export const OWNER_TRUSTED_MS = 30_000;

export class S3Owner {
  readonly #bucket: S3Bucket;
  readonly #parts: OwnerParts;
  /** The last time that the bucket was seen to belong to this node's cluster. */
  #owned: { readonly cluster: string; readonly atMs: number } | undefined;

  constructor(bucket: S3Bucket, parts: OwnerParts) {
    this.#bucket = bucket;
    this.#parts = parts;
  }

  get url(): string {
    return this.#bucket.url;
  }

  /** Takes a bucket that has no owner. Errors: `files-unavailable`. */
  async isOwn(): Promise<boolean> {
    const cluster = this.cluster();
    const [former, atMs] = [this.#owned?.cluster, performance.now()];
    let owner = await this.#read();
    const isPassedOn = this.#parts.passesOn && owner === former && owner !== cluster;
    if (owner === undefined || isPassedOn) {
      await this.#bucket.put(OWNER, Buffer.from(cluster), { ifNew: owner === undefined });
      owner = await this.#read();
    }
    this.#owned = owner === cluster ? { cluster, atMs } : undefined;
    return owner === cluster;
  }

  /** Errors: `files-unavailable`. */
  async mustOwn(): Promise<void> {
    if (!await this.isOwn()) throw new OxbowError('files-unavailable', foreignText(this.url));
  }

  /** Saves a request for each chunk. A chunk too many destroys nothing. */
  async mustHaveOwnedLately(): Promise<void> {
    const { atMs = -Infinity } = this.#owned ?? {};
    if (performance.now() - atMs > OWNER_TRUSTED_MS) await this.mustOwn();
  }

  /** Takes the bucket from its owner. Errors: `files-unavailable`. */
  async adopt(): Promise<void> {
    await this.#bucket.put(OWNER, Buffer.from(this.cluster()));
    await this.mustOwn();
  }

  /** Tries each right that the store needs, besides reading. Errors: `files-unavailable`. */
  async probe(): Promise<void> {
    await this.#bucket.put(PROBE, Buffer.from(PROBE));
    await this.#bucket.list(`${PROBE}/`);
    await this.#bucket.delete([PROBE]);
  }

  /** Errors: `files-unavailable`. */
  cluster(): string {
    const cluster = this.#parts.cluster();
    if (cluster !== undefined) return cluster;
    throw new OxbowError('files-unavailable', 'This node belongs to no cluster yet. Try again.');
  }

  async #read(): Promise<string | undefined> {
    const bytes = await this.#bucket.get(OWNER);
    return bytes && Buffer.from(bytes).toString().trim();
  }
}

export const foreignText = (url: string): string =>
  `${url} belongs to another cluster, so this one only reads files. ` +
  'If this cluster replaces the other one, as after a restore, run `oxbow files adopt`.';
