/**
 * One simulated tab. It runs the real code of a replica on the simulated disk, locks and messages
 * of its browser profile. It writes at random, and is frozen, left, closed or crashed. Everything
 * that the tab receives and shows is checked.
 */
import { isTabOf, isSpaceId, updateKey, type ReplicaId, type UpdateId } from '@oxbow/sdk/internal';
import type { MemoryTab, MemoryTabs } from '../../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import type { HostConfig } from '../../../../packages/sdk/src/host/host-config.js';
import { comeBack } from '../../../../packages/sdk/src/features/page-cache/page-return.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { TabHost } from '../../../../packages/sdk/src/features/tabs/tab-host.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { checkClosedSpaces } from '../../../../packages/sdk/src/features/stored-spaces/closed-check.js';
import { Refresher } from '../../../../packages/sdk/src/features/stored-spaces/refresh.js';
import { forget } from '../../../../packages/sdk/src/features/stored-spaces/forget.js';
import type { ConflictRecord } from '../../../../packages/sdk/src/replica/outcomes/conflict.js';
import { checkEqualRows, checkReceipt, Violation, type RowsByTable, type Truth } from '../checks/checkers.js';
import { committedRows, tentativeRows } from '../checks/oracle.js';
import type { Customer } from '../checks/service.js';
import { checkTogether } from '../checks/together.js';
import { hasFeature } from '../combined.js';
import { truthOf, type Setting } from '../setting.js';
import { deviceNamed, tapped } from '../world/network.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { AcrossView } from './across-view.js';
import { appOf, type app, type Version } from './app.js';
import { forgetSpace } from './forgetting.js';
import type { Losses } from './losses.js';
import { LogTrims } from './log-trims.js';
import type { Nearby } from './nearby.js';
import { countIn, OpenSpace, shownBy, spaceId, type Viewer } from './open-space.js';
import type { ProfileDisk } from './profile-disk.js';
import { withPresence } from './presences.js';
import { Undoer } from './undoer.js';
import { drawMutation, drawPlain, isRetried, unlessImpossible, type Drawn } from './workload.js';

/** What the tabs of a browser profile share. */
export interface Profile {
  readonly name: string;
  /**
   * True if the pages of this profile do not use `tabs()`. Then only one of them can have the store
   * at a time.
   */
  readonly isAlone: boolean;
  readonly disk: ProfileDisk;
  readonly tabs: MemoryTabs;
  /**
   * Updates that were reported as saved. The key is the first id of the update, and the value is
   * its space.
   */
  readonly saved: Map<string, string>;
  /** Those of them that were saved under a new id. Another tab may have the first id by now. */
  readonly renamed: Set<string>;
  readonly losses: Losses;
  /**
   * How many updates were reported as lost by a restored server without being in the list of
   * conflicts.
   */
  readonly forgotten: { count: number };
  /**
   * For each space, the updates that a restored server has lost and that the user has dismissed
   * from the list of conflicts.
   */
  readonly dismissed: ReadonlyMap<string, Set<string>>;
  /**
   * The same updates as in `saved`. The key is the text that `madeAs` returns, and the value is the
   * space.
   */
  readonly made: Map<string, string>;
  /** The last update that any tab of the profile wrote. */
  lastMade: Made | undefined;
  /** True if a tab has ever called `goOffline`, which holds for all tabs and can outlast it. */
  hasGoneOffline: boolean;
  /** True if a server has ever told a tab that it cannot settle an update of a peer. */
  hasCarriedInVain: boolean;
}

export interface Made {
  readonly space: string;
  readonly receipt: Receipt;
}

export interface Rejection {
  /** The same text in all tabs that list the conflict. */
  readonly key: string;
  readonly retry: () => void;
}

export interface TabParts {
  readonly setting: Setting;
  readonly random: Random;
  readonly profile: Profile;
  /** Set if clients can connect with each other directly. */
  readonly nearby: Nearby | undefined;
}

interface TabSpace {
  readonly open: OpenSpace;
  profileId: ReplicaId;
  /** Ends the subscription to the space. */
  readonly stop: () => void;
}

