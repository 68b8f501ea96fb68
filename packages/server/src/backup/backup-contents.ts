/**
 * Decodes the records of a backup as a server would, and finds the files that they name. Checksums
 * alone cannot show that a backup is whole: PostgreSQL stores none with the rows, so its backups
 * get theirs for whatever text was found.
 */
import {
  decodeEntry, decodeRows, FILE_TABLE, fileOfRow, isFileId, isSpaceId, type Row, type SpaceId,
} from '@oxbow/sdk/internal';
import { isPlace } from '../files/chunk-store.js';
import type { PlacedFile } from '../files/file-copies.js';
import { IMPORT_TABLE, importMarkOf, isUnfinished } from '../space/store/import-mark.js';
import { ifReadable } from '../space/store/stored-commits.js';
import type { TravellingRecord } from '../store/records/state-chunks.js';
import {
  csnOf, isEntryKey, isLedgerKey, isRowKey, isSpaceKey, spaceNumberOf, spaceOf, tableOf,
} from '../store/records/store-keys.js';
import { readSpaceRecord, textOf } from '../store/records/store-records.js';

export interface BackedUpFile extends PlacedFile {
  /** The server had lost its bytes. An earlier backup may have them. */
  readonly isLost: boolean;
}

export class BackupContents {
  /** All files that were `stored` at some time. */
  readonly files: BackedUpFile[] = [];
  /** The spaces with a row, a commit or a line of the ledger that cannot be decoded. */
  readonly damaged = new Set<SpaceId>();
  /** The spaces that an unfinished import keeps closed. */
  readonly importing: SpaceId[] = [];
  readonly #spaces = new Map<number, SpaceId>();

  /** The records about the spaces come before all others. */
  take(records: readonly TravellingRecord[]): void {
    for (const { key, value } of records) {
      if (isSpaceKey(key)) {
        const [space, { number }] = [spaceOf(key), readSpaceRecord(key, value.toString())];
        if (isSpaceId(space)) this.#spaces.set(number, space);
      } else if (isRowKey(key) || isEntryKey(key) || isLedgerKey(key)) {
        const space = this.#spaces.get(spaceNumberOf(key));
        if (space !== undefined && !this.#read(space, key, textOf(value))) this.damaged.add(space);
      }
    }
  }

  /** Returns false if the text cannot be decoded. */
  #read(space: SpaceId, key: Buffer, text: string): boolean {
    if (isEntryKey(key)) return ifReadable(() => decodeEntry(text))?.csn === csnOf(key);
    if (isLedgerKey(key)) return ifReadable((): unknown => JSON.parse(text)) !== undefined;
    const row = ifReadable(() => decodeRows(`[${text}]`))?.[0]?.[1];
    if (row !== undefined && tableOf(key) === FILE_TABLE) this.#addFile(space, row);
    if (tableOf(key) === IMPORT_TABLE && isUnfinished(importMarkOf({ row: () => row }))) {
      this.importing.push(space);
    }
    return row !== undefined;
  }

  #addFile(space: SpaceId, row: Row): void {
    const { id, place = '', state, isLost = false } = fileOfRow(row) ?? {};
    // The place becomes a path.
    if (!isFileId(id) || !isPlace(place)) return;
    if (state === 'stored' || isLost) this.files.push({ space, id, place, isLost });
  }
}
