/** Runs the simulation with more random seeds. The first ones are in short.test.ts. */
import { describe, test } from 'vitest';
import { mustHold } from './sweep.js';

const CHUNK = 20;
const FIRST = 21;
const LAST = 400;

describe('a simulation of servers and clients with faults', () => {
  const chunks = Array.from({ length: (LAST - FIRST + 1) / CHUNK }, (_, index) => FIRST + index * CHUNK);
  test.each(chunks)(`keeps every guarantee with the ${CHUNK} random seeds from %i on`, async (from) => {
    await mustHold(from, from + CHUNK - 1, { idle: 0 }, ['no request is applied twice', 'linearizable reads']);
  });
});
