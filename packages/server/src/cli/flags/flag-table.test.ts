import { expect, test } from 'vitest';
import { duration, waitOrOff } from './flag-table.js';

test('a wait can be given in minutes, but a time for which data is kept cannot', () => {
  expect(['5m', '2h', '1d', 'off'].map((text) => waitOrOff('--wait', text))).toEqual([300_000, 7_200_000, 86_400_000, 0]);
  for (const text of ['5', '0m', '30s', '1.5h']) expect(() => waitOrOff('--wait', text)).toThrow('such as 5m');
  expect(() => duration('--keep', '6m')).toThrow('hours or days');
});
