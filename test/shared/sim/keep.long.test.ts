/**
 * Simulates nodes that keep updates. `npm run sim -- --world keep --seeds A..B` runs more seeds.
 */
import { expect, test } from 'vitest';
import { simulate } from './bundled.js';

test.each([
  ['three nodes and tabs', { servers: 3, partitions: 0, browsers: 1 }],
  ['five nodes with W = 2', { servers: 5, partitions: 0, browsers: 0 }],
  ['partitions', { servers: 3, partitions: 2, browsers: 0 }],
])('updates that were kept are committed without their authors: %s', async (_, scene) => {
  const { violation, keptUpdates } = await simulate(1, { scene: { keep: 1, ...scene } });
  expect(violation).toBeUndefined();
  expect(keptUpdates).toBeGreaterThan(0);
});
