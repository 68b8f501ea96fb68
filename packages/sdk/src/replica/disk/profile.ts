/**
 * A small record on disk that says whose data the store has: the replica id, the user and the app.
 * The replica id is the name under which the server knows this browser or program. The record is
 * written before anything that depends on it. So after a crash, no space is stored under an id that
 * this record does not have.
 */
import { isReplicaId, OxbowError, wholeMs, type ReplicaId } from '../../protocol/index.js';
import { explain } from '../../protocol/data/explain.js';
import { withCure } from '../../protocol/data/with-cure.js';
import type { PersistOp } from '../primitives/outputs.js';

export interface Profile {
  readonly replica: ReplicaId;
  /**
   * The user whom a server has verified last, or else the one whom the app has named. Null: nobody.
   */
  readonly user: string | null;
  /** While `user` is null: the user before that, whose updates may still be waiting here. */
  readonly owner?: string | undefined;
  /** True if a server has verified the user for this replica id. */
  readonly isVerified: boolean;
  /** The name of the app that writes here. Older stores do not have it. */
  readonly app?: string | undefined;
  /** The latest time that an update has got ahead of the clock (identity/update-times.ts). */
  readonly usedUntil?: number | undefined;
}

/** Other keys start with the name of a space, which is never empty. So no space has this key. */
export const PROFILE_KEY = '\u0000profile';

export function profileOp(profile: Profile): PersistOp {
  return { kind: 'put', collection: 'meta', key: PROFILE_KEY, value: JSON.stringify(profile) };
}

/** Errors: `store-damaged`. */
export function readProfile(text: string | undefined): Profile | undefined {
  if (text === undefined) return undefined;
  const value = parse(text);
  if (typeof value === 'object' && value !== null && 'replica' in value && 'user' in value) {
    const { replica, user } = value;
    const isUser = user === null || typeof user === 'string';
    if (isUser && typeof replica === 'string' && isReplicaId(replica)) {
      const isVerified = 'isVerified' in value && value.isVerified === true;
      const app = 'app' in value && typeof value.app === 'string' ? value.app : undefined;
      const usedUntil = 'usedUntil' in value ? wholeMs(Number(value.usedUntil)) : undefined;
      const owner = 'owner' in value && typeof value.owner === 'string' ? value.owner : undefined;
      return { replica, user, owner, isVerified, app, usedUntil };
    }
  }
  throw new OxbowError(
    'store-damaged',
    withCure(
      'The replica\'s identity cannot be read, and unsent updates may be lost.',
      explain('Export the store, then delete it; the rest comes back.'),
    ),
  );
}

/**
 * Returns an error if the store belongs to another app. Two apps cannot share a store, because each
 * would refuse the waiting updates of the other.
 */
export function otherApp({ app }: Profile, ours: string): OxbowError | undefined {
  if (app === undefined || app === ours) return undefined;
  return new OxbowError(
    'store-other-app',
    withCure(`The store belongs to the app '${app}', not to '${ours}'.`, explain('Open another store.')),
  );
}

/**
 * Returns an error if the store belongs to another user, because waiting updates of one user would
 * be sent in the name of the other. `user`: who is signed in now. It is no error if nobody is
 * signed in and no server has verified the owner, because the server may know no users at all.
 */
export function otherUser(profile: Profile, user: string | null): OxbowError | undefined {
  const owner = profile.user ?? profile.owner;
  if (owner === undefined || user === owner) return undefined;
  if (user === null && (profile.user === null || !profile.isVerified)) return undefined;
  return new OxbowError(
    'store-other-user',
    withCure(
      `The store belongs to '${owner}', not to '${user ?? 'nobody'}'.`,
      explain(() => `Sign in as '${owner}', or open another store.`),
    ),
  );
}

function parse(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}
