/** Carries out what operators ask of a node about files, and looks at the store for `doctor`. */
import { hash } from 'node:crypto';
import { invariant, OxbowError, type Piece, type SpaceId } from '@oxbow/sdk/internal';
import type { FileCommands } from '../admin/admin-http.js';
import type { Finding } from '../admin/finding.js';
import { called, changed } from '../backup/file-copying.js';
import type { CommandResult } from '../cluster/command.js';
import { foreignText } from '../drivers/files/s3-owner.js';
import { sizeText } from '../drivers/process/disk-room.js';
import { ChunkTable } from '../engine/postgres/sql/chunk-table.js';
import type { Reply } from '../files/file-routes.js';
import type { FileService } from '../files/file-service.js';
import type { FileAnswer, FileFacts } from '../space/file-requests.js';
import type { Node } from './node.js';
import { NO_KEY, type OpenFiles } from './open-files.js';

export interface FileAdminParts {
  /** Errors: `server-starting`. */
  readonly node: () => Node;
  /** Undefined: the server is starting. */
  readonly files: () => OpenFiles | undefined;
  readonly hasAppFiles: boolean;
  /** `files.folder` of the options. */
  readonly folder: string | undefined;
}

export class FileAdmin implements FileCommands {
  readonly #parts: FileAdminParts;

  constructor(parts: FileAdminParts) {
    this.#parts = parts;
  }

  async read(
    { space, id, place: given }: Parameters<FileCommands['read']>[0], piece: Piece,
  ): Promise<Uint8Array | undefined> {
    const service = this.#parts.node().files?.service;
    invariant(service !== undefined, 'every server has a place for files');
    const place = given ??
      (await facts((done) => service.ask(space, { kind: 'find', id }, done))).files[0]?.place;
    return place === undefined
      ? undefined : called<Uint8Array>((done) => service.read({ space, id, place }, piece, done));
  }

  async write(
    { space, id }: Parameters<FileCommands['write']>[0], piece: Piece, bytes: Uint8Array,
  ): Promise<Reply> {
    const routes = this.#parts.node().files?.routes;
    if (!this.#parts.hasAppFiles) throw new OxbowError('files-off', 'The app has no `files`, so it takes none.');
    if (routes === undefined) throw new OxbowError('files-off', NO_KEY);
    const digest = hash('sha256', bytes);
    return new Promise((done) =>
      routes.takeFromOperator({ space, id }, piece, { bytes, hash: digest }, done));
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

  async adopt(): Promise<CommandResult> {
    const { owner, generation } = this.#parts.files() ?? {};
    const { files } = this.#parts.node();
    if (generation === undefined || files === undefined) {
      return { code: 'command-needless', message: 'This node keeps its files with its other data, so there is nothing to adopt.' };
    }
    await owner?.adopt();
    const error = await new Promise<OxbowError | undefined>((done) => files.adoptEverywhere(done));
    const message = `${generation.url} now belongs to this cluster.`;
    if (error === undefined) return { code: 'done', message };
    if (error.code !== 'node-unreachable') throw error;
    return { code: 'done', message: `${message} ${error.message} If such a node reports files-data-copied, run this again.` };
  }

  async findings(): Promise<readonly Finding[]> {
    const files = this.#parts.files();
    if (this.#parts.hasAppFiles && files?.key === undefined) {
      return [{ level: 'error', code: 'files-off', message: NO_KEY }];
    }
    if (this.#parts.hasAppFiles && files?.store instanceof ChunkTable) {
      return [await roomIn(files.store)];
    }
    const { folder } = this.#parts;
    if (folder !== undefined && (this.#parts.node().engine.nodes?.length ?? 1) > 1) {
      const message = `This node keeps files in '${folder}', and other nodes run. Unless they see the same folder, ` +
        'each finds only the files that it has taken. Keep files in the database or in S3.';
      return [{ level: 'warning', code: 'files-folder-of-one-node', message }];
    }
    const { owner, generation } = files ?? {};
    if (generation === undefined) return [];
    const { url } = generation;
    try {
      if (await owner?.isOwn() === false) {
        return [{ level: 'error', code: 'files-store-foreign', message: foreignText(url) }];
      }
      await changed((done) => generation.mustBeOriginal(done));
      if (owner === undefined) return [];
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

async function roomIn(table: ChunkTable): Promise<Finding> {
  try {
    const used = await table.measure();
    const message = `The files in the database take ${sizeText(used)} of ${sizeText(used + table.freeBytes)}.`;
    if (table.freeBytes > used / 4) return { level: 'ok', code: 'files-store', message };
    const cure = 'Raise --files-in-database, or move the files to S3.';
    return { level: 'warning', code: 'files-nearly-full', message: `${message} ${cure}` };
  } catch (error) {
    if (!(error instanceof OxbowError)) throw error;
    return { level: 'warning', code: 'database-unchecked', message: error.message };
  }
}

async function facts(ask: (done: (answer: FileAnswer) => void) => void): Promise<FileFacts> {
  const answer = await new Promise(ask);
  if ('code' in answer) throw new OxbowError(answer.code, answer.message);
  return answer;
}
