/**
 * What a device remembers of its group. The record lies in the replica's own store, so a replica
 * belongs to one group, and deleting the store ends the membership of the device.
 */
import { OxbowError, type Signed } from '../../../protocol/index.js';
import { sealed, unsealed } from '../../../replica/disk/store-keys.js';
import type { PersistOp } from '../../../replica/primitives/outputs.js';
import { isDeputyIn } from './deputies.js';
import { deviceOf } from './secrets.js';
import type { GroupDevice } from './view.js';
import { textsOf, type Views } from './views.js';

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
  /** See `textsOf`. `withViews` takes the next fields from them. */
  readonly views?: readonly Signed[] | undefined;
  /** The history of the primary that this device follows, and that primary's user. */
  readonly history?: string | undefined;
  readonly primary?: string | undefined;
  /** The private key of the group. Only the primary and the deputy have it. */
  readonly groupSecret?: string | undefined;
  /** This device runs the server. It has `history` and `groupSecret` then. */
  readonly isPrimary?: boolean | undefined;
  /** The history that this device has exported as the primary. It commits no more in it. */
  readonly exported?: string | undefined;
}

export const selfOf = ({ user, secret }: GroupRecord): GroupDevice =>
  ({ user, device: deviceOf(secret) });

/** A device that the view no longer names forgets the key, and so can never serve again. */
export function withViews(record: GroupRecord, views: Views): GroupRecord {
  const { history, primary } = views.own.view;
  const { device } = selfOf(record);
  const isNamed = primary.device === device || isDeputyIn(views.own.view, device);
  const groupSecret = isNamed ? record.groupSecret : undefined;
  return {
    ...record, views: textsOf(views), history, primary: primary.user, groupSecret,
    isPrimary: primary.device === device && groupSecret !== undefined,
  };
}

export const isExported = (record: GroupRecord | undefined): boolean =>
  record?.isPrimary === true && record.exported === record.history;

/** Keys of spaces begin with a name, which is never empty. */
export const RECORD_KEY = '\u0000group';

export const recordOp = (record: GroupRecord | undefined): PersistOp => (record === undefined
  ? { kind: 'delete', collection: 'meta', key: RECORD_KEY }
  : { kind: 'put', collection: 'meta', key: RECORD_KEY, value: sealed(JSON.stringify(record)) });

/** Errors: `store-damaged`. */
export function readRecord(stored: string | undefined): GroupRecord | undefined {
  if (stored === undefined) return undefined;
  const text = unsealed(stored);
  // reason: the checksum shows that `recordOp` has written this text.
  if (text !== undefined) return JSON.parse(text) as GroupRecord;
  throw new OxbowError('store-damaged', 'This device cannot read to which group it belongs. Export its unsynced updates, delete the store, and join again.');
}
