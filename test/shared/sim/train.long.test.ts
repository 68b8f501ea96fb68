/** Simulates train rides. `npm run sim -- --world train --seeds A..B` runs more seeds. */
import { describe, expect, test } from 'vitest';
import { TRAIN_BUGS } from './bugs/train.js';
import { simulate } from './bundled.js';
import { mustHold } from './sweep.js';
import { ERRAND_NAMES, TRAIN, type Ride } from './train/draw.js';

describe('on a slow link that never stops breaking', () => {
  test('each errand gets done on the usual train', () => mustHold(1, ERRAND_NAMES.length, { train: TRAIN }));

  test('each errand gets done on a random ride', () => mustHold(1, ERRAND_NAMES.length, { train: {} }));

  test.each(TRAIN_BUGS)('the ride that shows $name goes well without that bug', ({ home }) => mustHold(1, 2, home));

  const hardly = { bytesPerMs: 2, openMs: 5_000 };
  test.each<Partial<Ride>>([
    { errand: 'a first load', keptEntries: 8, bytesPerMs: 25, hopeless: 'The space changes faster' },
    { errand: 'a large update', ...hardly, hopeless: 'No data was transferred' },
    { errand: 'a large missed commit', ...hardly, hopeless: 'No data was transferred' },
    { errand: 'the upload of a file', ...hardly, openMs: 8_000, isAlone: true, hopeless: 'Cannot reach the files' },
    { errand: 'a large result', ...hardly, hopeless: 'keep breaking before' },
  ])('the device says why $errand cannot get through', (ride) => mustHold(1, 1, { train: { ...TRAIN, ...ride } }));

  test('a seed has the same trace again', async () => {
    const ride = () => simulate(1, { scene: { train: { ...TRAIN, errand: 'a large result' } } });
    expect((await ride()).traceHash).toBe((await ride()).traceHash);
  });
});
