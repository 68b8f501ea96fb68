/**
 * Leaves the rows of some tables out of a restore, such as share links that may have been revoked
 * since the backup. A mutation could delete them only in the spaces that open, and not in one that
 * is half imported, full, or waiting for a corrected migration. So this changes the records.
 *
 * The record of a space has the sums of its other records, but comes before them. The backup is
 * therefore read once for those sums, before the restore reads it again.
 */
import {
  copyCommit, decodeEntry, decodeRows, encodeEntry, encodeRow,
} from '@oxbow/sdk/internal';
import { IMPORT_TABLE, importEffect, importMarkOf, isUnfinished } from '../space/store/import-mark.js';
import { ifReadable } from '../space/store/stored-commits.js';
import type { TravellingRecord } from '../store/records/state-chunks.js';
import {
  isEntryKey, isRowKey, isSpaceKey, spaceNumberOf, tableOf,
} from '../store/records/store-keys.js';
import { readSpaceRecord, sealBytes, sealOfBytes, textOf } from '../store/records/store-records.js';
import { BackupReader } from './backup-file.js';

/** By how much these fields of a `SpaceRecord` change. */
interface Changes {
  count: number;
  sum: number;
  chars: number;
}

export class EmptiedTables {
  readonly #tables: readonly string[];
  /** By the number of the space. */
  readonly #changes = new Map<number, Changes>();

  /** Errors: `bad-snapshot`, `backup-failed`. */
  static async in(path: string, tables: readonly string[]): Promise<EmptiedTables> {
    const emptied = new EmptiedTables(tables);
    const backup = await BackupReader.open(path);
    for await (const { records } of backup.chunks()) {
      for (const record of records) emptied.#noteChange(record);
    }
    return emptied;
  }

  private constructor(tables: readonly string[]) {
    this.#tables = tables;
  }

  /** How many rows are left out. */
  get rows(): number {
    return [...this.#changes.values()].reduce((rows, { count }) => rows - count, 0);
  }

  /** Returns what is restored in place of these records of the same backup. */
  rewrite(records: readonly TravellingRecord[]): TravellingRecord[] {
    return records.flatMap((record) => {
      const value = isSpaceKey(record.key) ? this.#spaceValue(record) : this.#valueOf(record);
      return value === undefined ? [] : { key: record.key, value };
    });
  }

  #noteChange(record: TravellingRecord): void {
    const { key, value: before } = record;
    const after = this.#valueOf(record);
    if (after === before) return;
    const number = spaceNumberOf(key);
    const changes = this.#changes.get(number) ?? { count: 0, sum: 0, chars: 0 };
    this.#changes.set(number, changes);
    if (after === undefined) changes.count -= 1;
    if (after !== undefined && isEntryKey(key)) {
      changes.chars += textOf(after).length - textOf(before).length;
    } else {
      const seal = after === undefined ? 0 : sealOfBytes(after);
      changes.sum = (changes.sum + seal - sealOfBytes(before)) >>> 0;
    }
  }

  #spaceValue({ key, value }: TravellingRecord): Buffer {
    const space = readSpaceRecord(key, value.toString());
    const changes = this.#changes.get(space.number);
    if (changes === undefined) return value;
    return sealBytes(key, JSON.stringify({
      ...space,
      chars: space.chars + changes.chars,
      count: space.count + changes.count,
      sum: (space.sum + changes.sum) >>> 0,
    }));
  }

  /** Returns the same buffer if the record stays as it is, and undefined if it is left out. */
  #valueOf({ key, value }: TravellingRecord): Buffer | undefined {
    let text: string | undefined;
    if (isEntryKey(key)) text = this.#changedCommit(value);
    else if (isRowKey(key)) {
      const table = tableOf(key);
      if (this.#tables.includes(table)) return undefined;
      if (table === IMPORT_TABLE) text = this.#changedMark(value);
    }
    return text === undefined ? value : sealBytes(key, text);
  }

  /** A device that is sent the kept commits must end up with the same rows as the server. */
  #changedCommit(value: Buffer): string | undefined {
    if (!this.#tables.some((table) => value.includes(table))) return undefined;
    const entry = ifReadable(() => decodeEntry(textOf(value)));
    if (entry === undefined) return undefined;
    const effects = entry.effects.filter(({ table }) => !this.#tables.includes(table));
    if (effects.length === entry.effects.length) return undefined;
    return encodeEntry(copyCommit(entry, { effects }));
  }

  #changedMark(value: Buffer): string | undefined {
    const row = ifReadable(() => decodeRows(`[${textOf(value)}]`))?.[0]?.[1];
    const mark = importMarkOf({ row: () => row });
    if (mark === undefined || !isUnfinished(mark)) return undefined;
    const emptied = [...new Set([...mark.emptied ?? [], ...this.#tables])];
    const changed = { ...mark, emptied };
    return encodeRow([importEffect(changed).key, changed]);
  }
}