export class SimTab implements Viewer, Customer {
  readonly name: string;
  readonly process: Process;
  /** The version of the app with which the page was loaded. */
  readonly version: Version;
  mutations = 0;
  readonly #parts: TabParts;
  readonly #config: HostConfig<typeof app>;
  #driver: MemoryTab;
  #host: ReplicaHost<typeof app>;
  /**
   * The replica that is being started because the user has come back to the page. It then replaces
   * `#host`.
   */
  #next: ReplicaHost<typeof app> | undefined;
  /** True from when the user leaves the page until the user comes back. */
  isLeft = false;
  /** True if the tab handles the messages of other tabs although nothing else of it runs. */
  answersWhilePaused = false;
  /**
   * True from when the user leaves the page until the page works again, with everything that it had
   * before.
   */
  #isAway = false;
  #departures = 0;
  /** The names of the spaces that this tab opens. At the end of the run it opens all. */
  #wanted: readonly string[];
  readonly #spaces = new Map<string, TabSpace>();
  /**
   * For each receipt, the space and the first id of its update. If the page was discarded before it
   * had saved the update, the page writes it again when the user comes back. The update then has
   * another first id.
   */
  readonly #receipts = new Map<Receipt, { readonly space: string; first: UpdateId }>();
  readonly #written = new Set<Receipt>();
  readonly #undoer: Undoer | undefined;
  #across: AcrossView | undefined;
  #isClosing = false;
  #hasTriedAgain = false;
  #lastAt = 0;

