/** The app's own server, which Zero asks to run mutations and to name queries. */
import { createServer } from 'node:http';
import { json } from 'node:stream/consumers';
import { mustGetMutator, mustGetQuery } from '@rocicorp/zero';
import { handleMutateRequest, handleQueryRequest } from '@rocicorp/zero/server';
import { zeroNodePg } from '@rocicorp/zero/server/adapters/pg';
import pg from 'pg';
import { mutators, queries, schema } from './zero-app.mjs';

const pool = new pg.Pool({ connectionString: process.env.DATABASE_URL });
await pool.query(`create table item (id text primary key, team text not null, v text not null);
  create index on item (team, id)`);
const dbProvider = zeroNodePg(schema, pool);

const routes = {
  '/query': (asked) => handleQueryRequest({
    ...asked, schema, handler: (name, args) => mustGetQuery(queries, name).fn({ args }),
  }),
  '/mutate': (asked) => handleMutateRequest({
    ...asked, dbProvider,
    handler: (transact) => transact((tx, name, args) => mustGetMutator(mutators, name).fn({ tx, args })),
  }),
};

createServer(async (request, response) => {
  const { pathname, searchParams } = new URL(request.url, 'http://127.0.0.1');
  const route = routes[pathname];
  if (route === undefined) return response.end();
  const userID = request.headers.authorization?.replace('Bearer ', '');
  const answer = await route({ query: searchParams, body: await json(request), userID, logLevel: 'error' });
  return response.setHeader('content-type', 'application/json').end(JSON.stringify(answer));
}).listen(Number(process.env.PORT), '127.0.0.1');
