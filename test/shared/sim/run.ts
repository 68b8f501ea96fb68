/**
 * Runs the simulation for one random seed. Servers, clients in Node and browsers run the real code,
 * on simulated clocks, disks and networks.
 *
 * 1. `drawSwarm` draws from the seed how many there are of each, and which faults they suffer.
 * 2. Clients write and read while the faults happen. Each step is checked.
 * 3. The faults end. Within a limit of virtual time, every update must get its final outcome, if
 *    its author has the right to its space. Then all rights return, and the rest must settle.
 * 4. A cluster may now suffer one lasting fault, and must go on serving (checks/service.ts).
 * 5. All replicas must be equal, and the whole order of commits is checked.
 *
 * All random numbers come from the seed, and the only clock is the virtual one. So a seed always
 * gives the same run. To add a kind of client, write a `Part` (setting.ts) and list it here. To add
 * a fault, see swarm.ts. A check is a function that throws a `Violation` (checks/checkers.ts).
 */
import { playAbsence } from './absence.js';
import { Backends } from './backends/backends.js';
import { spacesOf } from './backends/draw.js';
import { Callers } from './calls/callers.js';
import { AccessChecks } from './checks/access.js';
import { Authors } from './checks/authors.js';
import { checkBlocks } from './checks/blocks.js';
import {
  checkCounters, checkMigrations, checkMoney, checkNeeds, checkNoDoubleBooking, rowsAfter, Truth, Violation,
} from './checks/checkers.js';
import { emptyCoverage, type Coverage } from './checks/coverage.js';
import { checkDevices } from './checks/devices.js';
import { checkErasedDevices } from './checks/erased-devices.js';
import { assertInvariants } from './checks/invariants.js';
import { checkLists } from './checks/lists.js';
import { Moments } from './checks/moments.js';
import { OrderHistory } from './checks/order-history.js';
import { Parts } from './checks/parts.js';
import { checkRetries, countRequests, UndoChecks } from './checks/repeats.js';
import { checkUniqueIds } from './checks/unique-ids.js';
import { ServiceCheck } from './checks/service.js';
import { ShownChecks } from './checks/shown.js';
import { checkText } from './checks/text.js';
import { TimestampChecks } from './checks/timestamps.js';
import { EventCounter } from '../checkers/history.js';
import { Browsers } from './clients/browsers.js';
import { Presences } from './clients/presences.js';
import { Programs } from './clients/programs.js';
import { useSmallPages } from './clients/small-pages.js';
import { hasFeature } from './combined.js';
import { checkConstraints } from './constraints/checks.js';
import { checkSaves } from './saves/checks.js';
import { checkTickets } from './constraints/tickets.js';
import type { FileCounts } from './files/checks.js';
import { FileWorld } from './files/file-world.js';
import { KeepWorld } from './keep/keep-world.js';
import { certifierOf } from './mesh.js';
import { Traveller, TRAVELLER_TABS } from './offline/traveller.js';
import { Askers } from './queries/askers.js';
import { LostDay } from './recovery/day.js';
import { drawDisaster } from './recovery/draw.js';
import type { Step } from './regrouping.js';
import { Devices } from './serverless/devices.js';
import { Move } from './serverless/move.js';
import { People, type Deeds } from './serverless/people.js';
import { DatabaseServers } from './servers/database-servers.js';
import { Rights } from './servers/rights.js';
import { Servers } from './servers/servers.js';
import { forgetSlowUpdates } from './servers/slow-code.js';
import { Rollout } from './releases/rollout.js';
import { Days } from './set-back/days.js';
import { truthOf, type Part, type Setting } from './setting.js';
import { drawSwarm, surelyKept, type Scene, type Swarm } from './swarm.js';
import { drawRide } from './train/draw.js';
import { playRide } from './train/ride.js';
import { STAFF, WORKSPACE_SPACES } from './workspaces/app.js';
import { Staff } from './workspaces/staff.js';
import { LeanLinks } from './world/lean-links.js';
import { Network, userNamed } from './world/network.js';
import { Random } from './world/random.js';
import { World } from './world/world.js';

/** After the faults have ended, everything must settle within this virtual time. */
const SETTLE_MS = 240_000;
const LOOK_EVERY_MS = 250;
/** After this time no client shows the presence of the former leader any more. */
const LISTS_KEPT_MS = 3_000;