  constructor(name: string, parts: TabParts) {
    const { setting: { world, network, addresses, swarm, serverless, rights }, random, profile, nearby } = parts;
    this.name = name;
    this.#parts = parts;
    const wanted = random.fork('wanted');
    this.#wanted = wanted.chance(0.5) ? swarm.spaces : [wanted.pick(swarm.spaces)];
    this.process = new Process(world, name, 0);
    this.process.start();
    const { upgradeAtMs, newer } = swarm.app;
    this.version = world.now >= upgradeAtMs && random.fork('version').chance(newer) ? 2 : 1;
    this.#driver = profile.tabs.tab((task) => this.#deliver(task));
    const ids = random.fork('ids');
    const { disk, isAlone } = profile;
    const transport = tapped(network.transport(this.process, addresses), (frame) => {
      if (nearby !== undefined && givesUpOnCarried(frame)) profile.hasCarriedInVain = true;
    });
    this.#config = {
      app: appOf(swarm, this.version),
      storage: isAlone ? disk.storageForOne(this.process) : disk.storageFor(this.process),
      transports: [transport],
      ...serverless()?.configFor(this.process, this.version),
      clock: this.process.clock,
      entropy: { id: () => nearby?.newId(this.process) ?? ids.uuid(), seed: () => ids.uint32() },
      extend: (extended) => {
        nearby?.arrived(this.process, extended);
        if (swarm.presence) withPresence(this.process, extended);
        new LogTrims(this.#parts.setting, this.name).extend(extended, false);
        this.#parts.setting.shown.watch(deviceNamed(this.name), extended.machine);
      },
      dev: true,
      // If no update writes to several spaces, run without the code for that, as most apps do.
      joinSpaces: swarm.money.gifts > 0 ? joinSpaces : undefined,
      fallbackToMemory: false,
      onReport: (error) => {
        if (error.code === 'invariant' || error.cause instanceof Violation) throw error;
        this.#trace(`reports ${error.code}`);
        serverless()?.reported(this.process, error);
        if (error.code === 'recovery-unverified') this.#parts.setting.shown.unverified(deviceNamed(name), error.message.split("'")[1] ?? '');
        if (error.code === 'updates-rolled-back') {
          profile.forgotten.count += countIn(error.message);
          this.#parts.setting.shown.counted(deviceNamed(name), countIn(error.message));
        }
        if (error.code === 'store-evicted') profile.losses.reported(this.#host.storage.evicted?.unsynced ?? []);
        if (error.code === 'store-damaged' && error.message.includes('may be lost')) profile.losses.reported(error.message.split("'").slice(1, 2));
        // The simulated browser leaves out only records of updates.
        if (error.code === 'store-damaged' && error.message.includes('Conflicts')) throw new Violation('a browser reports only what it has lost', error.message);
      },
    };
    this.#undoer = !hasFeature(swarm, 'undo stack') ? undefined : new Undoer({
      name,
      spaces: () => [...this.#spaces.values()].map(({ open }) => open).filter((open) => rights.of(this.user, open.name) !== 'w'),
      write: (open, call) => this.#mutate(open, call),
      undo: (open, id) => this.#takeBack(open, id),
    }, swarm, random.fork('undoer'));
    this.#host = this.#newHost(this.#config);
    this.#host.start(this.process.bound((started) => {
      if (!started.ok) throw started.error;
      this.#useMembers();
      serverless()?.started(this.process, this.#host);
      for (const space of this.#wanted) this.#open(space);
    }));
  }

  get host(): ReplicaHost<typeof app> {
    return this.#host;
  }

  get disk(): ProfileDisk {
    return this.#parts.profile.disk;
  }

  get openSpaces(): readonly string[] {
    return [...this.#spaces.keys()];
  }

  get user(): string {
    return this.#parts.profile.name;
  }

  /** Starts what a page has in a run with members or features. Call this for each new host. */
  #useMembers(): void {
    const { members, features } = this.#parts.setting.swarm;
    if (members !== undefined) this.#across = new AcrossView(this.name, this.#host);
    if ((members ?? features) !== undefined) checkClosedSpaces(this.#host, new Refresher(this.#host));
    const host = this.#host;
    host.machine.extend('stored-spaces', { forget: (space, done) => forget(host, space, done) });
  }

  #newHost(config: HostConfig<typeof app>): ReplicaHost<typeof app> {
    const { disk, tabs, isAlone } = this.#parts.profile;
    if (isAlone) return new ReplicaHost(config);
    this.#driver = tabs.tab((task) => this.#deliver(task));
    return new TabHost(config, this.#driver, disk.storageFor(this.process));
  }

  /**
   * The user follows a link, and the browser keeps the page in its back/forward cache. The page
   * stops running, and other pages can get its locks.
   */
  leave(): void {
    const { setting: { world, network }, profile } = this.#parts;
    this.#trace('is left');
    this.isLeft = this.#isAway = true;
    this.#departures += 1;
    this.#host.sleep();
    this.#parts.nearby?.gone(this.name);
    this.#next?.sleep();
    this.#next = undefined;
    // The browser stops the page after the event that it is handling.
    world.soon(() => {
      this.process.pause();
      this.#driver.loseLocks();
      profile.disk.takeFrom(this.process);
      this.#parts.setting.serverless()?.gone(this.process);
      network.cutWhere((client) => client === this.name, 'the page was left');
    });
  }

  comeBack(): void {
    this.#trace('comes back');
    this.isLeft = false;
    this.process.resume();
    const departure = this.#departures;
    this.process.bound(() => comeBack({
      former: this.#host, config: this.#config, newHost: (config) => this.#newHost(config),
      spaces: () => [...this.#spaces.keys()].filter(isSpaceId),
      isCurrent: () => departure === this.#departures && this.process.isAlive,
      starting: (next) => { this.#next = next; },
      done: (next) => this.#goOnWith(next),
      failed: (error) => { throw error; },
    }))();
  }

  #goOnWith(next: ReplicaHost<typeof app>): void {
    this.#trace('has its store again');
    this.#host = next;
    this.#next = undefined;
    this.#isAway = false;
    this.#useMembers();
    this.#parts.setting.serverless()?.started(this.process, next);
    // The page also brings the updates of spaces that it has closed.
    for (const [{ id }, of] of this.#receipts) {
      of.first = next.machine.space(spaceId(of.space))?.insides.state.held(id)?.firstId ?? of.first;
    }
    for (const space of this.#spaces.values()) {
      const { open } = space;
      const replica = isSpaceId(open.name) ? next.machine.space(open.name) : undefined;
      if (replica === undefined) throw new Violation('a page that comes back has its spaces', open.name);
      open.replica = replica;
      this.#across?.opened(open.name, replica);
      space.profileId = replica.profile;
      this.#checkNothingSavedIsGone(open);
      this.#look(space);
    }
  }

  /** Closes one of the spaces, or opens it if it is closed. The last one stays open. */
  openOrClose(): void {
    if (!this.canWrite || !this.isReady) return;
    const { setting, random } = this.#parts;
    const name = random.pick(setting.swarm.spaces);
    const space = this.#spaces.get(name);
    if (space === undefined) {
      this.#wanted = [...this.#wanted, name];
      return this.#open(name);
    }
    if (this.#spaces.size === 1) return;
    this.#trace(`closes ${name}`);
    space.stop();
    this.#spaces.delete(name);
    this.#wanted = this.#wanted.filter((other) => other !== name);
    this.#across?.closed(name);
    this.#undoer?.closed(name);
    const { members } = setting.swarm;
    const isForgotten = members !== undefined && random.chance(members.forgets);
    if (isForgotten) this.#dismiss(space.open, space.open.replica.conflicts());
    this.#host.closeSpace(spaceId(name));
    if (isForgotten) forgetSpace(setting, this.process, this.#host, name);
  }

  /** Opens the spaces that this tab has left out so far. */
  openRest(): void {
    const { spaces } = this.#parts.setting.swarm;
    const rest = spaces.filter((space) => !this.#wanted.includes(space));
    this.#wanted = spaces;
    for (const space of rest) this.#open(space);
  }

  setState(state: 'visible' | 'hidden' | 'frozen'): void {
    this.#driver.setState?.(state);
  }

  /** For how long the oldest unsaved update of this tab has waited. */
  get unsavedMs(): number {
    const oldest = [...this.#written].find(({ stage }) => stage === 'local');
    return oldest === undefined ? 0 : this.process.clock.now() - oldest.at;
  }

  get isClosing(): boolean {
    return this.#isClosing;
  }

  /** True if this tab writes to the profile's store. */
  get isLeaderTab(): boolean {
    return !this.#isAway && [...this.#spaces.values()].some(({ open }) => open.replica.isLeaderTab);
  }

  /** True if this tab has opened all spaces that it uses. */
  get isReady(): boolean {
    return !this.#isAway && this.#spaces.size === this.#wanted.length;
  }

  get canWrite(): boolean {
    const { isAlive, isPaused } = this.process;
    return isAlive && !isPaused && !this.#isClosing && this.#spaces.size > 0;
  }

  write(): void {
    if (!this.canWrite) return;
    const { random, setting: { swarm, rights } } = this.#parts;
    const { open } = random.pick([...this.#spaces.values()]);
    // An app offers no way to write in a space that its user cannot see.
    if (rights.of(this.user, open.name) === 'w') return;
    for (let i = random.int(1, swarm.burst + 1); i > 0; i--) this.writeIn(open.name, false);
    this.#undoer?.act();
    this.look();
  }

  writeIn(space: string, isPlain: boolean): Receipt {
    const { random, setting: { swarm } } = this.#parts;
    const open = this.#spaces.get(space)?.open;
    if (open === undefined) throw new Error(`${this.name} has not opened ${space}`);
    return this.#mutate(open, isPlain ? drawPlain(random, open.replica)
      : open.typist?.draw() ?? drawMutation(random, open.replica, swarm));
  }

  #mutate(open: OpenSpace, { name, args }: Drawn): Receipt {
    const receipt = open.replica.mutate(name, args, this.process.clock.now());
    this.#wrote(open, receipt);
    return receipt;
  }

  #wrote({ name, session, screen }: OpenSpace, receipt: Receipt): void {
    this.mutations++;
    session.wrote(receipt);
    this.#parts.setting.shown.wrote(screen, receipt);
    this.#parts.setting.authors.wrote(this.name, name, receipt, this.#host.machine);
    this.#parts.setting.orders.get(name)?.wrote(this.name, receipt);
    this.#written.add(receipt);
    this.#follow(name, receipt);
    this.#parts.profile.lastMade = { space: name, receipt };
  }

  /**
   * The user undoes an update that any tab of the profile has written. Other tabs may undo the same
   * update at the same time.
   */
  undo({ space, receipt: { id } }: Made): void {
    const open = this.#spaces.get(space)?.open;
    if (this.canWrite && open !== undefined) unlessImpossible(() => this.#takeBack(open, id));
  }

  /** Errors: those of `SpaceReplica.undo`. */
  #takeBack(open: OpenSpace, id: UpdateId): Receipt {
    const { nextSeq } = open.replica.insides.state;
    const receipt = open.replica.undo(id, this.process.clock.now());
    if (open.replica.insides.state.nextSeq !== nextSeq) this.#wrote(open, receipt);
    return receipt;
  }

  /** The conflicts that the user can retry in this tab, with the same arguments. */
  rejections(): Rejection[] {
    if (!this.canWrite || !this.isReady) return [];
    const { rights } = this.#parts.setting;
    const spaces = [...this.#spaces.values()].filter(({ open }) => rights.of(this.user, open.name) !== 'w');
    return spaces.flatMap(({ open }) => open.replica.conflicts()
      .filter((conflict) => isRetried(conflict) && conflict.version <= this.version)
      .map(({ id }) => ({
        key: `${open.name} ${updateKey(id)}`,
        retry: () => {
          this.#trace(`retries ${updateKey(id)} in ${open.name}`);
          this.#wrote(open, open.replica.retry(id, undefined, this.process.clock.now()));
        },
      })));
  }

  /** Makes a linearizable read in one of the open spaces. */
  read(random: Random): void {
    if (this.canWrite && this.isReady) random.pick([...this.#spaces.values()]).open.read(this.#host.machine, this.process);
  }

  /** The user dismisses from the list of conflicts what a restored server has lost. */
  dismissLost(): void {
    if (!this.canWrite) return;
    for (const { open } of this.#spaces.values()) {
      this.#dismiss(open, open.replica.conflicts().filter(({ outcome }) => outcome.kind === 'rolled-back'));
    }
  }

  /** Records each lost update, because the list will no longer show that the user was told. */
  #dismiss({ name, replica }: OpenSpace, conflicts: readonly ConflictRecord[]): void {
    const dismissed = this.#parts.profile.dismissed.get(name);
    for (const { id, firstId = id, outcome } of conflicts) {
      if (outcome.kind === 'rolled-back') dismissed?.add(updateKey(id)).add(updateKey(firstId));
      replica.dismiss(id);
    }
  }

  look(): void {
    if (this.process.isPaused) return;
    for (const space of this.#spaces.values()) this.#look(space);
    if (!this.#isAway) this.#across?.check();
  }

  crash(): void {
    const { profile, setting } = this.#parts;
    if (profile.isAlone) setting.shown.pageCrashed(this.#written);
    this.#end();
  }

  #end(): void {
    this.process.crash();
    this.#driver.die();
    this.#parts.setting.serverless()?.gone(this.process);
    this.#parts.nearby?.gone(this.name);
    this.#parts.setting.network.cutWhere((client) => client === this.name, 'tab crashed');
  }

  /** Closes the tab. Everything that it wrote must then be saved. */
  close(closed: () => void): void {
    if (this.#isClosing || !this.isReady) return;
    this.#isClosing = true;
    this.#trace('closes');
    this.#host.close(this.process.bound((result) => {
      if (result.ok) this.#mustBeSaved();
      if (result.ok) this.#end();
      else this.crash();
      closed();
    }));
  }

  goOffline(): void {
    if (!this.canWrite) return;
    this.#trace('goes offline');
    this.#parts.profile.hasGoneOffline = true;
    this.#host.goOffline();
  }

  goOnline(): void {
    if (this.canWrite) this.#host.goOnline();
  }

  /**
   * Connects again. The server may have refused this tab before, and may accept it now because it
   * runs a newer version of the app.
   */
  tryAgain(): void {
    if (!this.canWrite) return;
    this.#host.goOnline();
    this.#host.hurry();
    this.#hasTriedAgain ||= this.isReady;
  }

  /**
   * True if all updates of this tab have an outcome, and the tab has received all commits. That is
   * not expected in a space to which its user lacks a right.
   */
  get isSettled(): boolean {
    if (this.process.isPaused || !this.isReady) return false;
    // The checks at rest expect a connection, so `goOffline` is undone even if nothing is missing.
    if (this.#parts.profile.hasGoneOffline && !this.#hasTriedAgain) return false;
    const isLimited = (space: string): boolean => this.#parts.setting.rights.of(this.user, space) !== 'all';
    const areSpaces = [...this.#spaces.values()].every(({ open }) =>
      isLimited(open.name) || (open.replica.pending().length === 0 && open.isUpToDate));
    return areSpaces && [...this.#receipts].every(([receipt, { space, first }]) =>
      receipt.stage === 'committed' || isLimited(space) || this.#isGoneWithAuthor(receipt, space, first));
  }

  /**
   * A tab leaves the unsaved updates of other tabs to their authors when it loses the store or
   * comes back. Such an update ends with its tab, which others can't tell from a page in the
   * cache.
   */
  #isGoneWithAuthor(receipt: Receipt, space: string, first: UpdateId): boolean {
    if (receipt.stage !== 'local' || this.#written.has(receipt)) return false;
    return this.#host.machine.space(spaceId(space))?.insides.state.held(receipt.id) === undefined
      && !everMadeIn(this.#truthOf(space), this.#parts.profile).has(madeAs(first, receipt));
  }

  /**
   * Call this when no client has work left. The rows of the tab must be equal to `rows`, which are
   * the rows after all commits.
   */
  checkTheEnd(space: string, rows: RowsByTable): void {
    const replica = this.replica(space);
    const shown = shownBy(this, rows);
    checkEqualRows(committedRows(replica), shown, `all tabs converge (${this.name}, committed)`);
    checkEqualRows(tentativeRows(replica), shown, `all tabs converge (${this.name}, tentative)`);
  }

  replica(space: string): SpaceReplica<typeof app> {
    const open = this.#spaces.get(space)?.open;
    if (open === undefined) throw new Error(`${this.name} has not opened ${space}`);
    return open.replica;
  }

  get state(): string {
    const spaces = [...this.#spaces.values()].map(({ open }) => open.state);
    const waiting = [...this.#receipts.keys()].filter(({ stage }) => stage !== 'committed')
      .map(({ id, stage }) => `${updateKey(id)} ${stage}`);
    const role = this.#spaces.size === 0 ? 'not open' : this.isLeaderTab ? 'keeps the store' : 'follows';
    return `${this.name} ${role} [${spaces.join('; ')}] ${waiting.slice(0, 3).join(' ')}`;
  }

  /**
   * Delivers a message from another tab, or the news that this tab has got a lock. These arrive in
   * order, and a little later.
   */
  #deliver(task: () => void): void {
    const { setting: { world }, random } = this.#parts;
    this.#lastAt = Math.max(this.#lastAt + 0.001, world.now + random.exponential(0.5));
    const run = this.process.bound(task);
    world.after(this.#lastAt - world.now, () => (this.answersWhilePaused ? this.process.runDespitePause(run) : run()));
  }

  #open(name: string): void {
    this.#host.open(name, this.process.bound((result) => {
      if (!result.ok) {
        if (this.#isClosing) return;
        throw result.error;
      }
      const replica = result.value;
      const open = new OpenSpace(name, replica, { setting: this.#parts.setting, viewer: this });
      const stop = replica.subscribe(this.process.bound(() => this.#look(space)));
      const space: TabSpace = { open, profileId: replica.profile, stop };
      this.#spaces.set(name, space);
      this.#across?.opened(name, replica);
      const firsts = new Map(replica.tentative.map(({ id, formerly }) => [updateKey(id), formerly ?? id]));
      for (const { own, id, receipt } of replica.pending()) {
        if (own && receipt !== undefined) this.#follow(name, receipt, firsts.get(updateKey(id)));
      }
      this.#checkNothingSavedIsGone(open);
      this.#look(space);
    }));
  }

  /**
   * Checks that no update is lost that any tab of the profile has reported as saved.
   *
   * The tab that writes to the store must have each of these updates, unless it is committed. The
   * other tabs hear of updates a moment later. So they must only have those that were written under
   * their own id. If a tab was frozen while it was opening, it may show an old state until it hears
   * which tab writes to the store now.
   */
  #checkNothingSavedIsGone({ name, replica }: OpenSpace): void {
    if (this.process.isPaused) return;
    const held = new Set(replica.tentative.map(({ id, formerly }) => updateKey(formerly ?? id)));
    const asked = everAskedIn(this.#truthOf(name), this.#parts.profile);
    for (const [key, space] of this.#parts.profile.saved) {
      if (space !== name || held.has(key) || asked.has(key)) continue;
      const isUnderOwnId = key.startsWith(`${replica.replica}/`) && !this.#parts.profile.renamed.has(key);
      if (!replica.isLeaderTab && !isUnderOwnId) continue;
      throw new Violation('no saved update is lost', `${key} of ${name} is gone from ${this.name} when it opens`);
    }
  }

  #mustBeSaved(): void {
    for (const receipt of this.#written) {
      if (receipt.stage !== 'local') continue;
      throw new Violation('a tab that has closed has saved what it wrote', `${updateKey(receipt.id)} at ${this.name}`);
    }
  }

  /**
   * Notes when the update is saved or committed, and checks what the receipt says. `first` is the
   * id under which the update was written.
   */
  #follow(space: string, receipt: Receipt, first = receipt.id): void {
    // A space that is opened again lists the same receipts. Each has one listener, because only
    // one learns the new first id that an update gets when the page comes back.
    if (this.#receipts.has(receipt)) return;
    const of = { space, first };
    this.#receipts.set(receipt, of);
    const note = (): void => {
      if (receipt.stage === 'local') return;
      const key = updateKey(of.first);
      if (receipt.stage === 'saved') this.#mustBeOnDisk(space, receipt);
      this.#parts.profile.saved.set(key, space);
      if (key !== updateKey(receipt.id)) this.#parts.profile.renamed.add(key);
      this.#parts.profile.made.set(madeAs(of.first, receipt), space);
      if (receipt.stage === 'committed') this.#checkReceipt(space, receipt, of.first);
    };
    note();
    receipt.onChange(this.process.bound(note));
  }

  /**
   * Checks what a receipt says about a committed update. It may say that the outcome is unknown.
   * Then the update must be committed, perhaps under another id.
   */
  #checkReceipt(space: string, receipt: Receipt, first: UpdateId): void {
    const truth = this.#truthOf(space);
    const order = this.#parts.setting.orders.get(space);
    if (receipt.outcome.kind !== 'unknown') {
      const history = this.#host.machine.space(spaceId(space))?.head.history ?? '';
      order?.settled(receipt, truth.of(history));
      const { swarm } = this.#parts.setting;
      const app = appOf(swarm, this.version);
      return checkReceipt(truth, receipt, { app, hasPeers: swarm.mesh !== undefined, history });
    }
    order?.forgotten(receipt);
    const made = madeAs(first, receipt);
    if (everMadeIn(truth, this.#parts.profile).has(made)) return;
    throw new Violation('a receipt tells the truth', `${made} is in no log, and settled at ${this.name}`);
  }

  /**
   * Checks that the update is on the profile's disk. If it is settled, it may be missing there,
   * because settled updates are deleted from the store.
   */
  #mustBeOnDisk(space: string, { id }: Receipt): void {
    const { profile: { disk }, setting: { swarm } } = this.#parts;
    const isKept = !this.#isAway && this.#spaces.get(space)?.open.replica.isLeaderTab === true;
    // The tab that writes the store may have given the update a new id since.
    if (swarm.restore !== undefined && !isKept) return;
    // A page that was left hears late of its last write, which the next page may have reissued.
    // Once the update is committed under its new id, that record is deleted too.
    if (!isKept && (disk.holdsReissued(space, id) || this.#truthOf(space).everBorn(updateKey(id)))) return;
    if (!disk.isRewritten || disk.holds(space, id) || this.#truthOf(space).everHeld(updateKey(id))) return;
    throw new Violation('an update that is reported as saved is on disk', `${updateKey(id)} at ${this.name}`);
  }

  #truthOf(space: string): Truth {
    return truthOf(this.#parts.setting, space);
  }

  #look(space: TabSpace): void {
    space.open.noteHistory();
    this.#checkIdentity(space);
    space.open.look();
    if (!this.#parts.random.chance(0.1)) return;
    space.open.compareRows();
    if (this.#parts.setting.swarm.money.gifts > 0) checkTogether(this.name, this.#host.machine);
  }

  /**
   * Checks that each tab writes under its own replica id. This id consists of the id of the profile
   * and the number of the tab.
   */
  #checkIdentity(space: TabSpace): void {
    const { open: { name, replica } } = space;
    const { profile, setting: { swarm: { restore, spaces, browsers: { store } } } } = this.#parts;
    // If a tab was frozen before the id of the profile was on disk, another tab may have stored
    // another id. The first tab then takes over that one.
    if (!profile.disk.everKnew(space.profileId)) space.profileId = replica.profile;
    // Own updates get new ids if they build on one that the server cannot settle. The profile's
    // other spaces take the new id too when they are next opened.
    const mayBeRenamed = restore !== undefined || store.evicted > 0 || store.deletedEveryMs > 0 || profile.hasCarriedInVain;
    const isOther = replica.profile !== space.profileId || !isTabOf(space.profileId, replica.replica);
    if (mayBeRenamed || (replica.lost === undefined && !isOther)) return;
    // Only the space with the unsaved updates doubts its id, but the others take the new one too.
    const causes = replica.lost === undefined ? spaces : [name];
    if (causes.some((cause) => this.#hasSentUnsaved(cause))) return;
    throw new Violation('each tab keeps its own id', `${this.name} in ${name}: ${replica.lost ?? 'another id'}`);
  }

  /**
   * A leader tab that can't save for long sends its updates unsaved. The next leader tab then finds
   * commits under the profile's id that the disk lacks, as if the disk had been set back.
   */
  #hasSentUnsaved(space: string): boolean {
    const { profile: { disk }, setting: { swarm } } = this.#parts;
    const maySendUnsaved = swarm.browsers.isPhone === true || disk.hasFailedForLong;
    return maySendUnsaved && disk.wasBehind(space, this.#truthOf(space));
  }

  #trace(what: string): void {
    this.#parts.setting.world.trace(`${this.name} ${what}`);
  }
}

/**
 * A text that identifies an update. The first id alone is not enough: if a page was discarded
 * before it had saved an update, another update can get the same id.
 */
export const madeAs = (
  first: UpdateId, { name, at }: { readonly name: string; readonly at: number },
): string => `${updateKey(first)} ${name} ${at}`;

/** The first ids of all updates that are committed in one space. */
export const askedIn = ({ entries }: Truth): ReadonlySet<string> =>
  new Set(entries.map(({ id, body }) => updateKey(body?.formerly ?? id)));

/**
 * The first ids of all updates that were ever committed in one space, also before the server was
 * restored from a backup.
 */
export const everAskedIn = (truth: Truth, profile: Profile): ReadonlySet<string> =>
  new Set(truth.histories.flatMap((one) => [...askedIn(one), ...tooOldIn(one, profile).map(firstIdIn)]));

/** All updates that were ever committed in one space, each as the text that `madeAs` returns. */
const everMadeIn = (truth: Truth, profile: Profile): ReadonlySet<string> =>
  new Set(truth.histories.flatMap((one) => madeIn(one, profile)));

/** The same for one history. */
export const madeIn = (truth: Truth, profile: Profile): readonly string[] => [
  ...truth.entries.flatMap(({ id, body }) => (body === undefined ? [] : madeAs(body.formerly ?? id, body))),
  ...tooOldIn(truth, profile),
];

/**
 * The updates of the profile that were rejected because their space was deleted. Such a commit does
 * not keep the first id, so only its name and time tell which update it is.
 */
export function tooOldIn(truth: Truth, { name: user, made }: Profile): readonly string[] {
  if (truth.deletions.length === 0) return [];
  return [...made.keys()].filter((text) => {
    const [, name = '', at] = text.split(' ');
    return truth.tooOld({ name, at: Number(at) }).some((entry) => entry.user === user);
  });
}

/** The first id in a text of `madeAs`. */
export const firstIdIn = (text: string): string => text.slice(0, text.indexOf(' '));

/** True if the server gives a carried update back, or has waited in vain for one. */
function givesUpOnCarried(frame: string): boolean {
  return /^\{"kind":("refused"|"fail",.*"code":"context-missing")/.test(frame);
}
