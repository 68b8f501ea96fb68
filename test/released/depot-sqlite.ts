/**
 * A device of depot-app.ts, whose `sqlite()` store has a record that is large enough for a
 * checksum. It is a program, because it needs Node 24.
 */
import { createRequire } from 'node:module';
import { openReplica } from '@oxbow/sdk/node';
import { sqlite, type SqliteDatabase } from '@oxbow/sdk/sqlite';
import { depots } from './depot-app.js';

// reason: the types of Node 20 lack this module.
const { DatabaseSync } = createRequire(import.meta.url)('node:sqlite') as {
  readonly DatabaseSync: new (path: string) => SqliteDatabase & { close(): void };
};

const [, , step, path = ''] = process.argv;
const database = new DatabaseSync(path);
const replica = await openReplica({ app: depots.corrected, storage: sqlite(database), fallbackToMemory: false });
const depot = await replica.open('depot');
if (step === 'leave') {
  await depot.mutate.stock({ id: 'rope', title: 'rope '.repeat(2_000), price: 1, parts: [] }).until('saved');
} else process.stdout.write(JSON.stringify(depot.query((tx) => tx.item.all())));
await replica.close();
database.close();
