/** The mirror's part of an app: tables that a database owns, and the mutation that writes them. */
import { TableDefinition } from '../../../model/define/table.js';
import { reject, sameValue, type AnyTables, type Key } from '../../../model/index.js';
import type { TableAccess } from '../../../model/rows/table-access.js';
import { OxbowError, type Row } from '../../../protocol/index.js';
import { BACKENDS_ONLY, backendMutation } from '../../backend/rows/backend-mutation.js';
import { holds, LOCK_LOST, type TicketTables } from '../../backend/rows/tickets.js';

export const MUTATION = 'oxbowMirror';
/** A mirror has its locks and cursors in this space, with its name at the end. */
export const HOME = 'feeds/mirror-';

/** A null row deletes the key. */
export type Write = readonly [table: string, key: Key, row: Row | null];
/** @hidden */
export type Part = readonly [space: string, writes: readonly Write[]];

/**
 * Marks tables as owned by your database. Mutations and queries can read them, but only `mirror`
 * writes them, so `put`, `update` and `delete` throw `table-mirrored`. The app also needs
 * `coordination`.
 *
 * @example
 * ```ts
 * const outside = mirrored({ product: table({ schema: Product, key: 'id' }) });
 *
 * defineApp({
 *   name: 'shop',
 *   version: 1,
 *   tables: { ...coordination.tables, ...outside.tables, order },
 *   mutations: { ...coordination.mutations, ...outside.mutations, placeOrder },
 * });
 * ```
 */
export function mirrored<T extends AnyTables>(tables: T) {
  const marked = Object.entries(tables).map(([name, table]) => {
    if (table instanceof TableDefinition) return [name, new TableDefinition(table, MUTATION)];
    throw new OxbowError('bad-app', `Cannot mirror '${name}': it must be created with table({…}). If it was, @oxbow/sdk is loaded twice: keep one copy.`);
  });
  return {
    // reason: these are the same tables, each with a writer.
    tables: Object.fromEntries(marked) as { [N in keyof T]: T[N] & { readonly writer: string } },
    mutations: { [MUTATION]: writeRows() },
  };
}

const writeRows = () => backendMutation<TicketTables>()<{ ticket: string; parts: readonly Part[] }>(
  (tx, { ticket, parts }, { space: home }) => {
    // The right `all` to some other space must not be enough to go past the app's rules.
    if (!home.startsWith(HOME)) return reject(BACKENDS_ONLY);
    if (!holds(tx, { ticket })) return reject(LOCK_LOST);
    for (const [space, writes] of parts) {
      // reason: a `tx` has a getter for each table of the app.
      const tables = tx.in(space) as unknown as Partial<Record<string, TableAccess>>;
      for (const [name, key, row] of writes) {
        const table = tables[name];
        if (table === undefined || !isMirrored(table)) return reject('table-not-mirrored', { name });
        // Many writes of the database change only columns that the devices do not get.
        if (sameValue(table.get(key) ?? null, row)) continue;
        if (row === null) table.delete(key);
        else table.put(row);
      }
    }
    return undefined;
  },
  {
    spaces: ({ parts }) => parts.map(([space]) => space),
    // The backend would hold all rows of the first copy. After a restore, a comparison finds them.
    argsToKeep: ({ ticket }) => ({ ticket, parts: [] }),
  },
);

/** The app may have its own copy of this package, so ask the table's class. */
const isMirrored = (table: TableAccess): boolean =>
  // reason: the class of each `tx.<table>` is `TableAccess`.
  (table.constructor as typeof TableAccess).shapeOf(table).writer === MUTATION;
