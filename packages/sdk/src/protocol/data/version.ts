/**
 * The version of the protocol. When a link opens, both sides agree on the newest version that both
 * speak. If there is none, the error says which side must be updated.
 *
 * History:
 *   1  the first: open/opened, commits, updates, transfer by pages, bundles.
 *   2  `barrier`, `barrier-at`, `barrier-failed`: not sent on a link with version 1.
 *
 * Some fields were added without a new version, because receivers ignore unknown fields: `newest`
 * in `open` and `opened`; `formerly`, `needs` and `app` in an update; counter and time in a line of
 * the ledger; `appVersion` in `welcome`. `from` and `more` in a page are sent only to a receiver
 * that has sent `begun` in its `have`. `redirect` in a `fail` comes before a version is agreed on.
 * A client that does not know it waits and tries again, as before
 * (docs/decisions/how-a-client-finds-the-leader.md).
 *
 * Oldest supported version: 1. A version may be removed only when every supported client speaks a
 * newer one.
 */
import { OxbowError } from './error.js';

export const PROTOCOL_NEWEST = 2;
export const PROTOCOL_OLDEST = 1;

/**
 * Questions for linearizable reads (`barrier`) may be sent on links with this version or a newer
 * one.
 */
export const BARRIERS_SINCE = 2;

export type VersionRange = readonly [oldest: number, newest: number];
export const protocolVersions: VersionRange = [PROTOCOL_OLDEST, PROTOCOL_NEWEST];

/**
 * The newest version that both sides speak. The side that answers a `hello` calls it. Errors:
 * `protocol-version`.
 */
export function negotiateVersion(theirs: VersionRange, ours = protocolVersions): number {
  const newest = Math.min(theirs[1], ours[1]);
  if (newest >= Math.max(theirs[0], ours[0])) return newest;
  const behind = theirs[1] < ours[0] ? 'the other side' : 'this side';
  throw new OxbowError(
    'protocol-version',
    `Cannot connect: the other side speaks protocol ${spoken(theirs)}, this side ${spoken(ours)}. ` +
      `Update ${behind}.`,
  );
}

const spoken = ([oldest, newest]: VersionRange): string =>
  oldest === newest ? String(oldest) : `${oldest} to ${newest}`;
