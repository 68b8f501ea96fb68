/**
 * Runs the simulation of the PostgreSQL engine with more seeds. The first ones are in
 * short.test.ts.
 */
import { describe, test } from 'vitest';
import { mustHold } from './sweep.js';

const CHUNK = 10;
const FIRST = 11;
const LAST = 200;

describe('a simulation of nodes on a database with faults', () => {
  const chunks = Array.from({ length: (LAST - FIRST + 1) / CHUNK }, (_, index) => FIRST + index * CHUNK);
  test.each(chunks)(`keeps every guarantee with the ${CHUNK} random seeds from %i on`, async (from) => {
    await mustHold(from, from + CHUNK - 1, { postgres: 1, idle: 0 });
  });
});
