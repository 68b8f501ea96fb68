import { Database } from '@hocuspocus/extension-database';
import { Server } from '@hocuspocus/server';
import pg from 'pg';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query('create table document (name text primary key, state bytea not null)');

const database = new Database({
  fetch: async ({ documentName }) =>
    (await pool.query('select state from document where name = $1', [documentName])).rows[0]?.state ?? null,
  store: ({ documentName, state }) => pool.query(
    'insert into document values ($1, $2) on conflict (name) do update set state = $2', [documentName, state]),
});
await new Server({
  address: '127.0.0.1', port: Number(process.env.PORT), quiet: true, extensions: [database],
}).listen();
