/** Cem's device, with a `sqlite()` store. It is a program, because it needs Node 24. */
import { createRequire } from 'node:module';
import { sqlite, type SqliteDatabase } from '@oxbow/sdk/sqlite';
import { leaveWaiting, sendWaiting, signIn } from './office.js';

// reason: the types of Node 20 lack this module.
const { DatabaseSync } = createRequire(import.meta.url)('node:sqlite') as {
  readonly DatabaseSync: new (path: string) => SqliteDatabase & { close(): void };
};

const [, , step, path = '', url = ''] = process.argv;
const database = new DatabaseSync(path);
const replica = await signIn([url], 'cem', { storage: sqlite(database), offline: step === 'send' });
if (step === 'leave') await leaveWaiting(replica, 'cem');
else process.stdout.write(JSON.stringify(await sendWaiting(replica, 'cem')));
await replica.close();
database.close();
