/** The lies that only a group without a server knows. Those of all peers are in clients/liar.ts. */
import type { Permit } from '../../../../packages/sdk/src/features/group/machine/invitation.js';
import { signView, type SignedView } from '../../../../packages/sdk/src/features/group/machine/view.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { keyNamed } from '../../../../packages/server/src/group/testing/test-certifier.js';
import { Violation } from '../checks/checkers.js';
import { app } from '../clients/app.js';
import type { Nearby } from '../clients/nearby.js';
import { ProgramDisk } from '../clients/program-disk.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import type { Devices, Page } from './devices.js';
import { FORGER, viewOf } from './view-checks.js';

/** How long a guest stays. */
const GUEST_MS = 1_500;

export class Liars {
  readonly #setting: Setting;
  readonly #devices: Devices;
  readonly #nearby: Nearby;
  readonly #random: Random;
  #guests = 0;

  constructor(setting: Setting, devices: Devices, nearby: Nearby) {
    this.#setting = setting;
    this.#devices = devices;
    this.#nearby = nearby;
    this.#random = setting.seeds.fork('liars of the group');
  }

  /** The member sends an earlier view again, or a later one that it has made itself. */
  sendFalseView({ process, group }: Page): void {
    const own = viewOf(group);
    const known = [...this.#devices.views.all.values()];
    if (own === undefined || known.length === 0) return;
    const genuine = this.#random.pick(known);
    const forge = (sign: (text: string) => string): SignedView => {
      const id = this.#random.uuid();
      return signView([own], { id, history: id, primary: { user: FORGER, device: FORGER } }, sign);
    };
    const lie = this.#random.pick(['replayed', 'replayed', 'other key', 'other text'] as const);
    const { signed } = lie === 'replayed' ? genuine
      : forge(lie === 'other key' ? (text) => keyNamed(FORGER).sign(text) : () => genuine.signed.signature);
    this.#setting.world.trace(`${process.name} sends a false view: ${lie}`);
    for (const link of group.links.values()) link.say({ kind: 'view', ...signed });
  }

  /** Somebody has seen an invitation, and tries it on a new device at this primary. */
  reuse(permit: Permit, primary: Page): void {
    const { world, swarm } = this.#setting;
    const process = new Process(world, `${permit.user}+guest${++this.#guests}`, 0);
    const random = this.#random.fork(process.name);
    process.start();
    const host = new ReplicaHost({
      app, transports: [], ...this.#devices.configFor(process, 1),
      storage: new ProgramDisk(world, process, { random, faults: { ...swarm.programs.disk, broken: 0 } }),
      clock: process.clock, dev: true, fallbackToMemory: false,
      entropy: { id: () => this.#nearby.newId(process), seed: () => random.uint32() },
      extend: (extended) => this.#nearby.arrived(process, extended),
      onReport: (error) => {
        if (error.code === 'invariant' || error.cause instanceof Violation) throw error;
        world.trace(`${process.name} reports ${error.code}`);
      },
    });
    host.start(process.bound(() => this.#devices.started(process, host)));
    world.after(GUEST_MS / 5, () => {
      this.#devices.leaderTabs.find((page) => page.process === process)?.group
        .join(permit, () => this.#nearby.link(process.name, primary.process.name));
    });
    world.after(GUEST_MS, () => {
      process.crash();
      this.#nearby.gone(process.name);
      this.#devices.gone(process);
    });
  }
}
