/** Keeps each team's document in PostgreSQL, through the two hooks for persistence. */
import { writeSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { Server } from '@hocuspocus/server';
import pg from 'pg';
import { encodeStateAsUpdate } from 'yjs';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query('create table document (name text primary key, state bytea not null)');

/** Returns a hook that syncs each message to this file before the server passes it on. */
async function syncingTo(path) {
  const log = await open(path, 'w');
  // Like Oxbow's log, the file has its length already, so a sync needn't write that, too.
  await log.write(Buffer.alloc(16e6));
  await log.sync();
  let end = 0;
  return async ({ update }) => {
    end += writeSync(log.fd, update, 0, update.length, end);
    await log.datasync();
  };
}

await new Server({
  ...(process.env.SYNCED_LOG && { beforeHandleMessage: await syncingTo(process.env.SYNCED_LOG) }),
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
