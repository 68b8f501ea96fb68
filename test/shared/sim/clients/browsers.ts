/**
 * The simulated browser profiles. Users open, close and reload tabs. Tabs crash, and the browser
 * freezes them or deletes their storage. When the faults end, all tabs run again, and each profile
 * has at least one.
 */
import { updateKey } from '@oxbow/sdk/internal';
import { MemoryTabs } from '../../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { checkRolledBack, firstIdOf, rowsAfter, Violation, type Truth } from '../checks/checkers.js';
import type { Customer } from '../checks/service.js';
import { truthOf, type Part, type Setting } from '../setting.js';
import type { BrowserSwarm } from '../swarm.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { Losses } from './losses.js';
import type { Nearby } from './nearby.js';
import { liveOnPhone } from './phone.js';
import { ProfileDisk } from './profile-disk.js';
import { askedIn, everAskedIn, firstIdIn, madeIn, SimTab, tooOldIn, type Profile } from './sim-tab.js';

/**
 * The longest time for which a disk is full at once. It is short, so that updates are rarely sent
 * before they are saved (limits.unsavedLeaveMs), which excuses a change of the profile's id. That
 * still happens if the disk is full again each time that a tab tries to write.
 */
const FULL_MS_MAX = 3_000;
/** After this time, all tabs of a profile know which of them writes to the store. */
const SETTLED_LEADER_TAB_MS = 3_000;
/**
 * If the store is deleted while tabs are open, a tab has written everything to a new one after this
 * time, unless the disk is slow.
 */
const REWRITTEN_MS = 2_000;
/** After this time, tabs that the user closes are really closed. */
const CLOSED_MS = 1_000;

export class Browsers implements Part {
  readonly #setting: Setting;
  readonly #nearby: Nearby | undefined;
  readonly #swarm: BrowserSwarm;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #undos: Random;
  readonly #retries: Random;
  readonly #damages: Random;
  readonly #profiles: readonly Profile[];
  #tabs: SimTab[] = [];
  #opened = 0;
  #mutationsOfGone = 0;

  constructor(setting: Setting, nearby: Nearby | undefined) {
    this.#nearby = nearby;
    const { world, seeds, swarm: { browsers } } = setting;
    this.#setting = setting;
    this.#swarm = browsers;
    this.#random = seeds.fork('faults of browsers');
    this.#turmoil = new Turmoil(world, this.#random);
    this.#undos = seeds.fork('undos');
    this.#retries = seeds.fork('retries');
    this.#damages = seeds.fork('damaged profiles');
    this.#profiles = Array.from({ length: browsers.count }, (_, index) => this.#profile(`p${index + 1}`));
  }

  get names(): readonly string[] {
    return this.#tabs.map(({ name }) => name);
  }

  get profiles(): readonly string[] {
    return this.#profiles.map(({ name }) => name);
  }

  get customers(): readonly Customer[] {
    return this.#tabs.filter(({ canWrite }) => canWrite);
  }

  get devices(): readonly SimTab[] {
    return this.#tabs.filter(({ canWrite }) => canWrite);
  }

  /** The disk of each profile. */
  get stores(): readonly { name: string; user: string; disk: ProfileDisk }[] {
    return this.#profiles.map(({ name, disk }) => ({ name, user: name, disk }));
  }

  get mutations(): number {
    return this.#tabs.reduce((sum, tab) => sum + tab.mutations, this.#mutationsOfGone);
  }

  begin(): void {
    const { turmoilMs, app, restore } = this.#setting.swarm;
    for (const profile of this.#profiles) {
      this.#live(profile);
      if (restore !== undefined) this.#turmoil.every(500, () => this.#anyTab(profile)?.dismissLost());
      if (app.upgradeAtMs >= turmoilMs) continue;
      for (let i = 0; i < app.restarts; i++) {
        this.#turmoil.at(this.#random.int(app.upgradeAtMs, turmoilMs), () => this.#reload(profile));
      }
    }
  }

  heal(): void {
    this.#turmoil.end();
    for (const profile of this.#profiles) {
      profile.disk.isSound = true;
      for (const tab of this.#open(profile)) {
        if (tab.process.isPaused && !tab.isLeft) tab.process.resume();
      }
      this.#bringBack(profile);
      this.#mustOpen(profile);
    }
  }

