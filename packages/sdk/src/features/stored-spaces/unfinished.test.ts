import { describe, expect, it } from 'vitest';
import { takeOver } from '../../drivers/storage/fenced-store.js';
import type { Store } from '../../drivers/storage/storage.js';
import { promised } from '../../host/promised.js';
import { discard } from './stored-spaces.js';
import { id, ids, world } from './testing/world.js';

const NOTHING_WAITS = { pending: 0, files: 0, stalled: undefined, lost: false };

describe('the count of unsynced updates', () => {
  it('is the same in every tab, from its start and after the leader tab has closed', async () => {
    const { device, server, pass } = world();
    server.isDown = true;
    const { tab } = device();
    const first = await tab();
    for (const note of ['a', 'b', 'c']) await first.put(note, 'page/1');
    const [second, third] = [await tab(), await tab()];
    expect(second.unsyncedAtStart).toBe(3);
    await second.put('d', 'page/2');
    expect([first, second, third].map(({ host }) => host.unshared.unsynced)).toEqual([4, 4, 4]);

    const seen = new Set<number>();
    for (const { host } of [second, third]) {
      host.machine.onHealthChange(() => seen.add(host.unshared.unsynced));
    }
    await first.end();
    await pass(2_000);
    expect(seen).not.toContain(0);
    expect([second, third].map(({ host }) => host.unshared.unsynced)).toEqual([4, 4]);

    server.isDown = false;
    second.host.hurry();
    await pass(2_000);
    expect([second, third].map(({ host }) => host.unshared.unsynced)).toEqual([0, 0]);
  });
});

describe('the list of unfinished spaces', () => {
  it('has a conflict of a closed space in every tab and after a restart, until it is dismissed', async () => {
    const { device, pass } = world();
    const { tab } = device();
    const [first, second] = [await tab(), await tab()];
    first.host.goOffline();
    await first.put('refused');
    await first.close();
    await pass(200);
    expect(second.host.unfinished).toMatchObject([{ space: 'room', pending: 1, stalled: { code: 'offline' } }]);

    // The work must never seem to be gone, not even between two messages.
    let wasHidden = false;
    second.host.machine.onHealthChange(() => {
      wasHidden ||= second.host.unshared.unsynced === 0 && !second.host.unfinished?.[0]?.conflicts;
    });
    first.host.goOnline();
    await pass(11_000);
    const listed = [{ space: 'room', conflicts: 1, ...NOTHING_WAITS }];
    expect([first.host.unfinished, second.host.unfinished]).toEqual([listed, listed]);
    expect([wasHidden, first.host.machine.spaceIds]).toEqual([false, []]);

    await second.end();
    await first.end();
    const [third, fourth] = [await tab(), await tab()];
    await pass();
    expect([third.host.unfinished, fourth.host.unfinished]).toEqual([listed, listed]);
    const room = await fourth.open();
    for (const conflict of room.conflicts()) room.dismiss(conflict.id);
    await pass(200);
    expect([third.host.unfinished, fourth.host.unfinished]).toEqual([[], []]);
  });

  it('leaves out updates that are on their way', async () => {
    const { device, server, pass } = world();
    const one = await device().tab();
    server.space('room').isCommitting = false;
    await one.put('a');
    await pass(500);
    expect(one.host.unfinished).toEqual([]);
  });
});

describe('discard', () => {
  it.each(['leader', 'follower'])('deletes the work of a lost space for good, when the %s asks', async (who) => {
    const { device, fill, server, pass, reports } = world();
    await fill('room');
    const { tab, disk } = device();
    const [first, second] = [await tab(), await tab()];
    await first.put('refused');
    await second.open();
    server.deny('room');
    const receipts = [await first.put('a', 'room', 'draft'), await second.put('b', 'room', 'draft')];
    await pass(200);
    expect(second.host.unfinished).toMatchObject([
      { space: 'room', conflicts: 1, pending: 2, lost: true, stalled: { code: 'access-ended' } },
    ]);

    const asker = who === 'leader' ? first : second;
    const discarding = promised<void>((done) => discard(asker.host, id('room'), done))
      .then(() => [asker.host.unfinished, asker.host.machine.space(id('room'))?.pending()]);
    await pass(1_500);
    expect(await discarding).toEqual([[], []]);
    expect(await disk()).not.toContain('draft');
    await pass(3_000);
    for (const { host } of [first, second]) {
      expect([host.unfinished, host.unshared.unsynced]).toEqual([[], 0]);
      expect(host.machine.space(id('room'))?.pending()).toEqual([]);
    }
    expect(receipts.map(({ stage, outcome }) => [stage, outcome.kind]))
      .toEqual([['committed', 'unknown'], ['committed', 'unknown']]);

    server.grant('room');
    await second.put('later');
    await first.end();
    await pass(3_000);
    const room = await second.open();
    expect([ids(room), room.pending(), reports]).toEqual([['later', 'theirs'], [], []]);
  });

  it.each(['open', 'closed'])('does not claim to have deleted the work of a space that is %s if the tab lost the store meanwhile', async (state) => {
    const { device, server, pass } = world();
    const { tab, disk, storage } = device();
    const one = await tab();
    await one.open();
    server.deny('room');
    await one.put('a', 'room', 'draft');
    if (state === 'closed') await one.close();
    await pass(3_000);
    // The next write of the tab fails, and it takes the store back at once.
    const rival = await promised<Store>((done) => takeOver(storage, done));
    await promised<void>((done) => rival.close(done));

    const discarding = promised<void>((done) => discard(one.host, id('room'), done));
    await Promise.allSettled([discarding, pass(3_000)]);
    await discarding;
    expect(await disk()).not.toContain('draft');
    server.grant('room');
    await pass(3_000);
    expect(ids(await one.open())).toEqual([]);
  });

  it('does not use the number of an update again that the server has committed unheard', async () => {
    const { device, server, pass } = world();
    const one = await device().tab();
    await one.open();
    server.space('room').isTelling = false;
    const unheard = (await one.put('unheard')).id;
    server.deny('room');
    await pass();
    await one.discard();
    expect((await one.put('next')).id).not.toEqual(unheard);
    server.space('room').isTelling = true;
    server.grant('room');
    await pass(3_000);
    expect(ids(await one.open())).toEqual(['next', 'unheard']);
  });

  it('deletes nothing while the work only waits for a connection', async () => {
    const { device } = world();
    const { tab } = device();
    const [first, second] = [await tab(), await tab()];
    first.host.goOffline();
    await first.put('a');
    await expect(second.discard()).rejects.toMatchObject({ code: 'space-not-lost' });
    expect(ids(await first.open())).toEqual(['a']);
  });
});
