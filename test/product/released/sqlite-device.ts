/** Cem's device, with a `sqlite()` store. */
import { DatabaseSync } from 'node:sqlite';
import { sqlite } from '@oxbow/sdk/sqlite';
import { leaveWaiting, sendWaiting, signIn } from './office.js';

const [, , step, path = '', url = ''] = process.argv;
const database = new DatabaseSync(path);
const replica = await signIn([url], 'cem', { storage: sqlite(database), offline: step === 'send' });
if (step === 'leave') await leaveWaiting(replica, 'cem');
else process.stdout.write(JSON.stringify(await sendWaiting(replica, 'cem')));
await replica.close();
database.close();
