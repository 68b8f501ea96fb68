import { execFileSync } from 'node:child_process';
import type pg from 'pg';
import { programPath } from '../../../packages/server/src/engine/postgres/testing/private-folder.js';
import { until } from './until.js';

/** Returns the contents of a PostgreSQL database as SQL that any client can run. */
export function dumpOf(url: string): string {
  const dump = execFileSync(programPath('pg_dump'), ['--no-owner', '--rows-per-insert=1000', url], { encoding: 'utf8' });
  // Only psql knows the commands with a backslash, and only PostgreSQL 17 and later this setting.
  return dump.replace(/^(\\(un)?restrict |SET transaction_timeout ).*\n/gm, '');
}

/**
 * A loaded dump is another database than the one that its mirror is bound to. This waits until the
 * mirror says so, and confirms the replacement as its operator would.
 */
export const confirmReplacement = (pool: pg.Pool, mirror: string): Promise<void> => until(async () => {
  const { rowCount } = await pool.query(`update mirror_${mirror}.failure set code = 'confirmed' where code = 'mirror-other-database'`);
  return rowCount === 1;
});
