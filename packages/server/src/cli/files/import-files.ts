/**
 * `oxbow space import --files`: uploads the files that the imported rows name, from a folder that
 * `oxbow space export --files` has filled. The steps are those of a device's upload, so the server
 * checks each piece, and a second run skips the files that are stored.
 */
import { hash } from 'node:crypto';
import * as fs from 'node:fs';
import { buffer } from 'node:stream/consumers';
import {
  errorMessage, exactJson, fileIdOf, fileRules, OxbowError, type FileId, type Piece, type SpaceId,
  type Upload,
} from '@oxbow/sdk/internal';
import { forAllFiles } from '../../backup/file-copying.js';
import { readNode, type NodeFlags } from '../asking/ask-node.js';
import { tellMissing } from './backup-files.js';
import { exportedPath } from './export-files.js';
import { PIECE_MS, type NamedFile } from './sources.js';

const { chunkBytes } = fileRules({});

/** Returns a sentence, and names the missing files on standard error. */
export async function importFiles(
  node: NodeFlags, space: SpaceId, ids: Iterable<FileId>, folder: string,
): Promise<string> {
  try {
    const { copied, kept, missing } = await forAllFiles(
      [...ids].map((id) => ({ space, id })), (file) => upload(node, file, folder));
    return `Files: ${copied} imported, ${kept} were there already${tellMissing(missing)}.`;
  } catch (cause) {
    const code = cause instanceof OxbowError ? cause.code : 'files-unavailable';
    const message = `'${space}' has its rows, but not all of its files. Remove the cause, and run the same ` +
      `command again: ${errorMessage(cause)}`;
    throw new OxbowError(code, message);
  }
}

async function upload(node: NodeFlags, file: NamedFile, folder: string): Promise<'kept' | 'copied'> {
  const path = exportedPath(folder, file.id);
  if (fs.statSync(path, { throwIfNoEntry: false }) === undefined) {
    throw new OxbowError('file-missing', `There is no '${path}'.`);
  }
  const { id, list } = await hashFile(path);
  if (id !== file.id) throw new OxbowError('file-missing', `'${path}' is damaged.`);

  async function send(piece: Piece, body: Uint8Array): Promise<string> {
    const query = new URLSearchParams({ name: file.space, id, piece: String(piece) });
    const question = { path: `/cluster/files/upload?${query}`, body, waitMs: PIECE_MS };
    return (await buffer(await readNode(node, { ...question, method: 'POST' }))).toString();
  }
  // reason: the server answers the list of a file with an `Upload`.
  const sendList = async (): Promise<Upload> => exactJson(await send('list', list)) as Upload;

  if ((await sendList()).state === 'stored') return 'kept';
  let piece = 0;
  for await (const chunk of chunksIn(path)) {
    await send(piece, chunk);
    piece += 1;
  }
  if ((await sendList()).state === 'stored') return 'copied';
  throw new OxbowError('files-unavailable', `The server has lost a part of ${id} during the upload.`);
}

async function hashFile(path: string): Promise<{ id: FileId; list: Buffer }> {
  const sha256 = (bytes: Uint8Array): Buffer => hash('sha256', bytes, 'buffer');
  const hashes: Buffer[] = [];
  let size = 0;
  for await (const chunk of chunksIn(path)) {
    hashes.push(sha256(chunk));
    size += chunk.length;
  }
  const list = Buffer.concat(hashes);
  return { id: fileIdOf(size, sha256(list)), list };
}

async function* chunksIn(path: string): AsyncGenerator<Buffer> {
  const { size } = fs.statSync(path);
  for (let start = 0; start < size; start += chunkBytes) {
    yield await buffer(fs.createReadStream(path, { start, end: start + chunkBytes - 1 }));
  }
}
