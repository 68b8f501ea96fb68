/**
 * The kept commits of a space as lines of JSON, for `oxbow space log`. They are read from the
 * store, so an erasure leaves nothing to show. The arguments of updates are left out.
 */
import {
  keyValue, withTypes, type CommitEntry, type Effect, type SpaceId,
} from '@oxbow/sdk/internal';
import { erasureIn } from '../space/store/erasure.js';
import type { KeptCommit } from '../space/store/state-store.js';
import { decodeKept } from '../space/store/stored-commits.js';

/** The first line. It says how far back the log goes. */
export interface LogStart {
  readonly space: SpaceId;
  /** The oldest commit that is kept. Null if there is none. */
  readonly since: { readonly csn: number; readonly at: string } | null;
  /** What has become of the commits before it. */
  readonly earlier: 'none' | 'dropped' | 'erased';
}

export interface CommitLine {
  readonly csn: number;
  /** In ISO 8601. */
  readonly at: string;
  readonly user: string | null;
  /** The names of the server's own commits begin with a dot. */
  readonly mutation: string | null;
  readonly outcome: CommitEntry['outcome']['kind'];
  /** The code of a rejection. */
  readonly code?: string | undefined;
  /** Set if the update was made in another space. Only its commit there names its author. */
  readonly from?: { readonly space: SpaceId; readonly csn: number } | undefined;
  readonly rows: readonly WrittenRow[];
}

export interface WrittenRow {
  readonly table: string;
  /** As an operator types it: a number in digits, and a date in ISO 8601. */
  readonly key: string;
  /** Null if the row was deleted. */
  readonly row: unknown;
}

/** Errors: `bad-message`. */
export function* commitLines(space: SpaceId, commits: readonly KeptCommit[]): Generator<string> {
  const [first] = commits;
  yield `${JSON.stringify(startOf(space, first === undefined ? undefined : decodeKept(first)))}\n`;
  for (const kept of commits) yield `${JSON.stringify(lineOf(decodeKept(kept)))}\n`;
}

function startOf(space: SpaceId, oldest: CommitEntry | undefined): LogStart {
  if (oldest === undefined) return { space, since: null, earlier: 'dropped' };
  const since = { csn: oldest.csn, at: new Date(oldest.at).toISOString() };
  if (erasureIn(oldest) !== undefined) return { space, since, earlier: 'erased' };
  return { space, since, earlier: oldest.csn === 1 ? 'none' : 'dropped' };
}

function lineOf({ csn, at, user, body, outcome, of, effects }: CommitEntry): CommitLine {
  return {
    csn, at: new Date(at).toISOString(), user, mutation: body?.name ?? null,
    outcome: outcome.kind, code: outcome.kind === 'rejected' ? outcome.code : undefined,
    from: of && { space: of.space, csn: of.csn },
    // The server's own tables have a dot at the start.
    rows: effects.filter(({ table }) => !table.startsWith('.')).map(writtenRow),
  };
}

function writtenRow({ table, key, row }: Effect): WrittenRow {
  const value = keyValue(key);
  return {
    table, key: value instanceof Date ? value.toISOString() : String(value),
    row: row && withTypes(row).json,
  };
}
