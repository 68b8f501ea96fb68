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
 * For a while after a regrouping, its sources still have old copies of the spaces that have moved.
 * So if several states have a space, the merged state has it from the one with the most commits.
 *
 * Transactions over several groups are settled before (settled-states.ts). For a backup of the
 * past, each state is then taken back to the moment (past-state.ts).
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { StateExport, StateHead } from '../snapshots/state-transfer.js';
import {
  encodeRecords, StreamedState, type TravellingRecord,
} from '../store/records/state-chunks.js';
import {
  metaKey, OF_SPACE, renumbered, spaceNumberOf, spaceOf, type SpaceRecordKind,
} from '../store/records/store-keys.js';
import {
  readSpaceRecord, sealBytes, sealOfBytes, textOf, type SpaceRecord,
} from '../store/records/store-records.js';
import { inParallel } from './in-parallel.js';
import { statesAt, type PastWanted } from './past-state.js';
import { settleStates } from './settled-states.js';
import { recordsIn, type Snapshot, type StateRecords } from './state-records.js';

const SPACES_AT_ONCE = 1_000;

export interface Merged {
  readonly snapshot: StateExport;
  /** See `PastStates.caution`. */
  readonly caution: string | undefined;
}

interface MergeOptions {
  /** A space that the result does not contain. */
  readonly leftOut?: SpaceId | undefined;
  /** The snapshots must have their past then. Undefined: the present. */
  readonly past?: PastWanted | undefined;
}

/**
 * `snapshots`: one of each state, that of group 0 first. The merged state has the slot and
 * the cluster of group 0. The snapshots are closed when the result is closed, or after an error.
 * Errors: `store-damaged`, and those of `statesAt`.
 */
export async function mergeStates(
  snapshots: readonly [Snapshot, ...Snapshot[]], options: MergeOptions = {},
): Promise<Merged> {
  const close = (): void => {
    for (const snapshot of snapshots) snapshot.close();
  };
  try {
    const settled = await settleStates(snapshots, options.past?.atUs);
    const states = settled.map((snapshot) => recordsIn(snapshot, options.past?.space));
    return await mergeRecords(states, { ...options, head: snapshots[0].head, close });
  } catch (error) {
    close();
    throw error;
  }
}

/** For snapshots without open transactions. `close` is called when the result is closed. */
export async function mergeRecords(
  present: readonly StateRecords[],
  options: MergeOptions & { readonly head: StateHead; readonly close: () => void },
): Promise<Merged> {
  const { head, close, leftOut, past } = options;
  const { states, caution } = past === undefined
    ? { states: present, caution: undefined } : await statesAt(present, past);
  // An old copy must not stand in for a space that the past of its new group leaves out.
  const owners = await ownersOf(present);
  if (leftOut !== undefined) owners.delete(leftOut);
  const found = await inParallel([...states.entries()], async ([at, state]) => {
    const numbers: number[] = [];
    await eachSpace(state, (name, { number }) => {
      if (owners.get(name)?.at === at) numbers.push(number);
    });
    return { state, numbers };
  });
  const parts: Part[] = [];
  let spaces = 0;
  for (const { state, numbers } of found) {
    if (numbers.length > 0) parts.push(new Part(state, numbers, spaces));
    spaces += numbers.length;
  }
  await inParallel(parts, (part) => part.sum());
  return { snapshot: new StreamedState(head, chunksOf(parts, spaces), close), caution };
}

/** For each space, the place of the state with its newest copy. Of equal ones, the last counts. */
async function ownersOf(
  states: readonly StateRecords[],
): Promise<Map<string, { readonly at: number; readonly csn: number }>> {
  const owners = new Map<string, { readonly at: number; readonly csn: number }>();
  await inParallel([...states.entries()], ([at, state]) => eachSpace(state, (name, { csn }) => {
    const known = owners.get(name);
    const isNewer = known === undefined || (csn - known.csn || at - known.at) > 0;
    if (isNewer) owners.set(name, { at, csn });
  }));
  return owners;
}

/** Calls `found` for each space that the state itself has. */
async function eachSpace(
  state: StateRecords, found: (name: string, record: SpaceRecord) => void,
): Promise<void> {
  for await (const records of state.records('space')) {
    for (const { key, value } of records) {
      const record = readSpaceRecord(key, value.toString());
      if (record.isMoved !== true) found(spaceOf(key), record);
    }
  }
}

/** One of the states, with the new numbers of its spaces. */
class Part {
  readonly #state: StateRecords;
  /** The new numbers of the spaces, by their old ones. 0: the space is left out. */
  readonly #numbers: Uint32Array;
  /** The sum of the new checksums of each space, by the old number of the space. */
  readonly #sums: Uint32Array;
  /** The number of these checksums. */
  readonly #counts: Uint32Array;

  /**
   * `numbers`: the old numbers of the spaces that are taken from this state. `before`: how many
   * spaces are taken from the states before this one.
   */
  constructor(state: StateRecords, numbers: number[], before: number) {
    this.#state = state;
    // In the same order as before, so that the records of spaces stay in order.
    numbers.sort((a, b) => a - b);
    this.#numbers = new Uint32Array((numbers.at(-1) ?? 0) + 1);
    for (const [at, number] of numbers.entries()) this.#numbers[number] = before + at + 1;
    this.#sums = new Uint32Array(this.#numbers.length);
    this.#counts = new Uint32Array(this.#numbers.length);
  }

  /** Adds up the new checksums. Call this before `spaces`. Errors: `store-damaged`. */
  async sum(): Promise<void> {
    for (const kind of OF_SPACE) {
      if (kind === 'entry') continue;
      for await (const records of this.#state.records(kind)) {
        for (const { key, value } of records) {
          const copy = this.#copy(key, value);
          if (copy === undefined) continue;
          const number = spaceNumberOf(key);
          this.#sums[number] = (this.#sums[number] ?? 0) + sealOfBytes(copy.value);
          this.#counts[number] = (this.#counts[number] ?? 0) + 1;
        }
      }
    }
  }

  /** The records that describe the spaces, in the order of their names. */
  async *spaces(): AsyncGenerator<TravellingRecord> {
    for await (const records of this.#state.records('space')) {
      for (const { key, value } of records) {
        const record = readSpaceRecord(key, value.toString());
        const number = this.#numbers[record.number] ?? 0;
        const sum = this.#sums[record.number] ?? 0;
        if (number === 0) continue;
        // A stored count is kept, because it shows if the snapshot has lost records.
        const count = this.#state.isCounted ? record.count : this.#counts[record.number];
        yield { key, value: sealBytes(key, JSON.stringify({ ...record, number, count, sum })) };
      }
    }
  }

  async *records(kind: SpaceRecordKind): AsyncGenerator<readonly TravellingRecord[]> {
    for await (const records of this.#state.records(kind)) {
      yield records.flatMap(({ key, value }) => this.#copy(key, value) ?? []);
    }
  }

  #copy(key: Buffer, value: Buffer): TravellingRecord | undefined {
    const number = this.#numbers[spaceNumberOf(key)] ?? 0;
    if (number === 0) return undefined;
    const copy = renumbered(key, number);
    return { key: copy, value: sealBytes(copy, textOf(value)) };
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
