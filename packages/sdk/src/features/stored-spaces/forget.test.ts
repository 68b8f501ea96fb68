import { describe, expect, it } from 'vitest';
import { takeOver } from '../../drivers/storage/fenced-store.js';
import type { Store } from '../../drivers/storage/storage.js';
import { promised } from '../../host/promised.js';
import { TestServer } from '../../host/testing/test-server.js';
import type { ReplicaId } from '../../protocol/index.js';
import { takeUnsynced, unsyncedIn } from '../export/rescued-space.js';
import { forget } from './forget.js';
import { tendStoredSpaces } from './stored-spaces.js';
import { app, id, ids, world } from './testing/world.js';

describe('forget', () => {
  it('deletes every record of a space in which this device never wrote', async () => {
    const { device, fill, reports } = world();
    await fill('room');
    const { tab, disk } = device();
    const one = await tab();
    await one.open();
    await one.close();
    expect(await one.stored()).toEqual(['room']);
    await one.forget();
    await one.forget('unknown');
    expect([await one.stored(), await disk(), one.host.machine.spaceIds]).toEqual([[], '', []]);
    await one.put('mine');
    await one.end();
    expect(ids(await (await tab()).open())).toEqual(['mine', 'theirs']);
    expect(reports).toEqual([]);
  });

  it.each([false, true])('keeps the last number of each tab (older copy of the rows: %s)', async (isOlder) => {
    const { device, fill, reports, pass, server } = world();
    await fill('room');
    if (isOlder) server.space('room').olderCopy = server.space('room').primary.base();
    const { tab, disk } = device();
    const before = [await tab(), await tab()] as const;
    for (const [i, one] of before.entries()) {
      await one.put(`old ${i}`);
      await one.close();
    }
    await before[1].forget();
    expect(await disk()).not.toMatch(/secret|old/);
    for (const one of before.toReversed()) await one.end();

    server.isDown = true;
    const after = [await tab(), await tab()] as const;
    expect(await after[1].stored()).toEqual([]);
    const receipts = [await after[0].put('new 0'), await after[1].put('new 1')];
    const room = await after[1].open();
    expect([ids(room), room.isLoaded]).toEqual([['new 0', 'new 1'], false]);
    server.isDown = false;
    after[0].host.hurry();
    await pass(500);
    expect(receipts.map(({ id: { seq }, stage }) => [seq, stage]))
      .toEqual([[2, 'committed'], [2, 'committed']]);
    expect(ids(room)).toEqual(['new 0', 'new 1', 'old 0', 'old 1', 'theirs']);
    expect([room.profile, room.conflicts(), reports]).toEqual([before[0].host.machine.replica, [], []]);
  });

  it('refuses while a tab has the space open, and while updates or conflicts wait', async () => {
    const { device, pass } = world();
    const { tab } = device();
    const [leaderTab, other] = [await tab(), await tab()];
    for (const holder of [leaderTab, other]) {
      await holder.open();
      for (const one of [leaderTab, other]) {
        await expect(one.forget()).rejects.toMatchObject({ code: 'space-open' });
      }
      await holder.close();
    }
    leaderTab.host.goOffline();
    const receipt = await leaderTab.put('refused');
    await leaderTab.close();
    await expect(other.forget()).rejects.toMatchObject({ code: 'space-unsynced' });
    leaderTab.host.goOnline();
    await pass();
    await expect(leaderTab.forget()).rejects.toMatchObject({ code: 'space-unsynced' });
    (await leaderTab.open()).dismiss(receipt.id);
    await leaderTab.close();
    await leaderTab.forget();
    expect(await other.stored()).toEqual([]);
  });

  it.each([
    { next: 'the same tab', isWriting: false },
    { next: 'the same tab', isWriting: true },
    { next: 'another tab', isWriting: false },
    { next: 'another tab', isWriting: true },
  ])('deletes the rows if the tab loses the store and $next takes it (behind another write: $isWriting)', async ({ next, isWriting }) => {
    const { clock, device, fill, pass } = world();
    await fill('room');
    const { tab, disk, storage } = device();
    const one = await tab();
    const nextLeader = next === 'another tab' ? await tab() : one;
    await one.open();
    const hall = await one.open('hall');
    await pass(3_000);
    expect(await disk()).toMatch('secret');
    // The next write of the tab fails.
    const rival = await promised<Store>((done) => takeOver(storage, done));
    await promised<void>((done) => rival.close(done));
    if (isWriting) hall.mutate('put', { id: 'mine' }, clock.now());
    clock.settle();

    one.host.closeSpace(id('room'));
    const diskAtSuccess = promised<void>((done) => forget(one.host, id('room'), done)).then(disk);
    await Promise.allSettled([diskAtSuccess, pass(3_000)]);
    expect(nextLeader.host.isLeaderTab).toBe(true);
    expect(await diskAtSuccess).not.toMatch('secret');
    expect(await one.stored()).not.toContain('room');
  });

  it('does not hide that the server was restored in the meantime', async () => {
    const { device, server, pass } = world();
    const one = await device().tab();
    await one.put('old');
    await one.close();
    await one.forget();
    const restored = new TestServer(app);
    restored.history = 'two';
    restored.space('room');
    server.adopt(restored);
    const receipt = await one.put('new');
    await pass(500);
    expect([receipt.stage, ids(await one.open())]).toEqual(['committed', ['new']]);
  });
});

