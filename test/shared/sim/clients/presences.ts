/**
 * Programs and tabs show values to each other while they suffer their usual faults. Each value
 * names its author, so an entry can be checked as soon as it is seen. At rest, each list must have
 * exactly the other tabs that are there, with their newest values.
 */
import type { Presence, PresenceEntry } from '../../../../packages/sdk/src/api/presence.js';
import { extend, newPresence } from '../../../../packages/sdk/src/features/presence/presence.js';
import { Closing } from '../../../../packages/sdk/src/host/closing.js';
import type { ExtendedHost } from '../../../../packages/sdk/src/host/host-config.js';
import { Violation } from '../checks/checkers.js';
import type { Device } from '../checks/devices.js';
import { PRESENCE_MARK } from '../checks/erased-data.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import type { Process } from '../world/world.js';
import { app, SHOWN, type Shown } from './app.js';
import { spaceId } from './open-space.js';

const presenceApp = { ...app, presence: SHOWN };

const ACT_EVERY_MS = 100;
/** Peers keep an entry for 30 s. */
const REST_MS = 45_000;
const LOOK_EVERY_MS = 500;

export interface PresentDevice extends Device {
  readonly process: Process;
  readonly openSpaces: readonly string[];
}

/** One tab in one space. */
interface Viewer {
  readonly device: PresentDevice;
  readonly space: string;
  readonly host: PresentDevice['host'];
  readonly presence: Presence<typeof presenceApp>;
  readonly close: () => void;
  shown: Shown | undefined;
}

/** Adds presence to a replica, and checks everything that it writes to its disk. */
export function withPresence({ name }: Process, host: ExtendedHost): void {
  extend(host);
  const { out } = host.machine;
  const persist = out.persist.bind(out);
  out.persist = (ops, token) => {
    if (JSON.stringify(ops).includes(PRESENCE_MARK)) throw new Violation('no presence value reaches a disk', name);
    persist(ops, token);
  };
}

export class Presences {
  readonly #setting: Setting;
  readonly #devices: () => readonly PresentDevice[];
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  #viewers: Viewer[] = [];
  #moves = 0;

  constructor(setting: Setting, devices: () => readonly PresentDevice[]) {
    this.#setting = setting;
    this.#devices = devices;
    this.#random = setting.seeds.fork('presence');
    this.#turmoil = new Turmoil(setting.world, this.#random);
  }

  begin(): void {
    this.#turmoil.every(ACT_EVERY_MS, () => {
      this.#follow();
      const viewers = this.#viewers.filter(({ device: { process } }) => !process.isPaused);
      if (viewers.length > 0) this.#show(this.#random.pick(viewers), this.#random.chance(0.9));
    });
  }

  heal(): void {
    this.#turmoil.end();
  }

  /** No tab changes its value meanwhile, because a new value would mend a lost one. */
  checkAtRest(): void {
    const { world } = this.#setting;
    const deadline = world.now + REST_MS;
    for (;;) {
      this.#follow();
      const [wrong] = this.#viewers.flatMap((viewer) => this.#mistakeOf(viewer) ?? []);
      if (wrong === undefined) return;
      if (world.now >= deadline) throw new Violation('at rest, presence lists exactly the connected tabs', wrong);
      world.run(world.now + LOOK_EVERY_MS);
    }
  }

  /** Uses presence in the spaces that the running devices have open, and in no others. */
  #follow(): void {
    const devices = this.#devices();
    this.#viewers = this.#viewers.filter(({ device, space, host, close }) => {
      const { process, openSpaces } = device;
      if (!process.isAlive || host?.isClosed !== false || host !== device.host) return false;
      if (process.isPaused || openSpaces.includes(space)) return true;
      close();
      return false;
    });
    for (const device of devices.filter(({ process }) => process.isAlive && !process.isPaused)) {
      for (const space of device.openSpaces) {
        if (!this.#viewers.some((viewer) => viewer.device === device && viewer.space === space)) this.#enter(device, space);
      }
    }
  }

  #enter(device: PresentDevice, space: string): void {
    if (device.host?.isClosed !== false) return;
    const { machine } = device.host;
    let close = (): void => undefined;
    const presence = newPresence({
      app: presenceApp, id: spaceId(space), closing: new Closing(), page: { ask: (ask) => ask({ machine }) },
      report: (error) => { throw error.cause; },
      onClose: (end) => { close = end; },
    });
    const viewer: Viewer = { device, space, host: device.host, presence, close, shown: undefined };
    presence.subscribe(() => {
      for (const entry of presence.others) this.#checkEntry(viewer, entry);
    });
    this.#viewers.push(viewer);
    this.#show(viewer, true);
  }

  #show(viewer: Viewer, isShown: boolean): void {
    const { device: { name: tab, user }, space, presence } = viewer;
    viewer.shown = isShown ? { tab, user, space, move: `${PRESENCE_MARK} ${++this.#moves}` } : undefined;
    presence.set(viewer.shown);
  }

  #checkEntry({ device, space }: Viewer, { user, value }: PresenceEntry<Shown>): void {
    const { rights } = this.#setting;
    const where = `${device.name} sees ${JSON.stringify(value)} of ${user} in ${space}`;
    // The tabs of one browser see each other without any right.
    if (value.user === device.user && value.space === space) return;
    if (value.user !== user) throw new Violation('an entry of presence names its author', where);
    if (value.space !== space || [value.user, device.user].some((one) => rights.hasNeverRead(one, space))) {
      throw new Violation('no presence value reaches a stranger', where);
    }
  }

  /** Undefined: the list is right. */
  #mistakeOf(viewer: Viewer): string | undefined {
    const { device, space, presence } = viewer;
    const seen = presence.others.map(({ value }) => value.move);
    const possible = new Set<string>();
    for (const other of this.#viewers) {
      if (other === viewer || other.space !== space || other.shown === undefined) continue;
      const isSameBrowser = other.device.disk === device.disk;
      const rights = isSameBrowser ? [] : [viewer, other].map((one) => this.#mayRead(one));
      if (rights.includes(false)) continue;
      const { move } = other.shown;
      possible.add(move);
      if (!rights.includes(undefined) && !seen.includes(move)) return `${device.name} lacks ${other.device.name} in ${space}`;
    }
    const ghost = presence.others.find(({ value }) => !possible.delete(value.move));
    return ghost && `${device.name} still lists ${JSON.stringify(ghost)}`;
  }

  /** Undefined: it is open, because a link keeps the rights of the token with which it began. */
  #mayRead({ device: { user }, space }: Viewer): boolean | undefined {
    const { rights, access } = this.#setting;
    if (rights.hasNeverRead(user, space)) return false;
    if (access !== undefined) return ['r', 'all'].includes(rights.of(user, space));
    return rights.areAllReturned || !rights.wasLimited(user, space) ? true : undefined;
  }
}
