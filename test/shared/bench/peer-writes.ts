/**
 * What a write costs on a device that holds few or many pending updates of a peer. These have
 * another home and write to the same row, so each write must record that it follows them.
 */
import { World, type Member } from '../../features/peers/world.js';
import { ownMs } from './processor-time.js';
import { median } from './statistics.js';

const PENDING = [100, 10_000];
const ROUNDS = 9;
const WRITES = 300;

export async function measurePeerWrites(): Promise<Record<string, number>> {
  const devices = PENDING.map(deviceWith);
  const samples = devices.map((): number[] => []);
  for (let round = 0; round < ROUNDS; round++) {
    devices.forEach(({ world, device }, i) => samples[i]?.push(microsecondsOfWrite(world, device)));
  }
  const [few = 0, many = 0] = samples.map(median);
  return { 'write_us.100': few, 'write_us.10000': many, ratio: many / few };
}

function deviceWith(pending: number): { readonly world: World; readonly device: Member } {
  const world = new World();
  const peer = world.member('ann');
  const device = world.member('bob');
  for (const member of world.members) {
    member.open('other');
    member.online();
    world.pass(1);
    member.offline();
  }
  world.pass(3);
  for (let total = 0; total < pending; total++) peer.open('other').mutate('setMoney', { team: total }, 1);
  world.connect(peer, device);
  if (device.money('team') !== pending - 1) throw new Error("The peer's updates have not arrived.");
  device.leavePeers();
  world.settle();
  return { world, device };
}

/** It includes the end of the turn, in which the update is saved. */
function microsecondsOfWrite(world: World, device: Member): number {
  const startMs = ownMs();
  for (let total = 0; total < WRITES; total++) {
    device.open('team').mutate('setMoney', { team: total }, 1);
    world.settle();
  }
  return 1_000 * (ownMs() - startMs) / WRITES;
}
