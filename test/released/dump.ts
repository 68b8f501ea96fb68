import { execFileSync } from 'node:child_process';
import { programPath } from '../../packages/server/src/engine/postgres/testing/private-folder.js';

/** Returns the contents of a PostgreSQL database as SQL that any client can run. */
export function dumpOf(url: string): string {
  const dump = execFileSync(programPath('pg_dump'), ['--no-owner', '--rows-per-insert=1000', url], { encoding: 'utf8' });
  // Only psql knows the commands with a backslash, and only PostgreSQL 17 and later this setting.
  return dump.replace(/^(\\(un)?restrict |SET transaction_timeout ).*\n/gm, '');
}
