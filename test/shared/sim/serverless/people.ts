/**
 * The people of a group without a server take the place of the servers in a run. They found the
 * group, invite each other, name deputies, take over and end splits, all at random and knowing only
 * what their own devices show. This class also plans the faults of the primaries. When the faults
 * are over, everybody meets at one primary.
 */
import type { Done } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import type { Permit } from '../../../../packages/sdk/src/features/group/machine/invitation.js';
import { Violation } from '../checks/checkers.js';
import type { Service } from '../checks/service.js';
import type { Nearby } from '../clients/nearby.js';
import type { Part, Setting } from '../setting.js';
import { userOf } from '../world/network.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { isGuest, type Devices, type Page } from './devices.js';
import type { Serverless } from './draw.js';
import { Liars } from './liars.js';
import { viewOf } from './view-checks.js';

export interface PeopleParts {
  readonly setting: Setting;
  readonly swarm: Serverless;
  readonly devices: Devices;
  readonly nearby: Nearby;
  /** The names of all programs and browser profiles. The first one founds the group. */
  readonly names: readonly string[];
  /** Ends all pages of the device. They start again after about this time. */
  readonly switchOff: (device: string, meanMs: number) => void;
}

/** How often each command has succeeded. */
export type Deeds = Readonly<Record<string, number>>;

/** The mean time for which a primary is switched off, cut off, or has a full disk. */
const AWAY_MS = 4_000;
/** Long enough for the deputy to take over before it has all spaces. */
const COPYING_CUT_MS = 16_000;
/** After this time, people repeat an invitation that has led to nothing. */
const INVITED_MS = 2_000;
/**
 * An attempt of the deputy takes about 10 s. The first one fails with `primary-reached` if a member
 * notices the silence of the primary late.
 */
const TAKE_OVER_MS = 20_000;
const NAMED_MS = 30_000;

/** Codes that say why a command cannot work now. Any other error fails the run. */
const REFUSALS = new RegExp('^(group-(not-primary|other)|not-deputy|deputy-(behind|unreachable)|bad-argument|offline|' +
  'primary-(reached|full|lost)|store-(full|failed|overtaken|unavailable|in-use|lost|closed)|replica-closed)$');

export class People implements Part {
  readonly #deeds: Record<string, number> = {};
  readonly #parts: PeopleParts;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #liars: Liars;
  readonly #permits: Permit[] = [];
  /** When each device was last invited. */
  readonly #invitedMs = new Map<string, number>();
  /** The commands that each page has not answered yet. */
  readonly #running = new WeakMap<Page, Set<string>>();
  #isCutOff = false;

  constructor(parts: PeopleParts) {
    const { setting, devices, nearby } = this.#parts = parts;
    this.#random = setting.seeds.fork('people');
    this.#turmoil = new Turmoil(setting.world, this.#random);
    this.#liars = new Liars(setting, devices, nearby);
  }

