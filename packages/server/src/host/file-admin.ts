/** Carries out what operators ask of a node about files, and looks at the store for `doctor`. */
import { OxbowError, type Piece, type SpaceId } from '@oxbow/sdk/protocol';
import type { FileOrders } from '../admin/admin-http.js';
import type { Finding } from '../admin/finding.js';
import { called, changed } from '../backup/file-copying.js';
import type { OrderResult } from '../cluster/order.js';
import { foreignText } from '../drivers/files/s3-owner.js';
import type { FileService } from '../files/file-service.js';
import type { FileAnswer, FileFacts } from '../space/file-orders.js';
import type { Node } from './node.js';
import { NO_KEY, NO_STORE, type OpenFiles } from './open-files.js';

export interface FileAdminParts {
  /** Errors: `server-starting`. */
  readonly node: () => Node;
  /** Undefined: the server has no place for files. */
  readonly files: () => OpenFiles | undefined;
  readonly hasAppFiles: boolean;
}

export class FileAdmin implements FileOrders {
  readonly #parts: FileAdminParts;

  constructor(parts: FileAdminParts) {
    this.#parts = parts;
  }

  async read(
    { space, id, place: given }: Parameters<FileOrders['read']>[0], piece: Piece,
  ): Promise<Uint8Array | undefined> {
    const service = this.#parts.node().files?.service;
    if (service === undefined) throw new OxbowError('files-off', NO_STORE);
    const place = given ??
      (await facts((done) => service.ask(space, { kind: 'find', id }, done))).files[0]?.place;
    return place === undefined
      ? undefined : called<Uint8Array>((done) => service.read({ space, id, place }, piece, done));
  }

  async collect(space: SpaceId): Promise<void> {
    const service = await this.#serviceFor(space);
    if (service) await facts((done) => service.ask(space, { kind: 'collect', isAtOnce: true }, done));
  }

  async sweep(space: SpaceId): Promise<void> {
    const { files, keep } = this.#parts.node();
    const hasFiles = await this.#serviceFor(space) !== undefined;
    await Promise.all([hasFiles ? files : undefined, keep]
      .flatMap((part) => (part ? changed((done) => part.sweepEverywhere(space, done)) : [])));
  }

  async adopt(): Promise<OrderResult> {
    const owner = this.#parts.files()?.owner;
    if (owner === undefined) {
      return { code: 'command-needless', message: 'This node keeps no files in S3, so there is nothing to adopt.' };
    }
    await owner.adopt();
    return { code: 'done', message: `${owner.url} now belongs to this cluster.` };
  }

  async findings(): Promise<readonly Finding[]> {
    const files = this.#parts.files();
    if (this.#parts.hasAppFiles && files?.key === undefined) {
      return [{ level: 'error', code: 'files-off', message: files === undefined ? NO_STORE : NO_KEY }];
    }
    const owner = files?.owner;
    if (owner === undefined) return [];
    const { url } = owner;
    try {
      if (!await owner.isOwn()) {
        return [{ level: 'error', code: 'files-store-foreign', message: foreignText(url) }];
      }
      await owner.probe();
      return [{ level: 'ok', code: 'files-store', message: `This node can read, write, list and delete in ${url}.` }];
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      return [{ level: 'error', code: error.code, message: error.message }];
    }
  }

  /** Undefined: there are no files to erase. Then erasure waits for no leader and no other node. */
  async #serviceFor(space: SpaceId): Promise<FileService | undefined> {
    const { node, files, hasAppFiles } = this.#parts;
    const [service, store] = [node().files?.service, files()?.store];
    if (hasAppFiles || store === undefined) return service;
    const places = await called<readonly string[]>((done) => store.places(space, done));
    return places?.length === 0 ? undefined : service;
  }
}

async function facts(ask: (done: (answer: FileAnswer) => void) => void): Promise<FileFacts> {
  const answer = await new Promise(ask);
  if ('code' in answer) throw new OxbowError(answer.code, answer.message);
  return answer;
}
