import { expect, it } from 'vitest';
import { ROWS_FIRST, protocolVersions } from '@oxbow/sdk/protocol';
import { replicaOf, TestClient, TestServer } from './testing/test-server.js';

it.each([
  ['the rows, if the commits are long', 40, [ROWS_FIRST], false],
  ['the commits, if they are short', 2, [ROWS_FIRST], true],
  ['the commits, if the client has not asked for rows', 40, [], true],
])('a first load gets %s', (_what, count, features, getsCommits) => {
  const server = new TestServer().start();
  const ann = server.client('r1').open('team');
  for (let at = 0; at < count; at++) ann.bring('team', ann.update('add', { id: 'c', by: 1, note: 'x'.repeat(10_000) }));
  server.settle();
  server.tokens.set('bob', { user: 'bob', spaces: { '*': 'r' } });
  const bob = new TestClient(server, server.connect(), replicaOf('r2'));
  bob.say({
    kind: 'hello', versions: protocolVersions, app: 'test', appVersion: 1,
    replica: replicaOf('r2'), token: 'bob', features,
  });
  server.settle();
  bob.open('team');
  expect([bob.entries('team').length > 0, bob.all('transfer').length > 0]).toEqual([getsCommits, !getsCommits]);
});
