/** Runs the simulation with more random seeds. The first ones are in short.test.ts. */
import { describe, test } from 'vitest';
import { mustHold } from './sweep.js';

const CHUNK = 20;
const FIRST = 61;
const LAST = 600;
/** Seeds with partitions or peers take seconds each, and more while other tests run. */
const timeout = 600_000;

describe('a simulation of servers and clients with faults', { timeout }, () => {
  const chunks = Array.from({ length: (LAST - FIRST + 1) / CHUNK }, (_, index) => FIRST + index * CHUNK);
  test.each(chunks)(`keeps every guarantee with the ${CHUNK} random seeds from %i on`, async (from) => {
    await mustHold(from, from + CHUNK - 1);
  });

  test.each([1, 11, 21, 31, 41, 51])('keeps every guarantee in a mesh of peers with the ten seeds from %i on', async (from) => {
    await mustHold(from, from + 9, { servers: 1, browsers: 0, peers: 1 });
  });

  test.each([
    ['one server', 40, { servers: 1, browsers: 0 }],
    ['tabs', 20, { servers: 1, programs: 0 }],
    ['partitions', 10, { servers: 3, browsers: 0, partitions: 4 }],
    ['peers', 10, { servers: 1, programs: 4, browsers: 0, peers: 1 }],
  ])('keeps every guarantee across shared spaces with %s, for %i seeds', async (_, seeds, scene) => {
    await mustHold(1, seeds, { ...scene, sharing: 1 });
  });
});
