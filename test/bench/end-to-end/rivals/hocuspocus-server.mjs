/** Keeps each team's document in PostgreSQL, through the two hooks for persistence. */
import { Server } from '@hocuspocus/server';
import pg from 'pg';
import { encodeStateAsUpdate } from 'yjs';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query('create table document (name text primary key, state bytea not null)');

await new Server({
  address: '127.0.0.1', port: Number(process.env.PORT), quiet: true,
  // The clients send no heartbeats: see hocuspocus-client.mjs.
  timeout: 3_600_000,
  websocketOptions: { perMessageDeflate: true },
  onLoadDocument: async ({ documentName }) =>
    (await pool.query('select state from document where name = $1', [documentName])).rows[0]?.state,
  onStoreDocument: async ({ documentName, document }) => {
    await pool.query(
      'insert into document values ($1, $2) on conflict (name) do update set state = $2',
      [documentName, Buffer.from(encodeStateAsUpdate(document))]);
  },
}).listen();
