/**
 * Today's code goes on with the expired commits, the undos, the held recovery and the migrated
 * spaces that released builds have stored. write-cafe.ts says what is in each folder.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { buildsWith, Scene, WAIT } from './accounts-scene.js';
import { clientsFor, isBefore, releasedSdk } from './builds.js';
import { startCafe, startWorker, today, type Device, type SaleIds } from './cafe.js';
import { menus, QUEUE } from './cafe-app.js';

const PATIENT = { timeoutMs: WAIT.timeout };
const SOLD = { cake: 3, coffee: 60, juice: 1, pie: 1, tea: 0 };
const SALAD = { id: 'salad', title: 'Salad', tags: ['cold', 'vegan'] };
const SOUP = { id: 'soup', title: 'Soup', tags: ['hot', 'spicy'] };

const soldAt = ({ bar }: Device) =>
  bar.read((tx) => Object.fromEntries(tx.sale.all().map(({ id, count }) => [id, count])), PATIENT);

const saleIdsIn = (folder: string): SaleIds => JSON.parse(readFileSync(join(folder, 'sales.json'), 'utf8'));

describe.each(buildsWith('cafe-expired.gz'))('the cafe that build %s stored,', (build) => {
  describe.each(clientsFor(build))('with %s:', (_, isReleased) => {
    async function reopen(name: string, app?: typeof menus.faulty) {
      const scene = new Scene(build).soonAfter();
      const folder = scene.unpack(name);
      const of: typeof today = isReleased ? await releasedSdk() : today;
      const node = await scene.running(startCafe(folder, app));
      const deviceOf = (store: string, offline = false) => scene.running(node.device(of.cafe, store, { of, offline }));
      return { scene, folder, of, node, deviceOf };
    }

    test('a device learns the outcomes of updates whose commits have expired, and repeats none', async () => {
      const { deviceOf } = await reopen('cafe-expired.gz');
      const bob = await deviceOf('bob', true);
      expect(bob.bar.pending().map(({ name }) => name)).toEqual(['sell', 'sellLast']);
      bob.replica.goOnline();
      await expect.poll(() => bob.bar.pending(), WAIT).toEqual([]);
      expect(bob.bar.conflicts).toMatchObject([{ args: 'pie', outcome: { kind: 'rejected', code: 'sold-out' } }]);
      expect(await soldAt(bob)).toEqual(SOLD);
    });

    test('a device undoes an update with the inverse that it has stored', async () => {
      const { folder, deviceOf } = await reopen('cafe-expired.gz');
      const ann = await deviceOf('ann');
      await ann.bar.receipt(saleIdsIn(folder).cake)?.undo().until('committed');
      expect(await soldAt(ann)).toEqual({ ...SOLD, cake: 0 });
    });

    test('the server does not repeat an undo whose commit has expired', async () => {
      const { folder, deviceOf } = await reopen('cafe-expired.gz');
      const copy = await deviceOf('ann-copy', true);
      const ids = saleIdsIn(folder);
      const receipts = [copy.bar.receipt(ids.tea), copy.bar.receipt(ids.cake)];
      copy.replica.goOnline();
      expect(await soldAt(copy)).toEqual(SOLD);
      for (const receipt of receipts) expect(await receipt?.undo().until('committed')).toEqual({ kind: 'applied' });
      expect(await soldAt(copy)).toEqual({ ...SOLD, cake: 0 });
    });

    test('a recovery still holds new work, keeps the numbers of the lost orders, and leaves no job undone', async () => {
      const { scene, of, node, deviceOf } = await reopen('cafe-held.gz');
      const [ann, cem, backend] = [await deviceOf('ann'), await deviceOf('cem'), await deviceOf('backend')];
      await scene.running(startWorker(backend, of));
      const guestsIn = (table: 'order' | 'ticket') => ann.bar.read((tx) => tx[table].all().map(({ guest }) => guest), PATIENT);
      await expect.poll(() => cem.bar.health, WAIT).toMatchObject({ stalled: { code: 'recovery-waits' }, recovery: { holdsNewWork: true } });
      expect(await guestsIn('order')).toEqual(['early', 'ann']);

      const bob = await deviceOf('bob');
      await expect.poll(() => guestsIn('ticket'), WAIT).toEqual(['ann', 'bob', 'early']);
      expect(await guestsIn('order')).toEqual(['early', 'ann', 'bob']);

      await node.admin('recovery/end');
      await expect.poll(() => guestsIn('ticket'), WAIT).toEqual(['ann', 'bob', 'cem', 'early']);
      expect(await guestsIn('order')).toEqual(['early', 'ann', 'bob', 'cem']);
      const queue = await backend.replica.open(QUEUE);
      await expect.poll(() => queue.read((tx) => [...tx.oxbowJob.all(), ...tx.oxbowJobArgs.all()], PATIENT), WAIT).toEqual([]);
      expect([ann, bob, cem, backend].flatMap(({ bar }) => bar.conflicts)).toEqual([]);
    });

    test('a job that was marked as done runs again, because its work may be gone with its backend', async () => {
      const { scene, of, node, deviceOf } = await reopen('cafe-held.gz');
      await scene.running(startWorker(await deviceOf('backend-new'), of));
      const { bar } = await deviceOf('bob');
      await node.admin('recovery/end');
      await expect.poll(() => bar.read((tx) => tx.ticket.all().map(({ guest }) => guest), PATIENT), WAIT).toContain('bob');
    });

    test('a row whose step has failed keeps its values until it is replaced, and its space takes updates', async () => {
      const { scene, of, node } = await reopen('cafe-migrated.gz', menus.faulty);
      const salad = { ...SALAD, title: 'Side salad' };
      const deviceOf = (store: string) => scene.running(node.device(of.menus.faulty, store, { of }));
      const [ann, bob] = [await deviceOf('ann'), await deviceOf('bob')];
      for (const { bar } of [ann, bob]) {
        await expect.poll(() => bar.read((tx) => tx.dish.all(), PATIENT), WAIT).toEqual([salad, { id: 'soup', title: 'Soup', labels: 'hot, spicy' }]);
      }
      await ann.bar.mutate.replace(SOUP).until('committed');
      expect(await bob.bar.read((tx) => tx.dish.all(), PATIENT)).toEqual([salad, SOUP]);
    });

    test('an edit keeps the values of the row whose step has failed', async () => {
      const { scene, of, node } = await reopen('cafe-migrated.gz', menus.corrected);
      const { bar } = await scene.running(node.device(of.menus.corrected, 'ann', { of }));
      // Since 0.8, a space lists such a row, so the corrected step reaches it.
      const values = isBefore('0.8.0', build) ? { labels: 'hot, spicy' } : { tags: SOUP.tags };
      await bar.read(() => undefined, PATIENT);
      await bar.mutate.rename({ id: 'soup', title: 'Stew' }).until('committed');
      expect(await bar.read((tx) => tx.dish.get('soup'), PATIENT)).toMatchObject({ title: 'Stew', ...values });
    });

    test('a later release converts each row once, whichever release has migrated its space', async () => {
      const { scene, of, node } = await reopen('cafe-migrated.gz', menus.third);
      const { replica, bar } = await scene.running(node.device(of.menus.third, 'ann', { of }));
      await expect.poll(() => bar.read((tx) => tx.dish.get('salad'), PATIENT), WAIT).toEqual({ ...SALAD, title: 'Side salad' });
      for (const [name, title] of [['cafe/garden', 'Garden salad'], ['cafe/roof', 'Salad']] as const) {
        const space = await replica.open(name);
        await space.mutate.rename({ id: 'soup', title: 'Stew' }).until('committed');
        expect(await space.read((tx) => tx.dish.all(), PATIENT)).toEqual([{ ...SALAD, title }, { ...SOUP, title: 'Stew' }]);
      }
    });
  });
});
