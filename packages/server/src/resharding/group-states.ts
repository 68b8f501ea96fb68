/** What regrouping needs of the states on a node's disk. group-copies.ts has it for LMDB. */
import type { RecordView } from '../store/records/store-records.js';
import type { CopyPlan, RoundEnd } from './space-copies.js';

/** After an error, each `done` gets undefined. */
export interface GroupStates {
  /** Reads the state of a group that runs on this node. */
  read<T>(
    group: number, reading: (view: RecordView) => Generator<undefined, T>,
    done: (value?: T) => void,
  ): void;
  /**
   * Runs one round of a copy. After `copied`, the new group has its state. Until then, the copy
   * does not survive a restart. Run only one round at a time for each group.
   */
  copy(plan: CopyPlan, done: (end?: RoundEnd) => void): void;
  /** Deletes an unfinished copy, between two rounds. */
  discard(group: number): void;
  /** The groups whose states are on this disk, without group 0. */
  stored(done: (groups?: ReadonlySet<number>) => void): void;
}
