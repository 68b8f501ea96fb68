/** Simulates files. `npm run sim -- --world files --seeds A..B` runs more seeds. */
import { describe, expect, test } from 'vitest';
import { FILE_BUGS } from './bugs/files.js';
import { ONLY_UPLOADS, PLACES } from './files/draw.js';
import { simulate } from './bundled.js';
import { mustHold } from './sweep.js';

describe('a simulation of devices and servers with files', () => {
  test.each(PLACES)('keeps every guarantee with three random seeds: %s', async (place) => {
    await mustHold(1, 3, { uploads: 1, faults: { uploads: { place } } });
  });

  test('brings the file of a row that moves back and forth, or says that it is missing', async () => {
    const scene = FILE_BUGS.find(({ name }) => name === 'file-left-behind')?.home;
    if (typeof scene !== 'object') throw new Error('The scene with moving rows is gone.');
    await mustHold(1, 6, scene);
  });

  test('stores, loses and collects files, and has the same trace again', async () => {
    const uploads = { ...ONLY_UPLOADS, place: 'alone', flipEveryMs: 300 } as const;
    const scene = { uploads: 1, faults: { uploads } };
    const [first, second] = [await simulate(1, { scene }), await simulate(1, { scene })];
    expect(first.violation).toBeUndefined();
    expect(Math.min(first.files?.stored ?? 0, first.files?.lost ?? 0, first.files?.collected ?? 0)).toBeGreaterThan(0);
    expect(second.traceHash).toBe(first.traceHash);
  });
});
