import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, onTestFinished, test, vi } from 'vitest';
import { afterTurnEnd, atTurnEnd, noteConnection } from './turn-end.js';

test('sockets are written after all groups have ended their turn, and before the next turn', async () => {
  const order: string[] = [];
  const note = (text: string) => (): void => void order.push(text);
  afterTurnEnd(note('write'));
  atTurnEnd(() => {
    order.push('first group');
    process.nextTick(note('tick'));
    atTurnEnd(note('next turn'));
    afterTurnEnd(() => afterTurnEnd(note('late write')));
  });
  atTurnEnd(note('second group'));
  await nextTurn();
  expect(order).toEqual(['first group', 'second group', 'write', 'late write', 'tick']);
  await nextTurn();
  expect(order.slice(5)).toEqual(['next turn']);
});

test('a turn stays open while connections arrive, but a flood cannot keep it open', async () => {
  let nowMs = 0;
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => nowMs);
  onTestFinished(() => clock.mockRestore());
  const endedAtMs: number[] = [];
  atTurnEnd(() => endedAtMs.push(nowMs));
  for (; endedAtMs.length === 0 && nowMs < 1_000; nowMs++) {
    noteConnection();
    await nextTurn();
  }
  expect(endedAtMs[0]).toBeGreaterThanOrEqual(20);
  expect(endedAtMs[0]).toBeLessThanOrEqual(100);
});
