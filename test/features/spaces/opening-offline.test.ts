/** Opening a space costs no pass over the pending updates of the spaces that don't use it. */
import { afterEach, expect, test, vi } from 'vitest';
import { JointLog } from '../../../packages/sdk/src/features/multi-space/machine/joint-log.js';
import { TentativeLog } from '../../../packages/sdk/src/replica/log/log.js';
import { TestServer } from '../../../packages/server/src/group/testing/test-server.js';
import { Device, settle } from './world.js';

afterEach(() => vi.restoreAllMocks());

/** Visits spaces offline and writes across them. Counts the writes and the log entries read. */
function workFor(spaces: number): number {
  const server = new TestServer().start();
  const ann = new Device(server, 'ann', 1);
  ann.open('home');
  const reads = vi.spyOn(JointLog.prototype, 'entries', 'get');
  let count = 0;
  const entriesOf = Object.getOwnPropertyDescriptor(TentativeLog.prototype, 'entries')?.get;
  reads.mockImplementation(function (this: JointLog) {
    const entries = entriesOf?.call(this);
    count += entries.length;
    return entries;
  });
  for (let visit = 0; visit < spaces; visit++) {
    const space = ann.open(`site-${visit}`);
    for (let total = 0; total < 10; total++) space.mutate('setMoney', { home: total }, 1);
    settle(server, [ann]);
  }
  reads.mockRestore();
  return 10 * spaces + count;
}

test('ten times the spaces, opened offline with writes across them, are at most twelve times the work', () => {
  expect(workFor(100)).toBeLessThanOrEqual(12 * workFor(10));
});

test('a space that is opened later still shows what earlier updates have written to it', () => {
  const ann = new Device(new TestServer().start(), 'ann', 1);
  ann.open('home').mutate('setMoney', { later: 7 }, 1);
  ann.open('other').mutate('setMoney', { home: 1 }, 1);

  ann.open('later');

  expect(ann.money('later')).toBe(7);
});