describe('when the right to read ends', () => {
  it('the tabs still say so without a server and under a new leader tab, until it returns', async () => {
    const { device, fill, server, pass } = world();
    await fill('room');
    const { tab } = device();
    const [leaderTab, ...others] = [await tab(), await tab(), await tab()] as const;
    for (const one of [leaderTab, ...others]) await one.open();
    const codes = () => others.map(({ host }) => host.facts(id('room'))?.stalled?.code);
    server.deny('room');
    await pass();
    server.isDown = true;
    await leaderTab.end();
    await pass(10_000);
    expect(codes()).toEqual(['access-ended', 'access-ended']);
    server.isDown = false;
    server.grant('room');
    await pass(60_000);
    expect(codes()).toEqual([undefined, undefined]);
    expect(ids(await others[1].open())).toEqual(['theirs']);
  });

  it('all tabs and the disk lose the rows, and waiting updates are sent when it returns', async () => {
    const { device, fill, server, pass, reports } = world();
    await fill('room');
    const { tab, disk } = device();
    const [leaderTab, other] = [await tab(), await tab()];
    // The record for its undo has the former row.
    await other.put('theirs');
    server.space('room').isReadOnly = true;
    const waiting = await other.put('waiting');
    const rooms = [await leaderTab.open(), await other.open()];
    const lives = rooms.map((room) => room.live((tx) => tx.note.all().map((note) => note.id)));
    expect(await disk()).toMatch('secret');

    server.deny('room');
    await pass();
    expect(lives.map((live) => live.get())).toEqual([['waiting'], ['waiting']]);
    expect(rooms.map((room) => room.isLoaded)).toEqual([false, false]);
    expect(other.host.facts(id('room'))?.stalled?.code).toBe('access-ended');
    expect(await disk()).not.toMatch(/secret|theirs/);
    const later = await other.put('later');
    await leaderTab.end();
    await pass(500);
    const third = await tab();
    expect(ids(await third.open())).toEqual(['later', 'waiting']);

    server.space('room').isReadOnly = false;
    server.grant('room');
    await pass();
    expect([waiting, later].map(({ id: { seq }, stage }) => [seq, stage]))
      .toEqual([[2, 'committed'], [3, 'committed']]);
    const all = ['later', 'theirs', 'waiting'];
    expect([lives[1]?.get(), ids(await third.open()), reports]).toEqual([all, all, []]);
  });

  describe('by a restore', () => {
    /** The backup has the update `before`, and lacks `after` and the user's right. */
    async function restored() {
      const all = world();
      const { server, pass } = all;
      await all.fill('room');
      const { tab, disk } = all.device();
      const [leaderTab, other] = [await tab(), await tab()];
      await leaderTab.put('before');
      await other.put('after');
      leaderTab.host.goOffline();
      await pass();
      server.space('room').primary.rollBack(2, server.history = 'two');
      server.deny('room');
      leaderTab.host.goOnline();
      await pass();
      expect(ids(await other.open())).toEqual([]);
      expect(await disk()).not.toMatch('secret');
      return { ...all, tab, disk, leaderTab, other };
    }

    it.each([0, 1, 2])('own commits that are lost become conflicts when it returns (%i tabs end before)', async (ending) => {
      const { server, pass, reports, tab, disk, leaderTab, other } = await restored();
      for (const one of [leaderTab, other].slice(0, ending)) await one.end();
      await pass(500);
      const room = await (await tab()).open();
      expect(room.conflicts()).toEqual([]);
      server.grant('room');
      await pass(500);
      expect(room.conflicts()).toMatchObject([{ args: { id: 'after' }, outcome: { kind: 'rolled-back' } }]);
      expect([ids(room), reports]).toEqual([['before', 'theirs'], []]);
      expect(room.insides.state.recoverableCommits.map(({ body }) => Object(body?.args).id)).not.toContain('after');
      expect((await disk()).match(/doubted/g)).toHaveLength(1);
    });

    it('the space counts as stored until the app forgets these commits', async () => {
      const { tab, disk, leaderTab, other } = await restored();
      for (const one of [other, leaderTab]) await one.end();
      const next = await tab();
      expect(await next.stored()).toEqual(['room']);
      await next.forget();
      expect(await next.stored()).toEqual([]);
      expect(await disk()).not.toMatch(/before|after/);
    });
  });

  it.each(['forbidden', 'access-failed'])('%s deletes nothing', async (code) => {
    const { device, fill, server, pass } = world();
    await fill('room');
    const { tab, disk } = device();
    const room = await (await tab()).open();
    server.deny('room', code);
    await pass(500);
    expect(ids(room)).toEqual(['theirs']);
    expect(await disk()).toMatch('secret');
  });

  it('an export of the waiting updates keeps their ids on another device', async () => {
    const { device, fill, server, pass } = world();
    await fill('room');
    const one = await device().tab();
    const room = await one.open();
    server.deny('room');
    await pass();
    const { id: made } = await one.put('waiting');
    const file = unsyncedIn(id('room'), room);
    await one.end();
    server.grant('room');
    const there = await (await device().tab()).open();
    if (file !== undefined) takeUnsynced(file, there);
    expect(there.tentative.map((update) => update.id)).toEqual([made]);
  });

  it('a space that was closed a moment ago loses its rows', async () => {
    const { device, fill, server, pass } = world();
    await fill('room');
    const { tab } = device();
    const [leaderTab, other] = [await tab(), await tab()];
    await other.open();
    await other.close();
    server.deny('room');
    await pass();
    expect(await leaderTab.stored()).toEqual([]);
  });

  it('closed spaces lose their rows after the start, and with an open space of their rule', async () => {
    const { device, fill, server, pass, reports } = world();
    const names = ['a/1', 'b/1', 'b/2', 'c/1'];
    await fill(...names);
    const { tab } = device();
    const before = await tab();
    for (const name of names) await before.open(name);
    await before.end();
    server.deny('a/1');
    const one = await tab();
    tendStoredSpaces(one.host);
    await one.open('b/2');
    expect(await one.stored()).toEqual(names);
    await pass(4_000);
    expect([await one.stored(), one.host.machine.spaceIds]).toEqual([['b/1', 'b/2', 'c/1'], ['b/2']]);
    server.deny('b/1');
    server.deny('b/2');
    await pass(300);
    expect([await one.stored(), reports]).toEqual([['c/1'], []]);
  });
});

