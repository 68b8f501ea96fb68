/** One tab of the traveller. It runs what `openReplica` and `keepOffline` run in a page. */
import type { SpaceId } from '@oxbow/sdk/internal';
import type { MemoryTab, MemoryTabs } from '../../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { Downloader } from '../../../../packages/sdk/src/features/offline/downloader.js';
import { WatchedSpaces } from '../../../../packages/sdk/src/features/offline/watched-spaces.js';
import { forget } from '../../../../packages/sdk/src/features/stored-spaces/forget.js';
import { discard, tendStoredSpaces } from '../../../../packages/sdk/src/features/stored-spaces/stored-spaces.js';
import { TabHost } from '../../../../packages/sdk/src/features/tabs/tab-host.js';
import { HEADS_SILENT_MS, LIST_BEAT_MS } from '../../../../packages/sdk/src/protocol/wire/heads.js';
import { Violation } from '../checks/checkers.js';
import { appOf, type app } from '../clients/app.js';
import { spaceId } from '../clients/open-space.js';
import type { ProfileDisk } from '../clients/profile-disk.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import type { OfflineChecks } from './checks.js';
import { meddleWithWatches } from './watch-frames.js';
import type { WorkChecks } from './work-checks.js';

export interface TravellerParts {
  readonly setting: Setting;
  readonly disk: ProfileDisk;
  readonly tabs: MemoryTabs;
  readonly checks: OfflineChecks;
  readonly work: WorkChecks;
}

interface Running {
  readonly host: TabHost<typeof app>;
  readonly downloader: Downloader<typeof app>;
}

export class TravellerTab {
  /** Each load of the page is a new process, so that the disk tells nothing to an earlier one. */
  process: Process;
  /** The spaces that have come into this tab's memory. */
  readonly loaded = new Set<string>();
  readonly #parts: TravellerParts;
  readonly #random: Random;
  readonly #spaces: readonly SpaceId[];
  #names: ReadonlySet<SpaceId>;
  #driver: MemoryTab | undefined;
  #running: Running | undefined;
  #lastAt = 0;
  #isHealed = false;
  #questionLostAt = -Infinity;

  constructor(name: string, parts: TravellerParts) {
    const { world, seeds, swarm } = parts.setting;
    this.#parts = parts;
    this.#random = seeds.fork(name);
    this.#spaces = swarm.spaces.map(spaceId);
    this.#names = new Set(this.#random.chance(0.7) ? this.#spaces : []);
    this.process = new Process(world, name, 0);
  }

  get isRunning(): boolean {
    return this.#running !== undefined && !this.process.isPaused;
  }

  get isSaved(): boolean {
    return this.isRunning && this.#running?.host.unshared.unsaved === 0;
  }

  get keepsAll(): boolean {
    return this.#names.size === this.#spaces.length;
  }

  /** A watch whose question was lost hears of no commits until its timeout begins a new one. */
  get deafUntil(): number {
    return this.#questionLostAt + HEADS_SILENT_MS + LIST_BEAT_MS;
  }

  start(): void {
    const { setting: { world, network, addresses, swarm }, disk, tabs } = this.#parts;
    if (this.process.isAlive) return;
    const process = this.process = new Process(world, this.process.name, 0);
    process.start();
    const ids = this.#random.fork(`ids-${world.now}`);
    const storage = disk.storageFor(process);
    this.#driver = tabs.tab((task) => {
      this.#lastAt = Math.max(this.#lastAt + 0.001, world.now + this.#random.exponential(0.5));
      world.after(this.#lastAt - world.now, process.bound(task));
    });
    const host = new TabHost({
      app: appOf(swarm, 1), storage, clock: process.clock, dev: true, fallbackToMemory: false,
      transports: [network.transport(process, addresses)], joinSpaces,
      entropy: { id: () => ids.uuid(), seed: () => ids.uint32() },
      onReport: (error) => {
        if (error.code === 'invariant' || error.cause instanceof Violation) throw error;
        world.trace(`${process.name} reports ${error.code}`);
      },
    }, this.#driver, storage);
    host.start(process.bound((started) => {
      // A broken disk can fail a start. The user then reloads the page.
      if (!started.ok) return this.crash();
      host.machine.extend('observer', { onOpened: (space) => void this.loaded.add(space) });
      const faults = this.#parts.setting.seeds.fork(`watches of ${process.name} ${world.now}`);
      meddleWithWatches(host.machine, faults, () => this.#isHealed, () => {
        this.#questionLostAt = world.now;
      });
      tendStoredSpaces(host);
      const downloader = new Downloader(host, { withFiles: false, changed: () => undefined });
      downloader.setNames(this.#names);
      this.#running = { host, downloader };
    }));
  }

