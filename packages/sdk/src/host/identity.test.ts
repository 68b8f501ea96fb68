/**
 * Two programs with the same replica id, disks that go back in time, and damaged disks. In all
 * cases each update must happen exactly once.
 */
import { describe, expect, it } from 'vitest';
import { items, put, world, type App } from './testing/world.js';
import type { SpaceId } from '../protocol/index.js';
import type { SpaceReplica } from '../replica/space/space.js';
import { Closing } from './closing.js';
import { seenIn, Session } from '../api/guarantees.js';
import { featuresWith } from '../open-replica.js';

const total = (space: SpaceReplica<App>, id = 'n') =>
  space.query((tx) => tx.counter.get(id)?.value ?? 0, { view: 'committed' });
let nowMs = 0;
/**
 * Two programs never make the same update in the same millisecond, so each call gets its own time.
 */
const bump = (space: SpaceReplica<App>, id = 'n') => space.mutate('bump', { id }, ++nowMs);
const last = (keys: string[]) => keys.at(-1);

describe('a replica whose store was copied', () => {
  it('gets a new replica id if the copy has written under the old one', () => {
    const { clock, server, start, open } = world();
    const original = start();
    const room = open(original.host);
    room.mutate('put', put('x'), clock.now());
    clock.settle();
    const clone = start(original.storage.copy(), { offline: true });
    const cloned = open(clone.host);
    open(start().host).mutate('put', put('from-bob'), clock.now());
    clock.settle();
    room.mutate('put', put('from-original'), clock.now());
    cloned.mutate('put', put('from-clone'), clock.now());
    clock.settle();
    clone.host.goOnline();
    clock.pass(60_000);
    expect(items(room, 'committed')).toEqual(['from-bob@a', 'from-clone@a', 'from-original@a', 'x@a']);
    expect(items(cloned, 'committed')).toEqual(items(room, 'committed'));
    expect(server.space('room').primary.csn).toBe(4);
    expect(cloned.replica).not.toBe(room.replica);
    // The new id is found again after a restart.
    const again = start(clone.storage.copy());
    expect(open(again.host).replica).toBe(cloned.replica);
  });

  it('still knows its commits under the former id, and names them in session tokens', () => {
    const { clock, start, open } = world();
    const original = start();
    const room = open(original.host);
    const { id } = room.mutate('put', put('x'), clock.now());
    clock.pass(1_000);
    const clone = start(original.storage.copy(), { offline: true });
    const cloned = open(clone.host);
    for (const space of [room, cloned]) {
      space.mutate('put', put('y'), clock.now());
      clock.pass(10);
    }
    clone.host.goOnline();
    clock.pass(60_000);
    expect(cloned.profile).not.toBe(room.profile);
    expect(cloned.receipt(id)?.stage).toBe('committed');
    const session = new Session({
      // reason: test data may use any text as an id.
      seen: () => [['room' as SpaceId, seenIn(cloned)]],
      clock, closing: new Closing(), open: () => Promise.resolve({ replica: cloned, close: () => undefined }),
    }, featuresWith(undefined));
    expect(session.token()).toContain(`"${id.replica}":`);
  });

  it('applies each update once, whether it was made before the copy or since, by either of the two', () => {
    const { clock, server, start, open } = world();
    const original = start(undefined, { offline: true });
    const room = open(original.host);
    bump(room);
    bump(room);
    clock.settle();
    const copy = start(original.storage.copy(), { offline: true });
    const copied = open(copy.host);
    for (let i = 0; i < 3; i++) bump(room);
    const rivals = [bump(copied, 'copied'), bump(copied)];
    clock.settle();
    original.host.goOnline();
    clock.pass(1_000);
    expect(total(room)).toBe(5);
    server.space('room').isTelling = false;
    copy.host.goOnline();
    clock.pass(1_000);
    server.space('room').isTelling = true;
    server.commit('room');
    clock.pass(120_000);
    expect([total(room), total(room, 'copied')]).toEqual([6, 1]);
    expect(rivals.map(({ stage }) => stage)).toEqual(['committed', 'committed']);
    expect(server.space('room').primary.csn).toBe(7);
    expect(copied.replica).not.toBe(room.replica);
  });

  it('notices that a copy exists, even if the server no longer keeps the old commits', () => {
    const { clock, server, start, open } = world();
    const original = start();
    const room = open(original.host);
    bump(room);
    clock.settle();
    const copy = start(original.storage.copy(), { offline: true });
    const copied = open(copy.host);
    bump(room);
    const rival = bump(copied, 'copied');
    clock.settle();
    server.space('room').keptFrom = 2;
    copy.host.goOnline();
    clock.pass(120_000);
    expect(rival.stage).toBe('committed');
    expect(rival.outcome).toEqual({ kind: 'applied' });
    expect([total(copied), total(copied, 'copied')]).toEqual([2, 1]);
  });

  it('reports that a copy exists while its own updates wait for the server', () => {
    const { clock, server, start, open } = world();
    const original = start();
    const room = open(original.host);
    bump(room);
    clock.pass(100);
    const copy = start(original.storage.copy(), { offline: true });
    const copied = open(copy.host);
    bump(room);
    bump(copied);
    clock.settle();
    // The server says how many commits it has, but does not send them.
    server.space('room').isTelling = false;
    copy.host.goOnline();
    clock.pass(500);
    // reason: test data may use any text as an id.
    const facts = copy.host.facts('room' as Parameters<typeof copy.host.facts>[0]);
    expect(facts?.stalled?.code).toBe('replica-cloned');
    expect(copied.pending()).toHaveLength(1);
  });
});

