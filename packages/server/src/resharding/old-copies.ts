/**
 * A source that goes on after a regrouping still has old copies of the spaces that it has given
 * away. Its leader tells all members to delete them (space/store/moved-spaces.ts). The others only
 * watch for the end, because an erasure is not complete while a node has such a copy.
 */
import type { SpaceId } from '@oxbow/sdk/internal';
import {
  COPY_SLOT, slotsOf, type PartitionMap, type PartitionMapRows,
} from '../cluster/placement/partition-map.js';
import type { Logger } from '../drivers/process/log.js';
import { encodeMoved } from '../space/store/moved-spaces.js';
import type { GroupStates } from './group-states.js';
import { findOldCopies } from './space-copies.js';

export interface OldCopiesParts {
  readonly states: Pick<GroupStates, 'read'>;
  readonly monotonicMs: () => number;
  readonly logger: Logger;
  /** Whether any node leads the group, and whether this one does. */
  readonly isLed: (group: number) => boolean;
  readonly isLeading: (group: number) => boolean;
  /** Writes a control entry into the log of the group. It may get lost. */
  readonly propose: (group: number, entry: Uint8Array) => void;
}

const AGAIN_MS = 1_000;

export class OldCopies {
  readonly #parts: OldCopiesParts;
  /** The groups of this node. */
  readonly #groups = new Set<number>();
  /** Groups that may have old copies, with the time at which to look. */
  readonly #suspects = new Map<number, { dueMs: number }>();
  #saved: { readonly rows: PartitionMapRows; readonly map: PartitionMap } | undefined;
  #isLooking = false;

  constructor(parts: OldCopiesParts) {
    this.#parts = parts;
  }

  get areLeft(): boolean {
    return [...this.#groups].some((group) => this.areLeftIn(group));
  }

  areLeftIn(group: number): boolean {
    return this.#suspects.has(group) || this.#isNeeded(group);
  }

  suspect(group: number): void {
    this.#groups.add(group);
    const { rows = [], lastGroup = 0 } = this.#saved?.rows ?? {};
    // A source is older than the new group. One with a single slot ends when it gives that away.
    const mayHaveGiven = group < lastGroup &&
      rows.some((row) => row.group === group && row.slots !== undefined);
    if (group === 0 || mayHaveGiven) this.#suspects.set(group, { dueMs: 0 });
  }

  forget(group: number): void {
    this.#groups.delete(group);
    this.#suspects.delete(group);
  }

  follow(rows: PartitionMapRows, map: PartitionMap): void {
    const before = this.#saved?.rows;
    this.#saved = { rows, map };
    for (const group of this.#groups) {
      const isSame = before !== undefined && sizeOf(before, group) === sizeOf(rows, group);
      if (!isSame) this.suspect(group);
    }
  }

  step(): void {
    const { states, monotonicMs, isLeading, propose, logger } = this.#parts;
    const map = this.#saved?.map;
    if (map === undefined || this.#isLooking) return;
    const [group, suspect] = [...this.#suspects]
      .find(([one, { dueMs }]) => dueMs <= monotonicMs() && !this.#isNeeded(one)) ?? [];
    if (group === undefined || suspect === undefined) return;
    this.#isLooking = true;
    const isOld = (space: SpaceId): boolean => map.groupOf(space) !== group;
    states.read(group, (view) => findOldCopies(view, isOld), (old) => {
      this.#isLooking = false;
      suspect.dueMs = monotonicMs() + AGAIN_MS;
      if (old === undefined || this.#suspects.get(group) !== suspect) return;
      if (old.spaces.length === 0) this.#suspects.delete(group);
      else if (isLeading(group) && (group !== 0 || this.#areOlderGroupsLed)) {
        logger.log('info', 'old-copies-deleted', { group, spaces: old.spaces.length });
        propose(group, encodeMoved(old));
      }
    });
  }

  /** True while nodes may still make the copies of a new group from this one. */
  #isNeeded(group: number): boolean {
    const { intentions = [] } = this.#saved?.rows ?? {};
    return intentions.some(({ step, sources }) => step === 'beginning' && sources.includes(group));
  }

  /** Groups that have left group 0 without an intention (new-groups.ts) need their copies, too. */
  get #areOlderGroupsLed(): boolean {
    return (this.#saved?.rows.rows ?? []).every(({ group, slots, first }) =>
      slots !== undefined || first.fromSlot <= COPY_SLOT || this.#parts.isLed(group));
  }
}

/** How many slots the group has. */
const sizeOf = ({ rows, partitions }: PartitionMapRows, group: number): number => (group === 0
  ? rows.reduce((left, row) => left - slotsOf(row).length, partitions)
  : rows.find((row) => row.group === group)?.slots?.length ?? 1);
