/**
 * A replica on SQLite. Without a server's address it adds to a counter for ever, and prints each
 * total that is saved. With one, it prints what it has, and what the server makes of that.
 */
import { openReplica, server } from '@oxbow/sdk/node';
import { sqlite } from '@oxbow/sdk/sqlite';
import { openDatabase } from 'library';
import { testApp as app } from '../../../packages/server/src/group/testing/test-app.js';

const [, , path, url] = process.argv;
const print = (line) => process.stdout.write(`${line}\n`);
const totalOf = (tx) => tx.counter.get('n')?.total ?? 0;

try {
  const replica = await openReplica({
    app, user: 'ann', storage: sqlite(await openDatabase(path)), fallbackToMemory: false,
    offline: true, sync: url === undefined ? [] : [server(url, { token: 'dev:ann' })],
  });
  const space = await replica.open('team');
  while (url === undefined) {
    await space.mutate.add({ id: 'n', by: 1 }).until('saved');
    print(space.query(totalOf));
  }
  print(space.query(totalOf));
  replica.goOnline();
  await space.mutate.add({ id: 'last', by: 1 }).until('decided');
  print(space.query(totalOf, { view: 'committed' }));
  await replica.close({ discard: true });
} catch (error) {
  print(error.code ?? error.stack);
}
