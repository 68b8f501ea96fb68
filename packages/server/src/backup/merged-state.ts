/**
 * In a partitioned cluster, each partition has a group of nodes, and each group has a state of its
 * own. For a backup, this file merges the states of all groups into one. So the backup is like any
 * other one, and can be restored into a cluster of any size.
 *
 * Each state numbers its spaces from 1. In the merged state, the spaces get new numbers: those of
 * the second state follow those of the first, and so on. The keys of a space's records contain its
 * number, and checksums cover the keys, so all checksums change. The record that describes a space
 * contains the sum of its checksums, and must come before the other records. So the other records
 * are read twice.
 *
 * While an existing cluster is divided into partitions, group 0 still has old copies of spaces that
 * have moved to other groups. So if several states have a space, the merged state has it from the
 * last one.
 *
 * Transactions over several groups are settled before (settled-states.ts).
 */
import type { SpaceId } from '@oxbow/sdk/protocol';
import type { StateExport } from '../snapshots/state-transfer.js';
import {
  decodeRecords, encodeRecords, StreamedState, type TravellingRecord,
} from '../store/records/state-chunks.js';
import {
  isOfKind, metaKey, OF_SPACE, renumbered, spaceNumberOf, spaceOf, startOf, type SpaceRecordKind,
} from '../store/records/store-keys.js';
import { readSpaceRecord, sealBytes, sealOfBytes, SEAL_CHARS } from '../store/records/store-records.js';
import { readChunk } from './backup-file.js';
import { inParallel } from './in-parallel.js';
import { settleStates, type Picture } from './settled-states.js';

const SPACES_AT_ONCE = 1_000;

/**
 * `pictures`: snapshots of the states, that of group 0 first. The merged state has the slot and the
 * cluster of group 0. `leftOut`: a space of group 0 that it does not contain. The snapshots are
 * closed when the result is closed, or after an error. Errors: `store-damaged`.
 */
export async function mergeStates(
  pictures: readonly [Picture, ...Picture[]], leftOut?: SpaceId,
): Promise<StateExport> {
  const close = (): void => {
    for (const picture of pictures) picture.close();
  };
  try {
    const [zero = pictures[0], ...others] = await settleStates(pictures);
    const named = new Map<string, number>();
    await eachSpace(zero, (name, number) => named.set(name, number));
    if (leftOut !== undefined) named.delete(leftOut);
    const found = await inParallel(others, async (picture) => {
      const numbers: number[] = [];
      await eachSpace(picture, (name, number) => {
        numbers.push(number);
        named.delete(name);
      });
      return { picture, numbers };
    });
    const parts: Part[] = [];
    let spaces = 0;
    const ofZero = { picture: zero, numbers: [...named.values()] };
    for (const { picture, numbers } of [ofZero, ...found]) {
      if (numbers.length > 0) parts.push(new Part(picture, numbers, spaces));
      spaces += numbers.length;
    }
    await inParallel(parts, (part) => part.sum());
    return new StreamedState(zero.head, chunksOf(parts, spaces), close);
  } catch (error) {
    close();
    throw error;
  }
}

/** Calls `found` for each space that the state itself has, with its number there. */
async function eachSpace(
  picture: Picture, found: (name: string, number: number) => void,
): Promise<void> {
  for await (const records of recordsOf(picture, 'space')) {
    for (const { key, value } of records) {
      const { number, isMoved } = readSpaceRecord(key, value.toString());
      if (isMoved !== true) found(spaceOf(key), number);
    }
  }
}

/** One of the states, with the new numbers of its spaces. */
class Part {
  readonly #picture: Picture;
  /** The new numbers of the spaces, by their old ones. 0: the space is left out. */
  readonly #numbers: Uint32Array;
  /** The sum of the new checksums of each space, by the old number of the space. */
  readonly #sums: Uint32Array;

  /**
   * `numbers`: the old numbers of the spaces that are taken from this state. `before`: how many
   * spaces are taken from the states before this one.
   */
  constructor(picture: Picture, numbers: number[], before: number) {
    this.#picture = picture;
    // In the same order as before, so that the records of spaces stay in order.
    numbers.sort((a, b) => a - b);
    this.#numbers = new Uint32Array((numbers.at(-1) ?? 0) + 1);
    for (const [at, number] of numbers.entries()) this.#numbers[number] = before + at + 1;
    this.#sums = new Uint32Array(this.#numbers.length);
  }

