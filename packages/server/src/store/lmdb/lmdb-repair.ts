/**
 * Deals with records that do not match their checksums, in a file whose pages are whole. If such a
 * record belongs to a space, the other spaces are not harmed. If it is only an old commit, even its
 * own space is saved (damaged-commits.ts).
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import { dropDamagedCommits } from '../records/damaged-commits.js';
import { Pace } from '../records/pace.js';
import { isEntryKey, spaceNumberOf, spaceOf, SPACES } from '../records/store-keys.js';
import { damaged, isSound, readSpaceRecord, type PutRecord } from '../records/store-records.js';
import { GroupPart, keyInPart } from './group-part.js';
import type { Database, KeyedRecord, RecordCheck } from './lmdb-environment.js';

/** With more damaged records than this, the whole file counts as damaged. */
const RECORDS_MAX = 10_000;

/** A damaged record of a space. `key` has no prefix. */
export interface Suspect {
  readonly store: number;
  readonly key: Buffer;
}

export interface Repair {
  readonly writes: readonly KeyedRecord[];
  /** The spaces whose damaged commits these writes delete. */
  readonly saved: readonly SpaceId[];
  /** The spaces that cannot be read. */
  readonly lost: readonly SpaceId[];
}

const unsound = (): Error => damaged('a record does not match its checksum');

/**
 * Checks the records of a file. Those that are damaged and `isTolerated` are added to `suspects`.
 * At any other damaged record, the check throws `store-damaged`.
 */
export function collectingCheck(
  hasPrefixes: boolean, isTolerated: (key: Buffer) => boolean, suspects: Suspect[],
): RecordCheck {
  return (records) => {
    for (const record of records) {
      const { store, key } = keyInPart(record.key, hasPrefixes);
      if (isSound(key, record.value)) continue;
      const isFatal = store === undefined || !isTolerated(key) || suspects.length >= RECORDS_MAX;
      if (isFatal) throw unsound();
      suspects.push({ store, key: Buffer.from(key) });
    }
  };
}

/**
 * Finds out what the damage means for each space. Call this between two transactions. Errors:
 * `store-damaged` if a record belongs to no space.
 */
export async function planRepair(
  database: Database, suspects: readonly Suspect[],
): Promise<Repair> {
  const writes: KeyedRecord[] = [];
  const saved: SpaceId[] = [];
  const lost: SpaceId[] = [];
  for (const store of new Set(suspects.map((suspect) => suspect.store))) {
    const part = new GroupPart(database, store);
    const put: PutRecord = (key, value) => writes.push([part.key(key), value]);
    // A record may have been overwritten or deleted since it was found.
    const keys = suspects.filter((one) => one.store === store && isStillDamaged(part, one.key))
      .map(({ key }) => key);
    for (const [number, space] of await namesIn(part, new Set(keys.map(spaceNumberOf)))) {
      const isSaved = keys.every((key) => spaceNumberOf(key) !== number || isEntryKey(key)) &&
        dropDamagedCommits(part.viewOf(), space, put);
      (isSaved ? saved : lost).push(space);
    }
  }
  return { writes, saved, lost };
}

function isStillDamaged(part: GroupPart, key: Buffer): boolean {
  const value = part.get(key);
  return value !== undefined && !isSound(key, Buffer.from(value));
}

/** Errors: `store-damaged` if no space has one of these numbers. */
async function namesIn(
  part: GroupPart, numbers: ReadonlySet<number>,
): Promise<ReadonlyMap<number, SpaceId>> {
  const names = new Map<number, SpaceId>();
  const pace = Pace.brisk();
  for (const { key, value } of part.range(SPACES)) {
    if (names.size === numbers.size) break;
    const { number } = readSpaceRecord(key, value);
    // reason: the store writes such a key only for a valid name.
    if (numbers.has(number)) names.set(number, spaceOf(key) as SpaceId);
    await pace.maybeRest();
  }
  if (names.size < numbers.size) throw unsound();
  return names;
}
