/** Finds the files that the records of a backup name. The backup does not have their bytes. */
import { FILE_TABLE, fileOfRow } from '@oxbow/sdk/model';
import { decodeRows, isFileId, isSpaceId, type SpaceId } from '@oxbow/sdk/protocol';
import { isPlace } from '../files/chunk-store.js';
import type { PlacedFile } from '../files/file-copies.js';
import type { TravellingRecord } from '../store/records/state-chunks.js';
import { isRowKey, isSpaceKey, spaceNumberOf, spaceOf, tableOf } from '../store/records/store-keys.js';
import { readSpaceRecord, textOf } from '../store/records/store-records.js';

export interface BackedUpFile extends PlacedFile {
  /** The server had lost its bytes. An earlier backup may have them. */
  readonly isLost: boolean;
}

export class FileRows {
  /** All files that were `stored` at some time. */
  readonly files: BackedUpFile[] = [];
  readonly #spaces = new Map<number, SpaceId>();

  /** The records about the spaces come before their rows. */
  take(records: readonly TravellingRecord[]): void {
    for (const { key, value } of records) {
      if (isSpaceKey(key)) {
        const [space, { number }] = [spaceOf(key), readSpaceRecord(key, value.toString())];
        if (isSpaceId(space)) this.#spaces.set(number, space);
      } else if (isRowKey(key) && tableOf(key) === FILE_TABLE) {
        const space = this.#spaces.get(spaceNumberOf(key));
        const { id, place = '', state, isLost = false } =
          fileOfRow(decodeRows(`[${textOf(value)}]`)[0]?.[1]) ?? {};
        // The place becomes a path.
        if (space === undefined || !isFileId(id) || !isPlace(place)) continue;
        if (state === 'stored' || isLost) this.files.push({ space, id, place, isLost });
      }
    }
  }
}
