/**
 * What a device remembers of its group. The record lies in the replica's own store, so a replica
 * belongs to one group, and deleting the store ends the membership of the device.
 */
import { OxbowError } from '../../../protocol/index.js';
import { sealed, unsealed } from '../../../replica/disk/store-keys.js';

export interface GroupRecord {
  /** The public key of the group. */
  readonly key: string;
  readonly user: string;
  /** Proves this device to the primary. See `deviceOf`. */
  readonly secret: string;
  /** False until the primary has admitted this device. */
  readonly isMember: boolean;
  /** The secret of an invitation that the primary has not answered yet. */
  readonly invitation?: string | undefined;
  /** The history of the primary that this device follows, and that primary's user. */
  readonly history?: string | undefined;
  readonly primary?: string | undefined;
  /** The private key of the group. */
  readonly groupSecret?: string | undefined;
  /** This device runs the server. It has `history` and `groupSecret` then. */
  readonly isPrimary?: boolean | undefined;
}

/** Keys of spaces begin with a name, which is never empty. */
export const RECORD_KEY = '\u0000group';

export const recordText = (record: GroupRecord): string => sealed(JSON.stringify(record));

/** Errors: `store-damaged`. */
export function readRecord(stored: string | undefined): GroupRecord | undefined {
  if (stored === undefined) return undefined;
  const text = unsealed(stored);
  // reason: the checksum shows that `recordText` has written this text.
  if (text !== undefined) return JSON.parse(text) as GroupRecord;
  throw new OxbowError('store-damaged', 'This device cannot read to which group it belongs. Export its unsynced updates, delete the store, and join again.');
}
