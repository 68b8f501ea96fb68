import { expect, test } from 'vitest';
import type { ReplicaId, SpaceId } from '../data/ids.js';
import type { LedgerLine } from '../data/update.js';
import type { HolderSink } from '../wire/holder.js';
import type { SpaceMessage } from '../wire/message.js';
import { cutPages } from '../wire/page.js';
import { PageStaging } from './page-staging.js';
import { TransferReceiver } from './transfer-receiver.js';
import { TransferSender } from './transfer-sender.js';

// reason: test data may use any text as an id.
const space = 'team' as SpaceId;
const head = { history: 'h', csn: 1, at: 1, lamport: 1 };

/** The pages of two tables, and the end of the transfer. */
function messagesWith(ledger: readonly LedgerLine[]): SpaceMessage[] {
  function* pages() {
    yield* cutPages('booking', [['a', { id: 'a' }]]);
    yield* cutPages('room', [['b', { id: 'b' }]]);
  }
  const sent: SpaceMessage[] = [];
  const sender = new TransferSender(space, { ...head, ledger, pages }, (message) => sent.push(message));
  sender.onHave({ kind: 'have', space, csn: 1, hashes: [] });
  while (!sender.isDone) sender.step();
  return sent;
}

function tablesFrom(messages: readonly SpaceMessage[]): string[] | undefined {
  const receiver = new TransferReceiver({ kind: 'transfer', space, ...head }, new PageStaging());
  // reason: a receiver that gets all rows asks its sink for nothing.
  const sink = {} as HolderSink;
  for (const message of messages) {
    if (message.kind === 'page') receiver.onPage(message, 0, sink);
    if (message.kind === 'transferred') return receiver.complete(message)?.pages.map(({ table }) => table);
  }
  return undefined;
}

test('a late page of an earlier transfer of the same commit does not take the place of rows', () => {
  // reason: test data may use any text as an id.
  const earlier = messagesWith([{ replica: 'ann' as ReplicaId, seq: 1, user: 'ann' }]);
  const present = messagesWith([]);
  expect(tablesFrom(present)).toEqual(['booking', 'room']);
  expect(tablesFrom([...earlier.slice(0, 1), ...present])).toBeUndefined();
});
