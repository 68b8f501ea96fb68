/**
 * Today's code opens what released builds have stored of files, jobs, locks, the feed and rights
 * from rows, on one server and on its devices. The last release's client uses all this with today's
 * server.
 */
import 'fake-indexeddb/auto';
import { IDBFactory } from 'fake-indexeddb';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { Scene, WAIT } from './accounts-scene.js';
import { clientsFor, isInThisRun, LAST_RELEASE, releasedSdk } from './builds.js';
import { DAY, hasPhotoAt, NOTES, notesAt, sendWaiting, signIn, SITE, today } from './office.js';
import { buildsWithOffice, expectFeedToGoOn, expectJobsToRun, factsOf, takeStoredLock } from './office-scene.js';
import { OFFICE_SERVER } from './office-servers.js';
import { startNode } from './servers.js';
import { writeDatabase, type StoredDatabase } from './stored-database.js';

const YEAR_MS = 365 * 86_400_000;

describe.each(buildsWithOffice.filter(isInThisRun))('the office that build %s stored:', (build) => {
  /** By default, ten years have passed. Nothing here may end with time. */
  async function withServer(laterMs = 10 * YEAR_MS) {
    const scene = new Scene(build).after(laterMs);
    const { urls } = await scene.running(startNode(scene.unpack('office-node.gz'), {}, undefined, OFFICE_SERVER));
    const as = (user: string, options?: Parameters<typeof signIn>[2]) => scene.running(signIn(urls, user, options));
    const released = await releasedSdk<typeof today>();
    return { scene, as, released, facts: factsOf(scene).node };
  }

  describe.each(clientsFor(build))('%s', (_, isReleased) => {
    test('reads the file on the server, and uploads the one that waits in a file store', async () => {
      const { scene, as, released } = await withServer();
      const of = isReleased ? released : today;
      const ann = await as('ann', { of, storage: of.file(join(scene.unpack('office-devices.gz'), 'ann')), offline: true });
      expect(await sendWaiting(ann, 'ann', of)).toEqual({ updates: 1, hasPhoto: true });
      const dan = await as('dan', { of });
      expect(await notesAt(dan)).toEqual(['ann', 'stored', 'unfed']);
      expect([await hasPhotoAt(dan, 'stored', of), await hasPhotoAt(dan, 'ann', of)]).toEqual([true, true]);
    });

    test('runs the jobs under their stored keys, and follows the feed from its cursor', async () => {
      const { as, released, facts } = await withServer();
      const of = isReleased ? released : today;
      const backend = await as('backend', { of });
      await expectJobsToRun(backend, facts, of);
      await expectFeedToGoOn(backend, facts, of);
    });

    test('takes a lock from its stored holder, with a higher fencing token', async () => {
      // A token is at least the date, so only an earlier date shows that the stored state counts.
      const { as, released, facts } = await withServer(-YEAR_MS);
      const of = isReleased ? released : today;
      expect(await takeStoredLock(await as('backend', { of }), facts, of)).toBeGreaterThan(facts.lockToken);
    });
  });

  test('a file that waits in IndexedDB is uploaded', async () => {
    const { scene, as } = await withServer();
    indexedDB = new IDBFactory();
    // reason: `write-office.ts` has written the file in this form.
    const databases = JSON.parse(readFileSync(join(scene.unpack('office-devices.gz'), 'bob.json'), 'utf8')) as StoredDatabase[];
    for (const database of databases) await writeDatabase(database);
    const bob = await as('bob', { storage: today.indexedDb('office'), offline: true });
    expect(await sendWaiting(bob, 'bob')).toEqual({ updates: 1, hasPhoto: true });
    expect(await hasPhotoAt(await as('dan'), 'bob')).toBe(true);
  });

  test('the rows give members their rights, and refuse a former member and a stranger until they are invited', async () => {
    const { as, released } = await withServer();
    const notesOf = async (user: string, of = today) => (await as(user, { of })).open(NOTES);
    const [ann, dan] = [await notesOf('ann'), await notesOf('dan')];
    await expect.poll(() => [ann.right, dan.right], WAIT).toEqual(['rw', 'r']);
    expect(await ann.mutate.write({ id: 'new', photo: null, day: DAY }).until('committed')).toEqual({ kind: 'applied' });

    const refused = [await notesOf('eve'), await notesOf('zoe', released)];
    const seen = () => refused.map((notes) => [notes.health.stalled?.code, notes.query((tx) => tx.note.all().length)]);
    await expect.poll(seen, WAIT).toEqual([['access-ended', 0], ['access-ended', 0]]);
    await (await as('backend')).transact([SITE], { id: 'invite' }, (tx) => tx.in(SITE).member.put({ id: 'zoe', right: 'r' }));
    await expect.poll(seen, WAIT).toEqual([['access-ended', 0], [undefined, 3]]);
  });

  if (build !== LAST_RELEASE) return;

  test('a client of that build and today\'s client see each other\'s presence', async () => {
    const { as, released } = await withServer();
    const [old, fresh] = [await (await as('ann', { of: released })).open(NOTES), await (await as('dan')).open(NOTES)];
    old.presence.set({ reading: 'stored' });
    fresh.presence.set({ reading: 'unfed' });
    await expect.poll(() => [fresh.presence.others, old.presence.others], WAIT).toMatchObject([
      [{ user: 'ann', value: { reading: 'stored' } }], [{ user: 'dan', value: { reading: 'unfed' } }],
    ]);
  });
});
