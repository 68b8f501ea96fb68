/**
 * The files of a run (`--world files`). This part gives each server a store of chunks, carries the
 * requests of devices, and plans the faults of both. checks.ts judges.
 */
import { FILE_TABLE, fileOfRow, OxbowError, type FileRow, type SpaceId } from '@oxbow/sdk/internal';
import type { FileOutputs } from '../../../../packages/sdk/src/features/files/machine/outputs.js';
import type { ServingEngine } from '../../../../packages/server/src/engine/engine.js';
import { folderKey, spaceKey } from '../../../../packages/server/src/files/chunk-store.js';
import { copyLimits } from '../../../../packages/server/src/files/copies/surroundings.js';
import { readTarget } from '../../../../packages/server/src/files/requests.js';
import type { FileDrivers } from '../../../../packages/server/src/host/node-files.js';
import type { Node } from '../../../../packages/server/src/host/node.js';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import type { Part, ServerFiles, Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import type { Process } from '../world/world.js';
import { drawContent, FileChecks, type Content, type Disk } from './checks.js';
import { CopiedData } from './copied-data.js';
import { Device } from './device.js';
import { flipped, SimChunks } from './disks.js';
import type { FileSwarm } from './draw.js';

type SimServer = Pick<Node<ServingEngine>, 'engine' | 'files'>;

interface Server extends Disk {
  readonly process: Process;
  readonly store: SimChunks;
  node?: SimServer;
}

/** A round takes two seconds, and reads all chunks. So few files may wait that some cannot. */
const LIMITS = {
  ...copyLimits, tickMs: 100, roundTicks: 20, scrubRounds: 1, pauseTicksMax: 8, answerMs: 1_500, waitingMax: 4,
};

const RESET_MS = 1_000;

export class FileWorld implements Part, ServerFiles {
  readonly checks: FileChecks;
  readonly #setting: Setting;
  readonly #swarm: FileSwarm;
  readonly #random: Random;
  readonly #turmoil: Turmoil;
  readonly #contents: readonly Content[];
  readonly #servers = new Map<string, Server>();
  /** The chunks of servers on a database, which share a bucket. */
  readonly #bucket: Map<string, Uint8Array> | undefined;
  readonly #copied: CopiedData | undefined;
  readonly #devices: Device[];
  /** How many reads at the end of the run have not ended. */
  #reading = 0;

  constructor(setting: Setting, swarm: FileSwarm) {
    const random = setting.seeds.fork('uploads');
    this.#setting = setting;
    this.#swarm = swarm;
    this.#random = random;
    this.#turmoil = new Turmoil(setting.world, random);
    this.#contents = Array.from({ length: swarm.contents }, () => drawContent(random));
    this.#bucket = swarm.place === 'database' ? new Map() : undefined;
    this.#copied = this.#bucket && swarm.copyEveryMs > 0 ? new CopiedData(setting.seeds.fork('copied data')) : undefined;
    this.checks = new FileChecks(setting, this.#contents, () => this.#disks);
    this.#devices = Array.from({ length: swarm.devices }, (_, at) => this.#newDevice(`device${at + 1}`));
  }

  #newDevice(name: string): Device {
    return new Device(name, {
      setting: this.#setting, swarm: this.#swarm, contents: this.#contents, checks: this.checks,
      http: (from) => this.#http(from),
    });
  }

  get names(): readonly string[] {
    return this.#devices.map(({ process }) => process.name);
  }

  get #disks(): readonly Disk[] {
    return this.#bucket === undefined ? [...this.#servers.values()] : [{ name: 'the bucket', bytes: this.#bucket }];
  }

  // For the servers.

  driversOf(process: Process): FileDrivers {
    const { name } = process;
    const random = this.#random;
    const store = this.#servers.get(name)?.store ?? new SimChunks({
      process, random, swarm: this.#swarm, shared: this.#bucket,
      deleted: (folder, pieces) => {
        this.#setting.world.trace(`${name} deletes ${folder.space} ${folder.place}`);
        this.checks.deleted(name, folder, pieces);
      },
    });
    this.#servers.set(name, { name, process, store, bytes: store.bytes });
    const generation = this.#copied?.generationOf(process);
    return { store, generation, key: 'simulated', copyLimits: LIMITS, random: () => random.uint32().toString(16) };
  }

  started({ name }: Process, node: SimServer): void {
    const server = this.#servers.get(name);
    const { copying } = node.engine;
    if (server !== undefined) server.node = node;
    if (copying === undefined) return;
    const holdersOf = copying.holdersOf.bind(copying);
    copying.holdersOf = (space) => {
      const holders = holdersOf(space);
      if (holders !== undefined) this.checks.countedOn(space, holders.voters.length);
      return holders;
    };
  }

  wipe(name: string): void {
    const { bytes } = this.#servers.get(name)?.store ?? {};
    this.#setting.world.trace(`${name} has lost its files`);
    for (const key of bytes?.keys() ?? []) this.checks.destroyed(key);
    bytes?.clear();
  }

  /** A backup has the folders of its rows, unless it was taken without them or they were gone. */
  restored(name: string): void {
    const { bytes = new Map<string, Uint8Array>() } = this.#servers.get(name)?.store ?? {};
    const before = [...bytes];
    const share = this.#random.pick([0, 0.5, 1]);
    this.wipe(name);
    for (const space of this.#spaces) {
      for (const { place } of this.checks.filesOf(space).filter(() => this.#random.chance(share))) {
        const folder = `${folderKey({ space, place })}/`;
        for (const [key, piece] of before) if (key.startsWith(folder)) bytes.set(key, piece);
      }
    }
  }

  get #spaces(): readonly SpaceId[] {
    return this.#setting.swarm.spaces.map(spaceId);
  }

  #http(from: Process): FileOutputs['http'] {
    const { world, network } = this.#setting;
    const maybeGarbled = (bytes: Uint8Array): Uint8Array<ArrayBuffer> =>
      (this.#befalls(this.#swarm.garbled) ? flipped(bytes, this.#random) : Uint8Array.from(bytes));
    return ({ method, url, body }, done) => {
      const [, name = '', target = ''] = /^http:\/\/(\w+)\/files\/(.*)$/.exec(url) ?? [];
      const { id, piece } = readTarget(target) ?? {};
      const answer = from.bound(done);
      const pass = (arrive: () => void): void => void world.after(network.delayMs(), () => {
        const isCut = this.#befalls(this.#swarm.cut) || network.isParted(from.name, name);
        if (isCut) answer({ ok: false, error: new OxbowError('files-unavailable', 'cut') });
        else arrive();
      });
      pass(() => {
        const { process, node } = this.#servers.get(name) ?? {};
        let isAnswered = false;
        // The end of the server's process resets its connections.
        const watch = (): void => void world.after(RESET_MS, () => {
          if (isAnswered) return;
          if (process?.isAlive === true && this.#servers.get(name)?.node === node) watch();
          else answer({ ok: false, error: new OxbowError('files-unavailable', 'reset') });
        });
        watch();
        process?.bound(() => node?.files?.routes?.handle(method, target, body && maybeGarbled(body), (reply) => {
          isAnswered = true;
          world.trace(`${name} answers ${from.name} ${method} ${id?.slice(0, 20)} ${piece}: ${reply.status}`);
          if (method === 'GET' && reply.status === 200 && id !== undefined && piece !== undefined) {
            world.soon(() => this.checks.mustBeRight(name, id, piece, reply.body));
          }
          const bytes = method === 'GET' ? maybeGarbled(reply.body) : Uint8Array.from(reply.body);
          pass(() => answer({ ok: true, value: { status: reply.status, bytes } }));
        }))();
      });
      return () => undefined;
    };
  }

  #befalls(probability: number): boolean {
    return this.#turmoil.isOn && this.#random.chance(probability);
  }

  // As a part of the run.

  begin(): void {
    const [turmoil, swarm] = [this.#turmoil, this.#swarm];
    const atAny = (fault: (server: Server) => void) => (): void => {
      if (this.#servers.size > 0) fault(this.#random.pick([...this.#servers.values()]));
    };
    turmoil.every(swarm.loseEveryMs, atAny((server) => this.#damage(server, false)));
    turmoil.every(swarm.flipEveryMs, atAny((server) => this.#damage(server, true)));
    turmoil.every(swarm.wipeEveryMs, atAny(({ name }) => this.wipe(name)));
    turmoil.every(swarm.failEveryMs, atAny(({ name, store }) => {
      store.failure = this.#random.pick(['files-disk-full', 'files-unavailable'] as const);
      this.#setting.world.trace(`${name} has ${store.failure}`);
      turmoil.later(700, () => (store.failure = undefined));
    }));
    turmoil.every(swarm.copyEveryMs, () => {
      this.#copied?.copy();
      for (const space of this.#spaces) this.#copied?.startCopies(space, this.checks.filesOf(space).map(({ place }) => place));
    });
    turmoil.every(swarm.replaceEveryMs, atAny((server) => this.#replaceDisks(server)));
    for (const device of this.#devices) {
      device.start();
      turmoil.every(swarm.typeEveryMs, () => device.type());
      turmoil.every(swarm.shiftEveryMs, () => device.shift());
      turmoil.every(swarm.actEveryMs, () => device.act());
      turmoil.every(swarm.crashEveryMs, () => {
        if (device.process.isAlive) device.crash();
        turmoil.later(300, () => device.process.isAlive || device.start());
      });
      turmoil.every(swarm.awayEveryMs, () => {
        device.setOnline(false);
        turmoil.later(2 * swarm.graceMs + swarm.searchMs, () => device.setOnline(true));
      });
    }
  }

  /** Leaves a dead node with the only copies, and asks this server whether it may be removed. */
  #replaceDisks({ name, process, node }: Server): void {
    const servers = [...this.#servers.values()];
    const dead = servers.find((one) => !one.process.isAlive && node?.engine.nodes?.includes(one.name));
    const [replicator, copying] = [node?.files?.replicator, node?.engine.copying];
    if (!process.isAlive || dead === undefined || replicator === undefined || copying === undefined) return;
    const space = this.#random.pick(this.#spaces);
    copying.readTable({ space, table: FILE_TABLE }, (rows = []) => {
      for (const running of servers.filter((one) => one.process.isAlive)) {
        this.wipe(running.name);
        running.node?.files?.replicator?.saved(undefined);
      }
      const stored = rows.flatMap((row) => fileOfRow(row) ?? []).filter(({ state }) => state === 'stored');
      replicator.mayRemove(dead.name, false, (refusal) => {
        if (refusal !== undefined || dead.process.isAlive || this.#servers.get(dead.name) !== dead) return;
        const others = servers.filter((one) => one !== dead);
        const only = this.checks.filesOf(space).find((file) =>
          file.state === 'stored' && stored.some(({ place }) => place === file.place)
          && this.checks.isWholeOn([dead], space, file) && !this.checks.isWholeOn(others, space, file));
        if (only === undefined || copying.holdersOf(space)?.isMember !== true) return;
        throw new Violation('a dead node with the only copy of a file is not removed',
          `${name} lets ${dead.name} go with ${only.place} of ${space}`);
      });
    });
  }

  #damage({ name, store: { bytes } }: Server, isFlipped: boolean): void {
    if (bytes.size === 0) return;
    const [key, piece] = this.#random.pick([...bytes]);
    this.#setting.world.trace(`${name} has ${isFlipped ? 'a flipped' : 'lost'} ${key}`);
    this.checks.destroyed(key);
    if (isFlipped) bytes.set(key, flipped(piece, this.#random));
    else bytes.delete(key);
  }

  heal(): void {
    this.#turmoil.end();
    for (const { store } of this.#servers.values()) store.failure = undefined;
    for (const device of this.#devices) {
      if (!device.process.isAlive) device.start();
      device.setOnline(true);
    }
  }

  tryAgain(): void {
    // Devices and servers repeat their work by themselves.
  }

  get isSettled(): boolean {
    return this.state === '';
  }

  /** A new device reads every stored file that a row names. */
  lastActs(): void {
    const reader = this.#newDevice('reader');
    this.#devices.push(reader);
    reader.start();
    this.#reading += 1;
    const read = (): void => {
      if (reader.unsettled !== undefined) return void reader.process.clock.after(100, read);
      this.#reading -= 1;
      for (const space of this.#spaces) {
        for (const file of this.checks.filesOf(space)) {
          if (!this.checks.isNamed(space, file.id) || !this.checks.isWholeOn(this.#disks, space, file)) continue;
          this.#reading += 1;
          reader.read(space, file.id, 30_000, (code) => {
            this.#reading -= 1;
            if (code === undefined || !this.checks.isNamed(space, file.id)) return;
            throw new Violation('a stored file can be read', `${file.place} of ${space}: ${code}`);
          });
        }
      }
    };
    read();
  }

  check(): void {
    for (const device of this.#devices) device.checkMoves();
  }

  /** The first thing that is not as it must be in the end. */
  get state(): string {
    if (this.#reading > 0) return 'the reader has not read all files';
    const behind = this.#devices.map(({ unsettled }) => unsettled).find(Boolean);
    return behind ?? this.#spaces.map((space) => this.#flawOf(space)).find(Boolean) ?? '';
  }

  #flawOf(space: SpaceId): string | undefined {
    const { checks } = this;
    const files = checks.filesOf(space);
    const { nodes, members } = this.#holdersOf(space);
    for (const { id } of this.#contents.filter((one) => this.#devices.some((device) => device.mayWrite(space) && device.has(space, one)))) {
      const isStored = files.some((file) => file.id === id && file.state === 'stored');
      if (!isStored && checks.isNamed(space, id)) return `${id} of ${space} is named and on a device, but not stored`;
    }
    for (const file of files) {
      const what = `${file.place} of ${space}`;
      if (this.#mustCollect(space, file) && !checks.isNamed(space, file.id)) return `${what} is not collected`;
      if (file.state === 'coming') {
        if (checks.isWholeOn(nodes, space, file)) return `${what} is whole, but not stored`;
        continue;
      }
      // Nothing looks for damage in a bucket before somebody reads the file.
      const lacking = this.#bucket === undefined && members.find((disk) => !checks.isWholeOn([disk], space, file));
      if (lacking) return `${lacking.name} lacks ${what}`;
    }
    for (const disk of nodes) {
      const folders = members.includes(disk) ? files.map(({ place }) => `${folderKey({ space, place })}/`) : [];
      const left = [...disk.bytes.keys()].find((key) =>
        key.startsWith(`${spaceKey(space)}/`) && !folders.some((folder) => key.startsWith(folder)));
      if (left !== undefined) return `${disk.name} keeps ${left} of ${space}`;
    }
    return undefined;
  }

  /**
   * A mark from a server whose date was ahead takes long to get old. And with a bucket, only spaces
   * that have a folder are searched.
   */
  #mustCollect(space: SpaceId, { unnamedAt = 0 }: FileRow): boolean {
    const isAhead = [...this.#servers.values()].some(({ process }) => unnamedAt > process.clock.now() + 60_000);
    if (this.#bucket === undefined) return !isAhead && !this.#setting.swarm.servers.hasClocks;
    return !isAhead && [...this.#bucket.keys()].some((key) => key.startsWith(`${spaceKey(space)}/`));
  }

  /** The disks of the cluster's nodes, and of those in the group of the space. */
  #holdersOf(space: SpaceId): { readonly nodes: readonly Disk[]; readonly members: readonly Disk[] } {
    const disks = this.#disks;
    if (this.#bucket !== undefined) return { nodes: disks, members: disks };
    const running = [...this.#servers.values()].filter(({ process }) => process.isAlive);
    const leader = running.find(({ name, node }) => node?.engine.leaderOf(node.engine.groupOf(space)) === name);
    const nodes = running.filter(({ name }) => leader?.node?.engine.nodes?.includes(name) !== false);
    return { nodes, members: nodes.filter(({ node }) => node?.engine.copying?.holdersOf(space)?.isMember) };
  }
}
