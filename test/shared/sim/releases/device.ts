/** A browser profile or a backend, whose pages may each run another release. */
import { formOf, type SpaceId } from '@oxbow/sdk/internal';
import { MemoryTabs } from '../../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { TabHost } from '../../../../packages/sdk/src/features/tabs/tab-host.js';
import { reportStalls } from '../../../../packages/sdk/src/host/stall-report.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { ProfileDisk } from '../clients/profile-disk.js';
import type { Server } from '../set-back/cast.js';
import { awaited } from '../train/cast.js';
import { Line } from '../train/line.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { appOf, type JobsTx } from './app.js';

export class Device {
  readonly pages: Page[] = [];
  readonly line: Line;
  readonly disk: ProfileDisk;
  readonly tabs = new MemoryTabs();
  isAway = false;

  /** `isHeedless`: its pages ignore `minVersion`, as those with an earlier SDK do. */
  constructor(readonly user: string, readonly server: Server, readonly random: Random, readonly isHeedless = false) {
    this.line = new Line(server.world, server);
    this.disk = new ProfileDisk(user, server.world, { random, faults: { meanMs: 2, slow: 0, tears: false, broken: 0 } });
  }

  /** Loads a release in the tab at this position, in place of the page that was there. */
  load(version: number, at = 0): Page {
    this.server.world.trace(`${this.user} loads release ${version} in tab ${at}`);
    this.pages[at]?.close();
    return this.pages[at] = new Page(this, version);
  }

  setAway(isAway: boolean): void {
    this.isAway = isAway;
    this.line.enterTunnel(isAway ? Infinity : 200);
  }
}

export class Page {
  readonly host: TabHost;
  /** The codes that `onReport` has got about stalls. */
  readonly reports = new Set<string>();
  readonly #process: Process;
  readonly #spaces = new Map<SpaceId, SpaceReplica>();
  /** The highest version among the rows of the spaces that the page has dropped from memory. */
  #closedVersion = 1;

  constructor(readonly device: Device, readonly version: number) {
    const { user, random, server: { world } } = device;
    const process = this.#process = new Process(world, user, 0);
    process.start();
    const [app, storage, { clock }] = [appOf(version), device.disk.storageFor(process), process];
    // Messages between tabs keep their order, which the world gives only to different times.
    let lastAt = 0;
    const driver = device.tabs.tab((task) => {
      lastAt = Math.max(lastAt + 0.001, world.now + 1);
      world.after(lastAt - world.now, process.bound(task));
    });
    const host = this.host = new TabHost({
      app, storage, clock, dev: false, transports: [device.line.transport(user, ['ws://a'])],
      entropy: { id: () => random.uuid(), seed: () => random.uint32() },
      onReport: (error) => {
        if (error.code === 'invariant') throw error;
      },
      extend: ({ machine }) => machine.extend('observer', {
        onClosed: (_, { replica }) => {
          this.#closedVersion = Math.max(this.#closedVersion, formOf(replica.base).version);
        },
      }),
    }, driver, storage);
    awaited(world, (done) => host.start(done));
    reportStalls({ present: host, ask: (question) => question(host) }, clock, {
      app, dev: false, onReport: ({ code }) => this.reports.add(code),
    });
  }

  space(name: SpaceId): SpaceReplica {
    const { server: { world }, isHeedless } = this.device;
    const space = this.#spaces.get(name) ?? awaited<SpaceReplica>(world, (done) => this.host.open(name, done));
    this.#spaces.set(name, space);
    if (isHeedless) Object.defineProperty(space.insides.state.migrations, 'isOutdated', { value: false });
    return space;
  }

  /** The highest version among the rows of the spaces that the page has opened. */
  get rowsVersion(): number {
    return Math.max(...Array.from(this.#spaces.values(), ({ base }) => formOf(base).version));
  }

  /**
   * The same, with the spaces that it has loaded for other tabs or for their unsent updates. Those
   * that it has closed since then count too, because a page stays outdated until it is reloaded.
   */
  get loadedVersion(): number {
    const versions = Array.from(this.host.machine.spaces.values(), ({ replica }) => formOf(replica.base).version);
    return Math.max(this.#closedVersion, ...versions);
  }

  read<R>(name: SpaceId, fn: (tx: JobsTx) => R): R {
    return this.space(name).query((tx) => fn(Object(tx)));
  }

  close(): void {
    awaited(this.device.server.world, (done) => this.host.close(done));
    this.#process.crash();
  }
}
