/**
 * When an existing cluster is divided into partitions, this class copies the spaces of group 0 into
 * the states of the new groups (resharding/division.ts). Nobody can write to a space during the
 * last copy. So `prepare` copies the spaces before, while clients use them, and `copy` adds what
 * has changed since.
 *
 * A record names the state of each group. It is written last, with the end of the copy. So after a
 * crash, an incomplete copy does not count, and `StateFile` deletes it at the next start.
 */
import { COPY_SLOT, type PartitionRow } from '../cluster/placement/partition-map.js';
import { GroupPart, groupRecord, groupsIn } from '../store/lmdb/group-part.js';
import type { StateFile } from '../store/lmdb/state-file.js';
import { metaRecords, type KeyedRecord } from '../store/lmdb/lmdb-environment.js';
import type { LmdbStore, Reading } from '../store/lmdb/lmdb-store.js';
import {
  copySpaces, prepareSpaces, type MovedGroups, type PreparedCopy, type PutInGroup,
} from './moving-spaces.js';
import { Pace } from '../store/records/pace.js';
import { metaKey } from '../store/records/store-keys.js';
import type { RecordView } from '../store/records/store-records.js';

/** A copy is written in transactions of about this size, so that other groups need not wait. */
const BYTES_AT_ONCE = 4 * 1024 * 1024;
const TIMESTAMP = metaKey('timestamp');

export class GroupCopies {
  readonly #zero: LmdbStore;
  readonly #states: StateFile;
  /** Prepared copies, by the number of their partition. */
  readonly #prepared = new Map<number, GroupPart>();
  /** The end of the last task. Each task waits for the one before. */
  #last: Promise<unknown> = Promise.resolve();
  /** How many calls of `copy` have not ended. */
  #copying = 0;

  /** `zero`: the state of group 0. */
  constructor(zero: LmdbStore, states: StateFile) {
    this.#zero = zero;
    this.#states = states;
  }

  /**
   * Copies the spaces of these partitions, which are still in group 0. Prepared copies of other
   * partitions are deleted. Errors: `store-damaged`, `store-closed`.
   */
  prepare(partitions: ReadonlySet<number>): Promise<void> {
    return this.#inTurn(async () => {
      for (const [partition, part] of this.#prepared) {
        if (partitions.has(partition)) continue;
        this.#prepared.delete(partition);
        this.#states.abandon(part.store);
      }
      const missing = [...partitions].filter((partition) => !this.#prepared.has(partition));
      if (missing.length === 0) return;
      await this.#states.inTurn(() => {
        const { database } = this.#states;
        for (const partition of missing) {
          this.#prepared.set(partition, new GroupPart(database, this.#states.nextStore()));
        }
      });
      await this.#write((view, put) => prepareSpaces(view, new Set(missing), put), this.#prepared);
    });
  }

  /**
   * Creates the states of these groups, with copies of their spaces. Groups that have states
   * already count as copied. Open the states only after that. An incomplete copy does not count, so
   * call this again after a crash. Errors: `store-damaged`, `store-closed`.
   */
  copy(groups: ReadonlySet<number>): Promise<MovedGroups> {
    this.#copying += 1;
    return this.#inTurn(() => this.#copy(groups)).finally(() => (this.#copying -= 1));
  }

  async #copy(groups: ReadonlySet<number>): Promise<MovedGroups> {
    const known = await this.#states.inTurn(() => groupsIn(this.#states.database));
    const stored = [...groups].filter((group) => known.has(group));
    const missing = new Set([...groups].filter((group) => !known.has(group)));
    if (missing.size === 0) return { copied: new Set(stored), gone: new Set() };
    const parts = new Map<number, GroupPart>();
    let hasDropped = false;
    const dropped = (): void => {
      hasDropped = true;
      this.#states.options.abandoned?.();
    };
    const preparedFor = ({ number, group }: PartitionRow): PreparedCopy | undefined => {
      const store = this.#prepared.get(number)?.store;
      this.#prepared.delete(number);
      // The file may have been written anew since the copy was prepared.
      const part = new GroupPart(this.#states.database, store ?? this.#states.nextStore());
      parts.set(group, part);
      return store === undefined ? undefined : { ...part.viewOf(), dropped };
    };
    const moved = await this.#write(function* (view, put) {
      const found = yield* copySpaces(view, missing, put, preparedFor);
      const cluster = crypto.randomUUID();
      const head = { slot: COPY_SLOT, cluster, base: undefined, isBound: false };
      // The timestamps of the new groups continue from here. The past of their rows begins here.
      const timestamp = view.get(TIMESTAMP);
      for (const group of found.copied) {
        for (const [key, value] of metaRecords(head)) put(group, key, value);
        if (timestamp !== undefined) put(group, TIMESTAMP, Buffer.from(timestamp));
      }
      return found;
    }, parts, ({ copied }) => [...copied].flatMap((group) => {
      const part = parts.get(group);
      return part === undefined ? [] : [groupRecord(group, part.store)];
    }));
    // The file may have been written anew before the old copies were deleted.
    if (hasDropped) this.#states.options.abandoned?.();
    for (const group of moved.gone) {
      const part = parts.get(group);
      if (part !== undefined) this.#states.abandon(part.store);
    }
    return { ...moved, copied: new Set([...stored, ...moved.copied]) };
  }

  /**
   * Reads the state of group 0, and writes into these parts of the file. `last` returns the records
   * for the end of the last transaction. After an error, all parts are deleted.
   */
  async #write<T>(
    read: (view: RecordView, put: PutInGroup) => Reading<T>, parts: Map<number, GroupPart>,
    last: (result: T) => readonly KeyedRecord[] = () => [],
  ): Promise<T> {
    let records: KeyedRecord[] = [];
    let bytes = 0;
    const put: PutInGroup = (number, key, value) => {
      const part = parts.get(number);
      if (part !== undefined) records.push([part.key(key), value]);
      bytes += key.length + (value?.length ?? 0);
    };
    const flush = async (): Promise<void> => {
      const full = records;
      [records, bytes] = [[], 0];
      await this.#states.inTurn(() => this.#states.write(full));
    };
    const [calm, brisk] = [Pace.calm(), Pace.brisk()];
    try {
      const result = await this.#zero.read((view) => read(view, put), async (reading) => {
        for (;;) {
          const step = reading.next();
          if (step.done === true) return step.value;
          if (bytes >= BYTES_AT_ONCE) await flush();
          // Clients wait for `copy`, but not for `prepare`.
          await (this.#copying > 0 ? brisk : calm).maybeRest();
        }
      });
      records.push(...last(result));
      await flush();
      return result;
    } catch (error) {
      for (const { store } of parts.values()) this.#states.abandon(store);
      parts.clear();
      throw error;
    }
  }

  #inTurn<T>(task: () => Promise<T>): Promise<T> {
    const result = this.#last.then(task);
    this.#last = result.catch(() => undefined);
    return result;
  }
}
