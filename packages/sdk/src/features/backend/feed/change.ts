/**
 * What the handler of a feed gets, and how that is made from what the server has sent.
 *
 * The rows are always of the app's own version, and nothing is migrated here. A server refuses
 * clients that are newer than itself, and migrates a space when it opens it. So the feed only has
 * to wait for that, and to notice if the server is the newer one.
 */
import {
  FORM_TABLE, formIn, FIRST_FORM, hasSteps, keyValue, type AppDefinition, type KeyOf, type RowOf,
  type TableName,
} from '../../../model/index.js';
import {
  FAILED_KEY, failedRowsIn, failedVersion, MIGRATION_TABLE,
} from '../../../model/rows/failed-rows.js';
import type { CommitEntry, Effect, ReceivedBase } from '../../../protocol/index.js';
import { coordination } from '../rows/coordination.js';

type FedTable<A> = Exclude<TableName<A>, keyof typeof coordination.tables>;

/** A row with its table and its primary key. */
export type FeedRow<A> = {
  [N in FedTable<A>]: { readonly table: N; readonly key: KeyOf<A, N>; readonly row: RowOf<A, N> };
}[FedTable<A>];

/** A row as it is after a commit. `row` is null if the commit has deleted it. */
export type FeedWrite<A> = {
  [N in FedTable<A>]:
    { readonly table: N; readonly key: KeyOf<A, N>; readonly row: RowOf<A, N> | null };
}[FedTable<A>];

/** A commit that has written rows. */
export interface FeedCommit<Write> {
  readonly csn: number;
  /** The server's date, in ms since 1970. */
  readonly at: number;
  readonly user: string | null;
  readonly writes: readonly Write[];
}

/** A change that brings your copy of `space` up to the commit `csn` of `history`. */
export type FeedChange<Row, Write> =
  { readonly space: string; readonly history: string; readonly csn: number } & (
    /** The commits since the last change, in order. */
    | { readonly kind: 'commits'; readonly commits: readonly FeedCommit<Write>[] }
    /** All rows of the space. They replace the copy. A deleted space has none. */
    | { readonly kind: 'rows'; readonly rows: readonly Row[] }
  );

export interface AnyWrite {
  readonly table: string;
  readonly key: unknown;
  readonly row: Effect['row'];
  /** Set among all rows of a space if this one has failed its migration, and has its old shape. */
  readonly isUnmigrated?: true;
}

export type AnyChange = FeedChange<AnyWrite, AnyWrite>;

const isFed = (app: AppDefinition, table: string): boolean =>
  app.shapes.has(table) && !Object.hasOwn(coordination.tables, table);

/** The cursors pass the rows of all other tables, so they count only for these. */
export const fedTables = (app: AppDefinition): string =>
  [...app.shapes.keys()].filter((table) => isFed(app, table)).sort().join(' ');

/** Undefined: these commits migrate the space, so the handler needs all rows. */
export function commitsOf(
  app: AppDefinition, entries: readonly CommitEntry[],
): readonly FeedCommit<AnyWrite>[] | undefined {
  if (entries.some(({ effects }) => formIn(effects) !== undefined)) return undefined;
  return entries.map(({ csn, at, user, effects }) => ({
    csn, at, user,
    writes: effects.filter(({ table }) => isFed(app, table))
      .map(({ table, key, row }) => ({ table, key: keyValue(key), row })),
  })).filter(({ writes }) => writes.length > 0);
}

/**
 * The server gives these names to the commits of a rewind, and to the table that marks an import.
 */
const [REWIND, IMPORT] = ['.rewind', '.import'];

export const hasRewind = (entries: readonly CommitEntry[]): boolean =>
  entries.some(({ body }) => body?.name === REWIND);

export const wasImported = ({ pages }: ReceivedBase): boolean =>
  pages.some(({ table }) => table === IMPORT);

/** `older`: the server has not migrated the rows yet. `newer`: this process is outdated. */
export function rowsOf(
  app: AppDefinition, { pages }: ReceivedBase,
): readonly AnyWrite[] | 'older' | 'newer' {
  const failed = failedRowsIn(pages.filter(({ table }) => table === MIGRATION_TABLE)
    .flatMap(({ rows }) => rows).find(([key]) => key === FAILED_KEY)?.[1]);
  const failedKeys = new Set(failed.map(([, key]) => key));
  const rows = pages.filter(({ table }) => isFed(app, table))
    .flatMap(({ table, rows }) => rows.map(([key, row]): AnyWrite => {
      const isOld = failedKeys.has(key) && failedVersion(failed, table, key, row) !== undefined;
      return { table, key: keyValue(key), row, ...(isOld && { isUnmigrated: true }) };
    }));
  const { version, from = version } = formIn(pages.filter(({ table }) => table === FORM_TABLE)
    .flatMap(({ table, rows }) => rows.map(([key, row]) => ({ table, key, row })))) ?? FIRST_FORM;
  if (version > app.version) return 'newer';
  return rows.length > 0 && hasSteps(app, Math.min(version, from)) ? 'older' : rows;
}
