/** The handshakes of many spaces take more bytes than a short link carries. */
import { describe, expect, test } from 'vitest';
import { spaceId } from '../clients/open-space.js';
import { Random } from '../world/random.js';
import { World } from '../world/world.js';
import { Device, startServer } from './cast.js';

const NAMES = Array.from({ length: 200 }, (_, at) => spaceId(`team${at}`));
const LINK_BYTES = 40_000;

function office() {
  const random = new Random(1);
  const world = new World(random, false);
  const node = startServer(world, random.fork('server'), 1);
  const deviceOf = (user: string): Device => new Device(world, node, { user, addresses: ['ws://a'], random: random.fork(user) });
  const [passenger, teammate] = [deviceOf('passenger'), deviceOf('teammate')];
  const { host, line } = passenger;
  host.goOffline();
  const write = (device: Device, names = NAMES): void => {
    for (const name of names) device.put(name, [{ id: 'note', text: name }]);
    world.run(world.now + 1_000);
  };
  /** Cuts link after link, for a minute at most. */
  const rideUntil = (isDone: () => boolean): void => {
    line.quality = { roundTripMs: 20, bytesPerMs: 100 };
    host.goOnline();
    for (const endMs = world.now + 60_000; world.now < endMs && !isDone();) {
      line.carried = 0;
      while (line.carried < LINK_BYTES && world.now < endMs) world.run(world.now + 5);
      line.enterTunnel(0);
    }
    host.goOffline();
  };
  return { passenger, teammate, write, rideUntil };
}

describe('with 200 spaces, on links that each carry 40 kB', () => {
  test.each(['open', 'closed'])('the updates of %s spaces are committed', (state) => {
    const { passenger, passenger: { host }, write, rideUntil } = office();
    write(passenger);
    if (state === 'closed') for (const name of NAMES) host.closeSpace(name);
    rideUntil(() => host.unshared.unsynced === 0);
    expect(host.unshared.unsynced).toBe(0);
  });

  test.each([200, 1])('the commits in the last %i of them arrive', (count) => {
    const { passenger, teammate, write, rideUntil } = office();
    const spaces = NAMES.map((name) => passenger.open(name)).slice(-count);
    write(teammate, NAMES.slice(-count));
    rideUntil(() => spaces.every(({ csn }) => csn > 0));
    expect(NAMES.flatMap((name) => passenger.texts(name))).toEqual(NAMES.slice(-count));
  });
});
