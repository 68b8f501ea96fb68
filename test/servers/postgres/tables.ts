/** Looks into the tables of the PostgreSQL engine, as an operator does with SQL. */
import type { SpaceId } from '@oxbow/sdk/internal';
import { expect } from 'vitest';
import { partitionOf } from '../../../packages/server/src/cluster/placement/space-hash.js';
import { Connection } from '../../../packages/server/src/engine/postgres/sql/connection.js';
import { PARTITIONS, quoted } from '../../../packages/server/src/engine/postgres/sql/schema.js';
import { readDatabaseUrl } from '../../../packages/server/src/engine/postgres/sql/url.js';

/** Uses the engine's own connection, because the URL may name several hosts. */
export async function sql<Row extends object>(url: string, text: string, values?: unknown[]): Promise<Row[]> {
  const connection = await Connection.open(readDatabaseUrl(url));
  try {
    return await connection.query<Row>(text, values);
  } finally {
    await connection.close();
  }
}

/** The name of the node that owns each of the spaces. */
export async function ownersOf(url: string, spaces: readonly string[]): Promise<(string | undefined)[]> {
  const owners = await sql<{ node: string | null }>(url,
    'select node from oxbow.partition p left join oxbow.fence f on f.id = p.owner order by number');
  // reason: the name of a space is text, and those of the tests are valid.
  return spaces.map((space) => owners[partitionOf(space as SpaceId, PARTITIONS)]?.node ?? undefined);
}

/** Waits until only these nodes have a term, and their shares differ by one partition at most. */
export async function evenlyShared(url: string, nodes: readonly string[]): Promise<void> {
  await expect.poll(async () => {
    const shares = await sql<{ node: string; share: number }>(url, `
      select node, (select count(*) from oxbow.partition p where p.owner = f.id) as share
      from oxbow.fence f where id = owner order by node`);
    return {
      nodes: shares.map(({ node }) => node),
      uneven: shares.filter(({ share }) => Math.abs(share - PARTITIONS / nodes.length) >= 1),
      owned: shares.reduce((sum, { share }) => sum + share, 0),
    };
  }, { timeout: 90_000, interval: 200 }).toEqual({ nodes, uneven: [], owned: PARTITIONS });
}

/** The tables in which any column of any row contains the text, also a column of bytes. */
export async function tablesWith(url: string, text: string): Promise<string[]> {
  const tables = await sql<{ name: string }>(url, "select tablename as name from pg_tables where schemaname = 'oxbow'");
  const found = await sql<{ name: string }>(url, tables.map(({ name }) => `
    select tableoid::regclass::text as name from oxbow.${quoted(name)} t
    where strpos(t::text, $1) > 0 or strpos(t::text, encode(convert_to($1, 'UTF8'), 'hex')) > 0`,
  ).join(' union '), [text]);
  return found.map(({ name }) => name);
}
