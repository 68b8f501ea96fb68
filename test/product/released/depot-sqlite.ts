/**
 * A device of depot-app.ts, whose `sqlite()` store has a record that is large enough for a
 * checksum.
 */
import { DatabaseSync } from 'node:sqlite';
import { openReplica } from '@oxbow/sdk/node';
import { sqlite } from '@oxbow/sdk/sqlite';
import { depots } from './depot-app.js';

const [, , step, path = ''] = process.argv;
const database = new DatabaseSync(path);
const replica = await openReplica({ app: depots.corrected, storage: sqlite(database), fallbackToMemory: false });
const depot = await replica.open('depot');
if (step === 'leave') {
  await depot.mutate.stock({ id: 'rope', title: 'rope '.repeat(2_000), price: 1, parts: [] }).until('saved');
} else process.stdout.write(JSON.stringify(depot.query((tx) => tx.item.all())));
await replica.close();
database.close();
