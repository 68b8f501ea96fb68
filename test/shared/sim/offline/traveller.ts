/**
 * A browser that keeps all spaces of a run offline, and opens one only for a moment. It belongs to
 * a user whose rights change, and who discards work in lost spaces. Its tabs come, crash and
 * freeze, and its disk fills up and is deleted.
 */
import { MemoryTabs } from '../../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { Violation } from '../checks/checkers.js';
import { ProfileDisk } from '../clients/profile-disk.js';
import type { Part, Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { OfflineChecks } from './checks.js';
import { TravellerTab } from './traveller-tab.js';
import { WorkChecks } from './work-checks.js';

const USER = 'client2';
export const TRAVELLER_TABS = ['a', 'b', 'c'].map((tab) => `${USER}+trip-${tab}`);

const ACT_EVERY_MS = 700;
const CRASH_EVERY_MS = 9_000;
const FREEZE_EVERY_MS = 15_000;
const OFFLINE_EVERY_MS = 5_000;
const DISK_FAULT_EVERY_MS = 12_000;
const REWRITTEN_MS = 3_000;
const RESTED_MS = 120_000;
const LOOK_EVERY_MS = 1_000;
/** Within this time a device checks the stored spaces that nobody watches, or reconnects. */
const QUIET_MS = 5_000;

export class Traveller implements Part {
  readonly name = 'the traveller';
  readonly user = USER;
  readonly disk: ProfileDisk;
  readonly checks: OfflineChecks;
  readonly #setting: Setting;
  readonly #work: WorkChecks;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #tabs: readonly TravellerTab[];

  constructor(setting: Setting) {
    const { world, seeds, swarm: { programs } } = setting;
    this.#setting = setting;
    const random = this.#random = seeds.fork('traveller');
    this.#turmoil = new Turmoil(world, random.fork('faults'));
    const faults = { ...programs.disk, broken: random.pick([0, 0.02]) };
    const disk = this.disk = new ProfileDisk('trip', world, { random: random.fork('disk'), faults });
    const checks = this.checks = new OfflineChecks(setting, USER, disk);
    disk.onFreed = (space) => checks.evicted(space);
    const work = this.#work = new WorkChecks(setting, USER, disk);
    const parts = { setting, disk, checks, work, tabs: new MemoryTabs() };
    this.#tabs = TRAVELLER_TABS.slice(0, random.int(1, 3)).map((name) => new TravellerTab(name, parts));
  }

  begin(): void {
    const [turmoil, { disk }, { world }] = [this.#turmoil, this, this.#setting];
    for (const tab of this.#tabs) {
      turmoil.later(500, () => tab.start());
      turmoil.every(ACT_EVERY_MS, () => tab.act());
      turmoil.every(CRASH_EVERY_MS, () => {
        if (!disk.isRewritten) return;
        tab.crash();
        turmoil.later(500, () => tab.start());
      });
      turmoil.every(FREEZE_EVERY_MS, () => {
        if (!disk.isRewritten || !tab.process.isAlive) return;
        tab.process.pause();
        turmoil.later(3_000, () => tab.process.resume());
      });
    }
    turmoil.every(OFFLINE_EVERY_MS, () => {
      this.#random.pick(this.#tabs).setOnline(false);
      turmoil.later(1_000, () => this.#random.pick(this.#tabs).setOnline(true));
    });
    turmoil.every(DISK_FAULT_EVERY_MS, () => {
      if (!disk.isRewritten) return;
      disk.isFull = true;
      turmoil.later(500, () => { disk.isFull = false; });
    });
    turmoil.every(DISK_FAULT_EVERY_MS, () => {
      if (!disk.mayBeDeleted || !this.#tabs.every(({ isRunning }) => isRunning)) return;
      world.trace('the disk of the traveller is deleted');
      disk.delete(REWRITTEN_MS);
      this.checks.deleted();
    });
  }

  heal(): void {
    this.#turmoil.end();
    this.disk.isSound = true;
    this.disk.isFull = false;
    for (const tab of this.#tabs) tab.heal();
    if (!this.#tabs.some(({ keepsAll }) => keepsAll)) this.#random.pick(this.#tabs).keepAll();
  }

  tryAgain(): void {
    for (const tab of this.#tabs) tab.heal();
  }

  get isSettled(): boolean {
    return this.#tabs.every(({ isSaved }) => isSaved) && this.#work.isSettled;
  }

  /** Some rights are still missing. */
  lastActs(): void {
    this.#awaitCurrent();
    this.#reconnect();
    this.#work.excuseCommitted();
  }

  /** All rights have returned. */
  check(): void {
    this.#awaitCurrent();
    this.#work.checkDiscarded();
  }

  get state(): string {
    return this.#tabs.map(({ state }) => state).join(', ');
  }

  /** The disk must get there without anything that the app does. */
  #awaitCurrent(): void {
    const { world } = this.#setting;
    const deadline = world.now + RESTED_MS;
    for (;;) {
      const fault = this.checks.faultAtRest() ?? this.#tabs.map(({ fault }) => fault).find(Boolean);
      if (fault === undefined) return;
      if (world.now >= deadline) throw fault;
      world.run(world.now + LOOK_EVERY_MS);
    }
  }

  #reconnect(): void {
    const { world } = this.#setting;
    const [tab] = this.#tabs;
    // A tab that first hears of a commit through the reconnect is right to ask for it.
    world.run(Math.max(world.now, ...this.#tabs.map(({ deafUntil }) => deafUntil)) + QUIET_MS);
    if (this.checks.faultAtRest() !== undefined) return;
    const before = this.checks.storedHeads();
    for (const { loaded } of this.#tabs) loaded.clear();
    for (const isOnline of [false, true]) {
      tab?.setOnline(isOnline);
      world.run(world.now + (isOnline ? QUIET_MS : LOOK_EVERY_MS));
    }
    const fetched = this.#tabs.flatMap(({ loaded }) => [...loaded]);
    // A space may have changed a moment ago, so its new commits may not be on the disk yet.
    this.#awaitCurrent();
    const after = this.checks.storedHeads();
    for (const space of fetched) {
      if (!before.has(space) || before.get(space) !== after.get(space)) continue;
      throw new Violation('a reconnect fetches only the spaces that have changed', space);
    }
  }
}
