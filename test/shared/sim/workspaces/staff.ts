/** The users of a workspace. This class plans what they do, and the faults of their devices. */
import type { Part, Setting } from '../setting.js';
import { Turmoil } from '../world/turmoil.js';
import { STAFF } from './app.js';
import { WorkspaceChecks } from './checks.js';
import { StaffDevice } from './staff-device.js';

const ACT_EVERY_MS = 250;
const DEPART_EVERY_MS = 1_500;
const TRESPASS_EVERY_MS = 2_000;
const CRASH_EVERY_MS = 8_000;
const OFFLINE_EVERY_MS = 6_000;
const RESTED_MS = 120_000;
const LOOK_EVERY_MS = 1_000;

export class Staff implements Part {
  readonly checks: WorkspaceChecks;
  readonly #setting: Setting;
  readonly #turmoil: Turmoil;
  /** In half of the runs, users also leave, step down, rename and delete. */
  readonly #departures: Turmoil | undefined;
  readonly #trespasses: Turmoil;
  readonly #devices: readonly StaffDevice[];

  constructor(setting: Setting) {
    this.#setting = setting;
    this.#turmoil = new Turmoil(setting.world, setting.seeds.fork('faults of staff'));
    const departures = setting.seeds.fork('departures');
    this.#departures = departures.chance(0.5) ? new Turmoil(setting.world, departures) : undefined;
    this.#trespasses = new Turmoil(setting.world, setting.seeds.fork('trespasses'));
    this.checks = new WorkspaceChecks(setting);
    const parts = { setting, checks: this.checks, secrets: [] };
    this.#devices = STAFF.map((name) => new StaffDevice(name, parts));
  }

  begin(): void {
    const turmoil = this.#turmoil;
    for (const device of this.#devices) {
      device.start();
      turmoil.every(ACT_EVERY_MS, () => device.act());
      this.#departures?.every(DEPART_EVERY_MS, () => device.depart());
      this.#trespasses.every(TRESPASS_EVERY_MS, () => device.trespass());
      turmoil.every(CRASH_EVERY_MS, () => {
        if (!device.process.isAlive) return;
        device.crash();
        turmoil.later(300, () => device.start());
      });
      turmoil.every(OFFLINE_EVERY_MS, () => {
        device.setOnline(false);
        turmoil.later(1_000, () => device.setOnline(true));
      });
    }
  }

  heal(): void {
    this.#turmoil.end();
    this.#departures?.end();
    this.#trespasses.end();
    for (const device of this.#devices) {
      if (!device.process.isAlive) device.start();
      device.setOnline(true);
    }
  }

  tryAgain(): void {
    // Users need not do anything: their devices connect again by themselves.
  }

  get isSettled(): boolean {
    return this.#devices.every(({ isSettled }) => isSettled);
  }

  /** Members must get all rows, and former members must lose them, without doing anything. */
  lastActs(): void {
    const { world } = this.#setting;
    const deadline = world.now + RESTED_MS;
    for (;;) {
      const [fault] = this.#devices.flatMap((device) => device.fault ?? []);
      if (fault === undefined) return;
      if (world.now >= deadline) throw fault;
      world.run(world.now + LOOK_EVERY_MS);
    }
  }

  check(): void {
    this.checks.checkHomes();
  }

  get state(): string {
    return this.#devices.map(({ state }) => state).join(', ');
  }
}
