/** Reads the flags that name a database, for `oxbow serve` and all other commands that use one. */
import type { Command } from 'commander';
import { OxbowError } from '@oxbow/sdk/protocol';
import { readSecret } from '../drivers/settings/settings-file.js';
import type { EngineOptions } from '../engine/postgres/operating/options.js';
import type { DatabasePlace } from '../engine/postgres/sql/url.js';
import { clusterFlagsIn, trustOf, type ClusterFlags } from './cluster-flags.js';

export interface DatabaseFlags {
  readonly engine?: string;
  readonly enginePasswordFile?: string;
  readonly engineSchema?: string;
}

export interface EngineFlags extends DatabaseFlags, ClusterFlags {
  readonly engineSynchronous?: boolean;
  readonly data?: string;
  readonly resetTime?: boolean;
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

/** The flags of the embedded engine, and why a node on a database has no use for them. */
const NEEDLESS: Readonly<Record<string, string>> = {
  '--data': 'the database keeps all data. To move a folder into it, use `oxbow backup` and `oxbow restore`',
  '--cluster': 'the nodes find each other in the database',
  '--config': 'the nodes find each other in the database',
  '--partitions': 'the nodes always share the spaces',
  '--label': 'the database keeps the copies',
  '--quorum-reads': 'every linearizable read asks the database',
  '--strict-time': 'timestamps come from the clock of the database',
  '--reset-time': 'timestamps come from the clock of the database',
};

/** Undefined: the server uses the embedded engine. Errors: `config-invalid`. */
export function engineOf(flags: EngineFlags): EngineOptions | undefined {
  const database = databaseOf(flags);
  if (database === undefined) {
    if (flags.engineSynchronous !== undefined) throw needsEngine('--engine-synchronous');
    return undefined;
  }
  const given = [
    ...clusterFlagsIn(flags),
    ...(flags.data === undefined ? [] : ['--data']),
    ...(flags.resetTime === undefined ? [] : ['--reset-time']),
  ];
  for (const flag of given) {
    const why = NEEDLESS[flag];
    if (why !== undefined) throw new OxbowError('config-invalid', `Leave out ${flag}. With --engine, ${why}.`);
  }
  const { node, peer, peerHost, clientUrl, together = [], engineSynchronous = false } = flags;
  return {
    ...database, ...trustOf(flags, {}), together, synchronous: engineSynchronous,
    ...(node === undefined ? {} : { node }),
    ...(peer === undefined ? {} : { peer }),
    ...(peerHost === undefined ? {} : { peerHost }),
    ...(clientUrl === undefined ? {} : { clientUrl }),
  };
}

const needsEngine = (flag: string): OxbowError =>
  new OxbowError('config-invalid', `Cannot use ${flag} without a database: give --engine postgres://…, too.`);
