/**
 * The app, the server and the devices of a lost day. The server keeps its groups in memory without
 * Paxos, so that a backup is a copy of a map and a seed is cheap.
 */
import { isDeepStrictEqual } from 'node:util';
import { coordination, enqueue } from '@oxbow/sdk/backend';
import {
  defineApp, mutation, table, unchecked, type CommitEntry, type Effect, type OxbowError, type Row,
} from '@oxbow/sdk/internal';
import { defineWorkspaces, workspaceRights } from '@oxbow/sdk/workspaces';
import { MemoryTabs, type MemoryTab } from '../../../../packages/sdk/src/drivers/testing/memory-tabs.js';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { tendStoredSpaces } from '../../../../packages/sdk/src/features/stored-spaces/stored-spaces.js';
import { TabHost } from '../../../../packages/sdk/src/features/tabs/tab-host.js';
import { nodeLimits } from '../../../../packages/server/src/clients/limits.js';
import { MemoryDisk, MemoryStore } from '../../../../packages/server/src/drivers/testing/memory-store.js';
import type { EngineHost, OtherGroups, ServingEngine } from '../../../../packages/server/src/engine/engine.js';
import { Node, type NodeParts } from '../../../../packages/server/src/host/node.js';
import { PageLog } from '../../../../packages/server/src/in-page/engine/page-log.js';
import { isWrittenAlone, type SpaceEntries } from '../../../../packages/server/src/space/store/state-store.js';
import { Violation } from '../checks/checkers.js';
import { checkExpiryOn } from '../checks/expiry.js';
import { spaceId } from '../clients/open-space.js';
import { ProfileDisk } from '../clients/profile-disk.js';
import type { Network } from '../world/network.js';
import type { Random } from '../world/random.js';
import { Process, type World } from '../world/world.js';
import type { Disaster } from './draw.js';

export interface Word {
  readonly word: string;
  /** The update is rejected unless this word is there, and `unless` is not. */
  readonly needs?: string | undefined;
  readonly unless?: string | undefined;
}

/** Any other order, and any repeat, changes these rows. */
export interface WordRow {
  readonly word: string;
  readonly position: number;
  readonly times: number;
  readonly drawn: string;
}

export interface Cell {
  readonly id: string;
  readonly value: number;
}

export const [PRICES, JOBS, BOOKS] = ['open/prices', 'open/queue', 'open/books'];

const workspaces = defineWorkspaces({ roles: { admin: 'manage', member: 'rw' } });
const tables = {
  ...workspaces.tables, ...coordination.tables,
  word: table<WordRow>()({ key: 'word' }), cell: table<Cell>()({ key: 'id' }),
};
const define = mutation<typeof tables>();

interface WordsTx {
  readonly word: { all(): readonly WordRow[]; get(word: string): WordRow | undefined; put(row: WordRow): void };
}

const say = ({ word: words }: WordsTx, word: string, drawn: string): void =>
  words.put({ word, drawn, position: words.all().length, times: (words.get(word)?.times ?? 0) + 1 });

