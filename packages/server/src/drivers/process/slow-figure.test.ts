import { setImmediate as nextTurn } from 'node:timers/promises';
import { expect, test } from 'vitest';
import { slowFigure } from './slow-figure.js';

function figure() {
  const runs: { resolve: (value: number) => void; reject: (error: Error) => void }[] = [];
  const events: string[] = [];
  const clock = { ms: 0 };
  const read = slowFigure({
    measure: () => new Promise<number>((resolve, reject) => runs.push({ resolve, reject })),
    pauseMs: 1_000, monotonicMs: () => clock.ms,
    logger: { log: (_level, event) => events.push(event) },
  });
  /** The figure at this time, and how many measurements have begun. */
  const at = (ms: number): unknown[] => {
    clock.ms = ms;
    return [read(), runs.length];
  };
  return { runs, events, at };
}

test('one measurement runs at a time, and a long one is followed by a long pause', async () => {
  const { runs, at } = figure();
  expect([at(0), at(2_000)]).toEqual([[undefined, 1], [undefined, 1]]);
  runs[0]?.resolve(7);
  await nextTurn();
  expect([at(61_999), at(62_000)]).toEqual([[7, 1], [7, 2]]);
  runs[1]?.resolve(8);
  await nextTurn();
  expect([at(62_999), at(63_000)]).toEqual([[8, 2], [8, 3]]);
});

test('after a failed measurement the figure is unknown, and is measured again soon', async () => {
  const { runs, events, at } = figure();
  at(0);
  runs[0]?.resolve(7);
  await nextTurn();
  at(1_000);
  at(11_000);
  runs[1]?.reject(new Error('away'));
  await nextTurn();
  expect([at(11_999), at(12_000), events]).toEqual([[undefined, 2], [undefined, 3], ['size-not-measured']]);
});
