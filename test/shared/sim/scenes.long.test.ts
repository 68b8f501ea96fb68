/** Runs the simulation in scenes that a seed rarely draws by itself. */
import { describe, expect, test } from 'vitest';
import { simulate } from './bundled.js';
import { HEALING } from './healing.js';
import { OUTAGES } from './outage.js';
import { mustHold } from './sweep.js';
import { FOLDS, SMALL_PAGES, WORLDS } from './worlds.js';

describe('a simulation of servers and clients with faults', () => {
  test.each(OUTAGES)("serves its clients during the outage '%s', with and without partitions", async (outage) => {
    const scene = { servers: 3, programs: 3, browsers: 0, peers: Number(outage === 'majority'), outage, idle: 0 };
    for (const partitions of [0, 4]) await mustHold(1, 2, { ...scene, partitions });
  });

  test('begins an outage only after the removal of a node that waits for the clocks', () =>
    mustHold(75_000_005, 75_000_005));

  test('sends the updates of a tab that build on lost ones of another tab, after the rows were lost too', () =>
    mustHold(1_787_631_901, 1_787_631_901));

  test('downloads the offline spaces in a tab that became the leader while the disk was full', () =>
    mustHold(1_068_825_085, 1_068_825_085, WORLDS['queries']));

  test('lets a returning page call an update saved that the next page has committed under a new id', () =>
    mustHold(1_787_631_911, 1_787_631_911));

  test.each([1, 11, 21])('keeps every guarantee in a mesh of peers with the ten seeds from %i on', async (from) => {
    await mustHold(from, from + 9, { servers: 1, browsers: 0, peers: 1 });
  });

  test('lets a peer show an update over two spaces whose author has lost its predecessor', () =>
    mustHold(15, 15, { peers: 1 }));

  test('keeps every guarantee with tables in many small pages, for 8 seeds', () => mustHold(1, 8, SMALL_PAGES));

  test('loses nothing when programs crash during a fold, for 3 seeds', async () => {
    let crashes = 0;
    for (const seed of [1, 2, 3]) {
      const { violation, log } = await simulate(seed, { scene: FOLDS, keepLog: true });
      expect(violation, `npm run sim -- --seed ${seed} --world folds`).toBeUndefined();
      crashes += log.filter((line) => line.endsWith('crashes during a fold')).length;
    }
    expect(crashes).toBeGreaterThan(2);
  });

  test('heals a group of peers whose links fall silent, for 5 seeds', () => mustHold(1, 5, HEALING));

  test.each([
    ['one server', 40, { servers: 1, browsers: 0 }],
    ['tabs', 20, { servers: 1, programs: 0 }],
    ['partitions', 10, { servers: 3, browsers: 0, partitions: 4 }],
    ['peers', 10, { servers: 1, programs: 4, browsers: 0, peers: 1 }],
  ])('keeps every guarantee across shared spaces with %s, for %i seeds', async (_, seeds, scene) => {
    await mustHold(1, seeds, { ...scene, sharing: 1, idle: 0 });
  });

  test.each([
    ['one server', 12, { servers: 1, browsers: 0 }],
    ['tabs', 12, { servers: 1, programs: 1, browsers: 2 }],
    ['peers', 8, { servers: 1, programs: 4, browsers: 0, peers: 1 }],
    ['a cluster', 6, { servers: 3, browsers: 0, partitions: 0 }],
    ['partitions', 6, { servers: 3, browsers: 0, partitions: 4 }],
    ['a database', 12, { postgres: 1 }],
  ])('keeps every guarantee while members change with %s, for %i seeds', async (_, seeds, scene) => {
    await mustHold(1, seeds, { ...scene, members: 1, idle: 0 });
  });
});