describe('a replica whose disk went back in time', () => {
  it('does not repeat an update that the server has already committed', () => {
    const { clock, server, start, open } = world();
    const first = start(undefined, { offline: true });
    const before = open(first.host);
    for (let i = 0; i < 3; i++) bump(before);
    clock.settle();
    const disk = first.storage.copy();
    bump(before);
    clock.settle();
    first.host.goOnline();
    clock.pass(1_000);
    expect(total(before)).toBe(4);
    first.host.goOffline();
    // The replica's old updates were settled. It no longer knows its latest one.
    server.space('room').isTelling = false;
    const again = start(disk);
    const after = open(again.host);
    bump(after);
    // For a while the replica knows how many commits the server has, but not their contents.
    clock.pass(1_000);
    server.space('room').isTelling = true;
    server.commit('room');
    clock.pass(120_000);
    expect([total(after), server.space('room').primary.csn]).toEqual([5, 5]);
    expect(after.pending()).toEqual([]);
  });

  it('does not repeat an update that it has already sent again under a new id', () => {
    const { clock, server, start, open } = world();
    server.user = 'ann';
    const first = start(undefined, { offline: true });
    const before = open(first.host);
    for (let i = 0; i < 2; i++) bump(before);
    clock.settle();
    const old = first.storage.copy();
    bump(before, 'lost');
    clock.settle();
    first.host.goOnline();
    clock.pass(1_000);
    first.host.goOffline();
    const second = start(old, { offline: true });
    const room = open(second.host);
    const waiting = bump(room);
    clock.settle();
    const older = second.storage.copy();
    second.host.goOnline();
    clock.pass(120_000);
    expect(waiting.id.replica).not.toBe(before.replica);
    expect(total(room)).toBe(3);
    second.host.goOffline();
    // Now the disk is set back once more, to a time before the updates got new ids.
    const third = start(older);
    const found = open(third.host);
    clock.pass(120_000);
    expect([total(found), found.pending()]).toEqual([3, []]);
    expect(server.space('room').primary.csn).toBe(4);
  });
});

