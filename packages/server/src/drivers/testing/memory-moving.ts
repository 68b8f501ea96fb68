/** Makes the states of new groups, as resharding/group-copies.ts does, but in memory. */
import { OxbowError } from '@oxbow/sdk/internal';
import type { GroupStates } from '../../resharding/group-states.js';
import { SpaceCopies, type CopyPlan, type RoundEnd } from '../../resharding/space-copies.js';
import { MemoryRecords, type MemoryDisk } from './memory-disk.js';
import type { Later } from './memory-store.js';

export interface MemoryStates {
  /** The state of a group on this node's disk, also of group 0. */
  readonly diskOf: (group: number) => MemoryDisk | undefined;
  readonly stored: () => Iterable<number>;
  /** Gives a new group its state. */
  readonly begin: (group: number, records: MemoryRecords, timestampUs: number) => void;
  /** A reading happens at once, after this delay. */
  readonly later: Later;
  /** The delay after which the records of a round are on disk. Default: `later`. */
  readonly written?: Later;
}

export function movingInMemory(parts: MemoryStates): GroupStates {
  const { diskOf, stored, begin, later, written = later } = parts;
  const copies = new Map<number, { records: MemoryRecords; spaces: SpaceCopies }>();
  const round = (plan: CopyPlan): RoundEnd | undefined => {
    const copy = copies.get(plan.group) ?? { records: new MemoryRecords(), spaces: new SpaceCopies() };
    copies.set(plan.group, copy);
    const steps = copy.spaces.round(plan, {
      view: copy.records, dropped: () => undefined,
      put: (key, value) => copy.records.write([[key.toString('latin1'), value?.toString() ?? null]]),
    });
    for (let step = steps.next(); ; step = steps.next()) {
      if (step.done === true) return step.value;
      const disk = diskOf(step.value.source);
      if (disk === undefined) return undefined;
      atOnce(step.value.read(disk.records, disk.place));
    }
  };
  return {
    read: (group, reading, done) => later(() => {
      const disk = diskOf(group);
      done(disk && unlessDamaged(() => atOnce(reading(disk.records))));
    }),
    copy: (plan, done) => later(() => {
      const end = unlessDamaged(() => round(plan));
      const copy = copies.get(plan.group);
      if (end === 'copied' || end === undefined) copies.delete(plan.group);
      (end === 'copied' ? written : later)(() => {
        if (end === 'copied' && copy !== undefined) begin(plan.group, copy.records, copy.spaces.timestampUs);
        done(end);
      });
    }),
    discard: (group) => void copies.delete(group),
    stored: (done) => later(() => done(new Set([...stored()].filter((group) => group > 0)))),
  };
}

/** The server of a damaged state reports that itself. */
function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'store-damaged') return undefined;
    throw error;
  }
}

function atOnce<T>(work: Generator<undefined, T>): T {
  for (;;) {
    const step = work.next();
    if (step.done === true) return step.value;
  }
}
