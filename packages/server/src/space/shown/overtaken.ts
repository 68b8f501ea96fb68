/**
 * Remembers which updates were overtaken: others that followed them on their authors' screens have
 * run first, because a device stayed away. When such a latecomer arrives, it must not undo that
 * work in silence. Most latecomers touch other rows, though, and should not bother anybody.
 *
 * So the overtaking commits write two kinds of rows. One for each *source* of updates, which is a
 * replica or a lost history, says how far that source was skipped. And one for each row that they
 * use says how far their authors had seen each source. The latter share the table of `transact`,
 * which clients don't get, and which keeps them for a week. After that, every latecomer is told.
 */
import {
  ALL, isShownTable, limits, PRIMARY, remembered, remembering, type Effect, type Reader,
  type ReadSet,
} from '@oxbow/sdk/internal';
import { shortHash } from '../ledger/call-keys.js';

export const OVERTAKEN_TABLE = '.overtaken';
export const KEPT_MS = 7 * 86_400_000;
/** An update that uses more rows than these counts as having read their whole tables. */
const ROWS_MAX = 32;

/** A place among the updates of a replica, or among the commits of a lost history. */
export type Position = readonly [source: string, number: number];

type Skipped = {
  readonly through: number;
  /** The commit that has skipped that far. */
  readonly csn: number;
  /** When the source was first skipped. */
  readonly at: number;
  /** Only for new work (new-work.ts): how many rows it has listed. */
  readonly listed?: number;
};

/** For each source, how far the updates that have read or written a row had seen it. */
type Used = Partial<Record<'read' | 'written', Readonly<Record<string, number>>>>;

/** Why updates that an author had seen may still come. */
export interface Doubts {
  /** The last of them is not known to be committed. */
  readonly missing: readonly Position[];
  /** The update after them is committed, but under a new id. */
  readonly beforeReissued: readonly Position[];
}

/** The updates that a replica's commit `csn` may have run without. */
type Behind = { readonly csn: number }
  & Readonly<Partial<Record<keyof Doubts, Readonly<Record<string, number>>>>>;

export class Overtaken {
  readonly #rows: Reader;

  constructor(rows: Reader) {
    this.#rows = rows;
  }

  /** Returns undefined unless some update has run without the one at this position. */
  skipped([source, number]: Position): Skipped | undefined {
    // reason: only `skipping` and `NewWork` write these rows.
    const row = this.#rows.row(OVERTAKEN_TABLE, source) as Skipped | undefined;
    return row !== undefined && number <= row.through ? row : undefined;
  }

  /** The first position of each source that was first skipped after this time. */
  skippedAfter(at: number): Position[] {
    return [...this.#rows.scan(OVERTAKEN_TABLE, PRIMARY, ALL, false)]
      .filter(({ row }) => row['listed'] === undefined && Number(row['at']) > at)
      .map(({ key }) => [key, 1]);
  }

  /** The rows for the commit `csn`, which runs without the updates up to these positions. */
  skipping(missing: readonly Position[], csn: number, now: number): Effect[] {
    return missing.filter((one) => !this.skipped(one)).map(([source, through]) => {
      const { at = Math.trunc(now) } = this.skipped([source, 0]) ?? {};
      return { table: OVERTAKEN_TABLE, key: source, row: { through, csn, at } };
    });
  }

  /**
   * A replica names a peer's update only once, so its later updates run without that one too. That
   * ends when it knows the commit that has named it, and with it the fate of the peer's update.
   */
  inherited(replica: string, knownCsn: number, doubt: keyof Doubts): Position[] {
    // reason: only `bequeathing` writes this row.
    const row = remembered(this.#rows, behindId(replica)) as Behind | undefined;
    return row === undefined || row.csn <= knownCsn ? [] : Object.entries(row[doubt] ?? {});
  }

  /** The rows for `inherited`, if the commit `csn` of `replica` lacks these updates. */
  bequeathing(replica: string, doubts: Doubts, csn: number, now: number): Effect[] {
    const missing = Object.fromEntries(doubts.missing.slice(-limits.awaitedMax));
    const beforeReissued = Object.fromEntries(doubts.beforeReissued.slice(-limits.awaitedMax));
    const row: Behind = { csn, missing, beforeReissued };
    return [...remembering(this.#rows, behindId(replica), now, row)];
  }

  /** The rows that say what an update has used whose author had `seen` skipped sources that far. */
  using(
    seen: readonly Position[], effects: readonly Effect[], reads: ReadSet | undefined, now: number,
  ): Effect[] {
    if (seen.length === 0) return [];
    const rows = [...usesOf(effects, reads)].flatMap(([id, how]) => {
      const used = this.#used(id);
      const news = seen.filter((one) => !covers(used[how], one));
      if (news.length === 0) return [];
      const { read = {}, written = {} } = used;
      const fields = { read, written, [how]: { ...used[how], ...Object.fromEntries(news) } };
      return remembering(this.#rows, id, now, fields);
    });
    // Each of them deletes the same old rows.
    return [...new Map(rows.map((effect) => [effect.key, effect])).values()];
  }

  /** Those of a latecomer's effects that replace what an update after it has written. */
  overwrites(late: readonly Position[], effects: readonly Effect[]): Effect[] {
    return effects.filter(({ table, key }) =>
      late.some((one) => covers(this.#used(idOf(table, key)).written, one)));
  }

  /** True if a latecomer's effects may matter to an update after it. */
  disturbs(late: readonly Position[], effects: readonly Effect[], now: number): boolean {
    if (late.length === 0) return false;
    const isForgotten = late.some((one) => now - (this.skipped(one)?.at ?? now) > KEPT_MS);
    const isUsed = (id: string): boolean => {
      const { read, written } = this.#used(id);
      return late.some((one) => covers(read, one) || covers(written, one));
    };
    return effects.filter(isShownTable).some(({ table, key }) =>
      isForgotten || [idOf(table, key), idOf(table), idOf()].some(isUsed));
  }

  #used(id: string): Used {
    return remembered(this.#rows, id) ?? {};
  }
}

const covers = (seen: Used['read'], [source, number]: Position): boolean =>
  number <= (seen?.[source] ?? 0);

/** Names a row, a table or the whole space. It is a hash, because it outlasts an erasure. */
const idOf = (...path: readonly string[]): string => `.used.${shortHash(JSON.stringify(path))}`;

const behindId = (replica: string): string => `.used.behind.${replica}`;

function usesOf(effects: readonly Effect[], reads: ReadSet | undefined): Map<string, keyof Used> {
  const written = effects.filter(isShownTable);
  const read = [...reads?.keys ?? []]
    .flatMap(([table, keys]) => [...keys].map((key) => ({ table, key })));
  const uses = new Map<string, keyof Used>();
  for (const { table } of reads?.ranges ?? []) uses.set(idOf(table), 'read');
  for (const [rows, how] of [[read, 'read'], [written, 'written']] as const) {
    if (rows.length <= ROWS_MAX) for (const { table, key } of rows) uses.set(idOf(table, key), how);
    else for (const table of new Set(rows.map((one) => one.table))) uses.set(idOf(table), 'read');
  }
  return uses.size <= 3 * ROWS_MAX ? uses : new Map([[idOf(), 'read']]);
}
