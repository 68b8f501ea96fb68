/**
 * Chooses the partitions that leave group 0 next, when an existing cluster is divided into
 * partitions (resharding/division.ts).
 */
import type { PartitionMapRows } from './partition-map.js';

/**
 * The spaces of these partitions pause until all nodes have copied them, and their groups have
 * elected leaders. So together they take at most this many bytes, unless one partition is larger.
 */
const BYTES_AT_ONCE = 8 * 1024 * 1024;
const IN_USE_AT_ONCE = 8;
/** Nobody waits for partitions without spaces, but their elections take processor time. */
const EMPTY_AT_ONCE = 32;

/**
 * Partitions with spaces leave first, because the pause of their spaces is shorter while there are
 * few new groups. `sizes`: the bytes of each partition that is still in group 0, if it has any.
 * Returns the numbers of the partitions. An empty list: all have left group 0.
 */
export function nextPartitions(
  { partitions, rows }: Pick<PartitionMapRows, 'partitions' | 'rows'>,
  sizes: ReadonlyMap<number, number>,
): readonly number[] {
  const gone = new Set(rows.map(({ number }) => number));
  const left = Array.from({ length: partitions }, (_, number) => number)
    .filter((number) => !gone.has(number));
  const next: number[] = [];
  let bytes = 0;
  for (const number of left) {
    const size = sizes.get(number) ?? 0;
    const isMuch = next.length > 0 && bytes + size > BYTES_AT_ONCE;
    if (size === 0 || isMuch || next.length === IN_USE_AT_ONCE) continue;
    next.push(number);
    bytes += size;
  }
  return next.length > 0 ? next : left.slice(0, EMPTY_AT_ONCE);
}
