/** Stores the accounts. The secret signs the cookies and encrypts the key that signs tokens. */
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { createDatabasePool } from '@oxbow/server';
import type { BetterAuthOptions } from 'better-auth';
import { PostgresDialect } from 'kysely';
import { ACCOUNTS } from './data-folder.ts';

export type AccountStore = Pick<BetterAuthOptions, 'secret' | 'database'>;

export function storeInFolder(folder: string, secret: string): AccountStore {
  // A write has to wait while a backup copies the file.
  const database = new DatabaseSync(join(folder, ACCOUNTS), { timeout: 5000 });
  // Otherwise a deleted account would stay in the unused parts of the file.
  database.exec('pragma secure_delete = on');
  return { secret, database };
}

export function storeInPostgres(url: string, secret: string): AccountStore {
  if (secret.length < 32) {
    throw new Error('With ENGINE, set SECRET to at least 32 random characters.');
  }
  // This pool reads the URL as the sync server does, so both use the same hosts and TLS.
  const dialect = new PostgresDialect({ pool: createDatabasePool(url) });
  return {
    secret,
    database: { dialect, type: 'postgres', schemaName: 'accounts', transaction: true },
  };
}
