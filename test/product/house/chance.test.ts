/** Random tests can be repeated: test/chance.ts and test/setup.ts give them their seed. */
import * as fc from 'fast-check';
import { afterEach, expect, test, vi } from 'vitest';
import { readSeed, runs, SEED } from '../../chance.js';

afterEach(() => {
  vi.unstubAllEnvs();
});

/** Loads the module again, as a new run with these variables does. */
function chanceWith(seed: string | undefined, length?: string) {
  vi.stubEnv('SEED', seed);
  vi.stubEnv('OXBOW_TESTS', length);
  vi.resetModules();
  return import('../../chance.js');
}

async function inputsOfProperty(parameters?: { seed: number }): Promise<number[]> {
  const inputs: number[] = [];
  await fc.assert(fc.property(fc.integer(), (input) => void inputs.push(input)), parameters);
  return inputs;
}

test('a property that names no seed draws the inputs of SEED each time', async () => {
  const inputs = await inputsOfProperty();
  expect(inputs).toHaveLength(runs(100));
  expect(await inputsOfProperty()).toEqual(inputs);
  expect(await inputsOfProperty({ seed: SEED })).toEqual(inputs);
  expect(await inputsOfProperty({ seed: SEED + 1 })).not.toEqual(inputs);
});

test('two runs draw the same inputs, and another SEED draws others', async () => {
  const drawn = async (seed: string | undefined): Promise<unknown[]> => {
    const chance = await chanceWith(seed);
    return [chance.SEED, chance.seeds(3), chance.bytesFrom(chance.randomFor('a test'), 9)];
  };
  const first = await drawn(undefined);
  expect(await drawn(undefined)).toEqual(first);
  for (const [at, other] of (await drawn('2')).entries()) expect(other).not.toEqual(first[at]);
});

test('a random test makes a tenth of its runs, at least one, and all of them at length', async () => {
  expect([2_000, 8].map((await chanceWith(undefined)).runs)).toEqual([200, 1]);
  expect([2_000, 8].map((await chanceWith(undefined, 'all')).runs)).toEqual([2_000, 8]);
});

test.each(['abc', '-1', '1.5', ' ', '2147483648'])('SEED="%s" is refused', (text) => {
  expect(() => readSeed(text)).toThrow(`SEED must be a whole number from 0 to 2147483647, but it is "${text}".`);
});
