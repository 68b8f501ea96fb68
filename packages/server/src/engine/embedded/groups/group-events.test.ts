import { expect, test } from 'vitest';
import { GroupEvents } from './group-events.js';

test('if many groups report the same event at once, the first report is logged, and the others are counted', () => {
  const lines: unknown[] = [];
  const timers: (() => void)[] = [];
  const events = new GroupEvents(
    { log: (level, event, fields) => lines.push([level, event, fields]) },
    (_, task) => {
      timers.push(task);
      return () => undefined;
    });
  const pass = (): void => timers.splice(0).forEach((task) => task());
  for (const group of [7, 8, 9]) events.of(group).log('warn', 'quorum-lost', { ballot: group });
  events.of(8).log('warn', 'transfer-failed', {});
  expect(lines).toEqual([
    ['warn', 'quorum-lost', { group: 7, ballot: 7 }], ['warn', 'transfer-failed', { group: 8 }],
  ]);
  pass();
  expect(lines.slice(2)).toEqual([['warn', 'quorum-lost', { moreGroups: 2 }]]);
  events.of(9).log('warn', 'quorum-lost', {});
  expect(lines.at(-1)).toEqual(['warn', 'quorum-lost', { group: 9 }]);
  pass();
  expect(lines).toHaveLength(4);
});
