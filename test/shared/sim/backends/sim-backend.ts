/** One backend process, with a real replica on its own disk, clock and network. */
import { OxbowError, type Tx } from '@oxbow/sdk/internal';
import { BackendSpace } from '../../../../packages/sdk/src/features/backend/backend-space.js';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { begin, reserveSpace } from '../../../../packages/sdk/src/features/multi-space/transact.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { whenCurrent } from '../../../../packages/sdk/src/replica/links/reads.js';
import { Violation } from '../checks/checkers.js';
import { backendAppOf } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import { ProgramDisk } from '../clients/program-disk.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import type { Process } from '../world/world.js';
import type { BackendApp } from './app.js';

export class SimBackend {
  readonly name: string;
  readonly process: Process;
  /** The build with which the backend has started last. */
  app: BackendApp;
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #disk: ProgramDisk;
  #host: ReplicaHost<BackendApp> | undefined;

  constructor(process: Process, setting: Setting, random: Random) {
    this.name = process.name;
    this.process = process;
    this.#setting = setting;
    this.#random = random;
    this.app = this.#newest;
    const faults = { meanMs: random.pick([0.1, 2]), slow: 0, tears: false, broken: 0 };
    this.#disk = new ProgramDisk(setting.world, process, { random: random.fork('disk'), faults });
  }

  /** Undefined while the backend is down, or still starts. */
  get host(): ReplicaHost<BackendApp> | undefined {
    return this.#host;
  }

  /** The build that a backend gets if it starts now. */
  get #newest(): BackendApp {
    const { world: { now }, swarm } = this.#setting;
    const lacked = now < (swarm.backends?.newTableAtMs ?? 0) ? 'booking' : undefined;
    return backendAppOf(swarm, now >= swarm.app.serverAtMs ? 2 : 1, lacked);
  }

  get isOutdated(): boolean {
    return this.process.isAlive && this.app !== this.#newest;
  }

  start(started: () => void): void {
    const { network, addresses } = this.#setting;
    const { process } = this;
    const app = this.app = this.#newest;
    process.start();
    const host = new ReplicaHost({
      app, storage: this.#disk, clock: process.clock, joinSpaces, dev: true,
      transports: [network.transport(process, addresses)],
      entropy: { id: () => this.#random.uuid(), seed: () => this.#random.uint32() },
      fallbackToMemory: false,
      onReport: (error) => this.#report(error),
    });
    host.start(process.bound((result) => {
      if (!result.ok) throw result.error;
      this.#host = host;
      started();
    }));
  }

  crash(): void {
    this.process.crash();
    this.#disk.crash();
    this.#host = undefined;
    this.#setting.network.cutWhere((client) => client === this.name, 'client crashed');
  }

  open(id: string, done: (space: BackendSpace, replica: SpaceReplica<BackendApp>) => void): void {
    const host = this.#host;
    host?.open(id, this.process.bound((result) => {
      if (!result.ok) throw result.error;
      const { clock, entropy } = host.config;
      const report = (error: OxbowError): void => this.#report(error);
      done(new BackendSpace({ id, replica: result.value, clock, entropy, report }), result.value);
    }));
  }

  /** Does nothing while the backend is down or frozen. */
  mutate(space: string, name: string, args: unknown): void {
    if (this.process.isPaused) return;
    this.open(space, (_, replica) => replica.mutate(name, args, this.process.clock.now()));
  }

  /**
   * `replica.transact` in one space. Calls `done` when the work is done, now or earlier, or with
   * the error if the server has another version of the app.
   */
  transact(
    name: string, id: string, fn: (tx: Tx<BackendApp>) => void, done: (error?: OxbowError) => void,
  ): void {
    const { process, host } = this;
    const space = spaceId(name);
    const replica = host?.machine.space(space);
    if (host === undefined || replica === undefined) throw new Error(`${name} is not open`);
    begin({
      spaces: [space], replicaOf: () => replica, app: this.app, user: this.name, clock: process.clock,
      whenCurrent: (_, ready) => whenCurrent(host.machine, space, process.bound(ready)),
      reserve: (_, reserves) => reserveSpace(host.machine, space, reserves),
    }, {
      id,
      fn: (tx) => fn(tx.in(name)),
      onDone: process.bound(() => done()),
      onFailed: (error) => {
        const mayDiffer = this.#setting.swarm.app.upgradeAtMs < Infinity;
        if (mayDiffer && error instanceof OxbowError && error.code === 'app-outdated') return done(error);
        throw new Violation('the work of `transact` is done', `${id}: ${String(error)}`);
      },
    });
  }

  /** How many own updates wait for the server. */
  get waiting(): number {
    const spaces = [...this.#host?.machine.spaces.values() ?? []];
    return spaces.reduce((sum, { replica }) => sum + replica.unsettledCount, 0);
  }

  #report(error: OxbowError): void {
    // The replica catches what its listeners throw, and reports it here.
    if (error.cause instanceof Violation) throw error.cause;
    if (error.code === 'invariant' || error.code === 'listener-failed') throw error;
    this.#setting.world.trace(`${this.name} reports ${error.code}`);
  }
}
