import { expect, it } from 'vitest';
import { isSecond } from './second-click.js';

it('the second press of a double click comes soon and at the same place', () => {
  const first = { timeStamp: 1000, clientX: 200, clientY: 300 };
  expect(isSecond(first, { timeStamp: 1300, clientX: 203, clientY: 298 })).toBe(true);
  expect(isSecond(first, { timeStamp: 2000, clientX: 200, clientY: 300 })).toBe(false);
  expect(isSecond(first, { timeStamp: 1300, clientX: 200, clientY: 340 })).toBe(false);
});
