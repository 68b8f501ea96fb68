/**
 * Finds the chains of foreign keys that lead from a table to one for which `--space` can be
 * computed.
 */
import { errorMessage, OxbowError } from '@oxbow/sdk/internal';
import type { Connection } from '../../engine/postgres/sql/connection.js';
import { readForeignKeys, type ForeignKey } from './catalog.js';

/** Empty if the table has the columns itself. */
export type Chain = readonly ForeignKey[];

const LENGTH_MAX = 6;
/** A schema in which all tables refer to each other has very many chains. */
const VISITS_MAX = 500;
const SHOWN_MAX = 5;

/**
 * Returns the best chain first: one through the `preferred` tables, without a foreign key that may
 * be null, and short. Errors: `config-invalid`, and those of the connection.
 */
export async function chainsToSpace(
  connection: Connection, table: string, space: string, preferred: readonly string[],
): Promise<Chain[]> {
  const own = await obstacleIn(connection, table, space);
  if (own === undefined) return [[]];
  const found: Chain[] = [];
  const open: Chain[] = own.isMissingColumn ? [[]] : [];
  for (const chain of open) {
    const visited = [table, ...chain.map((link) => link.table)];
    for (const link of await readForeignKeys(connection, visited.at(-1) ?? table)) {
      if (visited.includes(link.table)) continue;
      const obstacle = await obstacleIn(connection, link.table, space);
      if (obstacle === undefined) found.push([...chain, link]);
      else if (visited.length < LENGTH_MAX && open.length < VISITS_MAX) open.push([...chain, link]);
    }
  }
  if (found.length === 0) {
    const more = own.isMissingColumn ? ', and no chain of foreign keys leads to a table that has it' : '';
    throw new OxbowError('config-invalid', `Cannot read the space of a row of ${table}: ${own.why}${more}. Correct --space, or grant the role SELECT.`);
  }
  const liked = (chain: Chain): number =>
    chain.filter((link) => preferred.includes(link.table)).length;
  const mayBreak = (chain: Chain): number => Number(chain.some(({ isNullable }) => isNullable));
  found.sort((a, b) => liked(b) - liked(a) || mayBreak(a) - mayBreak(b) || a.length - b.length);
  return found.slice(0, SHOWN_MAX);
}

/** Returns undefined if `space` can be computed from a row of the table. */
async function obstacleIn(connection: Connection, table: string, space: string) {
  await connection.query('savepoint trial');
  try {
    await connection.query(`select (${space})::text from ${table} limit $1`, [0]);
    return undefined;
  } catch (cause) {
    // The rest of the message has a cure for the server's own tables.
    const [, why, code] = /: (.*) \(((?:42|22)\w{3})\)\./s.exec(errorMessage(cause)) ?? [];
    if (why === undefined) throw cause;
    await connection.query('rollback to trial');
    return { why, isMissingColumn: code === '42703' };
  }
}
