/**
 * Writes the copy of a new group into the LMDB file of the partitions (space-copies.ts).
 *
 * A record names the state of each group. It is written last, with the end of the copy. So after a
 * crash, an incomplete copy does not count, and `StateFile` deletes it at the next start.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { OxbowError } from '@oxbow/sdk/internal';
import { COPY_SLOT } from '../cluster/placement/partition-map.js';
import type { Logger } from '../drivers/process/log.js';
import { GroupPart, groupRecord } from '../store/lmdb/group-part.js';
import {
  metaRecord, metaRecords, placeIn, type KeyedRecord,
} from '../store/lmdb/lmdb-environment.js';
import type { LmdbStore, Reading } from '../store/lmdb/lmdb-store.js';
import type { StateFile } from '../store/lmdb/state-file.js';
import { inSlices, Pace } from '../store/records/pace.js';
import type { RecordView } from '../store/records/store-records.js';
import { storeClosed } from '../store/records/store-refusals.js';
import type { GroupStates } from './group-states.js';
import {
  SpaceCopies, type CopyPlan, type CopyTarget, type RoundEnd, type SourceReading,
} from './space-copies.js';

export interface GroupCopiesParts {
  /** The file of group 0, and that of all other groups. */
  readonly system: StateFile;
  readonly states: StateFile;
  readonly logger: Logger;
}

/** A copy is written in transactions of about this size, so that other groups need not wait. */
const BYTES_AT_ONCE = 4 * 1024 * 1024;
/** How often a reading that waits for a transaction looks whether its store wants it to end. */
const LOOK_MS = 10;

export class GroupCopies implements GroupStates {
  readonly #parts: GroupCopiesParts;
  /** The unfinished copies, with their store numbers. */
  readonly #copies = new Map<number, { readonly store: number; readonly spaces: SpaceCopies }>();

  constructor(parts: GroupCopiesParts) {
    this.#parts = parts;
  }

  read<T>(
    group: number, reading: (view: RecordView) => Reading<T>, done: (value?: T) => void,
  ): void {
    this.#answer(() =>
      this.#storeOf(group).read(reading, (steps) => inSlices(steps, Pace.calm())), done);
  }

  copy(plan: CopyPlan, done: (end?: RoundEnd) => void): void {
    this.#answer(() => this.#round(plan).catch((error: unknown) => {
      // A file that is written anew ends all readings. The next round goes on with the same copy.
      if (!isPassing(error)) this.discard(plan.group);
      throw error;
    }), done);
  }

  discard(group: number): void {
    const copy = this.#copies.get(group);
    this.#copies.delete(group);
    if (copy !== undefined) this.#parts.states.abandon(copy.store);
  }

  stored(done: (groups?: ReadonlySet<number>) => void): void {
    this.#answer(async () => new Set(await this.#parts.states.stored()), done);
  }

  async #round(plan: CopyPlan): Promise<RoundEnd> {
    const { states } = this.#parts;
    const copy = this.#copies.get(plan.group) ??
      { store: await states.inTurn(() => states.nextStore()), spaces: new SpaceCopies() };
    this.#copies.set(plan.group, copy);
    const target = new CopyWriter(states, copy.store);
    // Clients wait only for the last round.
    const pace = plan.seal === undefined ? Pace.calm() : Pace.brisk();
    const round = copy.spaces.round(plan, target);
    let step = round.next();
    try {
      for (; step.done !== true; step = round.next()) await this.#run(step.value, target, pace);
    } finally {
      await target.written();
    }
    const last: KeyedRecord[] = [];
    if (step.value === 'copied') {
      const cluster = crypto.randomUUID();
      const head = { slot: COPY_SLOT, cluster, base: undefined, isBound: false };
      const { timestampUs } = copy.spaces;
      for (const record of metaRecords(head)) target.put(...record);
      if (timestampUs > 0) target.put(...metaRecord('timestamp', String(timestampUs)));
      last.push(groupRecord(plan.group, copy.store));
    }
    target.flush(last);
    await target.written();
    if (step.value === 'copied') this.#copies.delete(plan.group);
    return step.value;
  }

  /**
   * A step of the file may wait for the end of this reading, so the reading must not simply wait
   * for its own step. It idles instead, which lets the store end it.
   */
  #run({ source, read }: SourceReading, target: CopyWriter, pace: Pace): Promise<void> {
    return this.#storeOf(source).read(function* (view) {
      for (const step of read(view, placeIn(view))) {
        if (target.isFull) target.flush();
        do yield step;
        while (target.isWriting);
      }
    }, async (reading) => {
      while (reading.next().done !== true) {
        if (target.isWriting) await Promise.race([target.written(), sleep(LOOK_MS)]);
        else await pace.maybeRest();
      }
    });
  }

  /** Errors: `store-closed`. */
  #storeOf(group: number): LmdbStore {
    const store = this.#parts[group === 0 ? 'system' : 'states'].opened(group);
    if (store === undefined) throw storeClosed();
    return store;
  }

  /** An error is only logged here. If a state cannot be read, its own server reports that, too. */
  #answer<T>(task: () => Promise<T>, done: (value?: T) => void): void {
    Promise.resolve().then(task).then(done, (error: unknown) => {
      if (!isPassing(error)) this.#parts.logger.log('warn', 'spaces-not-moved', { error });
      done();
    });
  }
}

const isPassing = (error: unknown): boolean =>
  error instanceof OxbowError && error.code === 'store-closed';

/** Collects the records of one round, and writes them in order. */
class CopyWriter implements CopyTarget {
  isWriting = false;
  readonly #states: StateFile;
  readonly #store: number;
  #records: KeyedRecord[] = [];
  #bytes = 0;
  #hasDropped = false;
  #writing = Promise.resolve();

  constructor(states: StateFile, store: number) {
    this.#states = states;
    this.#store = store;
  }

  /** The file may be written anew at any time, so each use asks for its database. */
  get #part(): GroupPart {
    return new GroupPart(this.#states.database, this.#store);
  }

  readonly view: RecordView = {
    get: (key) => this.#part.get(key),
    range: (start, end) => this.#part.range({ start, end }),
  };

  readonly put = (key: Buffer, value: Buffer | null): void => {
    this.#records.push([key, value]);
    this.#bytes += key.length + (value?.length ?? 0);
  };

  readonly dropped = (): void => {
    this.#hasDropped = true;
    this.#states.options.abandoned?.();
  };

  get isFull(): boolean {
    return this.#bytes >= BYTES_AT_ONCE;
  }

  /** `more`: records about the whole file, for the same transaction. */
  flush(more: readonly KeyedRecord[] = []): void {
    const [states, records, hasDropped] = [this.#states, this.#records, this.#hasDropped];
    [this.#records, this.#bytes, this.#hasDropped] = [[], 0, false];
    if (records.length + more.length === 0) return;
    this.isWriting = true;
    this.#writing = states.inTurn(async () => {
      await states.write([...this.#part.keyed(records), ...more]);
      // The file may have been written anew since `dropped`, with these records still in it.
      if (hasDropped) states.options.abandoned?.();
      this.isWriting = false;
    });
    // `written` passes the error on.
    this.#writing.catch(() => undefined);
  }

  written(): Promise<void> {
    return this.#writing;
  }
}
