/**
 * Saves what can be read of a damaged state. A space is saved only if none of its rows is missing,
 * because a part of it would look like the whole. The same holds for its ledger, which says for
 * each replica which of its updates was executed last. Old commits of the space may be missing.
 *
 * The file is read three times: to find out which spaces are complete, to compute new checksums,
 * and to write. The spaces get new numbers without gaps, because a store gives the next new space
 * the number after their count.
 */
import type { StateExport, StateHead } from '../../snapshots/state-transfer.js';
import { PageFile, type PageRecord } from './lmdb-walk.js';
import { Pace } from '../records/pace.js';
import { encodeRecords, StreamedState, type TravellingRecord } from '../records/state-chunks.js';
import {
  csnOf, isEntryKey, isFormerKey, isMetaKey, isSpaceKey, isWordKey, metaKey, renumbered,
  spaceNumberOf, spaceOf,
} from '../records/store-keys.js';
import {
  damaged, isSound, openRecord, readSpaceRecord, sealBytes, sealOfBytes, SEAL_CHARS,
  type SpaceRecord,
} from '../records/store-records.js';

export interface Salvage {
  readonly picture: StateExport;
  /** The names of the spaces that are not complete. */
  readonly lost: readonly string[];
  /** How many more spaces are lost, of which not even the name can be read. */
  readonly unnamed: number;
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
  /** The space's number in the copy. */
  number: number;
  newSum: number;
}

/** `path`: the folder of the state. Errors: `store-damaged` if nothing can be read. */
export async function salvageState(path: string): Promise<Salvage> {
  const file = PageFile.open(path);
  if (file === undefined) throw damaged('its file is gone');
  try {
    const survey = new Survey();
    for await (const records of file.readable(Pace.brisk())) {
      for (const record of records) survey.add(record);
    }
    const spaces = survey.whole();
    if (spaces.size === 0) throw damaged('no space of it can be read whole');
    for await (const records of file.readable(Pace.brisk())) {
      for (const { key, value } of copies(records, spaces)) {
        const space = isSpaceKey(key) || isMetaKey(key) || isEntryKey(key)
          ? undefined : spaces.byNewNumber.get(spaceNumberOf(key));
        if (space !== undefined) space.newSum = (space.newSum + sealOfBytes(value)) >>> 0;
      }
    }
    const picture =
      new StreamedState(survey.head(file.bytes), chunksOf(file, spaces), () => file.close());
    return { picture, ...survey.missing() };
  } catch (error) {
    file.close();
    throw error;
  }
}

class WholeSpaces {
  readonly byNumber = new Map<number, Found>();
  readonly byNewNumber = new Map<number, Found>();

  constructor(found: readonly Found[]) {
    for (const space of found) {
      space.number = this.byNumber.size + 1;
      this.byNumber.set(space.record.number, space);
      this.byNewNumber.set(space.number, space);
    }
  }

  get size(): number {
    return this.byNumber.size;
  }
}

/** Collects what is found when the file is read for the first time. */
class Survey {
  readonly #meta = new Map<string, string>();
  readonly #spaces = new Map<number, Found>();
  readonly #lost: string[] = [];

  add({ key, value }: PageRecord): void {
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
        number: 0, newSum: 0,
      });
      return;
    }
    // A backup contains no transactions that are not settled, and no past.
    if (isWordKey(key) || isFormerKey(key)) return;
    const space = this.#spaces.get(spaceNumberOf(key));
    if (space === undefined) return;
    if (isEntryKey(key)) {
      addEntry(space, csnOf(key), value.toString().length - SEAL_CHARS);
      return;
    }
    space.count += 1;
    space.sum = (space.sum + sealOfBytes(value)) >>> 0;
  }

  /**
   * The complete spaces, in the order of their numbers, so that the copied records stay in order.
   */
  whole(): WholeSpaces {
    const found = [...this.#spaces.values()].sort((a, b) => a.record.number - b.record.number);
    return new WholeSpaces(found.filter(isWhole));
  }

  missing(): Pick<Salvage, 'lost' | 'unnamed'> {
    const lost = [...this.#lost];
    for (const space of this.#spaces.values()) if (!isWhole(space)) lost.push(space.name);
    const known = this.#spaces.size + this.#lost.length;
    const all = Number(this.#read('spaces') ?? known);
    return { lost: lost.sort(), unnamed: Math.max(0, all - known) };
  }

  head(bytes: number): StateHead {
    const [slot, cluster] = [Number(this.#read('applied') ?? 1), this.#read('history')];
    return { slot, cluster: cluster ?? 'unknown', bytes };
  }

  #read(name: 'spaces' | 'applied' | 'history'): string | undefined {
    return this.#meta.get(metaKey(name).toString('latin1'));
  }
}

const isWhole = ({ record, count, sum, last }: Found): boolean =>
  count === record.count && sum === record.sum && last === record.csn;

function addEntry(space: Found, csn: number, chars: number): void {
  if (csn !== space.last + 1 || space.last === 0) {
    space.first = csn;
    space.chars = 0;
  }
  space.last = csn;
  space.chars += chars;
}

/** The records of the complete spaces, with the new numbers of these spaces. */
function copies(records: readonly PageRecord[], spaces: WholeSpaces): TravellingRecord[] {
  return records.flatMap(({ key, value }) => {
    const isLeftOut = isMetaKey(key) || isWordKey(key) || isFormerKey(key);
    if (isLeftOut || !isSound(key, value)) return [];
    if (isSpaceKey(key)) {
      const space = spaces.byNumber.get(readSpaceRecord(key, value.toString()).number);
      if (space === undefined) return [];
      const { first, chars, number, newSum: sum } = space;
      const record: SpaceRecord = { ...space.record, first, chars, number, sum };
      return [{ key, value: sealBytes(key, JSON.stringify(record)) }];
    }
    const space = spaces.byNumber.get(spaceNumberOf(key));
    if (space === undefined || (isEntryKey(key) && csnOf(key) < space.first)) return [];
    const copy = renumbered(key, space.number);
    return [{ key: copy, value: sealBytes(copy, value.toString('utf8', SEAL_CHARS)) }];
  });
}

async function* chunksOf(file: PageFile, spaces: WholeSpaces): AsyncGenerator<Buffer> {
  const key = metaKey('spaces');
  yield encodeRecords([{ key, value: sealBytes(key, String(spaces.size)) }]);
  for await (const records of file.readable(Pace.brisk())) {
    const saved = copies(records, spaces);
    if (saved.length > 0) yield encodeRecords(saved);
  }
}
