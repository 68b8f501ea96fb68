/** The team's database as the mirror uses it: transactions, quoting, and the kinds of errors. */
import { errorMessage } from '../../protocol/index.js';

/** What `query` of `pg` returns. */
export interface SqlResult {
  readonly rows: unknown[];
  readonly fields: readonly { readonly name: string; readonly dataTypeID: number }[];
}

/** What the mirror needs of a connection of `pg`. */
export interface PoolClient {
  query(text: string, values?: unknown[]): Promise<SqlResult>;
  release(isBroken?: boolean): void;
  on(event: 'error', listener: () => void): unknown;
  off(event: 'error', listener: () => void): unknown;
}

/** What the mirror needs of a `Pool` of `pg`. */
export interface Pool {
  query(text: string, values?: unknown[]): Promise<SqlResult>;
  connect(): Promise<PoolClient>;
}

export type Queries = Pick<Pool, 'query'>;

export async function rowsOf<R>(db: Queries, text: string, values?: unknown[]): Promise<R[]> {
  // reason: the caller has written the statement, and names the type of its rows.
  return (await db.query(text, values)).rows as R[];
}

export interface Database {
  readonly pool: Pool;
  /** The mirror's own schema. */
  readonly schema: string;
  readonly obeysPolicies: boolean;
  readonly leaseMs: number;
}

/**
 * The idle timeout frees the locks of a frozen process, for which the team's writers may wait.
 * Without `row_security`, a policy is an error. Otherwise hidden rows would look deleted.
 */
export async function transaction<R>(
  { pool, obeysPolicies, leaseMs }: Database, mode: 'snapshot' | 'write',
  use: (db: Queries) => Promise<R>,
): Promise<R> {
  const client = await pool.connect();
  // A broken connection also fails the next statement. Without a listener it would end the process.
  const onError = (): void => undefined;
  client.on('error', onError);
  let isBroken = false;
  try {
    await client.query(`begin isolation level ${mode === 'write' ? 'read committed' : 'repeatable read read only'};
      set local idle_in_transaction_session_timeout = ${Math.max(leaseMs, 5_000)};
      set local row_security = ${obeysPolicies}; set local jit = off;
      ${mode === 'snapshot' ? `${IN_UTC}; ${BY_INDEX}; savepoint reading` : ''}`);
    const result = await use(client);
    await client.query('commit');
    return result;
  } catch (error) {
    isBroken = await client.query('rollback').then(() => false, () => true);
    throw error;
  } finally {
    if (!isBroken) client.off('error', onError);
    client.release(isBroken);
  }
}

/** The text of a key must not depend on the role's settings. */
export const IN_UTC = "set local timezone = 'UTC'";
/** The statistics of a queue are always wrong. A plan that trusted them would read all notes. */
export const BY_INDEX = ['seqscan', 'bitmapscan', 'sort', 'hashagg', 'hashjoin', 'mergejoin']
  .map((plan) => `set local enable_${plan} = off`).join('; ');

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`;

export interface Column {
  readonly name: string;
  /** As SQL. */
  readonly type: string;
}

export const columnsIn = (db: Queries, table: string): Promise<Column[]> => rowsOf(db, `
  select attname::text as name, format_type(atttypid, atttypmod) as type from pg_attribute
  where attrelid = $1::regclass and attnum > 0 and not attisdropped`, [table]);

const fieldOf = (error: unknown, name: string): string => {
  const value: unknown = error instanceof Error ? Reflect.get(error, name) : undefined;
  return typeof value === 'string' ? value : '';
};

export const sqlStateOf = (error: unknown): string => fieldOf(error, 'code');

/** A value or a constraint is the cause, or an exception of the team's own trigger or function. */
export const isAboutRow = (error: unknown): boolean => /^(22|23|P0|54)...$/.test(sqlStateOf(error));

/** A name or a privilege is the cause. */
export const isAboutTable = (error: unknown): boolean => /^(42|3F|0A)...$/.test(sqlStateOf(error));

/** One line, which PostgreSQL can store. */
export const causeOf = (error: unknown): string =>
  [errorMessage(error), fieldOf(error, 'detail')].filter((text) => text !== '').join('. ')
    .replace(/\p{Cc}+/gu, ' ').replace(/\.$/, '').slice(0, 500);

export function cureOfTable(error: unknown): string {
  if (sqlStateOf(error) !== '42501') return "Correct the table or the mirror's options";
  return /row-level security/.test(errorMessage(error))
    ? "Give the mirror's role BYPASSRLS, or give it a policy and set `obeysPolicies`"
    : "Grant the privilege to the mirror's role";
}
