import { limits } from '@oxbow/sdk/internal';
import { describe, expect, test } from 'vitest';
import { begunMs, datedHistory, firstHistory, hasUndone, undoingBefore, withRecovery } from './history-ids.js';

const NOW = 1_800_000_000_000;
const at = (ms: number): string => datedHistory(NOW + ms, 'f'.repeat(32));
const recovery = (ms: number, previous: string): string => withRecovery(at(ms), 'hold', previous);
const first = firstHistory(at(0));
const plain = at(10);
const failover = undoingBefore('f'.repeat(32), NOW + 10);

describe('a recovery rules out the lost work', () => {
  test.each([
    ['from before a plain restore', recovery(20, plain), first, true],
    ['from before a plain restore and another recovery', recovery(30, recovery(20, plain)), first, true],
    ['from before a failover without a recovery', recovery(20, failover), first, true],
    ['of an old version from before a plain restore', recovery(20, plain), 'undated', true],
    ['but not that of the plain restore', recovery(20, plain), plain, false],
    ['but not that of the failover', recovery(20, failover), failover, false],
    ['but not that of a history after its backup', recovery(30, plain), at(20), false],
    ['but not that of an earlier recovery', recovery(30, recovery(20, first)), first, false],
    ['but not that from before an empty volume', recovery(30, firstHistory(at(20))), plain, false],
    ['but not later work after a restore with a wrong clock', recovery(30, recovery(20, at(9e9))), recovery(20, at(9e9)), false],
  ])('%s', (_, ours, theirs, isUndone) => expect(hasUndone(ours, theirs)).toBe(isUndone));
});

test('an id with all marks keeps its date, and is short enough for every client', () => {
  const history = recovery(20, plain);
  expect(begunMs(history)).toBe(NOW + 20);
  // A client adds this mark when it drops the rows of a space.
  expect(`gone-${history}`.length).toBeLessThanOrEqual(limits.replicaCharsMax);
});
