/**
 * All simulated clients that run in Node. This class plans their faults, and what their users do.
 */
import { rowsAfter } from '../checks/checkers.js';
import type { Customer, Pair } from '../checks/service.js';
import type { Part, Setting } from '../setting.js';
import type { ProgramSwarm } from '../swarm.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import type { Member } from './app.js';
import { Drawer } from './files.js';
import { playMorning } from '../morning.js';
import { Nearby } from './nearby.js';
import { SimProgram } from './program.js';

/**
 * Probability that the author of a commit tells another user about it, who then reads at once. That
 * read must include the commit.
 */
const GOSSIP = 0.2;
/** Probability that a program crashes while its disk writes a fold. */
const CRASH_IN_FOLD = 0.1;
const GOSSIP_MS = 0.05;

/** How long programs may take to agree with each other when the faults between them have ended. */
const GATHER_MS = 25_000;

export class Programs implements Part {
  readonly #setting: Setting;
  readonly #swarm: ProgramSwarm;
  readonly #random: Random;
  readonly #gossip: Random;
  readonly #few: Random;
  readonly #turmoil: Turmoil;
  readonly #drawer: Drawer;
  /** Undefined: clients sync only through servers. */
  readonly nearby: Nearby | undefined;
  readonly #programs: SimProgram[];
  /** The program that makes the last read of the run, and how many reads it had finished before. */
  #lastRead: { readonly reader: SimProgram; readonly answers: number } | undefined;

