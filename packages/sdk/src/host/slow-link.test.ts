/**
 * A connection of 10 kB/s, as on a train. It must not be cut while data arrives, and it must be
 * reported if none does.
 */
import { describe, expect, it } from 'vitest';
import { memoryTransport } from '../drivers/transport/transport-memory.js';
import type { SpaceId } from '../protocol/index.js';
import { partCharsTarget, stallMs, vainLinksMax } from '../protocol/data/limits.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { ReplicaHost } from './replica-host.js';
import { seededEntropy } from './testing/manual-clock.js';
import { ManualStorage } from './testing/manual-storage.js';
import { slowTransport, type Line } from './testing/slow-transport.js';
import { put, world, type App } from './testing/world.js';

const wide = (id: string) => ({ ...put(id), shelf: 'a'.repeat(150) });

/** A new device on this connection. The space has this many rows of about 200 chars each. */
function onTrain(rows: number, options: Partial<Line> = {}) {
  const { clock, server, start, open } = world();
  const there = open(start().host);
  for (let row = 0; row < rows; row++) there.mutate('put', wide(`${row}`), clock.now());
  clock.settle();
  server.space('room').keptFrom = rows;
  const transport = slowTransport(
    memoryTransport({ clock, accept: server.accept }), { clock, charsPerMs: 10, ...options });
  const host = new ReplicaHost<App>({
    app, storage: new ManualStorage(clock), clock, entropy: seededEntropy(99), dev: true,
    transports: [transport],
  });
  host.start(() => undefined);
  clock.settle();
  const space = open(host);
  // reason: test data may use any text as an id.
  const facts = () => host.facts('room' as SpaceId);
  /** The codes of all problems that the health has shown, in order. */
  const told: (string | undefined)[] = [];
  host.machine.onHealthChange(() => {
    const code = facts()?.stalled?.code;
    if (code !== told.at(-1)) told.push(code);
  });
  return { clock, there, transport, host, space, facts, told };
}

describe('a slow connection', () => {
  it('to one of several nodes is not cut while data arrives', () => {
    const addresses = ['ws://a', 'ws://b'];
    const { clock, transport, space, facts } = onTrain(1_500, { addresses });
    space.mutate('put', put('mine'), clock.now());
    clock.pass(40_000);
    expect(facts()).toMatchObject({ isLoaded: true, behind: 0, pending: 0 });
    expect(transport.dialled).toBe(1);
  });

  it('that is always cut before any data has arrived is reported as `no-progress`', () => {
    const { clock, facts, told } = onTrain(500, { carriedChars: partCharsTarget / 2 });
    clock.pass(2 * stallMs);
    expect(facts()).toMatchObject({ isLoaded: false, stalled: { code: 'no-progress' } });
    told.length = 0;
    clock.pass(10 * stallMs);
    expect(told).toEqual(['no-progress']);
  });

  it('gets enough time for the changes of a whole night', () => {
    const { clock, there, host, space, facts, told } = onTrain(10);
    clock.pass(stallMs);
    for (let night = 0; night <= vainLinksMax; night++) {
      host.goOffline();
      space.mutate('put', put(`mine ${night}`), clock.now());
      for (let row = 0; row < 100; row++) there.mutate('put', wide(`${night} ${row}`), clock.now());
      clock.pass(100 * stallMs);
      told.length = 0;
      host.goOnline();
      clock.pass(stallMs);
      expect(facts()).toMatchObject({ behind: 0, pending: 0 });
      expect(told).not.toContain('no-progress');
    }
  });
});
