/** A process that runs the mirror `shop`. It prints its reports. */
import { mirror } from '@oxbow/sdk/mirror';
import { memory, openReplica, server } from '@oxbow/sdk/node';
import pg from 'pg';
import app, { optionsFor } from './app.js';

const { DATABASE_URL, OXBOW_URL = '', OXBOW_TOKEN = '', LEASE_MS } = process.env;
const print = (error: Error): void => void process.stderr.write(`${error.message}\n`);
process.on('disconnect', () => process.exit());
const replica = await openReplica({
  app, storage: memory(), onReport: print, sync: [server(OXBOW_URL, { token: OXBOW_TOKEN })],
});
const pool = new pg.Pool({ connectionString: DATABASE_URL }).on('error', print);
await mirror(replica, pool, { ...optionsFor('shop'), leaseMs: Number(LEASE_MS) });
