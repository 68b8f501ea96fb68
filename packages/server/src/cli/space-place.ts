/** Where `oxbow space …` finds the spaces: in a data directory, in a database, or on a node. */
import { OxbowError } from '@oxbow/sdk/internal';
import { Connection } from '../engine/postgres/sql/connection.js';
import { mustBeReady, quoted } from '../engine/postgres/sql/schema.js';
import { readDatabaseUrl, type DatabaseUrl } from '../engine/postgres/sql/url.js';
import { askNode, type NodeFlags } from './asking/ask-node.js';
import { databaseOf, type DatabaseFlags } from './asking/database-flags.js';

export type Place =
  | { readonly data: string } | { readonly database: DatabaseUrl } | { readonly node: NodeFlags };

export interface PlaceFlags extends DatabaseFlags, Partial<NodeFlags> {
  readonly data?: string;
}

/** Errors: `config-invalid`, `database-url`. */
export function placeOf(flags: PlaceFlags): Place {
  const { data, url, engine, adminTokenFile, clusterSecretFile } = flags;
  if ([data, url, engine].filter((given) => given !== undefined).length === 1) {
    if (data !== undefined) return { data };
    if (url !== undefined) return { node: { url, adminTokenFile, clusterSecretFile } };
    const database = databaseOf(flags);
    if (database !== undefined) return { database: readDatabaseUrl(database) };
  }
  throw new OxbowError('config-invalid', 'Give either --data (a stopped server), --url (a running one) or --engine (a database).');
}

/**
 * Only the owner of a space may change it, because it has the rows in memory. So a command that
 * writes finds a running node in the database. Errors: `node-unreachable`, `database-…`.
 */
export async function nodeIn(database: DatabaseUrl, flags: PlaceFlags): Promise<NodeFlags> {
  const { adminTokenFile, clusterSecretFile } = flags;
  const members = await Connection.using(database, async (connection) => {
    await mustBeReady(connection, database.schema);
    return connection.query<{ url: string }>(
      `select client_url as url from ${quoted(database.schema)}.fence where id = owner order by us desc`);
  });
  for (const { url } of members) {
    const node = { url: url.replace(/^ws(s?:.*?)\/sync$/u, 'http$1'), adminTokenFile, clusterSecretFile };
    try {
      await askNode(node, { path: '/cluster/status' });
      return node;
    } catch (error) {
      if (!(error instanceof OxbowError) || error.code !== 'node-unreachable') throw error;
    }
  }
  const tried = members.map(({ url }) => url).join(', ');
  throw new OxbowError('node-unreachable', `This command needs a running node, and ${tried === '' ? 'the database lists none' : `none answers at ${tried}`}. ` +
    'Start one, or name it with --url.');
}