  /** Ends each browser, and opens one tab again. */
  restart(): void {
    for (const profile of this.#profiles) {
      for (const tab of this.#open(profile)) this.#crash(tab);
      this.#openTab(profile);
    }
  }

  /** Makes sure that the profile has an open tab soon. */
  #mustOpen(profile: Profile): void {
    this.#setting.world.after(CLOSED_MS, () => {
      if (this.#isOpen(profile)) return;
      // If the pages do not use `tabs()`, only one of them can have the store. Wait until the old
      // page is closed. That can take as long as the disk is full.
      if (profile.isAlone && this.#open(profile).length > 0) this.#mustOpen(profile);
      else this.#openTab(profile);
    });
  }

  tryAgain(): void {
    for (const tab of this.#tabs) tab.tryAgain();
  }

  /**
   * True if no tab has work left, and all saved updates are committed. This includes updates of
   * spaces that no tab has opened again.
   */
  get isSettled(): boolean {
    const areTabs = this.#profiles.every((profile) => this.#isOpen(profile)) &&
      this.#tabs.every((tab) => tab.isClosing || tab.isSettled);
    if (!areTabs) return false;
    const { swarm, rights } = this.#setting;
    return this.#profiles.every((profile) => swarm.spaces.every((space) => {
      const asked = everAskedIn(truthOf(this.#setting, space), profile);
      return rights.of(profile.name, space) !== 'all' || [...profile.saved].every(([key, where]) => where !== space || asked.has(key));
    }));
  }