  get deeds(): Deeds {
    return { ...this.#deeds, ...this.#parts.devices.histories.counts };
  }

  get isUpgraded(): boolean {
    const { app, turmoilMs } = this.#parts.setting.swarm;
    return app.upgradeAtMs <= turmoilMs;
  }

  begin(): void {
    const { swarm, devices, switchOff } = this.#parts;
    const [random, turmoil] = [this.#random, this.#turmoil];
    const every = (meanMs: number, pages: () => readonly Page[], task: (page: Page) => void): void =>
      turmoil.every(meanMs, () => {
        const all = pages();
        if (all.length > 0) task(random.pick(all));
      });
    const [all, primaries] = [(): readonly Page[] => this.#pages, (): readonly Page[] => this.#with('primary')];
    turmoil.every(swarm.visitEveryMs / 2, () => this.#found());
    every(swarm.visitEveryMs, primaries, (primary) => {
      const others = this.#pages.filter((page) => page !== primary && !page.group.state.isReached);
      if (others.length > 0) this.#visit(random.pick(others), primary);
    });
    every(swarm.deputyEveryMs, primaries, (primary) => {
      // A primary that is cut off splits the group in this way.
      const isDue = primary.group.state.deputy === undefined || random.chance(this.#isCutOff ? 0.8 : 0.2);
      if (isDue) this.#nameDeputy(primary);
    });
    every(swarm.takeOverEveryMs, () => this.#heirs, (heir) => this.#takeOver(heir, random.chance(swarm.forces)));
    every(swarm.endSplitEveryMs, primaries, (primary) => this.#endSplit(primary));
    // Without a deputy, these two faults would only stop the run.
    const withDeputy = (): readonly Page[] => primaries().filter(({ group }) => group.state.deputy !== undefined);
    every(swarm.downEveryMs, withDeputy, ({ device }) => switchOff(device, AWAY_MS));
    every(swarm.cutOffEveryMs, withDeputy, ({ device }) =>
      this.#cutOff([device, ...(random.chance(0.7) ? [random.pick(this.#parts.names)] : [])]));
    devices.onCopying = ({ state: { primary } }) => {
      if (primary !== undefined && turmoil.isOn && random.chance(swarm.cutsCopying)) this.#cutOff([primary], COPYING_CUT_MS);
    };
    every(swarm.fullEveryMs, primaries, ({ device }) => {
      const { disk } = devices.diskOf(device);
      disk.isFull = true;
      turmoil.later(AWAY_MS / 2, () => { disk.isFull = false; });
    });
    every(swarm.wallJumpEveryMs, primaries, ({ process }) => process.jumpWall(random.int(-5_000, 5_000)));
    every(swarm.falseViewEveryMs, all, (page) => this.#liars.sendFalseView(page));
    every(swarm.reuseEveryMs, primaries, (primary) => {
      if (this.#permits.length > 0) this.#liars.reuse(random.pick(this.#permits.slice(-2)), primary);
    });
  }

  #cutOff(devices: readonly string[], meanMs = AWAY_MS): void {
    if (this.#isCutOff) return;
    this.#isCutOff = true;
    this.#parts.nearby.isolate(devices);
    this.#turmoil.at(this.#random.int(meanMs / 2, 2 * meanMs), () => {
      this.#isCutOff = false;
      this.#parts.nearby.isolate([]);
    });
  }

  get #pages(): readonly Page[] {
    return this.#parts.devices.leaderTabs.filter(({ device }) => !isGuest(device));
  }

  #with(role: string): readonly Page[] {
    return this.#pages.filter(({ group }) => group.state.role === role);
  }

  /** The deputies, and the primaries that have lost their databases. */
  get #heirs(): readonly Page[] {
    return [...this.#with('deputy'), ...this.#with('primary').filter(isLost)];
  }

  /** The working primary with the newest view. */
  get primary(): Page | undefined {
    return newestOf(this.#with('primary').filter((page) => !isLost(page)));
  }

  // What people do.

  #found(): void {
    const { names, devices } = this.#parts;
    const founder = this.#with('none').find(({ device }) => device === names[0]);
    if (founder === undefined || devices.views.all.size > 0) return;
    this.#ask(founder, 'found', (done) => founder.group.found(userOf(founder.process), done));
  }

  /** Links the device with the primary. A device that is no member there gets an invitation. */
  #visit(page: Page, primary: Page): void {
    const { nearby, setting: { world } } = this.#parts;
    const { role, error } = page.group.state;
    const link = (): void => nearby.link(page.process.name, primary.process.name);
    const isOutside = role === 'none' || role === 'joining' || error?.code === 'group-removed';
    if (role !== 'none') link();
    if (!isOutside || world.now < (this.#invitedMs.get(page.device) ?? 0)) return;
    // The next invitation would end that of another device.
    if ([...this.#invitedMs.values()].some((untilMs) => world.now < untilMs - 0.8 * INVITED_MS)) return;
    this.#invitedMs.set(page.device, world.now + INVITED_MS);
    const options = { user: userOf(page.process), spaces: { '*': 'rw' } } as const;
    this.#ask<Permit>(primary, 'invite', (done) => primary.group.invite(options, done), (permit) => {
      this.#permits.push(permit);
      world.after(this.#random.exponential(50), page.process.bound(() =>
        this.#ask(page, 'join', (done) => page.group.join(permit, done), link)));
    });
  }

  #nameDeputy(primary: Page): void {
    const users = this.#pages.filter(({ device }) => device !== primary.device).map(({ process }) => userOf(process));
    if (users.length === 0) return;
    const user = this.#random.pick(users);
    this.#ask(primary, `nameDeputy ${user}`, (done) => primary.group.succession.nameDeputy(user, done));
  }

  #takeOver(heir: Page, force: boolean): void {
    this.#ask(heir, 'takeOver', (done) => heir.group.succession.takeOver({ force }, done));
  }

  #endSplit(primary: Page): void {
    if (primary.group.state.split.length === 0) return;
    this.#ask(primary, 'endSplit', (done) => primary.group.succession.endSplit(done));
  }

  /** Runs a command, unless the page still works on the same one. */
  #ask<T = void>(page: Page, command: string, start: (done: Done<T>) => void, then?: (value: T) => void): void {
    const { world } = this.#parts.setting;
    const running = this.#running.get(page) ?? new Set();
    this.#running.set(page, running);
    if (running.has(command)) return;
    running.add(command);
    world.trace(`${page.process.name} calls ${command}`);
    // The answer may come within a turn of the replica.
    start((result) => world.soon(() => {
      running.delete(command);
      world.trace(`${page.process.name} ${command}: ${result.ok ? 'done' : result.error.code}`);
      if (!result.ok) {
        if (REFUSALS.test(result.error.code)) return;
        throw new Violation('a command of a group fails with a documented code', `${command}: ${result.error.code}`);
      }
      this.count(command.split(' ')[0] ?? command);
      then?.(result.value);
    }));
  }

  count(deed: string): void {
    this.#deeds[deed] = (this.#deeds[deed] ?? 0) + 1;
  }

  // The end of the run.

  heal(): void {
    this.#turmoil.end();
    const { devices, switchOff } = this.#parts;
    devices.heal();
    // Any device may become the primary, which must know the newest version of the rows.
    if (this.isUpgraded) for (const device of devices.outdated) if (!isGuest(device)) switchOff(device, 0);
    this.#parts.nearby.isolate([]);
  }

  tryAgain(): void {
    this.#found();
    const { primary } = this;
    const center = primary ?? newestOf(this.#heirs) ?? this.#pages[0];
    if (center === undefined) return;
    for (const page of this.#pages) {
      if (page === center) continue;
      if (primary === undefined) this.#parts.nearby.link(page.process.name, center.process.name);
      else this.#visit(page, primary);
    }
    if (primary !== undefined) this.#endSplit(primary);
    else if (this.#areAllThere && this.#heirs.includes(center)) this.#takeOver(center, true);
  }

  get #areAllThere(): boolean {
    return this.#parts.names.every((name) => this.#pages.some(({ device }) => device === name));
  }

  /** True if all devices follow the same view, and reach its primary. */
  get isSettled(): boolean {
    const { primary } = this;
    const view = primary && viewOf(primary.group);
    if (view === undefined) return false;
    this.#parts.devices.histories.lead(view.history);
    if (this.#pages.some((page) => this.#running.get(page)?.has('takeOver'))) return false;
    return this.#areAllThere && this.#pages.every(({ group }) => {
      const { isReached, split, role } = group.state;
      return viewOf(group)?.id === view.id && isReached && split.length === 0 && role !== 'joining';
    });
  }

  lastActs(): void {
    // The programs and tabs open their remaining spaces.
  }

  /**
   * The lasting fault: the primary loses all others, and the deputy takes over. Each side reaches a
   * primary, so every device must get commits.
   */
  outage(): Service {
    const { nearby, setting: { world } } = this.#parts;
    let isOver = false;
    const goOn = (former: string): void => {
      if (isOver) return;
      const others = this.#pages.filter(({ device }) => device !== former);
      const heir = others.find(({ group }) => ['deputy', 'primary'].includes(group.state.role));
      if (heir !== undefined) for (const { process } of others) nearby.link(process.name, heir.process.name);
      if (heir?.group.state.role === 'deputy') this.#takeOver(heir, false);
      world.after(500, () => goOn(former));
    };
    const former = this.#withDeputy();
    return {
      patienceMs: TAKE_OVER_MS, hasAllMajorities: true, isRepaired: true, ofNodes: [],
      ofClient: () => 'served',
      begin: () => {
        nearby.isolate([former]);
        goOn(former);
      },
      end: () => {
        isOver = true;
        nearby.isolate([]);
      },
    };
  }

  /** Runs until the primary has a deputy with all spaces. Returns the primary's device. */
  #withDeputy(): string {
    const { world } = this.#parts.setting;
    const [deadline, before] = [world.now + NAMED_MS, this.deeds['nameDeputy']];
    for (;;) {
      const { primary } = this;
      const isNamed = this.deeds['nameDeputy'] !== before && this.#with('deputy').length > 0;
      if (primary !== undefined && isNamed && this.isSettled) return primary.device;
      if (world.now > deadline) throw new Violation('a primary can name a linked member as its deputy', this.state);
      this.tryAgain();
      if (primary !== undefined && !isNamed) this.#nameDeputy(primary);
      world.run(world.now + 250);
    }
  }

  /** `done` gets the file for `oxbow space import`. */
  export(done: (file: string) => void): void {
    const { primary } = this;
    if (primary !== undefined) this.#ask<string>(primary, 'export', (end) => primary.group.export(end), done);
  }

  check(): void {
    this.#parts.devices.histories.check();
  }

  get state(): string {
    return this.#pages.map(({ process, group }) => {
      const { role, isReached, split, error } = group.state;
      const view = viewOf(group);
      return `${process.name} ${role} in view ${view?.number} ${view?.id.slice(0, 6)}` +
        `${isReached ? '' : ' unreached'}${split.length > 0 ? ' split' : ''} ${error?.code ?? ''}`.trimEnd();
    }).join(', ');
  }
}

const isLost = ({ group }: Page): boolean => group.state.error?.code === 'primary-lost';

const newestOf = (pages: readonly Page[]): Page | undefined =>
  pages.toSorted((a, b) => (viewOf(b.group)?.number ?? 0) - (viewOf(a.group)?.number ?? 0))[0];
