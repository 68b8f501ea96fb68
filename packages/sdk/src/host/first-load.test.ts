/** A new device must tell whether a space is empty, still loading, or cannot be loaded. */
import { describe, expect, it } from 'vitest';
import type { SpaceId } from '../protocol/index.js';
import { stallMs } from '../protocol/data/limits.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { ReplicaHost } from './replica-host.js';
import { seededEntropy } from './testing/manual-clock.js';
import { ManualStorage } from './testing/manual-storage.js';
import { put, world, type App, type Started } from './testing/world.js';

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
