/**
 * What a replica does when its store fails, does not answer, is deleted while it is open, or is
 * gone at the start.
 */
import { describe, expect, it } from 'vitest';
import { limits } from '../protocol/index.js';
import type { ManualClock } from './testing/manual-clock.js';
import { ManualStorage } from './testing/manual-storage.js';
import { items, put, world } from './testing/world.js';

/** Waits for a memory store, which answers in later turns. */
async function later(clock: ManualClock): Promise<void> {
  for (let turns = 0; turns < 20; turns++) {
    clock.settle();
    await Promise.resolve();
  }
}

describe('a store that is deleted while it is open', () => {
  it('is created again from memory, and the next start finds everything', () => {
    const { clock, server, start, open } = world();
    const first = start();
    const space = open(first.host);
    for (const id of ['x', 'y']) space.mutate('put', put(id), clock.now());
    clock.settle();
    server.isDown = true;
    server.stop();
    const receipt = space.mutate('put', put('z'), clock.now());
    clock.settle();
    expect(receipt.stage).toBe('saved');
    first.storage.isRenewable = true;
    first.storage.lose();
    clock.settle();
    expect(first.reports).toEqual(['store-lost']);
    expect(first.host.storage).toMatchObject({ kind: 'manual', loss: undefined });
    expect([...first.storage.unsettledIn]).toEqual(['room']);
    const again = start(first.storage.copy());
    const after = open(again.host);
    expect(items(after, 'committed')).toEqual(['x@a', 'y@a']);
    expect(items(after)).toEqual(['x@a', 'y@a', 'z@a']);
    expect(again.reports).toEqual([]);
    server.isDown = false;
    clock.pass(60_000);
    expect(items(after, 'committed')).toEqual(['x@a', 'y@a', 'z@a']);
    expect(server.space('room').primary.csn).toBe(3);
  });

  it('does not let a space that was not open use its old sequence numbers again', () => {
    const { clock, start, open } = world();
    const { host, storage } = start();
    const before = host.machine.replica;
    const room = open(host);
    room.mutate('put', put('x'), clock.now());
    clock.settle();
    storage.isRenewable = true;
    storage.lose();
    clock.settle();
    expect(open(host, 'other').replica).not.toBe(before);
    expect(room.replica).toBe(before);
  });

  it('does not stop a space from opening: the space is read from the new store', () => {
    const { clock, start } = world();
    const { host, storage } = start();
    storage.isRenewable = true;
    const opened: string[] = [];
    host.open('room', (result) => opened.push(result.ok ? 'opened' : result.error.code));
    storage.lose();
    clock.settle();
    expect(opened).toEqual(['opened']);
  });

  it('is replaced by memory if it cannot be created again, and this is reported', async () => {
    const { clock, start, open } = world();
    const { host, storage, reports } = start();
    const space = open(host);
    storage.lose();
    await later(clock);
    const receipt = space.mutate('put', put('x'), clock.now());
    await later(clock);
    expect(host.storage).toMatchObject({ kind: 'memory', loss: { code: 'store-unavailable' } });
    expect(reports).toEqual(['store-lost', 'store-unavailable']);
    expect(receipt.stage).toBe('committed');
  });

  it('is created again only a few times', async () => {
    const { clock, start, open } = world();
    const { host, storage } = start();
    open(host);
    storage.isRenewable = true;
    for (let times = 0; times < limits.storeRenewalsMax; times++) {
      storage.lose();
      clock.settle();
      expect(host.storage.kind).toBe('manual');
    }
    storage.lose();
    await later(clock);
    expect(host.storage).toMatchObject({ kind: 'memory', loss: { code: 'store-lost' } });
  });
});

