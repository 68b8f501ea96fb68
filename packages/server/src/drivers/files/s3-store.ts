/** Keeps chunks in an S3 bucket that all nodes share: `PREFIX/SPACE/PLACE/N`. */
import type { Piece, SpaceId } from '@oxbow/sdk/internal';
import { folderKey, isPlace, pieceOfName, spaceKey, spaceOfKey } from '../../files/chunk-store.js';
import type { ChunkStore, Done, Folder, Found } from '../../files/chunk-store.js';
import type { S3Bucket } from './s3-bucket.js';
import type { S3Owner } from './s3-owner.js';
import { tell } from './tell.js';

type Owner = Pick<S3Owner, 'mustOwn' | 'mustHaveOwnedLately'>;

export class S3Store implements ChunkStore {
  readonly isShared = true;
  readonly #bucket: S3Bucket;
  readonly #owner: Owner | undefined;

  /** Without `owner`, changes are made whoever owns the bucket. */
  constructor(bucket: S3Bucket, owner?: Owner) {
    this.#bucket = bucket;
    this.#owner = owner;
  }

  put(folder: Folder, piece: Piece, bytes: Uint8Array, done: Done): void {
    this.#change(async () => {
      await this.#owner?.mustHaveOwnedLately();
      await this.#bucket.put(keyOf(folder, piece), bytes);
    }, done);
  }

  get(folder: Folder, piece: Piece, done: Found<Uint8Array>): void {
    tell(this.#bucket.get(keyOf(folder, piece)), done);
  }

  pieces(folder: Folder, done: Found<readonly Piece[]>): void {
    this.#list(`${folderKey(folder)}/`, pieceOfName, done);
  }

  places(space: SpaceId, done: Found<readonly string[]>): void {
    this.#list(`${spaceKey(space)}/`, (name) => (isPlace(name) ? name : undefined), done);
  }

  spaces(done: Found<readonly SpaceId[]>): void {
    this.#list('', spaceOfKey, done);
  }

  delete(folder: Folder, piece: Piece, done: Done): void {
    this.#change(async () => {
      await this.#owner?.mustOwn();
      await this.#bucket.delete([keyOf(folder, piece)]);
    }, done);
  }

  deleteFolder(folder: Folder, done: Done): void {
    this.#change(async () => {
      const path = `${folderKey(folder)}/`;
      const [names] = await Promise.all([this.#bucket.list(path), this.#owner?.mustOwn()]);
      // Some stores keep empty folders, and with them the name of the space, unless their keys are
      // deleted. A key is never deleted together with those below it.
      await this.#bucket.delete([...names.map((name) => path + name), path, `${spaceKey(folder.space)}/`]);
    }, done);
  }

  #change(task: () => Promise<void>, done: Done): void {
    tell(task(), (_, error) => done(error));
  }

  #list<T>(path: string, read: (name: string) => T | undefined, done: Found<readonly T[]>): void {
    tell(this.#bucket.list(path).then((names) => names.flatMap((name) => read(name) ?? [])), done);
  }
}

const keyOf = (folder: Folder, piece: Piece): string => `${folderKey(folder)}/${piece}`;
