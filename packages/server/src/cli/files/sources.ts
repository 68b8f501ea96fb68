/** Where commands read the pieces of files: from a running node, or from the disk of a server. */
import { buffer } from 'node:stream/consumers';
import {
  encodeRow, errorMessage, FILE_TABLE, fileIdsIn, fileOfRow, IdsInTexts, OxbowError, type FileId,
  type FileRow, type SpaceId,
} from '@oxbow/sdk/internal';
import { withStoppedStore } from '../../backup/backup-data.js';
import { sourceOf, type PieceSource } from '../../backup/file-copying.js';
import { readSpace } from '../../backup/space-figures.js';
import { dataOfProcess, otherProcesses } from '../../drivers/disk/process-data.js';
import { filesIn, FolderStore } from '../../drivers/files/folder-store.js';
import { readNode, type NodeFlags } from '../asking/ask-node.js';

export interface NamedFile {
  readonly space: SpaceId;
  readonly id: FileId;
  /** Default: the leader of the space is asked. */
  readonly place?: string | undefined;
}

/** The node may have to ask other nodes, or a slow store. */
export const PIECE_MS = 120_000;

export const nodeSource = (node: NodeFlags): PieceSource<NamedFile> => async (file, piece) => {
  const { space: name, id, place = '' } = file;
  const path = `/cluster/files/piece?${new URLSearchParams({ name, id, place, piece: String(piece) })}`;
  try {
    return await buffer(await readNode(node, { path, waitMs: PIECE_MS }));
  } catch (cause) {
    if (!(cause instanceof OxbowError)) {
      throw new OxbowError('node-unreachable', `The node's answer was cut: ${errorMessage(cause)}.`, { cause });
    }
    if (cause.code === 'file-missing') return undefined;
    throw cause;
  }
};

/** Each process of a server has a folder. */
export const dataSources = (data: string): PieceSource[] => [1, ...otherProcesses(data)]
  .map((number) => sourceOf(new FolderStore(filesIn(dataOfProcess(data, number)))));

/** The files of a space in a stopped server, and the ids that its other rows name. */
export function filesOf(
  data: string, space: SpaceId,
): Promise<{ readonly rows: readonly FileRow[]; readonly named: ReadonlySet<FileId> }> {
  return withStoppedStore(data, async ({ store }) => {
    const { rows: all = [] } = await readSpace(store, space) ?? {};
    const rows = all.flatMap(({ table, row }) => (table === FILE_TABLE && fileOfRow(row)) || []);
    const others = rows.length === 0 ? [] : all.filter(({ table }) => table !== FILE_TABLE);
    const named = others.flatMap(({ key, row }) => fileIdsIn(encodeRow([key, row])));
    const texts = new IdsInTexts();
    for (const { table, row } of others) texts.add(table, row);
    return { rows, named: new Set([...named, ...texts.ids()]) };
  });
}
