/**
 * A field worker's device: the SDK's real code with keys, and without a link to any other device.
 */
import type { ReplicaId, UpdateId } from '@oxbow/sdk/internal';
import { Keeping } from '../../../../packages/sdk/src/features/peers/machine/keep/keeping.js';
import { PeerMachine } from '../../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import type { ExtendedHost } from '../../../../packages/sdk/src/host/host-config.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import type { SigningKey } from '../../../../packages/server/src/drivers/peers/ed25519.js';
import { keyNamed, replicaWith } from '../../../../packages/server/src/group/testing/test-certifier.js';
import { Violation } from '../checks/checkers.js';
import { appOf, type app } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import { ProgramDisk } from '../clients/program-disk.js';
import { isSignedOnce } from '../mesh.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';

export class Worker {
  readonly process: Process;
  /** The updates that have reached the stage `shared`, with their spaces. */
  readonly shared = new Map<string, readonly [space: string, id: UpdateId]>();
  readonly #setting: Setting;
  readonly #random: Random;
  readonly #disk: ProgramDisk;
  readonly #keys = new Map<ReplicaId, SigningKey>();
  #peers: PeerMachine | undefined;
  #spaces = new Map<string, SpaceReplica<typeof app>>();
  #wishes = 0;

  constructor(name: string, setting: Setting) {
    const { world, seeds, swarm: { programs } } = setting;
    this.#setting = setting;
    this.#random = seeds.fork(name);
    this.process = new Process(world, name, 0);
    this.#disk = new ProgramDisk(world, this.process, {
      random: this.#random.fork('disk'), faults: { ...programs.disk, broken: 0 },
    });
  }

  start(): void {
    const { world, network, addresses, swarm } = this.#setting;
    const { process } = this;
    process.start();
    const host = new ReplicaHost({
      app: appOf(swarm, 1), storage: this.#disk, clock: process.clock, dev: true, fallbackToMemory: false,
      transports: [network.transport(process, addresses)],
      entropy: { id: () => this.#newId(), seed: () => this.#random.uint32() },
      extend: (extended) => this.#extend(extended),
      onReport: (error) => {
        if (error.code === 'invariant' || error.code === 'kept-file-invalid' || error.cause instanceof Violation) throw error;
        world.trace(`${process.name} reports ${error.code}`);
      },
    });
    host.start(process.bound((started) => {
      if (!started.ok) throw started.error;
      for (const space of swarm.spaces) {
        host.open(space, process.bound((opened) => {
          if (!opened.ok) throw opened.error;
          this.#spaces.set(space, opened.value);
        }));
      }
    }));
  }

  #newId(): string {
    const key = keyNamed(`${this.process.name} ${this.#keys.size}`);
    this.#keys.set(replicaWith(key), key);
    return replicaWith(key);
  }

  #extend({ machine, now }: ExtendedHost): void {
    const [keys, { clock }] = [this.#keys, this.process];
    const later = (task: () => void): void => void clock.after(this.#random.exponential(1), task);
    const never = (): never => {
      throw new Error('a worker has no peers');
    };
    const peers: PeerMachine = new PeerMachine({
      machine, random: () => this.#random.unit(),
      out: {
        hasNextKey: true,
        get ids() { return [...keys.keys()]; },
        publicKeyOf: (replica) => keys.get(replica)?.publicKey,
        sign: (replica, texts, token) =>
          later(() => peers.signed(token, texts.map((text) => keys.get(replica)?.sign(text) ?? ''), now())),
        check: (checks, token) => later(() => peers.checked(token, checks.map(isSignedOnce), clock.now(), now())),
        send: never, cut: never, describe: never, dial: never, accept: never, abandon: never,
      },
    });
    this.#peers = peers;
    new Keeping(machine, peers);
  }

  /** Switches the device off. */
  crash(): void {
    if (!this.process.isAlive) return;
    this.look();
    this.process.crash();
    this.#disk.crash();
    this.#spaces = new Map();
    this.#setting.network.cutWhere((client) => client === this.process.name, 'client crashed');
  }

  write(): void {
    if (this.#spaces.size === 0) return;
    const [, replica] = this.#random.pick([...this.#spaces]);
    const wish = `${this.process.name}-${++this.#wishes}`;
    replica.mutate('add', { id: 'kept', by: 1, wish }, this.process.clock.now());
  }

  /** Notes what the device tells its user now. Returns true if one more update is `shared`. */
  look(): boolean {
    const before = this.shared.size;
    for (const [space, replica] of this.#spaces) {
      for (const { own, stage, update: { id } } of replica.insides.state.layers.log.entries) {
        if (own && stage === 'shared') this.shared.set(`${space} ${id.replica} ${id.seq}`, [space, id]);
      }
    }
    return this.shared.size > before;
  }

  knows(space: string, { replica, seq }: UpdateId): boolean {
    return (this.#spaces.get(space)?.insides.state.knownSeq(replica) ?? 0) >= seq;
  }

  /** True if the device has all commits, and a certificate for each space. */
  get isReady(): boolean {
    return this.#setting.swarm.spaces.every((space) => this.#peers?.isCertifiedIn(spaceId(space)) === true
      && this.#spaces.get(space)?.head.csn === truthOf(this.#setting, space).entries.length);
  }
}