describe('a store that is gone at the start', () => {
  it('is reported with the spaces whose updates are lost', () => {
    const { clock, start } = world();
    const storage = new ManualStorage(clock);
    storage.vanished = ['room'];
    const { host, reports } = start(storage);
    expect(reports).toEqual(['store-evicted']);
    expect(host.storage.evicted).toEqual({ unsynced: ['room'] });
  });

  it('was told, while it was still there, which spaces have unsynced updates', () => {
    const { clock, server, start, open } = world();
    server.isDown = true;
    const { host, storage } = start();
    const space = open(host);
    space.mutate('put', put('x'), clock.now());
    clock.settle();
    expect([...storage.unsettledIn]).toEqual(['room']);
    server.isDown = false;
    clock.pass(60_000);
    expect([...storage.unsettledIn]).toEqual([]);
  });
});

describe('the conflicts of a space', () => {
  function withConflicts() {
    const all = world();
    const first = all.start();
    const space = all.open(first.host);
    for (const id of ['x', 'y']) space.mutate('move', { id, shelf: 'b' }, all.clock.now());
    all.clock.pass(1_000);
    expect(space.conflicts()).toHaveLength(2);
    return { ...all, ...first, space };
  }

  it('are reported once if the store has left one of them out', () => {
    const { clock, start, open, storage } = withConflicts();
    const repaired = storage.copy();
    repaired.damage('meta', (keys) => keys.find((key) => key.includes('conflict')), () => undefined);
    const second = start(repaired, { offline: true });
    expect(open(second.host).conflicts()).toHaveLength(1);
    expect(second.reports).toEqual(['store-damaged']);
    clock.pass(1_000);
    const third = start(repaired.copy());
    open(third.host);
    expect(third.reports).toEqual([]);
  });

  it('are not missed after the user has dismissed them', () => {
    const { clock, start, open, storage, space } = withConflicts();
    for (const { id } of space.conflicts()) {
      space.dismiss(id);
      clock.settle();
      const next = start(storage.copy(), { offline: true });
      open(next.host);
      expect(next.reports).toEqual([]);
    }
    expect([...storage.unsettledIn]).toEqual([]);
  });

  it('are named as lost if the store is gone', () => {
    const { clock, start, storage } = withConflicts();
    const emptied = new ManualStorage(clock);
    emptied.vanished = [...storage.unsettledIn];
    expect(start(emptied).host.storage.evicted).toEqual({ unsynced: ['room'] });
  });

  it('are noted again when the store is created again from memory', () => {
    const { clock, storage } = withConflicts();
    storage.isRenewable = true;
    storage.lose();
    clock.settle();
    expect([...storage.unsettledIn]).toEqual(['the conflicts of room']);
  });
});

describe('the browser is asked to keep the store', () => {
  it('only once, when the first update is saved that no other replica has', () => {
    const { clock, start, open } = world();
    const { host, storage } = start(undefined, { offline: true });
    const space = open(host);
    expect(storage.asked).toBe(0);
    for (const id of ['x', 'y']) {
      space.mutate('put', put(id), clock.now());
      clock.settle();
    }
    expect(storage.asked).toBe(1);
    expect(host.storage.condition.persisted).toBe(true);
  });
});