export const app = defineApp({
  name: 'lost-day', version: 1, tables, access: { ...workspaces.access, keepOwnUpdatesDays: 7 },
  mutations: {
    ...workspaces.mutations, ...coordination.mutations,
    set: define({ args: unchecked<Cell>(), apply: (tx, cell) => tx.cell.put(cell, { overwrite: true }) }),
    remove: define({ args: unchecked<string>(), apply: (tx, id) => tx.cell.delete(id) }),
    count: define({ args: unchecked<string>(), apply: (tx, id) => tx.cell.put({ id, value: (tx.cell.get(id)?.value ?? 0) + 1 }) }),
    sell: define({
      args: unchecked<string>(), spaces: () => [PRICES],
      apply: (tx, id) => tx.cell.put({ id, value: tx.in(PRICES).cell.get('price')?.value ?? 0 }, { overwrite: true }),
    }),
    bill: define({
      args: unchecked<string>(), spaces: () => [BOOKS],
      apply: (tx, id) => tx.in(BOOKS).cell.put({ id, value: tx.in(BOOKS).cell.all().length + 1 }, { overwrite: true }),
    }),
    claim: define({
      args: unchecked<Cell>(), check: (tx, { id }) => !tx.cell.has(id), apply: (tx, cell) => tx.cell.put(cell, { overwrite: true }),
      alternatives: ({ id, value }) => [1, 2, 3].map((next) => ({ id: `${id} ${next}`, value })),
    }),
    order: define({
      args: unchecked<string>(), spaces: () => [JOBS],
      apply: (tx, id) => {
        tx.cell.put({ id, value: 0 }, { overwrite: true });
        enqueue(tx.in(JOBS), 'deliver', id);
      },
    }),
    say: define({
      args: unchecked<Word>(),
      check: (tx, { needs, unless }) => (needs === undefined || tx.word.has(needs)) && !tx.word.has(unless ?? ''),
      apply: (tx, { word }) => say(tx, word, `${tx.id()} ${tx.now}`),
    }),
    sayInBoth: define({
      args: unchecked<Word & { readonly other: string }>(), spaces: ({ other }) => [other],
      apply: (tx, { word, other }) => [tx, tx.in(other)].forEach((one) => say(one, word, tx.id())),
    }),
    clear: define({ args: unchecked<null>(), apply: (tx) => tx.word.all().forEach(({ word }) => tx.word.delete(word)) }),
  },
});

export interface Scenery {
  readonly world: World;
  readonly random: Random;
  readonly network: Network;
  readonly disaster: Disaster;
  readonly reported: (user: string, error: OxbowError) => void;
}

const raise = (error: OxbowError): never => {
  throw error;
};

const copyOf = (commits = new Map<string, CommitEntry[]>()): Map<string, CommitEntry[]> =>
  new Map([...commits].map(([space, entries]) => [space, [...entries]]));

export class Server {
  history = 'before';
  /** True once the operator has ended the waiting period. */
  #hasEnded = false;
  readonly #scenery: Scenery;
  readonly #read = new Map<string, readonly { readonly table: string; readonly row: Row }[]>();
  /** All commits by history and space. A disk keeps only the newest ones. */
  readonly #commits = new Map<string, Map<string, CommitEntry[]>>();
  readonly #commitsInBackups = new WeakMap<object, Map<string, CommitEntry[]>>();
  #disks: readonly MemoryDisk[];
  #process: Process | undefined;
  #node: Node<ServingEngine> | undefined;
  #hosts: ReturnType<EngineHost['serve']>[] = [];

  constructor(scenery: Scenery) {
    this.#scenery = scenery;
    this.#disks = Array.from({ length: scenery.disaster.groups }, () => this.#newDisk());
    this.restart();
  }

  rows(space: string, name?: string): readonly Row[] {
    const disk = this.#disks[this.#groupOf(space)];
    const key = `${space} ${this.history} ${disk?.appliedSlot}`;
    const rows = this.#read.get(key) ?? disk?.read(spaceId(space))?.rows ?? [];
    this.#read.set(key, rows);
    return rows.flatMap(({ table: of, row }) => ((name === undefined ? !of.startsWith('.') : of === name) ? [row] : []));
  }

