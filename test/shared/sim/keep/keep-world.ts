/**
 * Nodes that keep updates (`--world keep`). While the usual faults last, programs and tabs use them
 * whenever the majority is lost. But these clients survive, and would mend any loss. So the promise
 * is checked in a scene of its own, when all has settled:
 *
 * 1. The majority is lost, and field workers write. A stranger asks for their files.
 * 2. The workers are lost for good, and so are the files of W − 1 nodes. The others lose power.
 * 3. A colleague must see each update that was `shared`, and is lost, too.
 * 4. The majority returns. These updates must be committed, and all files deleted, except for
 *    those that the usual faults have stranded (stranded.ts).
 */
import { createHash } from 'node:crypto';
import {
  decodeKeptAnswer, decodeStoredFile, encodeKeepFrame, encodeMessage, isKeptAnswer, KEEP_PREFIX,
  protocolVersions, updateKey, type ReplicaId, type Signed, type UpdateId,
} from '@oxbow/sdk/internal';
import type { Link } from '../../../../packages/sdk/src/drivers/transport/transport.js';
import type { Done, Folder, Found } from '../../../../packages/server/src/files/chunk-store.js';
import { MemoryChunkStore } from '../../../../packages/server/src/files/testing/memory-chunk-store.js';
import { NodeKeep } from '../../../../packages/server/src/host/node-keep.js';
import type { NodeParts } from '../../../../packages/server/src/host/node.js';
import { Violation } from '../checks/checkers.js';
import { appOf } from '../clients/app.js';
import { STRANGER } from '../servers/rights.js';
import type { SimNode } from '../servers/sim-node.js';
import { truthOf, type Setting } from '../setting.js';
import type { Random } from '../world/random.js';
import { Turmoil } from '../world/turmoil.js';
import { Process } from '../world/world.js';
import type { KeepSwarm } from './draw.js';
import { findStranded, keyOf, updatesIn, withFollowers } from './stranded.js';
import { Worker } from './worker.js';

const WRITING_MS = 7_000;
/** A device that has failed to connect for a while waits up to half a minute. */
const PATIENCE_MS = 90_000;

/** Calls take time, overtake each other, and are lost in a crash. */
class KeptDisk extends MemoryChunkStore {
  onRead: (() => void) | undefined;
  /** Each file that has ever reached this disk. */
  readonly written: Uint8Array[] = [];

  override put(folder: Folder, piece: 0, bytes: Uint8Array, done: Done): void {
    super.put(folder, piece, bytes, (error) => {
      if (error === undefined) this.written.push(bytes);
      done(error);
    });
  }

  override get(folder: Folder, piece: 0, done: Found<Uint8Array>): void {
    super.get(folder, piece, (...found) => {
      done(...found);
      this.onRead?.();
    });
  }
}

export class KeepWorld {
  /** How many updates the scene has checked. */
  checked = 0;
  readonly #setting: Setting;
  readonly #swarm: KeepSwarm;
  readonly #random: Random;
  readonly #disks = new Map<string, KeptDisk>();

  constructor(setting: Setting, swarm: KeepSwarm) {
    this.#setting = setting;
    this.#swarm = swarm;
    this.#random = setting.seeds.fork('keep');
  }

