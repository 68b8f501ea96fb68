/** Reads the flags with which `oxbow serve` runs on a database. */
import { OxbowError } from '@oxbow/sdk/protocol';
import type { EngineOptions } from '../engine/postgres/operating/options.js';
import { databaseOf, needsEngine, type DatabaseFlags } from './asking/database-flags.js';
import { clusterFlagsIn, trustOf, type ClusterFlags } from './cluster-flags.js';

export interface EngineFlags extends DatabaseFlags, ClusterFlags {
  readonly engineSynchronous?: boolean;
  readonly data?: string;
  readonly resetTime?: boolean;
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
