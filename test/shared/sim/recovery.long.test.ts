/** Simulates lost days. `npm run sim -- --world recovery --seeds A..B` runs more seeds. */
import { expect, test } from 'vitest';
import { simulate } from './bundled.js';
import { CALM } from './recovery/draw.js';
import { mustHold } from './sweep.js';
import { WORLDS } from './worlds.js';

/** The seeds below show their faults only without the day before. */
const ONE_DAY = { recovery: { hasSleeper: false } };

test('the devices bring a lost day back', () => mustHold(1, 24, WORLDS['recovery']));

test('an update that waits on its device is not skipped', () =>
  mustHold(2149, 2149, { recovery: { hasBooks: false, hasCouriers: false, worksOn: false, hasSleeper: false, keptMs: undefined } }));

test('pending work does not hold back the update that it follows', () => mustHold(91, 91, ONE_DAY));

test('a held recovery changes no result although expiry has left gaps', () =>
  mustHold(3, 7, { recovery: { ...CALM, groups: 3, holds: true, hasBooks: true, keptMs: 1_000 } }));

test('a courier\'s update does not undo its correction in silence after a second restore', () =>
  mustHold(70_025, 70_025, ONE_DAY));

test('a guest keeps their place while the acceptance of their invitation waits behind a gap', () =>
  mustHold(70_067, 70_067, ONE_DAY));

test('the place of a pending update does not block the lost commit before it', () =>
  mustHold(70_219, 70_219, ONE_DAY));

test('a guest is not skipped just after their invitation has come back', () => mustHold(70_113, 70_113, ONE_DAY));

test('the other work of a guest does not hide the place of their work in the workspace', () =>
  mustHold(70_329, 70_329, ONE_DAY));

test('the operator ends the waiting period when only the backend waits behind a gap', () =>
  mustHold(1_150_261_412, 1_150_261_412, WORLDS['expiry-recovery']));

test('a lost day has the same trace again', async () => {
  const day = () => simulate(1, { scene: { recovery: {} } });
  expect((await day()).traceHash).toBe((await day()).traceHash);
});