  constructor(setting: Setting) {
    const { world, seeds, swarm: { programs, mesh } } = setting;
    this.#setting = setting;
    this.#swarm = programs;
    this.#random = seeds.fork('faults of programs');
    this.#gossip = seeds.fork('gossip');
    this.#few = seeds.fork('few spaces');
    this.#turmoil = new Turmoil(world, this.#random);
    const names = Array.from({ length: programs.count }, (_, index) => this.#nameOf(index));
    this.nearby = mesh && new Nearby(setting, mesh, names);
    this.#drawer = new Drawer({ world, random: seeds.fork('files'), files: programs.files, nearby: this.nearby });
    this.#programs = names.map((name) => this.#make(name));
  }

  get names(): readonly string[] {
    return this.#programs.map(({ name }) => name);
  }

  get customers(): readonly Customer[] {
    return this.#programs;
  }

  get devices(): readonly SimProgram[] {
    return this.#programs;
  }

  /** The first program is that of the owner (members.ts). */
  invite(home: string, site: string, member: Member): void {
    this.#programs[0]?.invite(home, site, member);
  }

  /** Links two programs. Undefined: there are no two that can sync without a server. */
  linkPair(): Pair | undefined {
    return this.nearby?.linkPair(this.#programs);
  }

  get mutations(): number {
    return this.#programs.reduce((sum, { mutations }) => sum + mutations, 0);
  }

  begin(): void {
    const { turmoilMs, app } = this.#setting.swarm;
    if (this.#swarm.count === 0) return;
    this.nearby?.begin(this.#turmoil, () => this.names);
    for (const program of this.#programs) this.#run(program);
    if (this.#swarm.isCopied) this.#turmoil.at(this.#random.int(0, turmoilMs), () => this.#copy());
    this.#turmoil.every(this.#swarm.runs.everyMs, () => this.#runOnce());
    if (app.upgradeAtMs >= turmoilMs) return;
    for (const program of this.#programs) {
      for (let i = 0; i < app.restarts; i++) {
        this.#turmoil.at(this.#random.int(app.upgradeAtMs, turmoilMs), () => this.#crash(program));
      }
    }
  }

  /**
   * Before the servers return, the programs meet once more. Those that have all rights must then
   * show the same rows, whatever the liars among them say.
   */
  gather(): void {
    const { world, swarm: { mesh } } = this.#setting;
    if (this.nearby === undefined || !(mesh?.isGathering || mesh?.isMorning)) return;
    this.#turmoil.end();
    if (mesh.isMorning) return playMorning(world, this.nearby, this.#programs);
    this.nearby.beAlone(true, this.names);
    for (const program of this.#programs) program.heal();
    world.run(world.now + GATHER_MS / 5);
    const check = this.nearby.gather(this.#programs);
    world.run(world.now + GATHER_MS);
    check();
  }

  heal(): void {
    this.#turmoil.end();
    this.nearby?.heal();
    for (const program of this.#programs) program.heal();
  }

  restart(): void {
    for (const program of this.#programs) {
      this.#crash(program);
      program.heal();
    }
  }

  tryAgain(): void {
    // Users need not do anything: programs connect again by themselves.
  }

  get isSettled(): boolean {
    const isRead = this.#lastRead === undefined || this.#lastRead.reader.reads > this.#lastRead.answers;
    return isRead && this.#programs.every(({ isSettled }) => isSettled);
  }

  /**
   * When nothing else is left to do, users open all spaces. They read each of their files once
   * more, which must not apply any update again. Programs repeat the calls of `transact` that got
   * no answer. Then one program reads the newest state.
   */
  lastActs(): void {
    for (const program of this.#programs) program.checkUnreadable();
    for (const program of this.#programs) program.openRest();
    this.#drawer.readAll(this.#programs);
    for (const program of this.#programs) program.repeatSwaps();
    const [reader] = this.#programs;
    if (reader === undefined || this.#swarm.readEveryMs === 0) return;
    this.#lastRead = { reader, answers: reader.reads };
    reader.withSpaces(this.#setting.swarm.spaces, () => reader.read());
  }

  check(): void {
    this.#drawer.check(this.#setting.truths);
    for (const program of this.#programs) program.look();
    for (const [space, truth] of this.#setting.truths) {
      this.nearby?.check(space, truth);
      const rows = rowsAfter(truth.entries);
      for (const program of this.#programs) if (program.has(space)) program.checkTheEnd(space, rows);
    }
  }

  get state(): string {
    return this.#programs.map(({ state }) => state).join(', ');
  }

  /**
   * The name of a program. It begins with the name of its user. The first program of each user has
   * just that name.
   */
  #nameOf(index: number): string {
    const { people } = this.#swarm.files;
    return index < people ? `client${index + 1}` : `client${(index % people) + 1}+${index + 1}`;
  }

  #make(name: string, copyOf?: SimProgram): SimProgram {
    return new SimProgram(name, {
      setting: this.#setting, random: this.#setting.seeds.fork(name), spaces: this.#drawSpaces(name),
      told: (space) => this.#tellOthers(space, name), ...(copyOf && { copyOf }), nearby: this.nearby,
    });
  }

  /**
   * Which spaces a program opens. Some programs leave out one of them. The first program opens all,
   * because servers migrate only open spaces to a new version of the app.
   */
  #drawSpaces(name: string): readonly string[] {
    const { spaces, money: { few } } = this.#setting.swarm;
    if (name === this.#nameOf(0) || few === 0 || !this.#few.chance(few)) return spaces;
    const leftOut = this.#few.pick(spaces);
    return spaces.filter((space) => space !== leftOut);
  }

  #tellOthers(space: string, author: string): void {
    if (this.#swarm.readEveryMs === 0 || !this.#turmoil.isOn || !this.#gossip.chance(GOSSIP)) return;
    const others = this.#programs.filter(({ name }) => name !== author);
    if (others.length === 0) return;
    const reader = this.#gossip.pick(others);
    this.#turmoil.at(GOSSIP_MS, () => {
      if (reader.process.isAlive) reader.readIn(space);
    });
  }

  /** Starts the program, and plans its faults. */
  #run(program: SimProgram): void {
    const { network, swarm: { mutateEveryMs, money, sharing } } = this.#setting;
    const turmoil = this.#turmoil;
    const swarm = this.#swarm;
    program.start();
    turmoil.every(mutateEveryMs, () => {
      if (program.process.isAlive) program.write();
    });
    turmoil.every(swarm.readEveryMs, () => {
      if (program.process.isAlive) program.read();
    });
    turmoil.every(money.swapEveryMs, () => {
      if (program.process.isAlive) program.swap();
    });
    turmoil.every(money.countEveryMs, () => {
      if (program.process.isAlive) program.count();
    });
    turmoil.every(swarm.files.everyMs, () => this.#drawer.use(program));
    turmoil.every(sharing?.closeEveryMs ?? 0, () => {
      program.openOrClose();
      this.#drawer.forgetClosed(program);
    });
    turmoil.every(swarm.crashEveryMs, () => this.#crash(program));
    program.disk.onFold = () => {
      if (swarm.crashEveryMs === 0 || !this.#random.chance(CRASH_IN_FOLD)) return;
      turmoil.at(0, () => {
        this.#setting.world.trace(`${program.name} crashes during a fold`);
        this.#crash(program);
      });
    };
    turmoil.every(swarm.store.deletedEveryMs, () => program.deleteStore());
    turmoil.every(swarm.store.fullEveryMs, () => {
      program.setFull(true);
      turmoil.later(8_000, () => program.setFull(false));
    });
    turmoil.every(swarm.partitionEveryMs, () => {
      network.partition(program.name, true);
      turmoil.later(1_500, () => network.partition(program.name, this.nearby?.isCutOff(program.name) === true));
    });
    turmoil.every(swarm.offlineEveryMs, () => {
      program.goOffline();
      turmoil.later(1_500, () => program.goOnline());
    });
  }

  /**
   * Copies the data directory of a program as it is on disk, and starts a second program on the
   * copy. Both go on with the same replica id.
   */
  #copy(): void {
    const original = this.#random.pick(this.#programs);
    const copy = this.#make(`${original.name}+copy`, original);
    this.nearby?.copied(original.name, copy.name);
    this.#programs.push(copy);
    this.#run(copy);
  }

  /**
   * Starts a new program that writes a little and ends. It is not started again before the end of
   * the simulation.
   */
  #runOnce(): void {
    const { name } = this.#random.pick(this.#programs);
    const program = this.#make(`${name}+run${this.#programs.length}`);
    this.#programs.push(program);
    program.start();
    this.#turmoil.later(1_500, () => program.write());
    this.#turmoil.later(1_500, () => {
      if (!program.process.isAlive) return;
      program.crash();
      this.#drawer.forget(program);
    });
  }

  /** Crashes the program of this name, if there is one. */
  switchOff(name: string, meanMs: number): void {
    for (const program of this.#programs) if (program.name === name) this.#crash(program, meanMs);
  }

  #crash(program: SimProgram, downMs = 500): void {
    if (!program.process.isAlive) return;
    program.crash();
    this.#drawer.forget(program);
    this.#turmoil.later(downMs, () => {
      if (!program.process.isAlive) program.start();
    });
  }
}