export interface RunResult {
  readonly seed: number;
  /** The name of the broken guarantee, and how it was broken. Undefined if all guarantees held. */
  readonly violation: string | undefined;
  /** A hash of everything that happened. Two runs of one seed must have the same hash. */
  readonly traceHash: string;
  readonly events: number;
  readonly mutations: number;
  readonly commits: number;
  /** How much the checks with exceptions have examined, and how much they have excused. */
  readonly coverage: Coverage;
  /** How many reads of the past were answered. */
  readonly pastReads: number;
  /** The steps of regroupings at which a node was killed. */
  readonly killedAt: readonly Step[];
  /** What has happened to files. Undefined: the app has none. */
  readonly files: FileCounts | undefined;
  /** How many updates were committed from the files of nodes alone (keep/). */
  readonly keptUpdates?: number | undefined;
  /** What people have done in a group without a server, in a workspace, or with queries. */
  readonly deeds: Deeds;
  readonly log: readonly string[];
}

export interface RunOptions {
  /** Fixes how many servers and clients there are. */
  readonly scene?: Scene;
  /** Keeps the lines of the trace, and returns them as `log`. */
  readonly keepLog?: boolean;
  /** False: leaves out checks/invariants.ts, which doesn't change the course. Default: true. */
  readonly assertsInvariants?: boolean;
}

export function runSeed(seed: number, options: RunOptions = {}): RunResult {
  const { scene, keepLog = false, assertsInvariants = true } = options;
  const random = new Random(seed);
  const world = new World(random, keepLog);
  const run = newRun(seed, world, random, scene);
  let violation: string | undefined;
  const resultOf = (): RunResult => {
    const { figures } = run;
    const { traceHash, events, log } = world;
    return { seed, violation, traceHash, events, log, ...figures };
  };
  const restorePages = scene?.pageRows ? useSmallPages(scene.pageRows) : undefined;
  const endAssertions = assertsInvariants ? assertInvariants(world) : undefined;
  try {
    run.play();
    if (scene?.idle !== 0) run.checkIdleLinks();
  } catch (error) {
    if (!(error instanceof Error)) throw error;
    violation = error instanceof Violation ? error.message : error.stack ?? error.message;
    // Trace the message without the stack. The stack depends on the caller of `runSeed`, and two
    // runs of one seed must have the same trace.
    world.trace(`VIOLATION ${error.message}`);
  } finally {
    endAssertions?.();
    restorePages?.();
  }
  return resultOf();
}

function newRun(seed: number, world: World, random: Random, scene: Scene | undefined): Pick<Run, 'play' | 'checkIdleLinks' | 'figures'> {
  if (scene?.train !== undefined) {
    const ride = { ...drawRide(seed, random.fork('ride')), ...scene.train };
    world.trace(`ride ${JSON.stringify(ride)}`);
    const deeds = { [`rides with ${ride.errand}`]: 1 };
    const figures = { deeds, mutations: 0, commits: 0, pastReads: 0, killedAt: [], files: undefined, coverage: emptyCoverage() };
    // A ride ends with the passenger offline, and the teammate at work.
    return { figures, play: () => playRide(world, random, ride), checkIdleLinks: () => undefined };
  }
  if (scene?.setBack === 1 || scene?.releases === 1) {
    const days = scene.releases === 1 ? new Rollout(world, random) : new Days(world, random);
    const figures = { deeds: days.deeds, mutations: 0, commits: 0, pastReads: 0, killedAt: [], files: undefined, coverage: emptyCoverage() };
    return { figures, play: () => days.play(), checkIdleLinks: () => undefined };
  }
  if (scene?.recovery !== undefined) {
    const disaster = { ...drawDisaster(random.fork('disaster')), ...scene.recovery };
    world.trace(`disaster ${JSON.stringify(disaster)}`);
    const deeds = { [`days with a second restore: ${disaster.again}`]: 1, [`days with a straggler: ${disaster.straggler}`]: 1 };
    const figures = { deeds, mutations: 0, commits: 0, pastReads: 0, killedAt: [], files: undefined, coverage: emptyCoverage() };
    return { figures, play: () => new LostDay(world, random, disaster).play(figures.coverage), checkIdleLinks: () => undefined };
  }
  const swarm = drawSwarm(random.fork('swarm'), scene);
  world.trace(`swarm ${JSON.stringify(swarm)}`);
  return new Run({ world, random, swarm }, scene?.lean !== 0);
}

