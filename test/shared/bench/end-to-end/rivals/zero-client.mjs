import { randomUUID } from 'node:crypto';
import { Zero } from '@rocicorp/zero';
import { mutators, queries, schema } from './zero-app.mjs';

export async function connect(url, team, heard) {
  const userID = randomUUID();
  const zero = new Zero({
    cacheURL: url, userID, auth: userID, schema, mutators, kvStore: 'mem', logLevel: 'error',
  });
  let isSynced = false;
  zero.materialize(queries.ofTeam(team)).addListener((rows, result) => {
    isSynced = result === 'complete';
    for (const { id } of rows) heard(id);
  });
  return {
    isSynced: () => isSynced,
    write: (items) => void zero.mutate(mutators.putAll({ team, items })).server.then((result) => {
      if (result.type === 'error') throw new Error(`Zero has refused a write: ${result.error.message}`);
    }),
  };
}