describe('a replica with a damaged disk', () => {
  const withPending = (later = 0) => {
    const all = world();
    const { clock, start, open } = all;
    const first = start();
    const room = open(first.host);
    bump(room);
    clock.settle();
    first.host.goOffline();
    bump(room);
    clock.settle();
    bump(room, 'lost');
    clock.settle();
    for (let i = 0; i < later; i++) bump(room);
    clock.settle();
    return { ...all, disk: first.storage.copy(), former: first, room };
  };

  it.each([
    ['damaged', 0, (text: string) => `${text}?`],
    ['gone', 1, () => undefined],
  ])('never uses the number of an update again if the record of that update is %s', (_what, later, how) => {
    const { clock, server, start, open, disk } = withPending(later);
    disk.damage('updates', (keys) => keys.at(-1 - later), how);
    const again = start(disk, { offline: true });
    const room = open(again.host);
    const former = room.replica;
    expect(again.reports).toEqual(['store-damaged']);
    // reason: test data may use any text as an id.
    const facts = () => again.host.facts('room' as Parameters<typeof again.host.facts>[0]);
    expect(facts()?.damage?.code).toBe('store-damaged');
    expect(facts()?.stalled?.code).toBe('store-damaged');
    bump(room);
    clock.settle();
    // The next start finds no damage, but the replica still remembers it.
    const third = start(disk);
    const found = open(third.host);
    expect(third.reports).toEqual([]);
    clock.pass(120_000);
    expect([total(found), total(found, 'lost')]).toEqual([3 + later, 0]);
    expect(found.replica).not.toBe(former);
    expect(server.space('room').primary.settledSeq(former)).toBe(1);
  });

  it('does not repeat a committed update whose record on disk is damaged', () => {
    const { clock, start, open, disk, former } = withPending();
    former.host.goOnline();
    clock.pass(1_000);
    former.host.goOffline();
    disk.damage('updates', last);
    const again = start(disk);
    const room = open(again.host);
    clock.pass(120_000);
    expect([total(room), total(room, 'lost')]).toEqual([2, 1]);
    expect(room.pending()).toEqual([]);
  });

  it.each([
    ['entry by entry', 0], ['as a whole', 1],
  ])('loads its committed data again, %s, and keeps its id', (_how, keptFrom) => {
    const { clock, server, start, open, disk, room } = withPending();
    server.space('room').keptFrom = keptFrom;
    disk.damage('entries', last);
    const again = start(disk, { offline: true });
    const found = open(again.host);
    const facts = () => again.host.facts('room' as Parameters<typeof again.host.facts>[0]);
    expect(facts()?.stalled?.code).toBe('store-damaged');
    // The own updates are still shown, on top of empty tables.
    expect(found.query((tx) => tx.counter.get('n')?.value)).toBe(1);
    expect(total(found)).toBe(0);
    again.host.goOnline();
    clock.pass(120_000);
    expect([total(found), total(found, 'lost')]).toEqual([2, 1]);
    expect(facts()?.stalled).toBeUndefined();
    expect(found.replica).toBe(room.replica);
    expect(server.space('room').primary.settledSeq(room.replica)).toBe(3);
    expect(items(found)).toEqual([]);
  });

  it.each([
    ['first', 0], ['middle', 1], ['last', 2],
  ])('reports that its %s waiting update has gone while it waited for its committed data', (_which, index) => {
    const { clock, start, open, disk, room } = withPending();
    disk.damage('entries', last);
    const second = start(disk, { offline: true });
    bump(open(second.host));
    clock.settle();
    const repaired = second.storage.copy();
    repaired.damage('updates', (keys) => keys[index], () => undefined);
    const third = start(repaired);
    const found = open(third.host);
    clock.pass(120_000);
    expect(third.reports).toEqual(['store-damaged']);
    // reason: test data may use any text as an id.
    expect(third.host.facts('room' as SpaceId)?.damage?.message).toContain('may be lost');
    expect(total(found) + total(found, 'lost')).toBe(3);
    expect(found.pending()).toEqual([]);
    expect(found.replica).not.toBe(room.replica);
  });
});
