/**
 * Finds the partition of a space. The ring of all hashes is cut into equal partitions, so the top
 * bits of a hash are the number of its partition. This number is not stored with the space. So this
 * file must never change the result, or spaces would no longer be found. The hash is MurmurHash3
 * (32 bits, seed 0) of the name in UTF-8.
 */
import { toUtf8, type SpaceId } from '@oxbow/sdk/internal';

/** The size of the ring: the number of different hashes. */
export const RING = 2 ** 32;

/** `partitions` is a power of two, and never changes in a cluster. */
export const partitionOf = (space: SpaceId, partitions: number): number =>
  Math.floor(hashOf(hashedPart(space)) * partitions / RING);

/** Which of all `partitions` a group serves, in ascending order. */
export interface Share {
  readonly partitions: number;
  readonly served: readonly number[];
}

/** The share of a group that has all spaces, and that of a group that has none. */
export const WHOLE_RING: Share = { partitions: 1, served: [0] };
export const NO_SHARE: Share = { partitions: 1, served: [] };

export const shareWhere = (partitions: number, serves: (partition: number) => boolean): Share =>
  ({ partitions, served: Array.from({ length: partitions }, (_, at) => at).filter(serves) });

/** The place at which a partition begins on the ring. */
export const startOf = (partition: number, partitions: number): number =>
  partition * RING / partitions;

/**
 * If a name has braces, only the text in the first pair counts. So an app can keep spaces together:
 * `{team-42}/rooms` and `{team-42}/desks` are in the same partition.
 */
export function hashedPart(space: string): string {
  const open = space.indexOf('{');
  const close = space.indexOf('}', open + 1);
  return open >= 0 && close > open + 1 ? space.slice(open + 1, close) : space;
}

/** A number from 0 to below `RING`. */
export function hashOf(text: string): number {
  let hash = 0;
  let block = 0;
  let length = 0;
  // The hash is taken for each frame, and the names of spaces are ASCII.
  const bytes = NOT_ASCII.test(text) ? String.fromCharCode(...toUtf8(text)) : text;
  while (length < bytes.length) {
    block |= bytes.charCodeAt(length) << (length % 4 * 8);
    length += 1;
    if (length % 4 > 0) continue;
    hash ^= mixed(block);
    hash = Math.imul(rotated(hash, 13), 5) + 0xe6546b64 | 0;
    block = 0;
  }
  hash ^= mixed(block) ^ length;
  hash = Math.imul(hash ^ hash >>> 16, 0x85ebca6b);
  hash = Math.imul(hash ^ hash >>> 13, 0xc2b2ae35);
  return (hash ^ hash >>> 16) >>> 0;
}

const NOT_ASCII = /[\u0080-\uffff]/;

const mixed = (block: number): number =>
  Math.imul(rotated(Math.imul(block, 0xcc9e2d51), 15), 0x1b873593);

const rotated = (bits: number, by: number): number => bits << by | bits >>> 32 - by;
