/**
 * Copies spaces of group 0 into the states of partitions, as moving-states.ts does, but in memory.
 */
import type { MovingSpaces } from '../../resharding/division.js';
import { COPY_SLOT } from '../../cluster/placement/partition-map.js';
import {
  copySpaces, findOldCopies, hasSpaces, measureSpaces, prepareSpaces, type PutInGroup,
} from '../../resharding/moving-spaces.js';
import { MemoryRecords, type MemoryDisk } from './memory-disk.js';
import type { Later } from './memory-store.js';

/**
 * `states` has the states of all groups, and `stateOf` returns one of them, which may be empty. A
 * state may be replaced while the node runs. `written` is called when the copies are on disk.
 */
export function movingInMemory(
  states: ReadonlyMap<number, MemoryDisk>, stateOf: (group: number) => MemoryDisk, later: Later,
  written: Later = later,
): MovingSpaces {
  const zero = (): MemoryDisk => stateOf(0);
  const isNew = (group: number): boolean => {
    const { isBound = false, appliedSlot = 0 } = states.get(group) ?? {};
    return !isBound && appliedSlot === 0;
  };
  let prepared = new Map<number, MemoryRecords>();
  return {
    prepare: (partitions, done) => later(() => {
      prepared = new Map([...partitions].map((partition) => [partition, new MemoryRecords()]));
      run(prepareSpaces(zero().records, partitions, putInto(prepared)));
      later(() => done(true));
    }),
    copy: (groups, done) => later(() => {
      const missing = new Set([...groups].filter(isNew));
      const copies = new Map([...missing].map((group) => [group, new MemoryRecords()]));
      const { copied, gone } = run(copySpaces(zero().records, missing, putInto(copies), (row) => {
        const copy = prepared.get(row.number);
        if (copy !== undefined) copies.set(row.group, copy);
        return copy;
      }));
      written(() => {
        for (const group of copied) {
          const state = stateOf(group);
          const records = copies.get(group) ?? new MemoryRecords();
          state.replace(records, { slot: COPY_SLOT, cluster: state.history, base: undefined, isBound: false });
        }
        done(new Set([...groups].filter((group) =>
          !missing.has(group) || copied.has(group) || gone.has(group))));
      });
    }),
    measure: (done) => later(() => done(run(measureSpaces(zero().records)))),
    hasSpaces: (done) => later(() => done(run(hasSpaces(zero().records)))),
    findOld: (done) => later(() => done(run(findOldCopies(zero().records)))),
    stored: (done) => later(() =>
      done(new Set([...states.keys()].filter((group) => group > 0 && !isNew(group))))),
  };
}

export const putInto = (copies: ReadonlyMap<number, MemoryRecords>): PutInGroup =>
  (number, key, value) =>
    copies.get(number)?.write([[key.toString('latin1'), value === null ? null : value.toString()]]);

function run<T>(work: Generator<undefined, T>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}
