/** A new device must tell whether a space is empty, still loading, or cannot be loaded. */
import { describe, expect, it } from 'vitest';
import { cutPages, type PageRow, type SpaceId } from '../protocol/index.js';
import { stallMs } from '../protocol/data/limits.js';
import { PAGE_BOUNDS } from '../protocol/wire/page.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { ReplicaHost } from './replica-host.js';
import { seededEntropy } from './testing/manual-clock.js';
import { ManualStorage } from './testing/manual-storage.js';
import { items, put, world, type App, type Started } from './testing/world.js';

const seen = ({ host }: Pick<Started, 'host'>): unknown => {
  // reason: test data may use any text as an id.
  const facts = host.facts('room' as SpaceId);
  return [facts?.isLoaded, facts?.stalled?.code];
};

describe('a replica without data', () => {
  it.each(['token-expired', 'token-invalid', 'app-newer'])('says that the server refuses it: %s', (code) => {
    const { clock, server, start, open } = world();
    server.refuseHello = () => ({ code, message: 'As told.' });
    const started = start();
    open(started.host);
    clock.pass(9_000);
    expect(seen(started)).toEqual([false, code]);
    server.refuseHello = undefined;
    started.host.hurry();
    clock.settle();
    expect(seen(started)).toEqual([true, undefined]);
  });

  it('says that there is no connection, but not if it is offline on purpose', () => {
    const { clock, server, start, open } = world();
    server.isDown = true;
    const started = start();
    open(started.host);
    clock.pass(9_000);
    expect(seen(started)).toEqual([false, 'not-connected']);
    // reason: test data may use any text as an id.
    expect(started.host.facts('room' as SpaceId)?.stalled?.message)
      .toBe('The server cannot be reached: refused');
    started.host.goOffline();
    expect(seen(started)).toEqual([false, undefined]);
  });

  it('knows that a space is empty after the server has said so, also offline', () => {
    const { clock, start, open } = world();
    const started = start(undefined, { offline: true });
    open(started.host);
    clock.pass(9_000);
    expect(seen(started)).toEqual([false, undefined]);
    started.host.goOnline();
    clock.settle();
    started.host.goOffline();
    expect(seen(started)).toEqual([true, undefined]);
  });

  it('counts as loaded once it has received data, also after a restart', () => {
    const { clock, start, open } = world();
    const storage = new ManualStorage(clock);
    const before = start(storage);
    open(before.host).mutate('put', put('x'), clock.now());
    clock.pass(1_000);
    before.host.close(() => undefined);
    clock.settle();
    const after = start(storage, { offline: true });
    open(after.host);
    expect(seen(after)).toEqual([true, undefined]);
  });

  it('counts as loaded if it has no server', () => {
    const { clock, open } = world();
    const host = new ReplicaHost<App>({
      app, storage: new ManualStorage(clock), clock, entropy: seededEntropy(1), dev: true,
      transports: [],
    });
    host.start(() => undefined);
    clock.settle();
    open(host);
    clock.pass(stallMs);
    expect(seen({ host })).toEqual([true, undefined]);
  });
});

describe('an edit that is made while a slow disk stores a large first load', () => {
  const PAGES = 240;

  function editing() {
    const { clock, start, open } = world();
    const { host, storage } = start(undefined, { offline: true });
    const space = open(host);
    const rows = Array.from({ length: PAGES }, (_, n): PageRow => [`i${100 + n}`, put(`i${100 + n}`)]);
    const pages = [...cutPages('item', rows, { ...PAGE_BOUNDS, rowsPerPageMax: 1 })];
    const finishWrites = (count: number): void => {
      for (let n = 0; n < count; n++) {
        clock.pass(500);
        storage.finishHeld();
        clock.settle();
      }
    };
    storage.isHeld = true;
    space.receiveBase({ history: 'one', csn: 1, at: 1, lamport: 1, ledger: [], pages });
    finishWrites(3);
    expect(storage.keys('pages')).toHaveLength(2);
    space.mutate('put', put('mine'), clock.now());
    return { host, finishWrites, stored: () => items(open(start(storage.copy(), { offline: true }).host)) };
  }

  it('does not wait for a write of each page', () => {
    const { finishWrites, stored } = editing();
    finishWrites(PAGES / 6);
    expect(stored()).toHaveLength(PAGES + 1);
  });

  it('is saved before `close` gives up', () => {
    const { host, finishWrites, stored } = editing();
    const results: unknown[] = [];
    host.close((result) => results.push(result.ok || result.error.code));
    finishWrites(PAGES);
    expect(results).toEqual([true]);
    expect(stored()).toHaveLength(PAGES + 1);
  });
});
