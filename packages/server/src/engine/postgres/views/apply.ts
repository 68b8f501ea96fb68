/** Creates the views of an app in its database, all or none. */
import { OxbowError } from '@oxbow/sdk/internal';
import { Connection } from '../sql/connection.js';
import { sqlStateOf } from '../sql/failures.js';
import { ensureSchema, quoted } from '../sql/schema.js';
import type { DatabaseUrl } from '../sql/url.js';
import type { View, Views } from './views.js';

/** Errors: `view-in-the-way`, `database-…`. */
export async function applyViews(
  url: DatabaseUrl, { schema, createSchema, views }: Views,
): Promise<void> {
  const connection = await Connection.open(url);
  try {
    // A deployment may create the views before it starts the first node.
    await ensureSchema(connection, url.schema);
    const found = await connection.query(
      'select 1 from pg_catalog.pg_namespace where nspname = $1', [schema]);
    await connection.transaction(async () => {
      // `if not exists` needs the right to create schemas even if this one exists.
      if (found.length === 0) await connection.query(createSchema);
      for (const view of views) {
        await connection.query(view.sql).catch((error: unknown) => {
          throw inTheWay(schema, view, error) ?? error;
        });
      }
    });
  } finally {
    await connection.close();
  }
}

/** By SQLSTATE. */
const OBSTACLES: Readonly<Record<string, string>> = {
  '42P16': 'its columns have changed. Give --drop-first, and grant the rights on the views again',
  '2BP01': 'other objects of the database depend on it. Drop them first',
  '42809': 'a table has this name. Put the views into another schema with --into',
};

function inTheWay(schema: string, { name }: View, error: unknown): OxbowError | undefined {
  const why = OBSTACLES[sqlStateOf(error) ?? ''];
  const start = `Nothing was changed. Cannot create the view ${quoted(schema)}.${quoted(name)}`;
  return why === undefined ? undefined : new OxbowError('view-in-the-way', `${start}: ${why}.`);
}
