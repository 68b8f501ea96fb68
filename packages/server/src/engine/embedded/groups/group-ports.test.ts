import { expect, test } from 'vitest';
import type { ReplicaId } from '@oxbow/sdk/internal';
import { controlFrame } from '../../../cluster/cluster-message.js';
import { space } from '../../../space/testing/store-calls.js';
import type { TransactionMessage } from '../../../transactions/message.js';
import { GroupPorts } from './group-ports.js';

test('a message about a transaction reaches the other node with its rows, unless it is too large or the link has no room', () => {
  const said: unknown[] = [];
  let hasRoom = true;
  const tasks: (() => void)[] = [];
  const run = (): void => {
    for (let task = tasks.shift(); task !== undefined; task = tasks.shift()) task();
  };
  const nodes = new Map<string, GroupPorts>();
  const add = (name: string, other: string): void => void nodes.set(name, new GroupPorts({
    send: (_to, ...parts) => hasRoom && nodes.get(other)?.frame(name, Buffer.concat(parts)) === true,
    soon: (task) => tasks.push(task),
    after: (_ms, task) => {
      tasks.push(task);
      return () => undefined;
    },
    barrier: () => undefined, erasedSlot: () => undefined, quiet: () => true, rested: () => undefined, woke: () => undefined,
    news: () => undefined, joined: () => undefined, progressed: () => undefined,
    said: (to, message) => said.push([to, message]),
  }));
  add('a', 'b');
  add('b', 'a');
  const a = nodes.get('a');
  a?.linked('b');
  nodes.get('b')?.linked('a');
  const [home, other] = [space('home/ann'), space('home/bob')];
  const transaction = { home, update: { replica: 'r1' as ReplicaId, seq: 1 }, attempt: '1/1' };
  const rows = [{ table: 'item', key: 'k', row: { text: 'ä\n€' } }];
  const messages: TransactionMessage[] = [
    { kind: 'rows', transaction, space: other, rows, ranges: [] },
    { kind: 'delivered', transaction, space: other },
  ];
  expect(messages.map((message) => a?.say('b', home, message))).toEqual([true, true]);
  const large = [{ table: 'item', key: 'k'.repeat(2 ** 24), row: null }];
  expect(a?.say('b', home, { kind: 'rows', transaction, space: other, rows: large, ranges: [] })).toBe(false);
  run();
  expect(said).toEqual(messages.map((message) => [home, message]));
  // A kind of message that only a newer version knows.
  expect(nodes.get('b')?.frame('a', Uint8Array.of(controlFrame.group, 0, 0, 0, 0, 99))).toBe(true);
  hasRoom = false;
  a?.say('b', home, { kind: 'delivered', transaction, space: other });
  run();
  hasRoom = true;
  run();
  expect(said).toHaveLength(2);
});