  /** The rows and the commits of a space. */
  text(space: string): string {
    return JSON.stringify(this.#disks[this.#groupOf(space)]?.read(spaceId(space)) ?? null);
  }

  commits(space: string, history = this.history): CommitEntry[] {
    const all = this.#commits.get(history) ?? new Map<string, CommitEntry[]>();
    const commits = all.get(space) ?? [];
    this.#commits.set(history, all.set(space, commits));
    return commits;
  }

  /** What the update of this commit has written to other spaces. */
  partsOf(entry: CommitEntry): Effect[] {
    return Object.entries(entry.parts ?? {}).flatMap(([space, csn]) => {
      const parts = [...this.#commits.values()].flatMap((all) => all.get(space)?.[csn - 1] ?? []);
      return parts.find(({ of }) => isDeepStrictEqual(of?.id, entry.id))?.effects ?? [];
    });
  }

  backUp(): readonly MemoryDisk[] {
    const backup = this.#copy(this.#disks);
    this.#commitsInBackups.set(backup, copyOf(this.#commits.get(this.history)));
    return backup;
  }

  #copy(disks: readonly MemoryDisk[]): readonly MemoryDisk[] {
    return disks.map(({ records, appliedSlot: slot }) => {
      const copy = this.#newDisk();
      copy.replace(records.copy(), { slot, cluster: this.history, base: undefined });
      return copy;
    });
  }

  restore(backup: readonly MemoryDisk[], history: string): void {
    this.history = history;
    this.#disks = this.#copy(backup);
    this.#commits.set(history, copyOf(this.#commitsInBackups.get(backup)));
    this.restart(false);
  }

  erase(kind: 'delete-space' | 'forget-history', space: string): void {
    const { world } = this.#scenery;
    world.run(world.now + 100);
    this.#hosts[this.#groupOf(space)]?.erase({ kind, name: spaceId(space) }, ({ code }) => world.trace(`${kind}: ${code}`));
    world.run(world.now + 2_000);
  }

  endWaiting(): void {
    this.#hasEnded = true;
    this.#node?.recovery({ history: this.history, ends: true }, (status) => this.#scenery.world.trace(JSON.stringify(status)));
  }

  crash(): void {
    if (this.#process?.isAlive !== true) return;
    this.#process.crash();
    this.#scenery.network.deafen(this.#process);
  }

  restart(listens = true): void {
    this.crash();
    const { world, disaster } = this.#scenery;
    const process = this.#process = new Process(world, 'server', 0);
    process.start();
    const { clock, name } = process;
    const logger: NodeParts['logger'] = {
      log: (level, event, fields) => {
        world.trace(`${name} ${level} ${event} ${String(fields['code'] ?? '')}`);
        if (event === 'internal-error') world.soon(() => {
          throw new Violation('a server throws nothing while it serves a client', String(fields['stack']));
        });
      },
    };
    const claimsOf = (user: string) => ({ user, spaces: { ...workspaceRights(user), 'open/*': user === 'backend' ? 'all' as const : 'rw' as const } });
    this.#node = new Node({
      name, app, clock, logger, dev: false,
      limits: {
        ...nodeLimits, keptEntriesMax: disaster.keptEntries, keptMs: disaster.keptMs ?? nodeLimits.keptMs,
        ...this.#hasEnded && { recoveryWaitMs: 0 },
      },
      verifier: { warnings: [], verify: (token = '', _replica, done) => clock.soon(() => done(claimsOf(token.replace('dev:', '')))) },
    }, (host) => this.#engine(host, process, logger), { ready: () => undefined, failed: raise });
    this.#node.start();
    if (listens) this.listen();
  }

  listen(): void {
    if (this.#process && this.#node) this.#scenery.network.listen(this.#process, this.#node);
  }

  #engine(host: EngineHost, { name, clock }: Process, logger: NodeParts['logger']): ServingEngine {
    const groups = this.#disks.map((_, group) => group);
    const among = (group: number) => ({
      hasSpace: (space) => this.#groupOf(space) === group,
      sayToSpace: (space, message) => void clock.after(1, () => this.#hosts[this.#groupOf(space)]?.heardOf(message)),
    }) as OtherGroups;
    return {
      access: groups.length > 1 ? 'routed' : 'direct', nodes: [name], storingGroups: groups, servingGroups: groups,
      groupOf: (space) => this.#groupOf(space), leaderOf: () => name,
      forward: () => false, tell: () => false, readiness: () => ({ ready: true, reason: undefined }), stop: (done) => done(),
      start: () => {
        this.#hosts = this.#disks.map((disk, id) => {
          const log = new PageLog({
            clock, troubled: (error) => error && raise(error),
            store: {
              apply: (slot, batches, done) => void clock.after(2, () => {
                // The log saves several slots at once. Each run has at least one of them.
                const runs = runsOf(batches);
                disk.appliedSlot = slot - runs.length;
                for (const run of runs) disk.apply(disk.appliedSlot + 1, run);
                for (const { space, entries } of batches) this.commits(space).push(...entries);
                done();
              }),
            },
          });
          // The log has written each slot before the group hands it to the store.
          const store = new MemoryStore(disk, clock.soon);
          store.apply = (_slot, _batches, done) => clock.soon(done);
          return host.serve({ id, log, store, logger, hasOthers: false, among: groups.length > 1 ? among(id) : undefined, failed: raise });
        });
        for (const group of this.#hosts) group.start();
        if (groups.length > 1) host.spacesMoved();
      },
    };
  }

  #groupOf(space: string): number {
    return space.startsWith('{') ? 0 : space.charCodeAt(space.length - 1) % this.#disks.length;
  }

