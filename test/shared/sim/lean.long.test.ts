/** Most devices of a run ask for quiet links and compressed frames. With `--lean 0`, none does. */
import { expect, test } from 'vitest';
import { simulate } from './bundled.js';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

test.each([['main', 12], ['tabs', 4], ['partitions', 3], ['combined', 6], ['queries', 2], ['mesh', 2]])(
  'devices that all have the links of version 0.4 keep every guarantee in the world %s',
  (world, seeds) => mustHold(1, seeds, { ...WORLDS[world], lean: 0 }),
);

test('a run with current links compresses frames, ends pasts and watches idle links', async () => {
  const { deeds } = await simulate(1, { scene: { ...WORLDS['node'] } });
  for (const deed of ['frames compressed against a past', 'pasts ended', 'idle links watched']) {
    expect(Object.entries(deeds).find(([name]) => name === deed)?.[1], deed).toBeGreaterThan(0);
  }
});
