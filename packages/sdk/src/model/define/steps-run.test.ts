import { expect, it } from 'vitest';
import { defineApp, droppedStep, stepsRunAfter, table } from '../internal.js';

const app = (version: number, ...steps: number[]) => defineApp({
  name: 'test', version, mutations: {},
  tables: {
    item: table<{ id: string }>()({ key: 'id', migrate: Object.fromEntries(steps.map((to) => [to, (row: { id: string }) => row])) }),
  },
});

it('the record keeps the steps of earlier conversions, and has each step once', () => {
  const ran = stepsRunAfter({ version: 2 }, app(3, 2, 3), 2, 3);
  expect(ran).toEqual({ above: 2, steps: [['item', 3]] });
  expect(stepsRunAfter({ version: 3, from: 2, ran }, app(3, 2, 3), 2, 3)).toEqual(ran);
  expect(stepsRunAfter({ version: 3, ran }, app(5, 5), 3, 5)).toEqual({ above: 2, steps: [['item', 3], ['item', 5]] });
});

it('a dropped step is noticed in a space that was converted without a record', () => {
  expect(droppedStep({ version: 2 }, app(2), 'item', 1)).toBe(2);
  expect(droppedStep({ version: 3, ran: { above: 2, steps: [['item', 3]] } }, app(3, 3), 'item', 1)).toBe(2);
  expect(droppedStep({ version: 3 }, app(3, 2), 'item', 1)).toBeUndefined();
});

it('an app needs no step if the space was never converted, or only to a newer version than the app', () => {
  expect(droppedStep(undefined, app(4), 'item', 1)).toBeUndefined();
  expect(droppedStep({ version: 2, ran: { above: 1, steps: [['item', 2]] } }, app(1), 'item', 1)).toBeUndefined();
  expect(droppedStep({ version: 2 }, app(2), 'item', 2)).toBeUndefined();
});
