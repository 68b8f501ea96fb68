/** The search of `npm run sim -- --planted`, as a test of the extended set. */
import { afterAll, expect, test } from 'vitest';
import { plantedBugsOf } from '../../sets.js';
import { ALL_BUGS } from '../sim/bugs/all.js';
import { endHunts } from '../sim/bugs/planted.js';
import { searchFor } from '../sim/bugs/search.js';

const bugs = plantedBugsOf(process.env.OXBOW_SET ?? 'all', ALL_BUGS);

afterAll(endHunts);

// All bugs together take hours, and the search for each one ends after a fixed number of seeds.
test(`the simulation catches each of ${bugs.length} planted bugs`, { timeout: 0 }, async () => {
  // Vitest would hold back what `console` prints.
  const escaped = await searchFor(bugs, (line) => void process.stdout.write(`${line}\n`));
  expect(escaped, `To search again: npm run sim -- --planted ${escaped.join(' ')}`).toEqual([]);
});
