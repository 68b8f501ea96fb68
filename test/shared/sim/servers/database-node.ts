/** One simulated server without a disk. It runs the real node with the real PostgreSQL engine. */
import { appliedEntry, type SpaceId } from '@oxbow/sdk/internal';
import type { CommandResult, SpaceCommand } from '../../../../packages/server/src/cluster/command.js';
import type { OpenGroup, OtherGroups } from '../../../../packages/server/src/engine/engine.js';
import type { Database, Look, TermId } from '../../../../packages/server/src/engine/postgres/database.js';
import { PostgresEngine } from '../../../../packages/server/src/engine/postgres/engine.js';
import type { MemoryDatabase } from '../../../../packages/server/src/engine/postgres/testing/memory-database.js';
import { Node, type NodeReadiness } from '../../../../packages/server/src/host/node.js';
import { Violation } from '../checks/checkers.js';
import type { DatabaseChecks } from '../checks/database.js';
import type { PassedEnds } from '../checks/passed-ends.js';
import type { Version } from '../clients/app.js';
import type { DatabaseSwarm } from '../database.js';
import type { Setting } from '../setting.js';
import { addressOf } from '../world/network.js';
import type { NodeNetwork } from '../world/node-network.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { listen, nodePartsOf } from './node-parts.js';
import { SimNodeLinks } from './sim-node-links.js';

export const CHANNELS = ['control', 'passed'] as const;
const HOUR_MS = 3_600_000;
/** A supervisor kills a node that has not stopped after this time. */
const KILLED_MS = 10_000;
const TAKE_OVERS_COUNT_MS = 300_000;

export interface DatabaseNodeParts {
  readonly setting: Setting;
  readonly swarm: DatabaseSwarm;
  readonly random: Random;
  readonly database: MemoryDatabase;
  readonly links: NodeNetwork<Uint8Array>;
  readonly passedEnds: PassedEnds;
  readonly checks: DatabaseChecks;
  /** Called when the node votes, and so lends a space to the owner of `home`. */
  readonly lends: (node: DatabaseNode, home: SpaceId) => void;
  /** Called when the node asks for the commits of a space. */
  readonly loads: (node: DatabaseNode, space: SpaceId) => void;
}

export class DatabaseNode {
  readonly name: string;
  readonly process: Process;
  version: Version = 1;
  /** True while the node cannot reach the database. */
  isCutOff = false;
  /** False while an operator has taken the node away, or has not added it yet. */
  isWanted = false;
  readonly #parts: DatabaseNodeParts;
  readonly #random: Random;
  #node: Node<PostgresEngine> | undefined;
  #isStopping = false;
  #takenOverAtMs: number[] = [];

  constructor(name: string, parts: DatabaseNodeParts) {
    const { world, swarm: { mesh, servers: { driftPpm } } } = parts.setting;
    this.name = name;
    this.#parts = parts;
    this.#random = parts.random.fork(name);
    const rate = 1 + this.#random.int(-driftPpm, driftPpm + 1) / 1_000_000;
    // The engine needs no date of the node, but the certificates of peers do.
    const skewMs = this.#random.maybe(mesh === undefined ? 0.2 : 0, -HOUR_MS, HOUR_MS);
    this.process = new Process(world, name, skewMs, rate);
  }

  /** Undefined: the node is down, or between two terms. */
  get term(): TermId | undefined {
    return this.#node?.engine.term?.id;
  }

  /** True if the node is neither down, nor frozen, nor stopping. */
  get isRunning(): boolean {
    return this.process.isAlive && !this.process.isPaused && !this.#isStopping;
  }

  /** How often this run of the node has found its fence gone in the last five minutes. */
  get timesTakenOver(): number {
    const sinceMs = this.process.monotonic() - TAKE_OVERS_COUNT_MS;
    return this.#takenOverAtMs.filter((atMs) => atMs > sinceMs).length;
  }

  /** What `/readyz` would say. Undefined: the node is down. */
  get readiness(): NodeReadiness | undefined {
    return this.#node?.readiness();
  }

  get state(): string {
    return `${this.name} ${this.readiness?.state ?? 'down'} term ${this.term}`;
  }