  /** What a node gets as `NodeParts.keep`. */
  partOf({ name, clock }: Process): NodeParts['keep'] {
    const { quorum, diskMs } = this.#swarm;
    const store = this.#disks.get(name)
      ?? new KeptDisk((task) => void clock.after(this.#random.exponential(diskMs), task));
    this.#disks.set(name, store);
    const sha256 = (text: string): string => createHash('sha256').update(text).digest('hex');
    return (node) => new NodeKeep(node, { store, quorum, sha256 });
  }

  /** The usual faults rarely take the majority away for long enough. Their end starts all nodes. */
  begin(nodes: readonly SimNode[]): void {
    const { world, swarm: { turmoilMs } } = this.#setting;
    world.after(turmoilMs / 3, () => {
      for (const node of this.#majorityOf(nodes)) node.crash(false);
    });
  }

  #majorityOf(nodes: readonly SimNode[]): readonly SimNode[] {
    const from = this.#random.int(0, nodes.length);
    return [...nodes.slice(from), ...nodes.slice(0, from)].slice(0, Math.ceil(nodes.length / 2));
  }

  /** `clients`: the names of the other clients, which must not help. */
  play(nodes: readonly SimNode[], clients: readonly string[]): void {
    const { world, network } = this.#setting;
    const random = this.#random;
    const written = [...this.#disks.values()].flatMap((disk) => disk.written);
    const strandedBefore = findStranded(this.#setting, this.#files, written);
    for (const client of clients) network.partition(client, true);
    network.cutWhere(() => true, 'the scene of the field workers begins');
    const colleague = new Worker('colleague', this.#setting);
    const workers = Array.from({ length: this.#swarm.workers }, (_, at) => new Worker(`worker${at + 1}`, this.#setting));
    for (const worker of [colleague, ...workers]) worker.start();
    this.#await('devices get their certificates', () => [colleague, ...workers].every(({ isReady }) => isReady));
    world.run(world.now + 500);

    const lost = this.#majorityOf(nodes);
    const left = nodes.filter((node) => !lost.includes(node));
    for (const node of lost) node.crash(random.chance(0.5));
    this.#work(workers, left);

    for (const worker of workers) worker.crash();
    for (const node of left) node.crash(true);
    for (const { name } of left.slice(0, this.#swarm.quorum.w - 1)) this.#disks.get(name)?.bytes.clear();
    for (const node of left) node.start();
    const shared = workers.flatMap((worker) => [...worker.shared.values()]);
    this.checked = shared.length;
    const lacking = (has: (space: string, id: UpdateId) => boolean): string =>
      shared.flatMap(([space, id]) => (has(space, id) ? [] : `${updateKey(id)} of ${space}`)).join(', ');
    const unseen = (): string => lacking((space, id) => colleague.knows(space, id));
    // With partitions, a group may still have a leader, which the colleague does not reach.
    if (this.#setting.swarm.servers.partitions === undefined) {
      this.#await('a colleague sees the updates that the nodes have kept', () => unseen() === '', unseen);
    }
    colleague.crash();

    this.#bringBack(nodes, left);
    const stranded = withFollowers(this.#setting, this.#files, strandedBefore);
    const isStranded = (file: Uint8Array): boolean => {
      const updates = updatesIn(file);
      return updates.length > 0 && updates.every(({ key }) => stranded.has(key));
    };
    this.#await('kept files are deleted when they are settled', () => this.#files.every(isStranded));
    const uncommitted = lacking((space, id) =>
      truthOf(this.#setting, space).csnByUpdate.has(updateKey(id)) || stranded.has(keyOf(space, id)));
    if (uncommitted !== '') throw new Violation('an update that W nodes have kept is committed', uncommitted);
    network.healAll();
  }

  /** Ends just when a device has told its user that an update is `shared`. */
  #work(workers: readonly Worker[], left: readonly SimNode[]): void {
    const { world } = this.#setting;
    const [random, swarm] = [this.#random, this.#swarm];
    const turmoil = new Turmoil(world, random);
    for (const worker of workers) {
      turmoil.every(swarm.writeEveryMs, () => worker.write());
      turmoil.every(swarm.workerCrashEveryMs, () => {
        worker.crash();
        turmoil.later(200, () => worker.process.isAlive || worker.start());
      });
    }
    turmoil.every(swarm.powerLossEveryMs, () => {
      const node = random.pick(left);
      node.crash(true);
      turmoil.later(200, () => node.process.isAlive || node.start());
    });
    turmoil.every(swarm.failEveryMs, () => {
      const disk = this.#disks.get(random.pick(left).name);
      if (disk === undefined) return;
      disk.failure = random.pick(['files-disk-full', 'files-unavailable'] as const);
      turmoil.later(500, () => (disk.failure = undefined));
    });
    turmoil.every(1_500, () => this.#pry(random.pick(left)));
    world.run(world.now + WRITING_MS);
    for (const worker of workers) worker.look();
    const until = world.now + WRITING_MS;
    while (world.now < until && !workers.some((worker) => worker.look())) world.run(world.now + 2);
    turmoil.end();
    for (const disk of this.#disks.values()) disk.failure = undefined;
  }

  get #files(): readonly Uint8Array[] {
    return [...this.#disks.values()].flatMap(({ bytes }) => [...bytes.values()]);
  }

  /** The stranger's token leaves all rights to the rows, and it shows a member's certificate. */
  #pry({ name }: SimNode): void {
    const { world, network, swarm } = this.#setting;
    const certificates: Signed[] = this.#files.flatMap((bytes) => decodeStoredFile(Buffer.from(bytes).toString()).file.certificates);
    if (certificates.length === 0) return;
    const certificate = this.#random.pick(certificates);
    const process = new Process(world, STRANGER, 0);
    process.start();
    let link: Link | undefined;
    network.transport(process, [`ws://${name}`]).connect({
      opened: (opened) => {
        link = opened;
        link.send(encodeMessage({
          kind: 'hello', versions: protocolVersions, app: appOf(swarm, 1).name, appVersion: 1, token: `dev:${STRANGER}`,
          // reason: it has the form of an id.
          replica: `${KEEP_PREFIX}stranger` as ReplicaId,
        }));
      },
      received: (frame) => {
        if (!isKeptAnswer(frame)) return link?.send(encodeKeepFrame({ kind: 'keep-find', id: 1, certificate, have: [] }));
        const { found } = decodeKeptAnswer(frame);
        if (found !== undefined) throw new Violation('a kept file goes only to members', `${name} gives one of ${found.space} away`);
        link?.close();
      },
      closed: () => undefined,
    });
  }

  /** Starts the lost nodes. They may fail again while a file is on its way to the leader. */
  #bringBack(nodes: readonly SimNode[], left: readonly SimNode[]): void {
    const { world } = this.#setting;
    let { relapses } = this.#swarm;
    const lost = nodes.filter((node) => !left.includes(node));
    const startAll = (): void => {
      for (const node of lost) if (!node.process.isAlive) node.start();
    };
    // The nodes that are left read their files when they start.
    world.run(world.now + 2_000);
    for (const disk of this.#disks.values()) {
      disk.onRead = () => {
        if (relapses === 0 || !lost.every(({ process }) => process.isAlive)) return;
        relapses -= 1;
        world.after(this.#random.exponential(1), () => {
          for (const node of lost) node.crash(true);
          world.after(this.#random.exponential(2_000), startAll);
        });
      };
    }
    startAll();
  }

  #await(promise: string, isSo: () => boolean, state = (): string => 'not in time'): void {
    const { world } = this.#setting;
    const until = world.now + PATIENCE_MS;
    while (!isSo()) {
      if (world.now >= until) throw new Violation(promise, state());
      world.run(world.now + 250);
    }
  }
}