class Run {
  readonly #setting: Setting;
  readonly #servers: Servers | DatabaseServers | People;
  readonly #devices: Devices | undefined;
  readonly #programs: Programs;
  readonly #browsers: Browsers;
  readonly #presences: Presences | undefined;
  readonly #askers: Askers | undefined;
  readonly #backends: Backends | undefined;
  readonly #files: FileWorld | undefined;
  readonly #keep: KeepWorld | undefined;
  readonly #staff: Staff | undefined;
  readonly #traveller: Traveller | undefined;
  readonly #callers: Callers | undefined;
  readonly #parts: readonly Part[];
  readonly #coverage = emptyCoverage();
  readonly #checkedDeeds: Record<string, number> = {};

  constructor({ world, random, swarm }: { world: World; random: Random; swarm: Swarm }, isLean: boolean) {
    const lean = isLean ? new LeanLinks(world, random.fork('lean')) : undefined;
    const network = new Network(world, { random: random.fork('network'), faults: swarm.network, lean });
    const access = swarm.members && new AccessChecks(world);
    const hasStaff = hasFeature(swarm, 'workspaces');
    const spaces = [...swarm.spaces, ...spacesOf(swarm.backends), ...hasStaff ? WORKSPACE_SPACES : []];
    const truths = new Map(spaces.map((space) => [space, new Truth({
      keptEntries: surelyKept(swarm),
      // Backends and the staff of a workspace call their mutations again with the same arguments.
      hasUniqueArgs: swarm.spaces.includes(space),
      onEmptied: (csn) => access?.emptied(space, csn),
      onChosen: (entry) => {
        access?.chosen(space, entry);
        this.#backends?.chosen(space, entry);
        this.#files?.checks.chosen(space);
        this.#staff?.checks.chosen(space, entry);
      },
    })]));
    const events = new EventCounter();
    this.#setting = {
      world, seeds: random, swarm, network, certifier: swarm.mesh && certifierOf(swarm.mesh, world, swarm.keep !== undefined),
      addresses: Array.from({ length: swarm.servers.count }, (_, index) => `ws://n${index + 1}`),
      truths, parts: new Parts(truths), moments: new Moments(events), timestamps: new TimestampChecks(),
      authors: new Authors(world, truths), access, files: () => this.#files, keepOf: (server) => this.#keep?.partOf(server),
      serverless: () => this.#devices, serverStarted: (server, node) => this.#callers?.started(server, node),
      rights: new Rights({
        world, swarm, access, random: random.fork('rights'),
        cut: (user) => network.cutWhere((client) => userNamed(client) === user, 'other rights'),
      }),
      orders: new Map(swarm.spaces.map((space) => [space, new OrderHistory(events)])),
      undos: new UndoChecks(), shown: new ShownChecks(), alarms: [],
    };
    this.#devices = swarm.serverless && new Devices(this.#setting, swarm.serverless);
    this.#programs = new Programs(this.#setting);
    this.#browsers = new Browsers(this.#setting, this.#programs.nearby);
    this.#presences = swarm.presence && new Presences(this.#setting, () => [...this.#programs.devices, ...this.#browsers.devices]);
    this.#askers = swarm.queries && new Askers(this.#setting, () => [...this.#programs.devices, ...this.#browsers.devices]);
    this.#backends = swarm.backends && new Backends(this.#setting, swarm.backends);
    this.#keep = swarm.keep && new KeepWorld(this.#setting, swarm.keep);
    this.#files = swarm.uploads && new FileWorld(this.#setting, swarm.uploads);
    this.#callers = swarm.calls && new Callers(this.#setting);
    this.#staff = hasStaff ? new Staff(this.#setting) : undefined;
    this.#traveller = hasFeature(swarm, 'offline spaces') ? new Traveller(this.#setting) : undefined;
    const clients = (): readonly string[] => [
      ...this.#programs.names, ...this.#browsers.names, ...this.#backends?.names ?? [], ...this.#files?.names ?? [],
      ...hasStaff ? STAFF : [], ...this.#traveller ? TRAVELLER_TABS : [],
    ];
    this.#servers = this.#people() ?? (swarm.database === undefined
      ? new Servers(this.#setting, clients, () => this.#programs.customers)
      : new DatabaseServers(this.#setting, swarm.database, clients));
    this.#parts = [this.#servers, this.#programs, this.#browsers, this.#backends, this.#files, this.#staff, this.#traveller, this.#callers, this.#callers?.readers]
      .filter((part) => part !== undefined);
  }

  /** Undefined: the run has servers. */
  #people(): People | undefined {
    const [setting, devices, { nearby }] = [this.#setting, this.#devices, this.#programs];
    const swarm = setting.swarm.serverless;
    return swarm && devices && nearby && new People({
      setting, swarm, devices, nearby, names: [...this.#programs.names, ...this.#browsers.profiles],
      switchOff: (device, meanMs) => {
        this.#programs.switchOff(device, meanMs);
        this.#browsers.switchOff(device);
      },
    });
  }

  get figures(): Omit<RunResult, 'seed' | 'violation' | 'traceHash' | 'events' | 'log'> {
    const truths = [...this.#setting.truths.values()];
    const sum = (of: (truth: Truth) => number): number => truths.reduce((all, truth) => all + of(truth), 0);
    return {
      mutations: this.#programs.mutations + this.#browsers.mutations,
      commits: sum(({ entries }) => entries.length),
      coverage: this.#coverage,
      pastReads: this.#setting.moments.pastReads,
      files: this.#files?.checks.counts,
      keptUpdates: this.#keep?.checked,
      deeds: this.#servers instanceof People ? this.#servers.deeds : {
        ...this.#staff?.checks.counts, ...this.#askers?.counts, ...this.#callers?.counts, ...this.#callers?.readers?.counts,
        ...this.#setting.network.lean?.counts, ...this.#checkedDeeds,
      },
      killedAt: this.#servers instanceof Servers ? this.#servers.killedAt : [],
    };
  }

  play(): void {
    const { world, network, swarm, rights, access } = this.#setting;
    for (const part of this.#parts) part.begin();
    const users = [...new Set([
      ...this.#programs.names, ...this.#browsers.names, ...this.#files?.names ?? [],
    ].map(userNamed))];
    rights.begin(users, (...change) => this.#programs.invite(...change));
    this.#presences?.begin();
    this.#askers?.begin();
    if (this.#servers instanceof Servers) this.#keep?.begin(this.#servers.nodes);
    world.run(swarm.turmoilMs);
    this.#presences?.heal();
    this.#askers?.heal();
    rights.freeze();
    this.#programs.gather();
    network.healAll();
    for (const part of this.#parts) part.heal();
    this.#settle();
    this.#askers?.checkAtRest();
    this.#checkErasures();
    if (access !== undefined) {
      checkDevices(this.#setting, access, [...this.#programs.devices, ...this.#browsers.devices]);
    }
    this.#presences?.checkAtRest();
    for (const part of this.#parts) part.lastActs();
    rights.returnAll();
    this.#settle();
    this.#askers?.checkAtRest();
    this.#checkPresence();
    forgetSlowUpdates(world);
    this.#sufferOutage();
    this.#checkKeeping();
    this.#missPeer();
    if (swarm.money.gifts > 0) this.#setting.authors.check(this.#setting);
    for (const space of swarm.spaces) this.#checkOrder(space);
    checkUniqueIds(this.#setting.truths);
    for (const truth of this.#setting.truths.values()) countRequests(truth, this.#coverage['no request is applied twice']);
    if (swarm.money.gifts > 0) {
      const { truths, orders, parts, moments } = this.#setting;
      checkMoney(truths);
      parts.check();
      moments.check(truths, orders, this.#coverage['strict serializability']);
    }
    for (const part of this.#parts) part.check();
    this.#checkShown();
    if (swarm.serverless?.moves === true) this.#moveToServer();
    // The primary of a group does lose commits when its power fails.
    const [alarm] = swarm.serverless?.powerLoss ? [] : this.#setting.alarms;
    if (alarm !== undefined) throw new Violation('a server that has lost nothing stalls nobody', alarm);
  }

  #checkShown(): void {
    const { truths, shown } = this.#setting;
    const erased = new Set([...truths.values()].flatMap(({ histories }) => histories.flatMap(({ erasedEntries }) => erasedEntries)));
    const commits = new Map([...truths].map(([space, { entries }]) => [space, entries]));
    for (const [space, entries] of commits) shown.check(space, entries, this.#coverage, erased);
    shown.checkAcross(commits, this.#coverage, erased);
  }

  checkIdleLinks(): void {
    this.#setting.network.lean?.checkIdle();
  }

  #checkErasures(): void {
    const { swarm, truths } = this.#setting;
    if (swarm.features === undefined || ![...truths.values()].some(({ wasErased }) => wasErased)) return;
    this.#programs.restart();
    this.#browsers.restart();
    checkErasedDevices(this.#setting, [
      ...this.#programs.devices, ...this.#browsers.stores, ...this.#traveller ? [this.#traveller] : [],
    ]);
    this.#settle();
  }

  #moveToServer(): void {
    const [people, devices, programs, browsers] = [this.#servers, this.#devices, this.#programs, this.#browsers];
    if (!(people instanceof People) || devices === undefined || programs.nearby === undefined) return;
    new Move({
      setting: this.#setting, people, devices, nearby: programs.nearby, clients: [programs, browsers],
      customers: () => [...programs.customers, ...browsers.customers],
      switchOff: () => {
        for (const name of programs.names) programs.switchOff(name, 0);
        for (const name of browsers.profiles) browsers.switchOff(name);
      },
      settle: (parts) => this.#settle(parts),
    }).play();
  }

  /** The end of the faults has cut all links. So leaders change once more while the links stay. */
  #checkPresence(): void {
    if (this.#presences === undefined) return;
    const { world, swarm } = this.#setting;
    this.#presences.checkAtRest();
    if (this.#servers instanceof Servers && swarm.servers.partitions !== undefined) {
      this.#servers.changeLeaders();
      world.run(world.now + LISTS_KEPT_MS);
      this.#presences.checkAtRest();
    }
    this.#settle();
  }

  #checkKeeping(): void {
    if (this.#keep === undefined || !(this.#servers instanceof Servers)) return;
    this.#keep.play(this.#servers.nodes, [...this.#programs.names, ...this.#browsers.names]);
    this.#settle();
  }

  #missPeer(): void {
    const { nearby, devices } = this.#programs;
    if (nearby === undefined || this.#setting.swarm.mesh?.hasAbsentee !== true) return;
    playAbsence(this.#setting, nearby, devices);
    // A program with a slow disk needs seconds before it can open a space.
    this.#settle();
    for (const device of devices) device.openRest();
    this.#settle();
  }

  #sufferOutage(): void {
    const { outage } = this.#setting.swarm;
    const service = outage && this.#servers.outage();
    if (outage === undefined || service === undefined) return;
    new ServiceCheck({
      setting: this.#setting, service, state: () => this.#state,
      customers: [...this.#browsers.customers, ...this.#programs.customers],
      pair: this.#programs.linkPair(),
    }).play(outage);
    this.#settle();
  }

  get #state(): string {
    return [this.#setting.parts, ...this.#parts].map(({ state }) => state).filter((state) => state !== '').join('; ');
  }

  #settle(waited = this.#parts): void {
    const { world } = this.#setting;
    const deadline = world.now + SETTLE_MS;
    const { parts } = this.#setting;
    while (!parts.isSettled || !waited.every(({ isSettled }) => isSettled)) {
      if (world.now >= deadline) {
        throw new Violation('everything settles once the faults are over', this.#state);
      }
      for (const part of waited) part.tryAgain();
      world.run(world.now + LOOK_EVERY_MS);
    }
  }

  #checkOrder(space: string): void {
    const { swarm, orders, undos } = this.#setting;
    const truth = truthOf(this.#setting, space);
    const rows = rowsAfter(truth.entries);
    checkNoDoubleBooking(rows, `the order of ${space}`);
    for (const history of swarm.constraints ? truth.histories : []) {
      checkConstraints(history, space, this.#checkedDeeds);
      checkTickets(history, space, this.#checkedDeeds, surelyKept(swarm));
    }
    for (const history of swarm.saves ? truth.histories : []) {
      checkSaves(history, space, (other) => truthOf(this.#setting, other), this.#checkedDeeds);
    }
    checkCounters(truth, rows);
    checkText(truth, space);
    checkBlocks(truth, space);
    checkLists(truth, space);
    checkMigrations(rows, this.#servers.isUpgraded);
    checkNeeds(truth);
    undos.check(truth, this.#coverage['an update is undone once']);
    checkRetries(truth, this.#coverage['a retried conflict takes effect once']);
    orders.get(space)?.check(truth, this.#coverage['linearizable reads'], swarm.serverless !== undefined);
  }
}
