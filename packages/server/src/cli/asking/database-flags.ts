/** Reads the flags that name a database, for `oxbow serve` and all other commands that use one. */
import type { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/protocol';
import { readSecret } from '../../drivers/settings/settings-file.js';
import type { DatabasePlace } from '../../engine/postgres/sql/url.js';

export interface DatabaseFlags {
  readonly engine?: string;
  readonly enginePasswordFile?: string;
  readonly engineSchema?: string;
}

export const withDatabaseOptions = (command: Command, purpose: string): Command => command
  .option('--engine <url>', `${purpose}: postgres://user@host/database`)
  .option('--engine-password-file <file>', 'its password, which `ps` would show in the URL (default: PGPASSWORD)')
  .option('--engine-schema <name>', 'the schema with the tables of Oxbow (default: oxbow)');

/** Undefined: there is no `--engine`. Errors: `config-invalid`. */
export function databaseOf(
  { engine: url, enginePasswordFile: file, engineSchema: schema }: DatabaseFlags,
): DatabasePlace | undefined {
  if (url === undefined) {
    if (file !== undefined) throw needsEngine('--engine-password-file');
    if (schema !== undefined) throw needsEngine('--engine-schema');
    return undefined;
  }
  return {
    url,
    ...(file === undefined ? {} : { password: readSecret(file, 'database password') }),
    ...(schema === undefined ? {} : { schema }),
  };
}

export const needsEngine = (flag: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use ${flag} without a database: give --engine postgres://…, too.`);