  #newDisk(): MemoryDisk {
    const disk = new MemoryDisk({ history: this.history, keptEntriesMax: this.#scenery.disaster.keptEntries });
    disk.isBound = true;
    return checkExpiryOn(disk);
  }
}

/** A server's store writes an erasure alone, but the log of a page knows nothing of erasures. */
function runsOf(batches: readonly SpaceEntries[]): SpaceEntries[][] {
  let last: SpaceEntries[] = [];
  const runs = [last];
  for (const batch of batches) {
    if (last.length > 0 && (isWrittenAlone(last) || isWrittenAlone([batch]))) {
      last = [];
      runs.push(last);
    }
    last.push(batch);
  }
  return runs;
}

interface Tab {
  readonly process: Process;
  readonly driver: MemoryTab;
  readonly host: TabHost<typeof app>;
}

/** A browser whose tabs run what `openReplica` runs in a page. Each opens only the user's home. */
export class Device {
  readonly user: string;
  readonly #name: string;
  readonly #scenery: Scenery;
  readonly #disk: ProfileDisk;
  readonly #drivers = new MemoryTabs();
  #tabs: Tab[] = [];
  #count = 0;

  constructor(user: string, scenery: Scenery, name = user) {
    this.user = user;
    this.#name = name;
    this.#scenery = scenery;
    const faults = { meanMs: 2, slow: 0, tears: false, broken: 0 };
    this.#disk = new ProfileDisk(name, scenery.world, { random: scenery.random.fork(`disk of ${name}`), faults });
  }

  get hosts(): readonly TabHost<typeof app>[] {
    return this.#tabs.map(({ host }) => host);
  }

  get isOn(): boolean {
    return this.#tabs.length > 0;
  }

  switchOn(): void {
    while (this.#tabs.length < this.#scenery.disaster.tabs) this.#openTab();
  }

  switchOff(): void {
    while (this.isOn) this.crashOldestTab();
  }

  crashOldestTab(): void {
    const { process, driver } = this.#tabs.shift() ?? {};
    process?.crash();
    driver?.die();
    this.#scenery.network.cutWhere((client) => client === process?.name, 'client crashed');
  }

  goOffline(): void {
    for (const host of this.hosts) host.goOffline();
  }

  stopEars(on: boolean): void {
    const { network } = this.#scenery;
    for (const { process: { name } } of this.#tabs) {
      network.stopEars(name, on);
      if (!on) network.cutWhere((client) => client === name, 'deaf');
    }
  }

  #openTab(): void {
    const { world, network, random } = this.#scenery;
    const process = new Process(world, `${this.#name}+${++this.#count}`, 0);
    process.start();
    const ids = random.fork(process.name);
    const storage = this.#disk.storageFor(process);
    let lastAt = 0;
    const driver = this.#drivers.tab((task) => {
      lastAt = Math.max(lastAt + 0.001, world.now + 0.5);
      world.after(lastAt - world.now, process.bound(task));
    });
    const host = new TabHost({
      app, storage, user: this.user, clock: process.clock, dev: false, fallbackToMemory: false, joinSpaces,
      transports: [network.transport(process, ['ws://server'])], entropy: { id: () => ids.uuid(), seed: () => ids.uint32() },
      onReport: (error) => {
        if (error.code === 'invariant') raise(error);
        world.trace(`${process.name} reports ${error.code}`);
        this.#scenery.reported(this.user, error);
      },
    }, driver, storage);
    let hasStarted = false;
    host.start((started) => {
      if (!started.ok) throw started.error;
      tendStoredSpaces(host);
      host.open(`home/${this.user}`, () => undefined);
      hasStarted = true;
    });
    while (!hasStarted) world.run(world.now + 5);
    this.#tabs.push({ process, driver, host });
  }
}