describe('when an operator erases the history', () => {
  /** Makes the commit by which a server tells that. */
  function erase(server: TestServer, name = 'room'): void {
    const { entries, csn } = server.space(name).primary;
    const body = { context: { csn, vector: {} }, name: '.erase', version: 1, args: null, at: 0 };
    entries.push({
      // reason: the id under which the server makes commits.
      id: { replica: 'lifter' as ReplicaId, seq: 1 }, csn: csn + 1, at: (csn + 1) * 10, lamport: 99,
      user: null, outcome: { kind: 'applied' }, effects: [], body,
    });
    server.commit(name);
  }

  it.each([false, true])('all tabs and the disk lose overwritten rows, and undo records (rows in pages: %s)', async (isPaged) => {
    const { device, fill, server, pass, reports } = world();
    await fill('room');
    if (isPaged) server.space('room').keptFrom = 1;
    const { tab, disk } = device();
    const [leaderTab, other] = [await tab(), await tab()];
    const { id: made } = await other.put('theirs');
    const rooms = [await leaderTab.open(), await other.open()];
    expect(await disk()).toMatch('secret');
    erase(server);
    await pass(2_000);
    expect(await disk()).not.toMatch('secret');
    for (const room of rooms) {
      expect(room.entriesAfter(1, 10)).toBe('trimmed');
      expect(() => room.undo(made, 0)).toThrow(expect.objectContaining({ code: 'undo-unknown' }));
    }
    for (const one of [other, leaderTab]) await one.end();
    server.isDown = true;
    const room = await (await tab()).open();
    expect([ids(room), room.csn, reports]).toEqual([['theirs'], 3, []]);
  });

  it('a closed space loses them after the start, also if its commits come late', async () => {
    const { device, fill, server, pass } = world();
    await fill('room');
    const { tab, disk } = device();
    const before = await tab();
    await before.put('theirs');
    await before.end();
    erase(server);
    server.space('room').isTelling = false;
    const one = await tab();
    tendStoredSpaces(one.host);
    await pass(4_000);
    expect(await disk()).toMatch('secret');
    server.space('room').isTelling = true;
    server.commit('room');
    await pass(2_000);
    expect(await disk()).not.toMatch('secret');
    expect(one.host.machine.spaceIds).toEqual([]);
  });
});
