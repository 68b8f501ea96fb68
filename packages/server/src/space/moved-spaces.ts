/**
 * When an existing cluster is divided into partitions, its spaces move from group 0 to the groups
 * of the partitions (resharding/division.ts). At the end, all nodes delete the old copies that
 * group 0 still has. The order to do so is an entry of the replicated log, because the nodes
 * compare their states, which must be equal after the same entry.
 *
 * Of each space, a short record stays. It keeps the space's number from being used again, and says
 * that another group has the space now.
 */
import { isSpaceId } from '@oxbow/sdk/protocol';
import type { SpaceId } from '@oxbow/sdk/protocol';
import { encodeWord, isWord, logNewer, wordFields } from '../log/log-format.js';
import type { SpaceEntries } from './state-store.js';

/** The first version of the log's format that can contain such an order (log/log-format.ts). */
export const MOVED_FORMAT = 3;

export interface MovedSpaces {
  readonly spaces: readonly SpaceId[];
  /**
   * True: group 0 has no other old copies. The nodes then rewrite their files, so that no deleted
   * data stays on their disks.
   */
  readonly isLast: boolean;
}

export const encodeMoved = ({ spaces, isLast }: MovedSpaces): Uint8Array =>
  encodeWord({ word: 'moved', spaces, isLast });

/**
 * Undefined: the entry contains another order. Errors: `log-newer` if a newer version of the server
 * wrote this entry.
 */
export function decodeMoved(payload: Uint8Array): MovedSpaces | undefined {
  if (!isWord(payload)) return undefined;
  const { word, spaces, isLast } = wordFields(payload);
  if (word !== 'moved') return undefined;
  const isList = Array.isArray(spaces) && spaces.every(isSpaceId);
  if (!isList || typeof isLast !== 'boolean') throw logNewer();
  return { spaces, isLast };
}

export const batchesOfMoved = ({ spaces }: MovedSpaces): readonly SpaceEntries[] =>
  spaces.map((space) => ({ space, entries: [], isMoved: true }));
