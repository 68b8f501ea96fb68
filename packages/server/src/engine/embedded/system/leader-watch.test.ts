import { expect, test } from 'vitest';
import { LeaderWatch } from './leader-watch.js';

/**
 * Returns what the watch reports. `seconds` has one character for each second: `1` if the cluster
 * has a leader, and `0` if not.
 */
function toldOf(seconds: string): readonly string[] {
  const watch = new LeaderWatch(0);
  return [...seconds].flatMap((isLed, second) => {
    const news = watch.tick(isLed === '1', second * 1_000);
    return news === undefined ? [] : [`${second}: ${news.kind} for ${news.forMs}`];
  });
}

test('a short time without a leader, as in an election, is not reported', () => {
  expect(toldOf('1110001111000011')).toEqual([]);
});

test('a long time without a leader is reported once, and once more when there is a leader again', () => {
  expect(toldOf('11000000000110')).toEqual(['6: missing for 5000', '11: back for 10000']);
});

test('a server that finds no leader after its start reports this, too', () => {
  expect(toldOf('00000000')).toEqual(['5: missing for 5000']);
});
