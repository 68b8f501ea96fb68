/**
 * Which files the server has for a space is synced like rows, in a table that no app can name. Only
 * the server writes it. A file without a row is missing there.
 */
import type { FileId, KeyText, Row } from '../../protocol/index.js';
import { isFileId } from '../../protocol/files/file-id.js';
import { keyText } from '../values/key.js';

export const FILE_TABLE = '.file';

export type FileRow = {
  readonly id: FileId;
  /**
   * The folder of this upload: the number of the commit that made the row, `-`, and a random part.
   * So deleting an earlier upload of the same content cannot hit it.
   */
  readonly place: string;
  /** Who began the upload. */
  readonly user: string | null;
  /** `stored`: a majority of the space's voters has every chunk on disk. */
  readonly state: 'coming' | 'stored';
  /** The file was `stored`, and then all copies of a chunk were found missing or damaged. */
  readonly isLost?: true;
  /** The mark of garbage collection: no row has named the file since this time, in ms. */
  readonly unnamedAt?: number;
};

export const fileKey = (id: FileId): KeyText => keyText(id);

/** Reads a row of `FILE_TABLE`. Undefined if there is none, or if it is not about a file. */
export function fileOfRow(row: Row | null | undefined): FileRow | undefined {
  // reason: only the server writes this table, and each row with an id has this form.
  return isFileId(row?.['id']) ? row as FileRow : undefined;
}
