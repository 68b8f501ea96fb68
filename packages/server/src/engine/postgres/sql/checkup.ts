/** Reads the settings of the database that `oxbow cluster doctor` judges. */
import { invariant } from '@oxbow/sdk/protocol';
import type { DatabaseCheckup } from '../../prepared-engine.js';
import { Connection } from './connection.js';
import { failureOf } from './failures.js';
import type { DatabaseUrl } from './url.js';

/** The command must answer while the database does not. */
const SILENCE_MS = 2_000;

/** Only the sessions of clients have a database. */
const SETTINGS = `select
  coalesce(current_setting('synchronous_standby_names', true), '') as "standbyNames",
  current_setting('synchronous_commit') as "synchronousCommit",
  current_setting('fsync', true) is distinct from 'off' as "hasFsync",
  (select count(*) from pg_catalog.pg_stat_activity where datname is not null) as connections,
  current_setting('max_connections')::int as "connectionsMax",
  (extract(epoch from clock_timestamp()) * 1000)::bigint as "clockMs"`;

type Found = Omit<Exclude<DatabaseCheckup, { error: string }>, 'clockAheadMs'> & { clockMs: number };

export async function checkUp(url: DatabaseUrl, signal: AbortSignal): Promise<DatabaseCheckup> {
  let connection: Connection | undefined;
  try {
    connection = await Connection.open(url, { signal, silenceMs: SILENCE_MS });
    const askedMs = Date.now();
    const [found] = await connection.query<Found>(SETTINGS);
    invariant(found !== undefined, 'a select without a table has a row');
    const { clockMs, ...settings } = found;
    const nearestMs = Math.min(Math.max(clockMs, askedMs), Date.now());
    return { ...settings, clockAheadMs: clockMs - nearestMs };
  } catch (error) {
    return { error: failureOf(error).error.message };
  } finally {
    await connection?.close();
  }
}