describe('a disk that stays full', () => {
  it('does not delay the sending of updates for long, and saves them when there is room again', () => {
    const { clock, server, start, open } = world();
    const { host, storage } = start();
    const space = open(host);
    storage.failing = 'store-full';
    const first = space.mutate('put', put('x'), clock.now());
    clock.pass(limits.unsavedLeaveMs / 2);
    expect(server.space('room').primary.csn).toBe(0);
    clock.pass(limits.unsavedLeaveMs / 2 + limits.persistRetryMsMax);
    expect(first.stage).toBe('committed');
    // Later updates are sent at once as long as the disk is full.
    const second = space.mutate('put', put('y'), clock.now());
    clock.settle();
    expect(second.stage).toBe('committed');
    expect(host.machine.saveError?.code).toBe('store-full');
    storage.failing = undefined;
    clock.pass(limits.persistRetryMsMax);
    const after = open(start(storage.copy()).host);
    expect(items(after, 'committed')).toEqual(['x@a', 'y@a']);
  });

  it('causes no repeated update and no repeated sequence number after a restart', () => {
    const { clock, server, start, open } = world();
    const { host, storage } = start();
    const space = open(host);
    storage.failing = 'store-full';
    space.mutate('put', put('x'), clock.now());
    clock.pass(limits.unsavedLeaveMs + limits.persistRetryMsMax);
    expect(server.space('room').primary.csn).toBe(1);
    const disk = storage.copy();
    server.isDown = true;
    server.stop();
    const again = open(start(disk).host);
    const receipt = again.mutate('put', put('y'), clock.now());
    server.isDown = false;
    clock.pass(60_000);
    expect(receipt.stage).toBe('committed');
    expect(items(again, 'committed')).toEqual(['x@a', 'y@a']);
    expect(server.space('room').primary.csn).toBe(2);
  });

  it('saves updates that were sent to a server that did not answer', () => {
    const { clock, server, start, open } = world();
    const { host, storage } = start();
    const space = open(host);
    server.isDown = true;
    server.stop();
    storage.failing = 'store-full';
    const receipt = space.mutate('put', put('x'), clock.now());
    clock.pass(limits.unsavedLeaveMs * 2);
    expect(receipt.stage).toBe('local');
    expect(host.machine.unshared).toEqual({ unsynced: 1, unsaved: 1 });
    storage.failing = undefined;
    clock.pass(limits.persistRetryMsMax);
    expect(receipt.stage).toBe('saved');
    expect(host.machine.unshared).toEqual({ unsynced: 1, unsaved: 0 });
  });
});

describe('a store that does not answer', () => {
  it('delays the sending of updates only for a while, and contains each update once if it answers later', () => {
    const { clock, server, start, open } = world();
    const { host, storage, reports } = start();
    const space = open(host);
    const { writes } = storage;
    storage.isHeld = true;
    const receipt = space.mutate('put', put('x'), clock.now());
    clock.pass(limits.unsavedLeaveMs - 1_000);
    expect([receipt.stage, host.storage.failing]).toEqual(['local', undefined]);
    clock.pass(600_000);
    expect([receipt.stage, host.storage.failing?.code]).toEqual(['committed', 'store-failed']);
    expect([reports, storage.writes - writes]).toEqual([['store-failed'], 1]);
    storage.release();
    clock.pass(limits.persistRetryMsMax);
    expect([host.storage.failing, host.machine.isSaved]).toEqual([undefined, true]);
    const after = open(start(storage.copy()).host);
    expect(items(after, 'committed')).toEqual(['x@a']);
    expect(server.space('room').primary.csn).toBe(1);
  });

  it('is not confused with a page that was frozen', () => {
    const { clock, start, open } = world();
    const { host, storage, reports } = start();
    const space = open(host);
    storage.isHeld = true;
    const receipt = space.mutate('put', put('x'), clock.now());
    clock.settle();
    for (const minutes of [5, 60]) clock.standStill(minutes * 60_000);
    expect([receipt.stage, host.storage.failing]).toEqual(['local', undefined]);
    storage.release();
    clock.pass(60_000);
    expect([receipt.stage, reports]).toEqual(['committed', []]);
  });

  it('does not block the opening of a space, or closing, for ever', () => {
    const { clock, start, open } = world();
    const { host, storage } = start();
    const space = open(host);
    storage.isHeld = storage.isSilent = true;
    const answers: string[] = [];
    host.open('other', (opened) => answers.push(opened.ok ? 'opened' : opened.error.code));
    clock.pass(limits.storeReadTicks * limits.storeTickMs + 1_000);
    expect(answers).toEqual(['store-failed']);
    space.mutate('put', put('x'), clock.now());
    host.close((closed) => answers.push(closed.ok ? 'closed' : closed.error.code));
    clock.pass(limits.closeTimeoutMs + 3_000);
    expect(answers).toEqual(['store-failed', 'close-unsaved']);
  });

  it('makes the start of a replica fail with an error', () => {
    const { clock, start } = world();
    const storage = new ManualStorage(clock);
    storage.isSilent = true;
    const { error } = start(storage);
    expect(error()).toBeUndefined();
    clock.pass(60_000);
    expect(error()?.code).toBe('store-failed');
  });
});
