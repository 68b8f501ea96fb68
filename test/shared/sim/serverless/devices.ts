/**
 * Gives programs and tabs what `group()` gives a real replica: the tables of the members, the
 * transport to the primary, and a `DeviceGroupHost` that can run the server's code.
 */
import type { OxbowError } from '@oxbow/sdk/internal';
import { DeviceGroupHost } from '../../../../packages/sdk/src/features/group/device-group-host.js';
import { deputiesOf } from '../../../../packages/sdk/src/features/group/machine/deputies.js';
import { GroupTransport } from '../../../../packages/sdk/src/features/group/group-transport.js';
import { withRoster } from '../../../../packages/sdk/src/features/group/roster.js';
import { PeerMachine } from '../../../../packages/sdk/src/features/peers/machine/peer-machine.js';
import type { HostConfig } from '../../../../packages/sdk/src/host/host-config.js';
import type { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { primaryCode } from '../../../../packages/server/src/in-page/primary-code.js';
import { Violation } from '../checks/checkers.js';
import { appOf, type app, type Version } from '../clients/app.js';
import { ProgramDisk } from '../clients/program-disk.js';
import { nodePartsOf } from '../servers/node-parts.js';
import type { Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { deviceNamed } from '../world/network.js';
import type { Process } from '../world/world.js';
import type { Serverless } from './draw.js';
import { Histories } from './histories.js';
import { PrimaryDisk } from './primary-disk.js';
import { ViewChecks, viewOf } from './view-checks.js';

/** A running program or tab. */
export interface Page {
  /** The name of the program, or of the tab's browser profile. */
  readonly device: string;
  readonly process: Process;
  readonly group: DeviceGroupHost;
  /** That of the app. */
  readonly version: number;
}

/** The mean time that loading the server's code takes. */
const LOAD_MS = 30;

export class Devices {
  readonly histories: Histories;
  readonly views: ViewChecks;
  /** True once the apps sync with a server instead. */
  haveMoved = false;
  /** Called when a device has become the deputy, and still lacks a space. */
  onCopying: ((deputy: DeviceGroupHost) => void) | undefined;
  readonly #setting: Setting;
  readonly #swarm: Serverless;
  readonly #random: Random;
  readonly #pages = new Map<Process, Page>();
  readonly #disks = new Map<string, PrimaryDisk>();
  /** The devices that had the group's key when they last ran. */
  readonly #withKey = new Set<string>();
  /** The stores of the programs. A browser never loses its store here. */
  readonly #stores = new Map<string, ProgramDisk>();
  /** A tab that wakes takes itself for the leader tab until it hears of this one. */
  readonly #newestLeaderTab = new Map<string, DeviceGroupHost>();
  /** For each deputy and space, the last commit from before a restart that preceded its naming. */
  readonly #withoutImages = new Map<string, Map<string, number>>();
  #isSound = false;

  constructor(setting: Setting, swarm: Serverless) {
    this.#setting = setting;
    this.#swarm = swarm;
    this.#random = setting.seeds.fork('devices');
    this.histories = new Histories(setting);
    this.views = new ViewChecks(setting.world);
  }

  /** For each device that runs, the page that acts for it. */
  get leaderTabs(): readonly Page[] {
    return [...this.#pages.values()].filter(({ process, group }) => !process.isPaused && group.isLeaderTab);
  }

  /** The devices on which a page still runs the first version of the app. */
  get outdated(): ReadonlySet<string> {
    return new Set([...this.#pages.values()].flatMap(({ device, version }) => (version === 1 ? device : [])));
  }

  /** The history of the primary that this page's device follows. */
  historyFollowedBy({ name }: Process): string | undefined {
    const group = this.#newestLeaderTab.get(deviceNamed(name));
    return group === undefined || this.haveMoved ? undefined : viewOf(group)?.history;
  }

  /** What differs from the options of a replica that has a server. */
  configFor({ clock }: Process, version: Version): Pick<HostConfig<typeof app>, 'app' | 'transports'> | undefined {
    if (this.haveMoved) return undefined;
    return { app: withRoster(appOf(this.#setting.swarm, version)), transports: [new GroupTransport('group', clock)] };
  }

  /** Call this for each host that has started. */
  started(process: Process, ofApp: ReplicaHost<typeof app>): void {
    // reason: a group uses none of the app's own tables and mutations.
    const host = ofApp as unknown as ReplicaHost;
    const [transport] = host.config.transports;
    const peers = host.machine.extensions.find((one) => one instanceof PeerMachine);
    if (!(transport instanceof GroupTransport) || peers === undefined) return;
    const device = deviceNamed(process.name);
    if (host.config.storage instanceof ProgramDisk) this.#stores.set(device, host.config.storage);
    const { clock, logger, limits } = nodePartsOf(this.#setting, process, 1, () => undefined);
    const code = primaryCode({ clock, logger, limits });
    let wasLeaderTab = false;
    const group: DeviceGroupHost = new DeviceGroupHost({
      host, peers, transport, storage: this.diskOf(device).storageFor(process),
      secret: () => secretFrom(this.#random),
      loadPrimary: (done) => clock.after(this.#random.exponential(LOAD_MS), () => done({ ok: true, value: code })),
      changed: () => {
        if (group.isLeaderTab && !wasLeaderTab) {
          this.#newestLeaderTab.set(device, group);
          this.views.rose(host.machine);
        }
        wasLeaderTab = group.isLeaderTab;
        // The replica would catch a violation that is thrown within its turn.
        clock.soon(() => this.#look(device, group, host));
      },
    });
    this.#pages.get(process)?.group.stop();
    this.#pages.set(process, { device, process, group, version: host.config.app.version });
    group.start(() => undefined);
  }

  #look(device: string, group: DeviceGroupHost, host: ReplicaHost): void {
    if (!group.isLeaderTab || this.#newestLeaderTab.get(device) !== group) return;
    this.views.look(device, group, host.machine);
    if (group.succession.isDeputy) this.#noteMissingImages(device, host);
    else if (group.record !== undefined) this.#withoutImages.delete(device);
    if (group.record === undefined && host.machine.identity.profile.isVerified) {
      throw new Violation('a store that a primary has welcomed knows its group', device);
    }
    if (!this.#withKey.has(device) && group.succession.lacks.length > 0) this.onCopying?.(group);
    if (group.record?.groupSecret === undefined) this.#withKey.delete(device);
    else this.#withKey.add(device);
  }

  /** An ordinary member has before-images only in memory, so it may lack them when it is named. */
  #noteMissingImages(device: string, { machine }: ReplicaHost): void {
    const csns = this.#withoutImages.get(device) ?? new Map<string, number>();
    this.#withoutImages.set(device, csns);
    for (const [space, { replica }] of machine.spaces) {
      if (csns.has(space)) continue;
      const last = replica.insides.state.kept.since(0).findLast(({ before }) => before === undefined);
      csns.set(space, last?.entry.csn ?? 0);
    }
  }

  /** Call this with whatever a replica gives to `onReport`. */
  reported(process: Process, { code, message }: OxbowError): void {
    const page = this.#pages.get(process);
    if (code !== 'update-kept-in-part' || page === undefined) return;
    const withoutImages = this.#withoutImages.get(page.device) ?? new Map<string, number>();
    this.histories.warned(page.device, { message, isDeputy: page.group.succession.isDeputy, withoutImages });
  }

  /** The page has crashed, or the user has left it. */
  gone(process: Process): void {
    const page = this.#pages.get(process);
    if (page === undefined) return;
    const disk = this.diskOf(page.device);
    disk.takeFrom(process);
    if (process.isAlive) return;
    this.#pages.delete(process);
    const isProgram = page.device === process.name;
    if (!isProgram || this.#isSound || page.group.record?.isPrimary !== true) return;
    if (!this.#random.chance(this.#swarm.powerLoss)) return;
    this.#setting.world.trace(`the database of ${page.device} loses power`);
    disk.losePower();
  }

  /**
   * False if the group might lose its key with this device's store, after which nobody could commit
   * again. Only the devices that a newest view names count, because the others delete the key when
   * they hear of that view. A device that has the key only in memory does not count either.
   */
  mayLoseStore(device: string): boolean {
    if (this.#isSound) return false;
    const keepsKey = (other: string): boolean =>
      other !== device && this.#withKey.has(other) && this.#stores.get(other)?.isWhole !== false;
    return this.views.newest.every((view) => {
      const named = [view.primary, ...deputiesOf(view)].map(({ user }) => user);
      return !named.includes(device) || !this.#withKey.has(device) || named.some(keepsKey);
    });
  }

  /** The device has lost its last writes, or its whole store. */
  forgot(device: string): void {
    this.views.forgot(device);
    this.#withKey.delete(device);
  }

  diskOf(device: string): PrimaryDisk {
    const disk = this.#disks.get(device) ?? new PrimaryDisk(device, this.#setting, this.#swarm, this.histories);
    this.#disks.set(device, disk);
    disk.disk.isSound = this.#isSound;
    return disk;
  }

  heal(): void {
    this.#isSound = true;
    for (const { disk } of this.#disks.values()) disk.isSound = true;
  }
}

/** A device that only tries an invitation, and soon leaves (liars.ts). */
export const isGuest = (device: string): boolean => device.includes('+guest');

export const secretFrom = (random: Random): string =>
  Array.from({ length: 8 }, () => random.uint32().toString(16).padStart(8, '0')).join('');
