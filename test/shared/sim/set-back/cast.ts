/** The app, the server and the devices of a run in which the server goes back (days.ts). */
import {
  defineApp, mutation, table, unchecked, type AppDefinition, type OxbowError,
} from '@oxbow/sdk/internal';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { ManualStorage } from '../../../../packages/sdk/src/host/testing/manual-storage.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { nodeLimits } from '../../../../packages/server/src/clients/limits.js';
import { nodeChannels } from '../../../../packages/server/src/cluster/node-links.js';
import { MemoryNetwork } from '../../../../packages/server/src/cluster/testing/memory-node-links.js';
import { PostgresEngine } from '../../../../packages/server/src/engine/postgres/engine.js';
import { MemoryDatabase } from '../../../../packages/server/src/engine/postgres/testing/memory-database.js';
import { Node, type NodeParts } from '../../../../packages/server/src/host/node.js';
import { firstHistory } from '../../../../packages/server/src/space/ledger/history-ids.js';
import { Violation } from '../checks/checkers.js';
import { spaceId } from '../clients/open-space.js';
import { awaited } from '../train/cast.js';
import { Line } from '../train/line.js';
import type { Random } from '../world/random.js';
import { Process, type World } from '../world/world.js';

export const SPACES = ['north', 'south', 'west'].map(spaceId);
/** This user has a right only where a row says so. */
export const GUEST = 'guest';
/** This user may call `transact`. */
export const BACKEND = 'backend';
/** The token of somebody who is not signed in, and may only read. */
export const VISITOR = '';

export const app = defineApp({
  name: 'set-back', version: 1,
  tables: {
    note: table<{ id: string }>()({ key: 'id' }), member: table<{ id: string }>()({ key: 'id' }),
    signed: table<{ id: string; by: string | null }>()({ key: 'id' }),
  },
  mutations: {
    note: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.note.put({ id }, { overwrite: true }) }),
    sign: mutation({ args: unchecked<string>(), apply: (tx, id) => tx.signed.put({ id, by: tx.user }, { overwrite: true }) }),
    invite: mutation({
      args: unchecked<string>(), apply: (tx, id) => tx.member.put({ id }, { overwrite: true }),
      server: { authorize: () => true },
    }),
  },
  access: { tables: ['member'], from: (space) => space, right: (tx, user) => (tx.member.has(user) ? 'rw' : undefined) },
});

const raise = (error: Error): never => {
  throw error;
};

/** One node on a database, which can lose its last commits without the node noticing. */
export class Server {
  readonly files = undefined;
  database: MemoryDatabase;
  /** How often a node has logged `history-ahead`. */
  alarms = 0;
  /** What the running node has logged. */
  log: { readonly level: string; readonly fields: Readonly<Record<string, unknown>> }[] = [];
  readonly #process: Process;
  #node: Node<PostgresEngine>;

  /** A change of `release` takes effect at the next start. */
  constructor(readonly world: World, readonly random: Random, readonly keptEntries: number, public release: AppDefinition = app) {
    this.#process = new Process(world, 'server', 0);
    this.database = this.emptyDatabase();
    this.#node = this.#start();
  }

  emptyDatabase(): MemoryDatabase {
    const process = new Process(this.world, 'database', 0);
    process.start();
    return new MemoryDatabase({ clock: process.clock, partitions: 1, pageRows: 8, history: firstHistory(this.random.uuid()) });
  }

  readonly accept: Node['accept'] = (link) => this.#node.accept(link);

  /** Kills the node, and starts a new one after `meanwhile`. */
  restart(meanwhile: () => void): void {
    this.#process.crash();
    this.world.run(this.world.now + 100);
    meanwhile();
    this.#node = this.#start();
  }

  #start(): Node<PostgresEngine> {
    const { world, random, keptEntries, release } = this;
    this.log = [];
    const process = this.#process;
    process.start();
    const { name, clock } = process;
    const historyMs = 3_600_000;
    const logger: NodeParts['logger'] = {
      log: (level, event, fields) => {
        world.trace(`${name} ${level} ${event} ${JSON.stringify(fields)}`);
        this.log.push({ level, fields });
        if (event === 'history-ahead') this.alarms += 1;
        if (event !== 'internal-error') return;
        world.soon(() => raise(new Violation('a server throws nothing while it serves a client', String(fields['stack']))));
      },
    };
    const node = new Node({
      name, app: release, clock, logger, dev: false, limits: { ...nodeLimits, historyMs, keptEntriesMax: keptEntries },
      verifier: {
        warnings: [],
        verify: (user = VISITOR, _replica, done) => clock.soon(() => done(user === VISITOR
          ? { user: null, spaces: { '*': 'r' } }
          : { user, spaces: { '*': user === GUEST ? 'ask' : user === BACKEND ? 'all' : 'rw' } })),
      },
    }, (host) => new PostgresEngine({
      clock, logger, monotonicMs: process.monotonic, isSynchronous: true,
      database: this.database.connect(process.bound((task) => task())),
      links: new MemoryNetwork(clock.soon, nodeChannels).links(name),
      randomText: () => random.uuid(), member: { node: name, address: name, clientUrl: '', version: 'simulated' },
      settings: { app: release.name, together: [], historyMs }, kept: { entries: keptEntries, chars: nodeLimits.keptCharsMax },
    }, host), { ready: () => undefined, failed: (error) => world.soon(() => raise(error)) });
    node.start();
    return node;
  }
}

export class Device {
  readonly line: Line;
  readonly host: ReplicaHost<typeof app>;
  readonly reports: OxbowError[] = [];
  readonly #spaces = new Map<string, SpaceReplica<typeof app>>();

  constructor(readonly user: string, server: Server, random: Random, opened = SPACES) {
    const { world } = server;
    const process = new Process(world, user, 0);
    process.start();
    const { clock } = process;
    this.line = new Line(world, server);
    const host = this.host = new ReplicaHost({
      app, clock, storage: new ManualStorage(clock), dev: false, transports: [this.line.transport(user, ['ws://a'])],
      entropy: { id: () => random.uuid(), seed: () => random.uint32() },
      onReport: (error) => (error.code === 'invariant' ? raise(error) : this.reports.push(error)),
    });
    awaited(world, (done) => host.start(done));
    for (const space of opened) this.#spaces.set(space, awaited(world, (done) => host.open(space, done)));
  }

  space(name: string): SpaceReplica<typeof app> {
    return this.#spaces.get(name) ?? raise(new Error(`There is no space ${name}.`));
  }

  committedNotes(space: string): readonly string[] {
    return this.space(space).query((tx) => tx.note.all().map(({ id }) => id), { view: 'committed' });
  }

  stallIn(space: string): string | undefined {
    return this.host.facts(spaceId(space))?.stalled?.code;
  }
}