  lastActs(): void {
    // Many rejections only arrive when the faults are over.
    for (const profile of this.#profiles) this.#maybeRetry(profile);
    for (const tab of this.#tabs) tab.openRest();
  }

  check(): void {
    for (const { name, losses } of this.#profiles) losses.check(name, this.#setting.truths);
    for (const space of this.#setting.swarm.spaces) {
      const truth = truthOf(this.#setting, space);
      const rows = rowsAfter(truth.entries);
      for (const tab of this.#tabs) {
        if (tab.isClosing) continue;
        tab.look();
        tab.checkTheEnd(space, rows);
      }
      for (const profile of this.#profiles) this.#checkSaved(profile, space, truth);
    }
  }

  get state(): string {
    return this.#tabs.map(({ state }) => state).join(', ');
  }

  #profile(name: string): Profile {
    const { world, seeds, swarm: { spaces } } = this.#setting;
    const { alone, disk, store } = this.#swarm;
    return {
      name, isAlone: seeds.fork(`${name} alone`).chance(alone), made: new Map(), renamed: new Set(),
      tabs: new MemoryTabs(), saved: new Map(), losses: new Losses(), forgotten: { count: 0 },
      dismissed: new Map(spaces.map((space) => [space, new Set()])),
      lastMade: undefined, hasGoneOffline: false, hasCarriedInVain: false,
      disk: new ProfileDisk(name, world, {
        random: seeds.fork(`disk of ${name}`), faults: { ...disk, broken: store.broken },
      }),
    };
  }

  /** Opens the first tab of a profile, and plans what its users and its browser do. */
  #live(profile: Profile): void {
    const swarm = this.#swarm;
    const turmoil = this.#turmoil;
    this.#setting.undos.hasTabs(profile.name);
    this.#openTab(profile);
    const anyTab = (which?: (tab: SimTab) => boolean): SimTab | undefined => this.#anyTab(profile, which);
    turmoil.every(this.#setting.swarm.mutateEveryMs, () => {
      anyTab()?.write();
      this.#maybeRetry(profile);
    });
    turmoil.every(this.#setting.swarm.sharing?.closeEveryMs ?? 0, () => anyTab()?.openOrClose());
    turmoil.every(swarm.readEveryMs, () => anyTab()?.read(this.#random));
    turmoil.every(swarm.openEveryMs, () => {
      if (profile.isAlone) this.#turnToAnother(profile);
      else if (this.#open(profile).length < swarm.tabsMax) this.#openTab(profile);
    });
    turmoil.every(profile.isAlone ? 0 : swarm.leaveEveryMs, () => this.#leaveForAWhile(profile));
    turmoil.every(swarm.store.deletedEveryMs, () => this.#maybeDelete(profile));
    turmoil.every(swarm.closeEveryMs, () => {
      const tab = anyTab(({ canWrite }) => canWrite);
      if (profile.disk.isRewritten) tab?.close(() => this.#gone(tab));
    });
    turmoil.every(swarm.crashEveryMs, () => {
      const tab = anyTab();
      if (tab !== undefined && profile.disk.isRewritten) this.#crash(tab);
    });
    turmoil.every(swarm.quitEveryMs, () => this.#endBrowser(profile));
    if (swarm.isPhone) liveOnPhone(this.#setting.world, turmoil, this.#random, () => this.#open(profile));
    turmoil.every(swarm.freezeEveryMs, () => this.#freeze(profile));
    turmoil.every(swarm.store.fullEveryMs, () => this.#fill(profile));
    turmoil.every(swarm.offlineEveryMs, () => {
      anyTab()?.goOffline();
      turmoil.later(1_500, () => anyTab()?.goOnline());
    });
  }

  /** Ends the browser of the profile with this name, if there is one. */
  switchOff(name: string): void {
    for (const profile of this.#profiles) if (profile.name === name) this.#quit(profile);
  }

  /** The user retries a rejected conflict in one tab, or at once in all tabs that list it. */
  #maybeRetry(profile: Profile): void {
    const random = this.#retries;
    if (!random.chance(this.#swarm.retries)) return;
    const listed = this.#open(profile).flatMap((tab) => tab.rejections());
    if (listed.length === 0) return;
    const chosen = random.pick(listed);
    const retried = random.chance(0.5) ? [chosen] : listed.filter(({ key }) => key === chosen.key);
    for (const { retry } of retried) retry();
  }

  /** The user reloads one of the pages. */
  #reload(profile: Profile): void {
    const tab = this.#anyTab(profile, ({ canWrite }) => canWrite);
    if (tab === undefined || !profile.disk.isRewritten) return;
    tab.close(() => {
      this.#gone(tab);
      if (this.#turmoil.isOn) this.#openTab(profile);
    });
  }

  /**
   * Freezes a tab, often the one that writes to the store. The other tabs may then undo the last
   * update of the profile.
   */
  #freeze(profile: Profile): void {
    const isAwake = (tab: SimTab): boolean => !tab.process.isPaused;
    const tab = this.#random.chance(0.6)
      ? this.#anyTab(profile, (open) => isAwake(open) && open.isLeaderTab)
      : this.#anyTab(profile, isAwake);
    if (tab === undefined) return;
    // Often the tab writes just before it is frozen. Then these updates are not on disk yet.
    if (this.#random.chance(0.5)) tab.write();
    tab.process.pause();
    const made = profile.lastMade;
    if (made !== undefined && this.#undos.chance(this.#swarm.undos)) {
      for (const other of this.#open(profile)) other.undo(made);
    }
    this.#turmoil.later(this.#swarm.frozenMs, () => {
      if (tab.process.isAlive && tab.process.isPaused) tab.process.resume();
    });
  }

  #leaveForAWhile(profile: Profile): void {
    const tab = this.#anyTab(profile, (open) => open.canWrite && open.isReady);
    if (tab === undefined || !profile.disk.isRewritten) return;
    this.#leave(tab);
    this.#turmoil.later(this.#swarm.awayMs, () => {
      if (!tab.process.isAlive) return;
      if (this.#random.chance(0.8)) tab.comeBack();
      // Sometimes the browser needs the memory, and discards the page while the user is away.
      else this.#crash(tab);
    });
  }

  #leave(tab: SimTab): void {
    // Often the tab writes just before the user leaves the page. Then these updates may not be on
    // disk yet.
    if (this.#random.chance(0.5)) tab.write();
    tab.leave();
  }

  /**
   * The user goes to a new page, or back to an earlier one. This is for profiles whose pages do not
   * use `tabs()`, where only one page can have the store.
   */
  #turnToAnother(profile: Profile): void {
    const pages = this.#open(profile);
    const shown = pages.find(({ isLeft }) => !isLeft);
    if (shown !== undefined && !(shown.canWrite && shown.isReady)) return;
    const left = pages.filter(({ isLeft }) => isLeft);
    if (shown !== undefined) this.#leave(shown);
    const isBack = left.length >= this.#swarm.tabsMax || (left.length > 0 && this.#random.chance(0.6));
    // The next page runs as soon as the former one has finished the event that it is handling.
    this.#setting.world.after(0, () => {
      if (isBack) this.#random.pick(left).comeBack();
      else this.#openTab(profile);
    });
  }

  /**
   * The user comes back to all pages that they have left. If the pages do not use `tabs()`, only
   * one of them can run, and the others are discarded.
   */
  #bringBack(profile: Profile): void {
    let isShown = this.#open(profile).some(({ isLeft }) => !isLeft);
    for (const tab of this.#open(profile)) {
      if (!tab.isLeft) continue;
      if (profile.isAlone && isShown) this.#crash(tab);
      else tab.comeBack();
      isShown = true;
    }
  }

  /**
   * Ends the whole browser. Often one of its tabs was offline before, and has just connected again,
   * or another tab has just taken over the store.
   */
  #endBrowser(profile: Profile): void {
    const leaderTab = this.#open(profile).find(({ isLeaderTab }) => isLeaderTab);
    if (leaderTab === undefined || this.#random.chance(0.3)) return this.#quit(profile);
    leaderTab.goOffline();
    leaderTab.write();
    const isReplaced = this.#random.chance(0.3);
    this.#turmoil.later(300, () => {
      if (isReplaced) this.#replaceLeaderTab(profile, leaderTab);
      else leaderTab.goOnline();
    });
    // If the tab has just connected again, client and server tell each other first what they have.
    // End the browser at that moment, before the missing data has arrived.
    this.#turmoil.later(isReplaced ? 2_000 : 300 + 5 * this.#setting.swarm.network.meanMs, () => this.#quit(profile));
  }

  /**
   * Crashes the tab that writes to the store. The other tabs write updates at once, before one of
   * them takes over the store.
   */
  #replaceLeaderTab(profile: Profile, leaderTab: SimTab): void {
    if (!leaderTab.process.isAlive || !profile.disk.isRewritten) return;
    this.#crash(leaderTab);
    for (const tab of this.#open(profile)) tab.write();
  }

  /**
   * Crashes all tabs of the profile, as if the browser had ended. Sometimes the browser then
   * deletes the profile's storage, or finds it damaged.
   */
  #quit(profile: Profile): void {
    const { name, disk, saved, losses } = profile;
    if (!disk.isRewritten) return;
    for (const tab of this.#open(profile)) this.#crash(tab);
    if (!this.#random.chance(this.#swarm.store.evicted)) return this.#maybeDamage(profile);
    const isWitnessed = this.#random.chance(0.8);
    this.#setting.world.trace(`${name} is evicted${isWitnessed ? '' : ', and so is its witness'}`);
    disk.evict(isWitnessed);
    const { truths } = this.#setting;
    const lost = [...saved].filter(([key, space]) => truths.get(space)?.csnByUpdate.has(key) !== true);
    for (const [key] of lost) saved.delete(key);
    // A tab that has closed the space does not notice if the update is committed under a new id.
    losses.lost(new Map(lost.filter(([key, space]) => truths.get(space)?.everBorn(key) !== true)), isWitnessed);
    if (this.#random.chance(0.5)) this.#openForAMoment(profile);
  }

  #maybeDamage({ name, disk, saved, losses }: Profile): void {
    if (!this.#damages.chance(this.#swarm.store.evicted)) return;
    if (this.#damages.chance(0.4)) return disk.damageRows(REWRITTEN_MS);
    disk.leaveOutRecord(this.#damages, ({ space, noted }) => {
      this.#setting.world.trace(`${name} lacks a record of ${space}, with ${noted.length} noted updates`);
      const truth = truthOf(this.#setting, space);
      const lost = noted.filter((key) => saved.get(key) === space && !truth.everBorn(key));
      losses.lost(new Map(lost.map((key) => [key, space])), true);
      const left = disk.updatesOf(space);
      for (const [key, where] of saved) {
        if (where === space && !left.has(key) && !truth.csnByUpdate.has(key)) saved.delete(key);
      }
    });
  }

  /** Opens a tab that may crash before it can report that updates were lost. */
  #openForAMoment(profile: Profile): void {
    const tab = this.#openTab(profile);
    this.#turmoil.later(this.#swarm.disk.meanMs * 2, () => {
      if (tab.process.isAlive) this.#crash(tab);
    });
  }

  /**
   * Deletes the store while tabs are open. The tab that writes to the store has everything in
   * memory, and must write it to a new store. No other fault may end this tab before that.
   */
  #maybeDelete(profile: Profile): void {
    const { name, disk } = profile;
    const leaderTab = this.#open(profile).find(({ isLeaderTab }) => isLeaderTab);
    this.#turmoil.at(SETTLED_LEADER_TAB_MS, () => {
      const isStill = leaderTab?.process.isAlive === true && leaderTab.isLeaderTab && leaderTab.canWrite;
      if (!isStill || !disk.mayBeDeleted) return;
      this.#setting.world.trace(`the disk of ${name} is deleted`);
      disk.delete(REWRITTEN_MS);
    });
  }

  #fill({ name, disk }: Profile): void {
    if (!disk.isRewritten) return;
    this.#setting.world.trace(`the disk of ${name} is full`);
    disk.isFull = true;
    this.#setting.world.after(Math.min(this.#random.exponential(1_500), FULL_MS_MAX), () => {
      disk.isFull = false;
    });
  }

