/** `oxbow space export --files`: saves the files that the exported rows name, each in one piece. */
import * as fs from 'node:fs/promises';
import { join } from 'node:path';
import { removePathAsync, renameOverAsync } from '@oxbow/sdk/internal/disk';
import {
  errorMessage, fileIdsIn, IdsInTexts, OxbowError, parseJson, type FileId, type SpaceId,
} from '@oxbow/sdk/internal';
import type { BackedUpFile } from '../../backup/backup-contents.js';
import { forAllFiles, readFile, sourceOf, type PieceSource } from '../../backup/file-copying.js';
import type { NodeFlags } from '../asking/ask-node.js';
import { tellMissing } from './backup-files.js';
import { dataSources, filesOf, nodeSource, type NamedFile } from './sources.js';
import { withStore, type StoreFlags } from './store-flags.js';

/** Passes an export on, which may be cut anywhere, and adds the ids in its rows to `ids`. */
export async function* notingFiles(
  texts: AsyncIterable<string> | Iterable<string>, ids: Set<FileId>,
): AsyncGenerator<string> {
  const shared = new IdsInTexts();
  const note = (line: string): void => {
    for (const id of fileIdsIn(line)) ids.add(id);
    const { table, row } = Object(parseJson(line));
    shared.add(table, row);
  };
  let rest = '';
  for await (const text of texts) {
    const lines = text.split('\n');
    lines[0] = rest + lines[0];
    rest = lines.pop() ?? '';
    lines.forEach(note);
    yield text;
  }
  note(rest);
  for (const id of shared.ids()) ids.add(id);
}

/** Returns the ids that these lines of an export name. Each line ends with a line break. */
export async function filesNamedIn(lines: Iterable<string>): Promise<Set<FileId>> {
  const ids = new Set<FileId>();
  for await (const line of notingFiles(lines, ids)) void line;
  return ids;
}

/** Windows allows no colon in a name. */
export const exportedPath = (folder: string, id: FileId): string =>
  join(folder, id.replaceAll(':', '-'));

/** A stopped server, a running one, or a backup's files, whose bytes are in `--files-store`. */
type FileOrigin = { readonly data: string } | { readonly node: NodeFlags } |
  { readonly backedUp: readonly BackedUpFile[] };

/** Returns a sentence, and names the missing files on standard error. */
export async function exportFiles(
  from: FileOrigin, space: SpaceId, ids: ReadonlySet<FileId>,
  flags: StoreFlags & { readonly files: string },
): Promise<string> {
  const { files: folder } = flags;
  const saveAll = async (sources: readonly PieceSource<NamedFile>[]): Promise<string> => {
    const { copied, missing } = await forAllFiles(
      [...ids].map((id) => ({ space, id })), (file) => save(file, sources, folder));
    return `Files: ${copied} saved in '${folder}'${tellMissing(missing)}.`;
  };
  if ('node' in from) return saveAll([nodeSource(from.node)]);
  const rows = 'data' in from
    ? (await filesOf(from.data, space)).rows : from.backedUp.filter((file) => file.space === space);
  const ownSources = 'data' in from ? dataSources(from.data) : [];
  const places = new Map(rows.map(({ id, place }) => [id, place]));
  const placed = (source: PieceSource): PieceSource<NamedFile> => async ({ id }, piece) => {
    const place = places.get(id);
    return place === undefined ? undefined : source({ space, id, place }, piece);
  };
  return withStore(flags, (store) =>
    saveAll((store === undefined ? ownSources : [sourceOf(store)]).map(placed)));
}

async function save(
  file: NamedFile, sources: readonly PieceSource<NamedFile>[], folder: string,
): Promise<'copied'> {
  const path = exportedPath(folder, file.id);
  const partial = `${path}.partial`;
  try {
    await fs.writeFile(partial, readFile(file, sources), { mode: 0o600 });
    await renameOverAsync(partial, path);
    return 'copied';
  } catch (cause) {
    await removePathAsync(partial);
    throw cause instanceof OxbowError ? cause
      : new OxbowError('backup-failed', `Cannot write '${path}': ${errorMessage(cause)}.`, { cause });
  }
}
