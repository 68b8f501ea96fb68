/** `space.read` loads its code on demand, and waits for it as it waits for the server. */
import { describe, expect, it } from 'vitest';
import type { Done } from '../drivers/storage/storage.js';
import { sharedLoad } from '../host/on-demand.js';
import { world } from '../host/testing/world.js';
import { featuresWith } from '../open-replica.js';
import type { SpaceId } from '../protocol/index.js';
import { shelfApp as app } from '../replica/testing/shelf-app.js';
import { Replica } from './replica.js';
import { readWhenCurrent } from './space-read.js';

async function roomWithoutCode({ offline = false } = {}) {
  const { clock, start } = world();
  const { host } = start(undefined, { offline });
  const network = { hasCode: false };
  const reads = sharedLoad(async () => {
    if (!network.hasCode) throw new TypeError('Failed to fetch');
    return { readWhenCurrent };
  });
  const page = {
    present: host, onEnd: undefined, onDropped: undefined,
    hold(space: SpaceId, _use: unknown, done: Done<unknown>) {
      host.open(space, done);
      return () => host.closeSpace(space);
    },
    ask: (ask: (of: typeof host) => () => void) => ask(host),
    close: (done: Done<void>) => host.close(done),
  };
  const features = { ...featuresWith(undefined), reads };
  const replica = new Replica({ app, page, clock, features, onClose: () => undefined, onReport: () => undefined });
  const opened = replica.open('room', { wait: false });
  clock.settle();
  const pass = async (ms: number): Promise<void> => {
    await new Promise(setImmediate);
    clock.pass(ms);
  };
  return { room: await opened, network, pass };
}

describe('a read whose code cannot be loaded', () => {
  it('fails after its timeout, as if the server did not answer', async () => {
    const { room, pass } = await roomWithoutCode({ offline: true });
    const reading = room.read(() => 'read');
    await pass(5_000);
    await expect(reading).rejects.toMatchObject({ code: 'read-unavailable', message: expect.stringContaining('Go online') });
  });

  it('does not tell a connected user to go online', async () => {
    const { room, pass } = await roomWithoutCode();
    const reading = room.read(() => 'read');
    await pass(5_000);
    expect(room.health.links).toMatchObject([{ state: 'live' }]);
    await expect(reading).rejects.toThrow('The code for reads did not load within 5000 ms. Wait longer');
  });

  it('succeeds if the code arrives in time', async () => {
    const { room, network, pass } = await roomWithoutCode();
    const reading = room.read(() => 'read', { timeoutMs: 60_000 });
    await pass(5_000);
    network.hasCode = true;
    await pass(5_000);
    await pass(1_000);
    expect(await reading).toBe('read');
  });

  it('fails at once in a closed space', async () => {
    const { room } = await roomWithoutCode();
    room.close();
    await expect(room.read(() => 'read')).rejects.toMatchObject({ code: 'space-not-open' });
  });
});