  /** Does nothing if the node runs, or is not wanted. */
  start(): void {
    const { setting, swarm, links, passedEnds } = this.#parts;
    const { name, process } = this;
    if (process.isAlive || !this.isWanted) return;
    process.start();
    this.version = setting.world.now >= setting.swarm.app.serverAtMs ? 2 : 1;
    this.#takenOverAtMs = [];
    const parts = nodePartsOf(setting, process, this.version, (event, { why }) => {
      if (event === 'term-ended' && why === 'taken-over') this.#takenOverAtMs.push(process.monotonic());
    });
    const { app, clock, logger, limits } = parts;
    this.#node = new Node({
      ...parts,
      committed: (batches, group) => {
        for (const entry of batches.flatMap(({ entries }) => entries)) {
          setting.timestamps.told(group, appliedEntry(entry).timestampUs ?? 0);
        }
      },
    }, (host) => new PostgresEngine({
      clock, logger, monotonicMs: process.monotonic, isSynchronous: swarm.isSynchronous,
      database: this.#connect(),
      links: new SimNodeLinks(process, links, CHANNELS, passedEnds),
      randomText: () => this.#random.uuid().replaceAll('-', '').slice(0, 12),
      member: { node: name, address: `${name}:1`, clientUrl: addressOf(process), version: 'simulated' },
      settings: { app: app.name, together: swarm.together, historyMs: limits.historyMs },
      kept: { entries: limits.keptEntriesMax, chars: limits.keptCharsMax },
    }, { ...host, serve: (group) => host.serve(this.#watched(group)) }), {
      ready: () => setting.world.trace(`${name} is ready`),
      // The node catches what its callbacks throw, so throw outside of them.
      failed: (error) => setting.world.soon(() => {
        if (error.cause instanceof Violation) throw error.cause;
        throw new Violation('no fault of its database stops a node', `${name}: ${error.code} ${error.message}`);
      }),
    });
    this.#node.start();
    listen(setting, process, this.#node);
  }

  /** `isSilent`: the machine is gone, so the other nodes notice only after a while. */
  crash(isSilent: boolean): void {
    if (!this.process.isAlive) return;
    this.process.crash();
    this.#node = undefined;
    this.#isStopping = false;
    this.#parts.setting.network.deafen(this.process);
    this.#parts.links.detach(this.name, isSilent);
    this.#parts.passedEnds.cut(this.name);
  }

  stop(done: () => void): void {
    const { world } = this.#parts.setting;
    const node = this.#node;
    if (node === undefined || !this.isRunning) return;
    world.trace(`${this.name} stops`);
    this.#isStopping = true;
    const end = (): void => {
      if (this.#node !== node) return;
      this.crash(false);
      done();
    };
    node.stop(end);
    world.after(KILLED_MS, end);
  }

  erase(command: SpaceCommand): void {
    const traced = ({ code }: CommandResult): void =>
      this.#parts.setting.world.trace(`${command.kind} ${command.name}: ${code}`);
    if (this.isRunning) this.#node?.engine.erase(command, traced);
  }

  takeForDead({ node, term, batch }: Look['members'][number]): void {
    const owners = this.#node?.engine.term?.owners;
    if (owners === undefined || !this.isRunning) return;
    this.#parts.setting.world.trace(`${this.name} takes ${node} for dead`);
    owners.close(term, batch, () => owners.lookSoon());
  }

  #connect(): Database {
    const { database, loads } = this.#parts;
    const connection = database.connect(this.process.bound((task) => task()), () => this.isCutOff);
    return {
      ...connection,
      loadCommits: (space, done) => {
        loads(this, space);
        connection.loadCommits(space, done);
      },
    };
  }

  /** Shows the checks what the node loads, which timestamps it gives, and which past it shows. */
  #watched(group: OpenGroup): OpenGroup {
    const { setting: { timestamps }, checks, lends } = this.#parts;
    const { log, store, among } = group;
    const [timestamp, readPast] = [log.timestamp?.bind(log), store.readPast.bind(store)];
    const load = store.load.bind(store);
    /**
     * The node does not use the load of a space that it has given away or asked for again
     * meanwhile.
     */
    const given = new Set<SpaceId>();
    const newest = new Map<SpaceId, unknown>();
    store.load = (space, done, bytesMax, permit) => {
      newest.set(space, done);
      const history = this.#node?.engine.term?.history ?? '';
      given.delete(space);
      load(space, (stored, error) => {
        if (stored !== undefined && !given.has(space) && newest.get(space) === done) checks.loaded(space, history, stored);
        done(stored, error);
      }, bytesMax, permit);
    };
    log.timestamp = (leastUs) => {
      const timestampUs = timestamp?.(leastUs);
      if (timestampUs !== undefined) timestamps.given(this.name, timestampUs);
      return timestampUs;
    };
    store.readPast = (ask, done) => readPast(ask, (found, error) => {
      if (found?.kind === 'rows') checks.shown(ask.space, ask.atUs);
      done(found, error);
    });
    const hasSpace = (space: SpaceId): boolean => {
      const isHere = among?.hasSpace(space) === true;
      if (!isHere) given.add(space);
      return isHere;
    };
    const sayToSpace: OtherGroups['sayToSpace'] = (to, message) => {
      if (message.kind === 'vote') lends(this, to);
      among?.sayToSpace(to, message);
    };
    return { ...group, among: among && { ...among, hasSpace, sayToSpace } };
  }
}
