/**
 * A server can send all committed rows of a space (a part of the data, such as a team's calendar)
 * at once, in pages of many rows. This file turns the tables in memory into such pages, and
 * received pages into tables.
 */
import { FORM_TABLE, Tables } from '../../model/index.js';
import type { AppDefinition } from '../../model/index.js';
import { cutPages, LEDGER_TABLE } from '../../protocol/index.js';
import type {
  BaseSnapshot, PageRow, ReceivedBase, Row, SnapshotPage,
} from '../../protocol/index.js';
import type { Lifting } from '../log/lifting.js';

type Head = Omit<BaseSnapshot, 'pages'>;

/**
 * Returns the rows as they are now, even if they change later. The pages are created only when
 * somebody reads them.
 */
export function snapshotOf(head: Head, base: Tables, given = asItIs): BaseSnapshot {
  const frozen = base.clone();
  return { ...head, pages: () => pagesOf(frozen, given) };
}

/** `given`: returns the original of a row that was migrated for the app (lifting.ts). */
function* pagesOf(
  tables: Tables, given: (row: Row) => Row,
): Generator<SnapshotPage, void, undefined> {
  for (const table of tables.names()) yield* cutPages(table, rowsIn(tables, table, given));
}

function* rowsIn(
  tables: Tables, table: string, given: (row: Row) => Row,
): Generator<PageRow, void, undefined> {
  for (const [key, row] of tables.rows(table)) yield [key, given(row)];
}

const asItIs = (row: Row): Row => row;

/**
 * Pages of committed rows that a server need not send, because we have told it that they are here.
 * They are kept until the server has sent all others, even if the committed rows change meanwhile.
 */
export class PromisedPages {
  #rowsByHash: ReadonlyMap<string, readonly PageRow[]> = new Map();

  /**
   * Remembers the present rows. Returns the hashes of their pages, which are sent to the server.
   */
  promise(base: Tables, given: (row: Row) => Row): readonly string[] {
    const rowsByHash = new Map<string, readonly PageRow[]>();
    for (const { hash, rows } of pagesOf(base, given)) rowsByHash.set(hash, rows);
    this.#rowsByHash = rowsByHash;
    return [...rowsByHash.keys()];
  }

  get(hash: string): readonly PageRow[] | undefined {
    return this.#rowsByHash.get(hash);
  }

  forget(): void {
    this.#rowsByHash = new Map();
  }
}

/**
 * Puts the received rows into new tables. Throws if the rows are not in order. An honest sender
 * never sends such rows.
 */
export function tablesOf(
  { pages }: ReceivedBase, app: AppDefinition, lifting: Lifting,
): Tables {
  const pagesByTable = new Map<string, SnapshotPage[]>();
  for (const page of pages) {
    const parts = pagesByTable.get(page.table);
    if (parts === undefined) pagesByTable.set(page.table, [page]);
    else parts.push(page);
  }
  const tables = new Tables(app);
  const load = (table: string, parts: readonly SnapshotPage[]): void => {
    tables.load(table, lifting.rows(table, parts.flatMap((page) => page.rows)));
  };
  const form = pagesByTable.get(FORM_TABLE);
  if (form !== undefined) load(FORM_TABLE, form);
  lifting.begin(tables);
  for (const [table, parts] of pagesByTable) {
    if (table !== LEDGER_TABLE && table !== FORM_TABLE) load(table, parts);
  }
  return tables;
}