  /** Adds up the new checksums. Call this before `spaces`. Errors: `store-damaged`. */
  async sum(): Promise<void> {
    for (const kind of OF_SPACE) {
      if (kind === 'entry') continue;
      for await (const records of recordsOf(this.#picture, kind)) {
        for (const { key, value } of records) {
          const copy = this.#copy(key, value);
          if (copy === undefined) continue;
          const number = spaceNumberOf(key);
          this.#sums[number] = (this.#sums[number] ?? 0) + sealOfBytes(copy.value);
        }
      }
    }
  }

  /** The records that describe the spaces, in the order of their names. */
  async *spaces(): AsyncGenerator<TravellingRecord> {
    for await (const records of recordsOf(this.#picture, 'space')) {
      for (const { key, value } of records) {
        const record = readSpaceRecord(key, value.toString());
        const number = this.#numbers[record.number] ?? 0;
        const sum = this.#sums[record.number] ?? 0;
        if (number === 0) continue;
        yield { key, value: sealBytes(key, JSON.stringify({ ...record, number, sum })) };
      }
    }
  }

  async *records(kind: SpaceRecordKind): AsyncGenerator<readonly TravellingRecord[]> {
    for await (const records of recordsOf(this.#picture, kind)) {
      yield records.flatMap(({ key, value }) => this.#copy(key, value) ?? []);
    }
  }

  #copy(key: Buffer, value: Buffer): TravellingRecord | undefined {
    const number = this.#numbers[spaceNumberOf(key)] ?? 0;
    if (number === 0) return undefined;
    const copy = renumbered(key, number);
    return { key: copy, value: sealBytes(copy, value.toString('utf8', SEAL_CHARS)) };
  }
}

async function* chunksOf(parts: readonly Part[], spaces: number): AsyncGenerator<Buffer> {
  const key = metaKey('spaces');
  yield encodeRecords([{ key, value: sealBytes(key, String(spaces)) }]);
  let gathered: TravellingRecord[] = [];
  for await (const record of byKey(parts.map((part) => part.spaces()))) {
    gathered.push(record);
    if (gathered.length < SPACES_AT_ONCE) continue;
    yield encodeRecords(gathered);
    gathered = [];
  }
  if (gathered.length > 0) yield encodeRecords(gathered);
  for (const kind of OF_SPACE) {
    for (const part of parts) {
      for await (const records of part.records(kind)) {
        if (records.length > 0) yield encodeRecords(records);
      }
    }
  }
}

interface Head {
  readonly record: TravellingRecord;
  readonly source: AsyncGenerator<TravellingRecord>;
}

/** Merges sources of records into one. All of them are in key order. */
async function* byKey(
  sources: readonly AsyncGenerator<TravellingRecord>[],
): AsyncGenerator<TravellingRecord> {
  /** The next record of each source. The record with the lowest key is at the end. */
  const heads: Head[] = [];
  const advance = async (source: AsyncGenerator<TravellingRecord>): Promise<void> => {
    const next = await source.next();
    if (next.done === true) return;
    let [low, high] = [0, heads.length];
    while (low < high) {
      const middle = low + high >> 1;
      const other = heads[middle]?.record.key;
      if (other !== undefined && other.compare(next.value.key) > 0) low = middle + 1;
      else high = middle;
    }
    heads.splice(low, 0, { record: next.value, source });
  };
  await inParallel(sources, advance);
  for (let head = heads.pop(); head !== undefined; head = heads.pop()) {
    yield head.record;
    await advance(head.source);
  }
}

/** All records of one kind, in key order. Errors: `store-damaged`. */
async function* recordsOf(
  picture: Picture, kind: SpaceRecordKind,
): AsyncGenerator<readonly TravellingRecord[]> {
  let cursor: Uint8Array | undefined = startOf(kind);
  do {
    const chunk = await readChunk(picture, cursor);
    const records = decodeRecords(chunk.bytes, undefined);
    const own = records.filter(({ key }) => isOfKind(key, kind));
    if (own.length > 0) yield own;
    if (own.length < records.length) return;
    cursor = chunk.next;
  } while (cursor !== undefined);
}
