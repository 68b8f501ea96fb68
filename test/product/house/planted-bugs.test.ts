/**
 * To test whether the simulation finds bugs, we replace parts of our source text by wrong code
 * ("planted bugs"). That test takes long. This one shows at once if the source text has changed, so
 * that a planted bug no longer fits.
 */
import { expect, test } from 'vitest';
import { ALL_BUGS } from '../../shared/sim/bugs/all.js';
import { patchesOf, placesOf } from '../../shared/sim/bugs/planted.js';
import { isBreachOf } from '../../shared/sim/bugs/quarry.js';

test('the source text that each planted bug replaces still exists exactly once', () => {
  const places = ALL_BUGS.flatMap((bug) => patchesOf(bug).map((patch) => ({ bug, patch })));
  const lost = places.filter(({ patch }) => placesOf(patch) !== 1)
    .map(({ bug, patch }) => `${bug.name}: ${patch.file} has ${placesOf(patch)} times: ${patch.find}`);
  expect(places.length).toBeGreaterThan(70);
  expect(lost).toEqual([]);
});

test('no two planted bugs have the same name', () => {
  const names = ALL_BUGS.map(({ name }) => name);
  expect(new Set(names).size).toBe(names.length);
});

test('only a breach of the promise that a bug names counts as finding it', () => {
  const violations = [
    'the view of client2 is whole (always): a row is missing',
    'OxbowError: A subscriber threw: the view of p1+3 is whole (always): a row is missing\n    at run',
    'everything settles once the faults are over: the view of client2 is whole (always) so far',
    'TypeError: rows is not iterable\n    at the view of client2 is whole (always):',
  ];
  expect(violations.map((one) => isBreachOf('the view of … is whole (always)', one))).toEqual([true, true, false, false]);
});
