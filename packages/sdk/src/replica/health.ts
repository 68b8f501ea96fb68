/**
 * Tells the app whether its data is being synchronised, and if not, why. The app reads this as
 * `health`. An open connection proves little: the most common complaint about sync engines is that
 * they show "connected" while changes have not moved for hours.
 *
 * An *update* is one change, made by a call of a mutation. It is *committed* when a server has
 * given it its final place in the order. *Own* updates were made in this browser or program. A
 * *space* is a part of the data that is synchronised as a whole.
 */
import * as limits from '../protocol/data/limits.js';
import { explain } from '../protocol/data/explain.js';
import { withCure } from '../protocol/data/with-cure.js';
import type { RecoveryInfo } from '../protocol/wire/message.js';
import type { IdentityLoss } from './disk/changes.js';
import type { LinkHealth } from './links/session.js';
import type { Stall } from './primitives/stall.js';
import type { SpaceRight } from './space/known-right.js';

/** The state of the attached files on this device, as `health.files` shows it. */
export interface FilesHealth {
  /** How many files this device still has to upload. */
  readonly unsynced: number;
  /** How many of those files would be lost if the page closed now. */
  readonly unsaved: number;
  /** How many bytes are left to upload. */
  readonly unsyncedBytes: number;
  /** How many bytes all files take up on this device, including the cache. */
  readonly hereBytes: number;
}

/**
 * A space, open or closed, in which the user has conflicts or work that is stuck.
 * `replica.unfinished` lists them.
 */
export interface UnfinishedSpace {
  /** The name of the space. */
  readonly space: string;
  /** How many conflicts the user has not dealt with yet. */
  readonly conflicts: number;
  /** How many updates are not committed yet. */
  readonly pending: number;
  /** How many files the server does not have yet. */
  readonly files: number;
  /**
   * Why these updates and files cannot be sent, or `history-ahead` if the server has lost commits
   * that this device has. Otherwise undefined.
   */
  readonly stalled: Stall | undefined;
  /** True if they are stuck because the user has no right to the space. See `Replica.discard`. */
  readonly lost: boolean;
}

/** How far an open space has synced, as `inspector.facts` returns it. */
export interface SpaceFacts {
  readonly links: readonly LinkHealth[];
  /**
   * The number of the last commit that has arrived here. The commits of a space are counted from 1.
   */
  readonly csn: number;
  /** True if the committed rows have arrived at least once, or nothing was ever committed. */
  readonly isLoaded: boolean;
  /**
   * True if the server refuses to send the rows, or no data has moved for too long. Unlike
   * `stalled`, this ignores what keeps updates from being saved or sent.
   */
  readonly isDownloadStuck: boolean;
  /**
   * How many commits of the space have not arrived here yet. Undefined until a server or another
   * tab has said how many exist.
   */
  readonly behind: number | undefined;
  /**
   * While a server sends all committed rows of the space: how many have arrived. Otherwise
   * undefined.
   */
  readonly arriving: number | undefined;
  /** How many own updates are not committed yet. */
  readonly pending: number;
  /** How many own updates exist only on this device, as far as we know. */
  readonly unsynced: number;
  /** How many own updates are only in memory: neither on our disk nor anywhere else. */
  readonly unsaved: number;
  readonly oldestPendingAt: number | undefined;
  /**
   * Why no data moves. Undefined while data moves, or if there is nothing to send or to receive.
   */
  readonly stalled: Stall | undefined;
  /**
   * Set if some records on disk could not be read when the space was opened. Says what was lost.
   */
  readonly damage: Stall | undefined;
  readonly right?: SpaceRight | undefined;
  readonly recovery?: RecoveryInfo | undefined;
  /** See `SpaceHealth.reloadRequired`. */
  readonly isOutdated?: boolean | undefined;
}

export interface StallFacts {
  /** True if something waits to be sent or received. */
  readonly isWaiting: boolean;
  readonly isOnline: boolean;
  readonly links: readonly LinkHealth[];
  /** Why writes to disk fail. */
  readonly saveStall: Stall | undefined;
  /**
   * Set if own updates are not sent at present, because others may know different updates under the
   * same ids.
   */
  readonly lost: IdentityLoss | undefined;
  readonly refusal: Stall | undefined;
  /**
   * Set if a server has said on an earlier connection that the user has no right to this space, and
   * no server has opened the space since.
   */
  readonly forbidden: Stall | undefined;
  /**
   * For how many ms no data has moved. A new connection starts this time again, unless several
   * connections in a row have brought nothing.
   */
  readonly idleMs: number;
  /** See `PageStaging.isOutrun`. */
  readonly isOutrun?: boolean;
}

export function stallOf(facts: StallFacts): Stall | undefined {
  const { isWaiting, isOnline, links, saveStall, lost, refusal, idleMs, forbidden } = facts;
  if (refusal !== undefined) return refusal;
  if (saveStall !== undefined) return { code: saveStall.code, message: saveStall.message };
  if (lost !== undefined) return LOSSES[lost];
  if (!isWaiting) return undefined;
  if (!isOnline) {
    const cure = explain('Call goOnline() to send pending updates.');
    return { code: 'offline', message: withCure('The app went offline.', cure) };
  }
  // A connection that was lost a moment ago and is being replaced is no reason for a warning yet.
  const isLinked = links.some(({ state }) => state === 'live' || state === 'resuming');
  if (!isLinked) return notConnected(links, forbidden);
  if (forbidden !== undefined || idleMs < limits.stallMs) return forbidden;
  const seconds = Math.round(idleMs / 1000);
  const message = facts.isOutrun ? 'The space changes faster than this connection can load it.'
    : `No data was transferred for ${seconds} s.`;
  return { code: 'no-progress', message };
}

const CLONED: Stall = {
  code: 'replica-cloned',
  message: withCure(
    'A copy of this store is in use elsewhere.', explain('Pending updates are sent under a new id.'),
  ),
};

const LOSSES: Readonly<Record<IdentityLoss, Stall>> = {
  'cloned': CLONED,
  'history-changed': CLONED,
  'damaged': {
    code: 'store-damaged',
    message: withCure(
      'Records of own updates are damaged.', explain('The others are sent under a new id.'),
    ),
  },
  'base-lost': {
    code: 'store-damaged',
    message: withCure('Committed data is damaged here.', explain('It is fetched again.')),
  },
};

function notConnected(links: readonly LinkHealth[], forbidden: Stall | undefined): Stall {
  const { code, reason } = links.find((link) => link.code !== undefined)
    ?? links.find((link) => link.reason !== undefined) ?? {};
  if (code !== undefined) return { code, message: reason ?? code };
  // The rows are gone for this reason, and a connection would not bring them back.
  if (forbidden?.code === 'access-ended') return forbidden;
  const message = reason ? `The server cannot be reached: ${reason}` : 'No connection yet.';
  return { code: 'not-connected', message };
}
