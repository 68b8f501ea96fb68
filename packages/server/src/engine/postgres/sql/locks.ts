/** Keeps the locks of other programs in the database from stopping more than they must. */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { RowRecord } from '../database.js';
import type { Connection } from './connection.js';
import { sqlStateOf } from './failures.js';
import { MARK, type Statements } from './statements.js';
import { byteaArray, keyBytes, textArray } from './values.js';

export const LOCK_NOT_AVAILABLE = '55P03';

/**
 * Finds the spaces whose rows cannot be written now, also if it is a trigger that waits. It tries
 * each space, and rolls all of it back. Undefined: a whole table or one of the fences is locked, so
 * that no space is to blame.
 */
export function lockedSpaces(
  connection: Connection, sql: Statements, fences: readonly string[], rows: readonly RowRecord[],
): Promise<readonly SpaceId[] | undefined> {
  const waits = async (text: string, values: readonly unknown[]): Promise<boolean> => {
    const isLocked = await connection.query(text, values).then(() => false, (error: unknown) => {
      if (sqlStateOf(error) === LOCK_NOT_AVAILABLE) return true;
      throw error;
    });
    await connection.query('rollback to savepoint trial');
    return isLocked;
  };
  const bySpace = new Map<SpaceId, RowRecord[]>();
  for (const row of rows) {
    const own = bySpace.get(row.space) ?? [];
    own.push(row);
    bySpace.set(row.space, own);
  }
  return connection.transaction(async () => {
    await connection.query("set local lock_timeout = '20ms'; savepoint trial");
    if (await waits(sql.tryFence, [textArray(fences)])) return undefined;
    const locked: SpaceId[] = [];
    for (const [space, own] of bySpace) {
      const values = [
        space, textArray(own.map(({ table }) => table)),
        byteaArray(own.map(({ key }) => keyBytes(key))), textArray(own.map(({ value }) => value)),
      ];
      if (await waits(sql.tryRows, values)) locked.push(space);
    }
    return locked;
  });
}

/**
 * A statement that waits for a table does not notice that its node has given up and closed the
 * socket. `lock_timeout` cannot end that wait: a statement locks its tables before it can set
 * anything, and a pooler keeps no setting of a session. So each new connection cancels such
 * statements, or they would use up `max_connections`.
 */
export async function cancelAbandoned(connection: Connection, silenceMs: number): Promise<void> {
  await connection.query(`
    select pg_cancel_backend(pid) from pg_catalog.pg_stat_activity
    where usename = current_user and datname = current_database() and wait_event_type = 'Lock'
      and query like $1 and clock_timestamp() - query_start > $2::float8 * interval '1 ms'`,
  [`${MARK}%`, 0.9 * silenceMs]);
}
