/** Simulates regroupings. `npm run sim -- --world regrouping --seeds A..B` runs more seeds. */
import { describe, expect, test } from 'vitest';
import { CHANGES, STEPS, type Change, type Step } from './regrouping.js';
import { simulate } from './bundled.js';
import { mustHold } from './sweep.js';

/** The sources of a merge end as a whole, and group 0 never does. */
const NEVER: Partial<Record<Change, Step>> = { merge: 'old-copies-deleted', divide: 'partition-left' };

describe('a simulation of a cluster that regroups', () => {
  test.each([1, 16, 31, 46])('keeps every guarantee with the 15 random seeds from %i on', async (from) => {
    await mustHold(from, from + 14, { regrouping: 1, idle: 0 });
  });

  test.each(CHANGES)('keeps every guarantee if a node is killed at each step of a %s', async (change) => {
    let steps = STEPS.filter((step) => step !== NEVER[change]);
    for (let seed = 1; steps.length > 0; seed++) {
      expect(seed, `no kill has hit ${steps.join(', ')}`).toBeLessThan(20);
      const faults = { regrouping: { change, steps, kills: 8, secondAfterMs: undefined } };
      const { violation, killedAt } = await simulate(seed, { scene: { regrouping: 1, idle: 0, outage: 'none', faults } });
      expect(violation, `seed ${seed}`).toBeUndefined();
      steps = steps.filter((step) => !killedAt.includes(step));
    }
  });
});
