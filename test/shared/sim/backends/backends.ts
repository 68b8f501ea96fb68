/**
 * All backends of a run. This class plans their faults, and lets them play their roles. When the
 * faults are over, each role must show its service in time. Then the backends stop, because their
 * renewals would keep the servers from settling.
 */
import type { CommitEntry } from '@oxbow/sdk/internal';
import { Violation } from '../checks/checkers.js';
import type { Part, Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { Process } from '../world/world.js';
import type { BackendSwarm } from './draw.js';
import type { Role } from './role.js';
import { ROLES } from './roles.js';
import { SimBackend } from './sim-backend.js';

/** This includes the time in which the servers recover. */
const SERVED_MS = 60_000;
const DEPLOY_EVERY_MS = 1_500;

export class Backends implements Part {
  readonly #setting: Setting;
  readonly #swarm: BackendSwarm;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #backends: readonly SimBackend[];
  readonly #roles: readonly Role[];
  #healedMs = Infinity;
  #isStopped = false;

  constructor(setting: Setting, swarm: BackendSwarm) {
    const { world, seeds } = setting;
    const random = seeds.fork('faults of backends');
    const turmoil = new Turmoil(world, random);
    const backends = Array.from({ length: swarm.count }, (_, index) => {
      const name = `backend${index + 1}`;
      const rate = 1 + swarm.drift * (index % 2 - 0.5);
      const process = new Process(world, name, random.int(-swarm.skewMs, swarm.skewMs + 1), rate);
      return new SimBackend(process, setting, seeds.fork(name));
    });
    this.#setting = setting;
    this.#swarm = swarm;
    this.#random = random;
    this.#turmoil = turmoil;
    this.#backends = backends;
    this.#roles = swarm.roles.map((name) =>
      new ROLES[name]({ setting, swarm, turmoil, backends, random: seeds.fork(`role ${name}`) }));
  }

  get names(): readonly string[] {
    return this.#backends.map(({ name }) => name);
  }

  chosen(space: string, entry: CommitEntry): void {
    for (const role of this.#roles) role.chosen?.(space, entry);
  }

  begin(): void {
    for (const backend of this.#backends) {
      this.#start(backend);
      this.#planFaults(backend);
    }
  }

  #start(backend: SimBackend): void {
    if (backend.process.isAlive) return;
    backend.start(() => {
      for (const role of this.#roles) role.started(backend);
    });
  }

  #planFaults(backend: SimBackend): void {
    const { network } = this.#setting;
    const { crashEveryMs, freezeEveryMs, partitionEveryMs, jumpEveryMs, leaseMs } = this.#swarm;
    const { process, name } = backend;
    const turmoil = this.#turmoil;
    turmoil.every(crashEveryMs, () => {
      if (!process.isAlive) return;
      backend.crash();
      turmoil.later(500, () => this.#start(backend));
    });
    turmoil.every(freezeEveryMs, () => {
      if (!process.isAlive || process.isPaused) return;
      process.pause();
      turmoil.later(leaseMs, () => process.resume());
    });
    turmoil.every(partitionEveryMs, () => {
      network.partition(name, true);
      turmoil.later(leaseMs, () => {
        network.partition(name, false);
        // The link would notice its lost frames only after the run.
        network.cutWhere((client) => client === name, 'network is back');
      });
    });
    turmoil.every(jumpEveryMs, () => process.jumpWall(this.#random.int(-3_000, 3_000)));
    if (this.#setting.swarm.features !== undefined) turmoil.every(DEPLOY_EVERY_MS, () => this.#deploy(backend));
  }

  #deploy(backend: SimBackend): void {
    if (!backend.isOutdated) return;
    backend.crash();
    this.#start(backend);
  }

  heal(): void {
    this.#turmoil.end();
    this.#healedMs = this.#setting.world.now;
    for (const backend of this.#backends) {
      backend.process.resume();
      this.#deploy(backend);
      this.#start(backend);
      backend.process.clock.soon(() => backend.host?.hurry());
    }
  }

  tryAgain(): void {
    if (this.#isStopped) return;
    const unserved = this.#roles.filter((role) => !role.isServed());
    if (unserved.length === 0) {
      this.#isStopped = true;
      for (const role of this.#roles) role.stop();
    } else if (this.#setting.world.now > this.#healedMs + SERVED_MS) {
      throw new Violation('backends work once the faults are over', unserved.map(({ state }) => state).join('; '));
    }
  }

  get isSettled(): boolean {
    return this.#isStopped && this.#backends.every(({ waiting }) => waiting === 0);
  }

  lastActs(): void {
    // The roles have ended before.
  }

  check(): void {
    for (const role of this.#roles) role.check();
  }

  get state(): string {
    const backends = this.#backends.map(({ name, waiting }) => `${name} waits for ${waiting} updates`);
    return [...backends, ...this.#roles.map(({ state }) => state)].join(', ');
  }
}
