/**
 * Devices of groups in one process, through the public API. Replicas, keys, peers and the primary's
 * server are real. Their disks are in memory, and outlast a reload.
 *
 *     const world = newWorld();
 *     const [ann, bob] = await world.groupOf('ann', 'bob');
 *     await bob.book('blue');
 */
import { memory, openReplica, tabs, type OxbowError, type Replica, type Space } from '@oxbow/sdk';
import { group, type Group, type PrimaryCode, type SpaceRights } from '@oxbow/sdk/group';
import { defineApp, mutation, reject, table, unchecked } from '@oxbow/sdk/internal';
import { peers, type KeyStore } from '@oxbow/sdk/peers';
import { expect, onTestFinished, vi } from 'vitest';
import { fillable } from '../../../packages/sdk/src/drivers/testing/fillable.js';
import { MemoryTabs } from '../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { Wires } from './wires.js';

export const app = defineApp({
  name: 'rooms', version: 1,
  tables: { booking: table<{ room: string; by: string | null }>()({ key: 'room' }) },
  mutations: {
    book: mutation({
      args: unchecked<{ room: string }>(),
      check: (tx, { room }) => !tx.booking.has(room) || reject('taken'),
      apply: (tx, { room }) => tx.booking.put({ room, by: tx.user }, { overwrite: true }),
    }),
  },
});

/** Polls often, because most things here take a few milliseconds. */
export const eventually = <T>(look: () => T): ReturnType<typeof expect.poll<T>> =>
  expect.poll(look, { interval: 10, timeout: 60_000 });

/**
 * The users whose devices are connected with this one as members. A device that is removed during
 * its greeting stays connected as a stranger, without a user and without spaces.
 */
export const usersNear = ({ replica }: Pick<Device, 'replica'>): string[] =>
  replica.peers.list.flatMap(({ user }) => user ?? []);

/** What outlasts a reload. */
export class Disks {
  readonly replica = fillable(memory());
  primary = fillable(memory());
  readonly tabs = new MemoryTabs();
  readonly keys: KeyStore;

  constructor() {
    const keys: Parameters<KeyStore['add']>[0][] = [];
    this.keys = {
      isFile: false,
      read: () => Promise.resolve(keys),
      add: (key) => Promise.resolve(void keys.push(key)),
    };
  }
}

/** One tab of a device, with the space 'team' open. */
export class Device {
  constructor(
    readonly name: string, readonly disks: Disks, readonly group: Group,
    readonly replica: Replica<typeof app>, readonly team: Space<typeof app>,
    readonly seen: { readonly reports: OxbowError[]; loads: number },
  ) {}

  /** Books a room, and returns the kind of the final outcome. */
  async book(room: string): Promise<string> {
    return (await this.team.mutate.book({ room }).until('decided')).kind;
  }

  /** Such as `['blue: ann']`. */
  bookings(view: 'committed' | 'tentative' = 'committed'): string[] {
    return this.team.query((tx) => tx.booking.all().map(({ room, by }) => `${room}: ${by}`), { view });
  }

  get members(): string[] {
    return this.group.state.members.map(({ user }) => user);
  }
}

export class World {
  readonly wires = new Wires();
  readonly #devices = new Set<Device>();

  /** `own` replaces the app, or the code of the primary. */
  constructor(readonly own: { readonly app?: typeof app; readonly code?: PrimaryCode } = {}) {}

  /** A device that is in no group yet. With the `disks` of another one: a further tab of it. */
  async device(name: string, disks = new Disks()): Promise<Device> {
    const seen: Device['seen'] = { reports: [], loads: 0 };
    const trip = group('trip', {
      storage: disks.primary,
      primary: () => {
        seen.loads += 1;
        return this.own.code ? Promise.resolve(this.own.code) : import('@oxbow/server/in-page');
      },
    });
    const replica = await openReplica({
      app: this.own.app ?? app, storage: disks.replica, dev: false, onReport: (error) => seen.reports.push(error),
      sync: [
        trip, tabs({ driver: disks.tabs.tab((task) => void setImmediate(task)) }),
        peers({ keys: disks.keys, connection: () => this.wires.connection(name) }),
      ],
    });
    const device = new Device(name, disks, trip, replica, await replica.open('team'), seen);
    this.#devices.add(device);
    return device;
  }

  /** The first user founds a group, and the others join it. */
  async groupOf<const Users extends readonly [string, ...string[]]>(
    ...users: Users
  ): Promise<{ [At in keyof Users]: Device }> {
    const [founder, ...others] = users;
    const primary = await this.device(founder);
    await primary.group.found({ user: founder });
    const devices = [primary];
    for (const user of others) devices.push(await this.admit(primary, await this.device(user)));
    // reason: there is one device for each user.
    return devices as { [At in keyof Users]: Device };
  }

  /** Resolves when the new member has its certificate and the rows of 'team'. */
  async admit(primary: Device, device: Device, spaces: SpaceRights = { '*': 'rw' }): Promise<Device> {
    const invitation = await primary.group.invite({ user: device.name, spaces });
    await primary.group.admit(await device.group.join(invitation));
    // `eventually` does not work in tests that run side by side.
    await vi.waitUntil(() => device.group.state.isReached && device.replica.peers.isCertified
      && device.members.includes(device.name), { interval: 10, timeout: 60_000 });
    if ('*' in spaces || 'team' in spaces) await device.replica.read(['team'], () => undefined, { timeoutMs: 60_000 });
    return device;
  }

  /** Connects two devices by hand. */
  async link(a: Device, b: Device): Promise<void> {
    await a.replica.peers.connect(await b.replica.peers.answer(await a.replica.peers.invite()));
  }

  async close(device: Device): Promise<void> {
    this.#devices.delete(device);
    await device.replica.close({ discard: true });
    if (![...this.#devices].some(({ name }) => name === device.name)) this.wires.cut(device.name);
  }

  /** The device starts again, without its connections. */
  async reload(device: Device): Promise<Device> {
    await this.close(device);
    return this.device(device.name, device.disks);
  }

  async end(): Promise<void> {
    for (const device of [...this.#devices].reverse()) await this.close(device);
  }
}

/** A world that ends with the test. */
export function newWorld(): World {
  const world = new World();
  onTestFinished(() => world.end());
  return world;
}