  #open(profile: Profile): SimTab[] {
    return this.#tabs.filter((tab) => tab.process.isAlive && tab.user === profile.name);
  }

  #isOpen(profile: Profile): boolean {
    return this.#open(profile).some(({ isClosing }) => !isClosing);
  }

  #anyTab(profile: Profile, which: (tab: SimTab) => boolean = () => true): SimTab | undefined {
    const tabs = this.#open(profile).filter(which);
    return tabs.length === 0 ? undefined : this.#random.pick(tabs);
  }

  #openTab(profile: Profile): SimTab {
    const name = `${profile.name}+${++this.#opened}`;
    const tab = new SimTab(name, { setting: this.#setting, random: this.#setting.seeds.fork(name), profile, nearby: this.#nearby });
    this.#tabs.push(tab);
    return tab;
  }

  #crash(tab: SimTab): void {
    tab.crash();
    this.#gone(tab);
  }

  #gone(tab: SimTab): void {
    this.#mutationsOfGone += tab.mutations;
    this.#tabs = this.#tabs.filter((other) => other !== tab);
  }

  /**
   * Checks that each saved update is committed. If it is missing because the server was restored
   * from a backup, its user must have been told.
   */
  #checkSaved(profile: Profile, space: string, truth: Truth): void {
    this.#checkMade(profile, space, truth);
    const asked = askedIn(truth);
    const tooOld = new Set(truth.histories.flatMap((one) => tooOldIn(one, profile).map(firstIdIn)));
    const missing = [...profile.saved].filter(([key, where]) => where === space && !asked.has(key) && !tooOld.has(key));
    const leaderTab = this.#open(profile).find(({ isLeaderTab }) => isLeaderTab);
    const listed = leaderTab?.replica(space).conflicts() ?? [];
    const rolledBack = listed.filter(({ outcome }) => outcome.kind === 'rolled-back');
    const keys = rolledBack.map(({ id, firstId = id, askedAt }) => {
      const key = updateKey(truth.hasBranches ? firstId : id);
      // The server was restored and has lost this update. Only the user can decide whether it is
      // still wanted, so the client must not have sent it again by itself. A page that returns from
      // the cache may bring another update with the same first id, which has another time.
      const isRepeated = truth.entries.some((one) => firstIdOf(one) === key && (one.body?.at ?? askedAt) === askedAt);
      if (isRepeated) throw new Violation('an update that a restore removed is not repeated by itself', key);
      return key;
    });
    // The profile notes a saved update under its first id, also if it was reissued later.
    const firstKeys = rolledBack.map(({ id, firstId = id }) => updateKey(firstId));
    checkRolledBack(truth, new Map(missing.map(([key]) => [key, profile.name])), {
      keys: new Set([...keys, ...firstKeys, ...profile.dismissed.get(space) ?? []]), counted: profile.forgotten.count,
    });
  }

  /**
   * Checks that each saved update is committed with its own content, perhaps under a new id. If it
   * is missing, another update has got the same id.
   */
  #checkMade(profile: Profile, space: string, truth: Truth): void {
    if (this.#setting.swarm.restore !== undefined || this.#swarm.store.evicted > 0) return;
    const done = new Set(madeIn(truth, profile));
    const gone = [...profile.made].find(([key, where]) => where === space && !done.has(key));
    if (gone !== undefined) throw new Violation('no two updates have the same id', `${gone[0]} is gone`);
  }
}
