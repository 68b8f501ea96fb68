/**
 * Finds what can be read of a damaged file. A space is saved only if none of its rows is missing,
 * because a part of it would look like the whole. The same holds for its ledger. Old commits of the
 * space may be missing.
 *
 * The numbers of the saved spaces have gaps, so merge the states before they are imported
 * (backup/merged-state.ts).
 */
import type { PageFile } from '@oxbow/sdk/internal/disk';
import { openPages } from './lmdb-environment.js';
import { OxbowError } from '@oxbow/sdk/internal';
import type { StateExport } from '../../snapshots/state-transfer.js';
import { Pace } from '../records/pace.js';
import { RecordExport, type RecordSource, type TravellingRecord } from '../records/state-chunks.js';
import {
  csnOf, isEntryKey, isFormerKey, isMetaKey, isSpaceKey, isTransactionKey, metaKey, spaceNumberOf,
  spaceOf,
} from '../records/store-keys.js';
import {
  damaged, isSound, openRecord, readSpaceRecord, sealBytes, sealOfBytes, SEAL_CHARS,
  type SpaceRecord,
} from '../records/store-records.js';
import { groupsInPages, NO_PREFIX, recordsOfPart } from './group-part.js';
import type { StateFileOptions } from './state-file.js';

export interface SalvagedGroup {
  readonly group: number;
  readonly slot: number;
  /** The number of complete spaces. */
  readonly saved: number;
  /** The names of the spaces that are not complete. */
  readonly lost: readonly string[];
  /** How many more spaces are lost, of which not even the name can be read. */
  readonly unnamed: number;
  /** True if the number of spaces cannot be read either, so that even more may be lost. */
  readonly isUncounted: boolean;
  /** The complete spaces. It can be read until the file is closed. */
  readonly snapshot: StateExport;
}

export interface SalvagedFile {
  readonly groups: readonly SalvagedGroup[];
  close(): void;
}

interface Found {
  readonly name: string;
  readonly record: SpaceRecord;
  count: number;
  sum: number;
  /** The csn of the first and the last of the newest commits, between which none is missing. */
  first: number;
  last: number;
  chars: number;
}

/** Errors: `store-damaged` if the root of the file or its list of groups cannot be read. */
export async function salvageFile(
  { path, kind }: Pick<StateFileOptions, 'path' | 'kind'>,
): Promise<SalvagedFile> {
  const file = openPages(path);
  if (file === undefined) throw damaged('its file is gone');
  try {
    const stores = kind === 'state' ? new Map([[0, NO_PREFIX]]) : await groupsInPages(file);
    const groups: SalvagedGroup[] = [];
    for (const [group, store] of stores) groups.push({ group, ...await salvagePart(file, store) });
    return { groups, close: () => file.close() };
  } catch (error) {
    file.close();
    throw error;
  }
}

async function salvagePart(file: PageFile, store: number): Promise<Omit<SalvagedGroup, 'group'>> {
  const readable = recordsOfPart(store, (after) => file.readable(Pace.brisk(), after));
  const survey = new Survey();
  for await (const records of readable()) {
    for (const record of records) survey.add(record);
  }
  const whole: RecordSource = async function* (after) {
    for await (const records of readable(after)) yield records.flatMap((one) => survey.copy(one));
  };
  const slot = Number(survey.meta('applied') ?? 1);
  const head = { slot, cluster: survey.meta('history') ?? 'unknown', bytes: file.bytes };
  const snapshot = new RecordExport(head, { brisk: whole, calm: whole }, () => undefined);
  // A state without spaces has no count either.
  const isUncounted = survey.meta('spaces') === undefined && !await isUndamaged(file, store);
  return { slot, snapshot, isUncounted, ...survey.result() };
}

async function isUndamaged(file: PageFile, store: number): Promise<boolean> {
  const all = recordsOfPart(store, (after) => file.records(Pace.brisk(), after));
  try {
    for await (const records of all()) {
      if (!records.every(({ key, value }) => isSound(key, value))) return false;
    }
    return true;
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'store-damaged') return false;
    throw error;
  }
}

/** Collects what is found when the file is read for the first time. */
class Survey {
  readonly #meta = new Map<string, string>();
  readonly #spaces = new Map<number, Found>();
  readonly #lost: string[] = [];

  add({ key, value }: TravellingRecord): void {
    if (!isSound(key, value)) {
      if (isSpaceKey(key)) this.#lost.push(spaceOf(key));
      return;
    }
    if (isMetaKey(key)) {
      this.#meta.set(key.toString('latin1'), openRecord(key, value.toString()));
      return;
    }
    if (isSpaceKey(key)) {
      const record = readSpaceRecord(key, value.toString());
      this.#spaces.set(record.number, {
        name: spaceOf(key), record, count: 0, sum: 0, first: 0, last: 0, chars: 0,
      });
      return;
    }
    // A backup contains no transactions that are not settled, and no past.
    if (isTransactionKey(key) || isFormerKey(key)) return;
    const space = this.#spaces.get(spaceNumberOf(key));
    if (space === undefined) return;
    if (isEntryKey(key)) {
      addEntry(space, csnOf(key), value.toString().length - SEAL_CHARS);
      return;
    }
    space.count += 1;
    space.sum = (space.sum + sealOfBytes(value)) >>> 0;
  }

  /** The record as it is saved, if it belongs to a complete space. Call this after all `add`s. */
  copy({ key, value }: TravellingRecord): TravellingRecord[] {
    if (isMetaKey(key) || isTransactionKey(key) || isFormerKey(key)) return [];
    if (!isSound(key, value)) return [];
    const number = isSpaceKey(key)
      ? readSpaceRecord(key, value.toString()).number : spaceNumberOf(key);
    const space = this.#spaces.get(number);
    if (space === undefined || !isWhole(space)) return [];
    const { record, first, chars } = space;
    if (isEntryKey(key) && csnOf(key) < first) return [];
    if (!isSpaceKey(key) || record.isMoved === true) return [{ key, value }];
    return [{ key, value: sealBytes(key, JSON.stringify({ ...record, first, chars })) }];
  }

  result(): Pick<SalvagedGroup, 'saved' | 'lost' | 'unnamed'> {
    const found = [...this.#spaces.values()];
    const broken = found.filter((space) => !isWhole(space)).map(({ name }) => name);
    const known = found.length + this.#lost.length;
    const unnamed = Math.max(0, Number(this.meta('spaces') ?? known) - known);
    return { saved: found.length - broken.length, lost: [...this.#lost, ...broken], unnamed };
  }

  meta(name: 'spaces' | 'applied' | 'history'): string | undefined {
    return this.#meta.get(metaKey(name).toString('latin1'));
  }
}

const isWhole = ({ record, count, sum, last }: Found): boolean =>
  record.isMoved === true || (count === record.count && sum === record.sum && last === record.csn);

function addEntry(space: Found, csn: number, chars: number): void {
  if (csn !== space.last + 1 || space.last === 0) {
    space.first = csn;
    space.chars = 0;
  }
  space.last = csn;
  space.chars += chars;
}
