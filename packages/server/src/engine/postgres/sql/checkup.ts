/** Reads the settings of the database that a node's start and `oxbow cluster doctor` judge. */
import { invariant, OxbowError } from '@oxbow/sdk/internal';
import type { DatabaseActivity, DatabaseCheckup, DatabaseSession } from '../../prepared-engine.js';
import { Connection } from './connection.js';
import { failureOf } from './failures.js';
import { MARK } from './statements.js';
import type { DatabaseUrl } from './url.js';

/** The command must answer while the database does not. */
const SILENCE_MS = 2_000;

const HAS_CHECKSUMS = `current_setting('data_checksums', true) is distinct from 'off' as "hasChecksums"`;

/** Only the sessions of clients have a database. */
const SETTINGS = `select
  coalesce(current_setting('synchronous_standby_names', true), '') as "standbyNames",
  current_setting('synchronous_commit') as "synchronousCommit",
  current_setting('fsync', true) is distinct from 'off' as "hasFsync",
  ${HAS_CHECKSUMS},
  (select count(*) from pg_catalog.pg_stat_activity where datname is not null) as connections,
  current_setting('max_connections')::int as "connectionsMax",
  (extract(epoch from clock_timestamp()) * 1000)::bigint as "clockMs"`;

/** Any user may see these columns of other users' sessions, except `xact_start`. */
const sessions = (condition: string): string => `select pid, usename as "user",
  application_name as application, extract(epoch from clock_timestamp() - xact_start)::int as seconds,
  coalesce(greatest(age(backend_xid), age(backend_xmin)), 0) as age
  from pg_catalog.pg_stat_activity where pid <> pg_backend_pid() and ${condition}`;
const OF_NODES = `from pg_catalog.pg_stat_activity where query like '${MARK}%'
  and clock_timestamp() - query_start > interval '200 ms'`;
const BLOCKERS = sessions(`query not like '${MARK}%'
  and pid in (select unnest(pg_blocking_pids(pid)) ${OF_NODES}) order by age desc limit 5`);
const OLDEST = sessions(`usename is not null and (backend_xid is not null or backend_xmin is not null)
  order by age desc limit 1`);
const STANDBYS = `select (select count(*) from pg_catalog.pg_stat_replication) as standbys,
  exists (select ${OF_NODES} and wait_event = 'SyncRep'
    and clock_timestamp() - query_start > interval '1 s') as "awaitsStandby"`;

type Found = Omit<Exclude<DatabaseCheckup, { error: string }>, 'clockAheadMs'> & { clockMs: number };

/** `hasActivity`: see `Probes`. */
export async function checkUp(
  url: DatabaseUrl, signal: AbortSignal, hasActivity: boolean,
): Promise<DatabaseCheckup> {
  let connection: Connection | undefined;
  try {
    connection = await Connection.open(url, { signal, silenceMs: SILENCE_MS });
    const askedMs = Date.now();
    const [found] = await connection.query<Found>(SETTINGS);
    invariant(found !== undefined, 'a select without a table has a row');
    const { clockMs, ...settings } = found;
    const nearestMs = Math.min(Math.max(clockMs, askedMs), Date.now());
    const activity = hasActivity ? await activityIn(connection) : undefined;
    return { ...settings, activity, clockAheadMs: clockMs - nearestMs };
  } catch (error) {
    return { error: failureOf(error).error.message };
  } finally {
    await connection?.close();
  }
}

/** Oxbow stores no checksums of its own in a database. Errors: `database-unsuitable`. */
export async function mustHaveChecksums(connection: Connection): Promise<void> {
  const [found] = await connection.query<Pick<Found, 'hasChecksums'>>(`select ${HAS_CHECKSUMS}`);
  if (found?.hasChecksums === true) return;
  throw new OxbowError(
    'database-unsuitable',
    `Cannot use the database ${connection.url.description}: data_checksums is off, so a faulty disk ` +
      'could change rows unnoticed. Stop the database and run `pg_checksums --enable`. If your ' +
      'provider does not allow that, add the parameter data_checksums=off to the URL.',
  );
}

async function activityIn(connection: Connection): Promise<DatabaseActivity> {
  const blockers = await connection.query<DatabaseSession>(BLOCKERS);
  const [oldest] = await connection.query<DatabaseSession>(OLDEST);
  const [found] =
    await connection.query<Pick<DatabaseActivity, 'standbys' | 'awaitsStandby'>>(STANDBYS);
  invariant(found !== undefined, 'a select without a table has a row');
  return { ...found, blockers, oldest };
}
