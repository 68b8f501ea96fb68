import { randomUUID } from 'node:crypto';
import { Zero } from '@rocicorp/zero';
import { mutators, queries, schema } from './zero-app.mjs';

export async function connect(url, team, heard) {
  const userID = randomUUID();
  // Its client reports no figures if the server's name is an IP address.
  const zero = new Zero({
    cacheURL: url, userID, auth: userID, schema, mutators, kvStore: 'mem', logLevel: 'error',
  });
  zero.materialize(queries.ofTeam(team)).addListener((rows) => {
    for (const { id } of rows) heard(id);
  });
  return { write: (items) => void zero.mutate(mutators.putAll({ team, items })) };
}
