/**
 * A train ride (`--world train`). The other worlds ask that everything settles once their faults
 * are over, which a transfer that starts over after each cut does, too. Here the faults never end:
 * one errand must get done while the link keeps breaking, and without wasting much of it.
 */
import { isDeepStrictEqual } from 'node:util';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import type { Random } from '../world/random.js';
import type { World } from '../world/world.js';
import { Device, startServer } from './cast.js';
import type { Ride } from './draw.js';
import { ERRANDS, TEAM, type Errand } from './errands.js';

const PROGRESS = 'a transfer makes progress while the link keeps breaking';
/** The teammate's commits and the heartbeats, in bytes per ms. */
const BACKGROUND = 3;
/** Each cut may lose the message that is on its way. */
const LOST_PER_CUT = 40_000;
const HOPELESS_MS = 400_000;

export function playRide(world: World, random: Random, ride: Ride): void {
  const { keptEntries, openMs, tunnelMs, bytesPerMs } = ride;
  const node = startServer(world, random.fork('server'), ride.groups, keptEntries ? { keptEntriesMax: keptEntries } : {});
  const addresses = ['ws://a', 'ws://b'].slice(0, ride.addresses);
  const deviceOf = (user: string): Device => new Device(world, node, { user, addresses, random: random.fork(user) });
  const [passenger, teammate] = [deviceOf('passenger'), deviceOf('teammate')];
  const { line } = passenger;
  let [departedMs, cuts] = [0, 0];
  const planTunnel = (afterMs: number): void => void world.after(afterMs + openMs * (0.8 + 0.4 * random.unit()), () => {
    cuts += 1;
    line.enterTunnel(tunnelMs);
    // As a browser does when the network is back.
    world.after(tunnelMs, () => passenger.host.hurry());
    planTunnel(tunnelMs);
  });
  const depart = (): void => {
    departedMs = world.now;
    line.quality = ride;
    line.carried = line.hangUps.length = 0;
    if (ride.isAlone) teammate.host.goOffline();
    if (openMs > 0) planTunnel(0);
  };
  const errand: Errand = ERRANDS[ride.errand]({ world, random: random.fork('errand'), passenger, teammate, depart });
  if (ride.hopeless !== undefined) return mustSayWhy(world, passenger, errand, ride.hopeless);

  // The first cut may lose all that the first link has carried, because nothing was sliced yet.
  const dueBytes = 1.3 * errand.bytes + Math.min(errand.bytes, bytesPerMs * 1.2 * (openMs || 45_000));
  const dueMs = 3 * dueBytes / bytesPerMs * (1 + tunnelMs / (openMs || Infinity));
  const facts = (): string =>
    `${line.carried} bytes for ${errand.bytes} after ${Math.round(world.now - departedMs)} ms and ${cuts} cuts, ${JSON.stringify(ride)}`;
  while (!errand.isDone()) {
    const ms = world.now - departedMs;
    if (ms > dueMs || line.carried > dueBytes + BACKGROUND * ms + LOST_PER_CUT * cuts) throw new Violation(PROGRESS, facts());
    // One link may end in a long frame to the device, which then asks for slices.
    if (line.hangUps.length > 1) throw new Violation('nobody ends a link that carries data', `${line.hangUps.join()}, ${facts()}`);
    world.run(world.now + 1_000);
  }
  world.trace(`done: ${facts()}`);
  passenger.host.goOffline();
  if (!isDeepStrictEqual(...errand.results())) throw new Violation('what crosses a bad link arrives unchanged', facts());
}

function mustSayWhy(world: World, { host, reports }: Device, errand: Errand, words: string): void {
  const said = new Set<string | undefined>();
  host.machine.onHealthChange(() => said.add(host.facts(spaceId(TEAM))?.stalled?.message));
  for (const endMs = world.now + HOPELESS_MS; world.now < endMs && !errand.isDone();) {
    world.run(world.now + 1_000);
    if ([...said, errand.stalled?.(), ...reports.map(({ message }) => message)].some((message) => message?.includes(words))) return;
  }
  throw new Violation('a transfer that cannot make progress says why', `done: ${errand.isDone()}, said: ${[...said].join()}`);
}
