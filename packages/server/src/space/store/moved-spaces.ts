/**
 * A regrouping moves spaces from its sources to a new group (resharding/regrouper.ts). At the end,
 * all members of a source delete its old copies. The deletion is an entry of the replicated log,
 * because the nodes compare their states, which must be equal after the same entry.
 *
 * Of each space, a short record stays. It keeps the space's number from being used again, and says
 * that another group has the space now.
 */
import { isSpaceId, type SpaceId } from '@oxbow/sdk/internal';
import { encodeControlEntry, isControlEntry, logNewer, controlEntryFields } from '../../log/log-format.js';
import type { SpaceEntries } from './state-store.js';

export interface MovedSpaces {
  readonly spaces: readonly SpaceId[];
  /**
   * True: the group has no other old copies. The nodes then rewrite their files, so that no deleted
   * data stays on their disks.
   */
  readonly isLast: boolean;
}

export const encodeMoved = ({ spaces, isLast }: MovedSpaces): Uint8Array =>
  encodeControlEntry({ word: 'moved', spaces, isLast });

/**
 * Undefined: the entry is of another kind. Errors: `log-newer` if a newer version of the server
 * wrote this entry.
 */
export function decodeMoved(payload: Uint8Array): MovedSpaces | undefined {
  if (!isControlEntry(payload)) return undefined;
  const { word, spaces, isLast } = controlEntryFields(payload);
  if (word !== 'moved') return undefined;
  const isList = Array.isArray(spaces) && spaces.every(isSpaceId);
  if (!isList || typeof isLast !== 'boolean') throw logNewer();
  return { spaces, isLast };
}

export const batchesOfMoved = ({ spaces }: MovedSpaces): readonly SpaceEntries[] =>
  spaces.map((space) => ({ space, entries: [], isMoved: true }));
