/** Reads the flags with which `oxbow serve` runs on a database. */
import { OxbowError } from '@oxbow/sdk/internal';
import type { EngineOptions } from '../engine/postgres/operating/options.js';
import { databaseOf, needsEngine } from './asking/database-flags.js';
import { trustOf } from './cluster-flags.js';
import { givenIn } from './flags/flag-table.js';
import { SERVE, type ServeFlag, type ServeFlags } from './flags/serve-flags.js';

export type EngineFlags = Partial<ServeFlags>;

/** Undefined: the server uses the embedded engine. Errors: `config-invalid`. */
export function engineOf(flags: EngineFlags): EngineOptions | undefined {
  const database = databaseOf(flags);
  if (database === undefined) {
    if (flags.engineSynchronous !== undefined) throw needsEngine('--engine-synchronous');
    if (flags.engineFailover !== undefined) throw needsEngine('--engine-failover');
    return undefined;
  }
  const passed: Record<string, unknown> = {};
  for (const { key, name, row: { onDatabase }, value } of givenIn<ServeFlag>(SERVE, flags)) {
    if (onDatabase === 'passed') passed[key] = value;
    else if (typeof onDatabase === 'object' && 'refused' in onDatabase) {
      throw new OxbowError('config-invalid', `Leave out ${name}. With --engine, ${onDatabase.refused}.`);
    }
  }
  const { together = [], engineSynchronous: synchronous = false, engineFailover: failover } = flags;
  return {
    ...passed, ...database, ...trustOf(flags, {}), together, synchronous,
    ...(failover && { failover }),
  };
}

/** Warnings about flags without effect. Released versions take them, so they are not refused. */
export function ignoredOnDatabase(flags: EngineFlags): readonly string[] {
  if (flags.engine === undefined) return [];
  return givenIn<ServeFlag>(SERVE, flags).flatMap(({ name, row: { onDatabase } }) =>
    (typeof onDatabase === 'object' && 'ignored' in onDatabase
      ? [`${name} has no effect. With --engine, ${onDatabase.ignored}.`] : []));
}
