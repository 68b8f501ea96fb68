/** Reads the flags that name a database, for `oxbow serve` and all other commands that use one. */
import type { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/internal';
import { readSecret } from '../../drivers/settings/settings-file.js';
import type { DatabasePlace } from '../../engine/postgres/sql/url.js';
import { withFlags, type Values } from '../flags/flag-table.js';
import { DATABASE, engineHelp } from '../flags/serve-flags.js';

export type DatabaseFlags = Values<typeof DATABASE>;

export const withDatabaseOptions = (command: Command, purpose: string): Command =>
  withFlags(command, { ...DATABASE, engine: { ...DATABASE.engine, help: engineHelp(purpose) } });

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
