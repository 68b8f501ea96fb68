/** Stores the accounts. The secret signs the cookies and encrypts the key that signs tokens. */
import { randomBytes } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createDatabasePool } from '@oxbow/server';
import type { BetterAuthOptions } from 'better-auth';
import { PostgresDialect, SqliteDialect } from 'kysely';
import Sqlite from 'libsql';

export type AccountStore = Pick<BetterAuthOptions, 'secret' | 'database'>;

export function storeInFolder(folder: string): AccountStore {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const secretFile = join(folder, 'secret');
  if (!existsSync(secretFile)) {
    writeFileSync(secretFile, randomBytes(32).toString('hex'), { mode: 0o600, flush: true });
  }

  const database = new Sqlite(join(folder, 'accounts.sqlite'));
  // Otherwise a deleted account would stay in the unused parts of the file.
  database.exec('pragma secure_delete = on');
  return {
    secret: readFileSync(secretFile, 'utf8'),
    database: { dialect: new SqliteDialect({ database }), type: 'sqlite', transaction: true },
  };
}

export function storeInPostgres(url: string, secret = ''): AccountStore {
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
