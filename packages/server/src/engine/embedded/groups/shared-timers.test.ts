import { expect, it } from 'vitest';
import { SharedTimers } from './shared-timers.js';

it('one timer runs all tasks that are due in the same hundredth of a second, except cancelled ones', () => {
  let now = 3;
  const timers: { readonly atMs: number; readonly task: () => void }[] = [];
  const shared = new SharedTimers({
    after: (delayMs, task) => {
      timers.push({ atMs: now + delayMs, task });
      return () => undefined;
    },
  }, () => now);
  const ran: string[] = [];
  let cancel = (): void => undefined;
  shared.after(5, () => {
    ran.push('a');
    cancel();
  });
  cancel = shared.after(7, () => ran.push('never'));
  shared.after(20, () => ran.push('later'));
  expect(timers.map(({ atMs }) => atMs)).toEqual([10, 30]);
  const [first, second] = timers;
  now = 10;
  first?.task();
  expect(ran).toEqual(['a']);
  now = 30;
  second?.task();
  expect(ran).toEqual(['a', 'later']);
});
