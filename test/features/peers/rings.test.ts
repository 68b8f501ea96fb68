/**
 * The shape of large groups. Only the server's introductions and each replica's meetings are real
 * here, because greetings and signatures would take a hundred times as long.
 */
import { describe, expect, it } from 'vitest';
import { seeds } from '../../chance.js';
import { Meetings } from '../../../packages/sdk/src/features/peers/machine/meetings.js';
import * as limits from '../../../packages/sdk/src/protocol/data/limits.js';
import type { ReplicaId, Signal } from '../../../packages/sdk/src/protocol/index.js';
import { Introductions, type Present } from '../../../packages/server/src/group/peers/introductions.js';
import { spaceOf } from '../../../packages/server/src/group/testing/test-server.js';
import { Random } from '../../shared/sim/world/random.js';

const space = spaceOf('team');
const SERVER = -1;

/** The number of a link is that of the device at its other end. */
interface Device extends Present {
  readonly number: number;
  readonly links: Set<Device>;
  readonly meetings: Meetings;
}

class Hall {
  readonly #devices: Device[] = [];
  readonly #tasks: (() => void)[] = [];
  readonly #alone = new Set<Device>();
  readonly random: Random;

  constructor(seed: number) {
    this.random = new Random(seed);
  }

  /** Devices arrive at a server of their own, one after the other. */
  arrive(count: number, hasFingers = true): Device[] {
    const server = new Introductions();
    return Array.from({ length: count }, () => {
      const device = this.#make(server, hasFingers);
      server.add(space, device);
      this.#settle();
      return device;
    });
  }

  /** The server is lost, together with these devices. */
  lose(gone: readonly Device[]): void {
    for (const device of gone) {
      for (const other of device.links) {
        other.links.delete(device);
        other.meetings.introducerGone(device.number);
        this.#introduce(other);
      }
      device.links.clear();
    }
    for (const device of this.#devices.filter((one) => one.links.size > 0)) {
      this.#alone.add(device);
      device.meetings.introducerGone(SERVER);
    }
    this.#settle();
  }

  connectByHand(a: Device, b: Device): void {
    this.#open(a, b);
    this.#settle();
  }

  #open(a: Device, b: Device): void {
    for (const [one, other] of [[a, b], [b, a]] as const) {
      one.links.add(other);
      one.meetings.met(other.replica, other.number);
    }
    for (const one of [a, b]) this.#introduce(one);
  }

  #introduce({ links, number }: Device): void {
    for (const to of links) {
      const replicas = [...links].filter((one) => one !== to).map(({ replica }) => replica);
      to.meetings.named(number, { kind: 'present', space, replicas });
    }
  }

  #settle(): void {
    do {
      for (const task of this.#tasks.splice(0)) task();
      for (const device of this.#devices) {
        if (device.meetings.takeNews()) device.meetings.seek(space, this.#alone.has(device), 0);
      }
    } while (this.#tasks.length > 0);
  }

  #make(server: Introductions, hasFingers: boolean): Device {
    // reason: any text will do for the order of the ring.
    const replica = this.random.unit().toFixed(12) as ReplicaId;
    const [links, number] = [new Set<Device>(), this.#devices.length];
    const later = (task: () => void): void => { this.#tasks.push(task); };
    const pass = (introducer: number, signal: Signal): void => {
      if (introducer === SERVER) return server.pass(device, signal);
      const to = [...this.#devices[introducer]?.links ?? []].find((one) => one.replica === signal.to);
      to?.meetings.onSignal(introducer, signal, 0);
    };
    let meeting = 0;
    const meetings: Meetings = new Meetings({
      self: () => replica, linked: () => new Set([...links].map((one) => one.replica)),
      silent: () => new Set(), isSilent: () => false, isMember: () => true, addresses: () => new Map(),
      linksMax: limits.peerLinksMax, nextNumber: () => ++meeting, random: () => this.random.unit(),
      say: (introducer, signal) => later(() => pass(introducer, signal)),
      out: {
        describe: (of, offer) => later(() => meetings.described(of, `${offer ? 'a' : 'o'} ${number}`, 0)),
        accept: (_of, answer) => later(() => this.#open(device, this.#devices[Number(answer.slice(2))] ?? device)),
        dial: () => undefined, abandon: () => undefined,
      },
    });
    const device: Device = {
      replica, number, links, meetings,
      send: (message) => {
        if (message.kind === 'signal') meetings.onSignal(SERVER, message, 0);
        if (message.kind === 'present') meetings.named(SERVER, hasFingers ? message : { ...message, fingers: undefined });
      },
    };
    this.#devices.push(device);
    return device;
  }
}

/** The longest way from the first device, in hops. Infinity: some are not reached. */
function hopsIn(devices: readonly Device[]): number {
  const hops = new Map(devices.slice(0, 1).map((device) => [device, 0]));
  for (const [{ links }, count] of hops) for (const other of links) if (!hops.has(other)) hops.set(other, count + 1);
  return hops.size < devices.length ? Infinity : Math.max(...hops.values());
}

describe('a large group', () => {
  it.each([['a server', true], ['an introducer that names no fingers', false]])('stays whole if 10 of 100 members vanish with %s', (_, hasFingers) => {
    const isWhole = (seed: number): boolean => {
      const hall = new Hall(seed);
      const devices = hall.arrive(100, hasFingers);
      const gone = devices.filter((_, index) => index % 10 === 0);
      hall.lose(gone);
      return hopsIn(devices.filter((one) => !gone.includes(one))) < Infinity;
    };
    expect(seeds(2).filter((seed) => !isWhole(seed))).toEqual([]);
  });

  it('stays whole after one link by hand has joined two parts, although these two devices leave', () => {
    const isWhole = (seed: number): boolean => {
      const hall = new Hall(seed);
      const parts = [hall.arrive(40), hall.arrive(40)] as const;
      hall.lose([]);
      const pair = [hall.random.pick(parts[0]), hall.random.pick(parts[1])] as const;
      hall.connectByHand(...pair);
      hall.lose(pair);
      return hopsIn(parts.flat().filter((one) => !pair.includes(one))) < Infinity;
    };
    expect(seeds(4).filter((seed) => !isWhole(seed))).toEqual([]);
  });
});