  crash(): void {
    if (!this.process.isAlive) return;
    this.process.crash();
    this.#driver?.die();
    this.#running = undefined;
    this.#parts.setting.network.cutWhere((client) => client === this.process.name, 'client crashed');
  }

  heal(): void {
    this.#isHealed = true;
    this.process.resume();
    this.start();
    this.setOnline(true);
    // A frozen tab runs again only a moment later, and its app may have gone offline before.
    if (this.process.isPaused) this.process.bound(() => this.#running?.host.goOnline())();
    for (const space of this.#spaces) this.#running?.host.closeSpace(space);
  }

  setOnline(isOnline: boolean): void {
    const host = this.isRunning ? this.#running?.host : undefined;
    if (!isOnline) return host?.goOffline();
    host?.goOnline();
    host?.hurry();
  }

  keepAll(): void {
    this.#keep(this.#spaces);
  }

  act(): void {
    if (this.#running === undefined || !this.isRunning) return;
    const { host, downloader } = this.#running;
    const { setting: { world, orders }, checks, work } = this.#parts;
    const random = this.#random;
    const space = random.pick(this.#spaces);
    const act = random.pick(['wait', 'wait', 'wait', 'list', 'look', 'book', 'book', 'discard', 'forget'] as const);
    world.trace(`${this.process.name}: ${act} ${space}`);
    if (act === 'list') this.#keep(this.#spaces.filter(() => random.chance(0.8)));
    else if (act === 'look' || act === 'book') {
      const { clock } = this.process;
      host.open(space, (opened) => {
        clock.after(random.exponential(300), () => host.closeSpace(space));
        if (!opened.ok || act === 'look' || this.#isHealed) return;
        const id = `trip-${random.uuid()}`;
        const receipt = opened.value.mutate('book', { id, room: 'trip', hour: random.int(0, 2), title: '', orElse: [] }, clock.now());
        orders.get(space)?.wrote(this.process.name, receipt);
        work.wrote({ space, id, receipt });
      });
    } else if (act === 'discard') {
      const lost = host.unfinished?.find((one) => one.lost)?.space ?? space;
      const discarded = work.discarding(lost);
      discard(host, spaceId(lost), (result) => {
        world.trace(`${this.process.name} discards ${lost}: ${result.ok ? 'done' : result.error.code}`);
        if (result.ok) discarded();
      });
    } else if (act === 'forget') {
      const ended = checks.forgetting(space);
      forget(host, space, ended);
    } else {
      const names = this.#names;
      const check = checks.awaiting(names);
      downloader.whenCurrent((result) => {
        if (!result.ok) throw result.error;
        if (names === this.#names) check((name) => downloader.stateOf(name));
      });
    }
  }

  /** Undefined if the tab's progress tells the truth about a run that is at rest. */
  get fault(): Violation | undefined {
    const downloader = this.#running?.downloader;
    const progress = downloader?.progress;
    const { checks, work } = this.#parts;
    const host = this.#running?.host;
    const leaked = host && this.#spaces.find((space) => !checks.mustHave(space)
      && typeof WatchedSpaces.of(host, host.config.clock).headOf(space) === 'object');
    if (leaked !== undefined) return new Violation('a device knows only the heads that its user may read', leaked);
    const isRight = (space: SpaceId): boolean =>
      !checks.mustHave(space) || downloader?.stateOf(space) === 'current';
    return progress?.current === true && [...this.#names].every(isRight)
      ? this.#running && work.faultOf(this.process.name, this.#running.host)
      : new Violation('the progress of a download is true', this.state);
  }

  get state(): string {
    return `${this.process.name} ${JSON.stringify(this.#running?.downloader.progress ?? 'is down')}`;
  }

  #keep(names: readonly SpaceId[]): void {
    this.#names = new Set(names);
    this.#running?.downloader.setNames(this.#names);
  }
}
