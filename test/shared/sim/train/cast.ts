/**
 * The app, the server and the devices of a train ride. They have the product's real limits, because
 * the sizes of pages, frames and chunks decide what fits between two tunnels. Only the line has
 * faults, so the server keeps its groups in memory, as the primary of a group of devices does.
 */
import { createHmac } from 'node:crypto';
import { defineApp, mutation, table, unchecked, type OxbowError } from '@oxbow/sdk/internal';
import { query } from '@oxbow/sdk/queries';
import type { Done } from '../../../../packages/sdk/src/drivers/storage/storage.js';
import { recordChunks } from '../../../../packages/sdk/src/features/files/drivers/record-chunks.js';
import type { FileMachine } from '../../../../packages/sdk/src/features/files/machine/file-machine.js';
import { startFiles } from '../../../../packages/sdk/src/features/files/start-files.js';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import { ManualStorage } from '../../../../packages/sdk/src/host/testing/manual-storage.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { nodeLimits, type NodeLimits } from '../../../../packages/server/src/clients/limits.js';
import type { EngineHost, ServingEngine } from '../../../../packages/server/src/engine/engine.js';
import { MemoryChunkStore } from '../../../../packages/server/src/files/testing/memory-chunk-store.js';
import { Node, type NodeParts } from '../../../../packages/server/src/host/node.js';
import { PageLog } from '../../../../packages/server/src/in-page/engine/page-log.js';
import { PageStore } from '../../../../packages/server/src/in-page/engine/page-store.js';
import { Violation } from '../checks/checkers.js';
import { sha256 } from '../files/disks.js';
import type { Random } from '../world/random.js';
import { Process, type World } from '../world/world.js';
import { Line } from './line.js';

export interface Note {
  readonly id: string;
  readonly text: string;
  readonly likes?: number;
}

export const app = defineApp({
  name: 'train', version: 1, files: {},
  tables: { note: table<Note>()({ key: 'id' }) },
  mutations: {
    put: mutation({ args: unchecked<readonly Note[]>(), apply: (tx, notes) => notes.forEach((note) => tx.note.put(note, { overwrite: true })) }),
    like: mutation({ args: unchecked<string>(), apply: (tx, id) => void tx.note.update(id, { likes: (tx.note.get(id)?.likes ?? 0) + 1 }) }),
  },
  queries: { texts: query({ run: (tx) => tx.note.all().map(({ text }) => text), reduce: (a) => a }) },
});

const raise = (error: OxbowError): never => {
  throw error;
};

/** Lets time pass until a call that needs no network has answered. */
export function awaited<T>(world: World, call: (done: Done<T>) => void): T {
  const results: Parameters<Done<T>>[0][] = [];
  call((result) => results.push(result));
  for (;;) {
    world.run(world.now + 10);
    const [result] = results;
    if (result !== undefined) return result.ok ? result.value : raise(result.error);
  }
}

function clockOf(world: World, name: string): Process['clock'] {
  const process = new Process(world, name, 0);
  process.start();
  return process.clock;
}

/** With several groups, a router stands between them and the clients. */
export function startServer(world: World, random: Random, groupCount: number, limits?: Partial<NodeLimits>): Node<ServingEngine> {
  const [name, clock] = ['server', clockOf(world, 'server')];
  const groups = Array.from({ length: groupCount }, (_, group) => group);
  const logger: NodeParts['logger'] = {
    log: (level, event, fields) => {
      world.trace(`${name} ${level} ${event} ${String(fields['code'] ?? '')}`);
      if (event === 'internal-error') world.soon(() => {
        throw new Violation('a server throws nothing while it serves a client', String(fields['stack']));
      });
    },
  };
  const openEngine = (host: EngineHost): ServingEngine => ({
    access: groupCount > 1 ? 'routed' : 'direct', nodes: [name], storingGroups: groups, servingGroups: groups,
    groupOf: (space) => space.charCodeAt(space.length - 1) % groupCount, leaderOf: () => name,
    forward: () => false, tell: () => false, readiness: () => ({ ready: true, reason: undefined }), stop: (done) => done(),
    start() {
      for (const id of groups) {
        const store = awaited<PageStore>(world, (done) => PageStore.open(new ManualStorage(clock), done));
        awaited<void>(world, (done) => store.begin({ history: 'ride' }, done));
        const log = new PageLog({ store, clock, troubled: (error) => error && raise(error) });
        host.serve({ id, log, store, logger, hasOthers: false, among: undefined, failed: raise }).start();
      }
      if (groupCount > 1) host.spacesMoved();
    },
  });
  const node = new Node({
    name, app, clock, logger, dev: false, limits: { ...nodeLimits, ...limits },
    verifier: { warnings: [], verify: (user = '', _replica, done) => clock.soon(() => done({ user, spaces: { '*': 'rw' } })) },
    files: { store: new MemoryChunkStore(clock.soon), key: 'simulated', random: () => random.uint32().toString(16) },
  }, openEngine, { ready: () => undefined, failed: raise });
  node.start();
  return node;
}

export class Device {
  readonly line: Line;
  readonly host: ReplicaHost<typeof app>;
  readonly files: FileMachine;
  readonly reports: OxbowError[] = [];
  readonly #world: World;

  constructor(world: World, node: Node<ServingEngine>, who: { user: string; random: Random; addresses: readonly string[] }) {
    const { user, random, addresses } = who;
    const clock = clockOf(world, user);
    this.#world = world;
    this.line = new Line(world, node);
    const host = this.host = new ReplicaHost({
      app, clock, storage: new ManualStorage(clock), dev: false, transports: [this.line.transport(user, addresses)],
      entropy: { id: () => random.uuid(), seed: () => random.uint32() },
      onReport: (error) => (error.code === 'invariant' ? raise(error) : this.reports.push(error)),
    });
    awaited(world, (done) => host.start(done));
    this.files = startFiles(host, {
      store: recordChunks(host), http: this.line.http,
      sha256: (bytes, done) => clock.soon(() => done({ ok: true, value: sha256(bytes) })),
      hmac: (key, text, done) => clock.soon(() => done({ ok: true, value: createHmac('sha256', key).update(text).digest() })),
    });
  }

  open(space: string): SpaceReplica<typeof app> {
    return awaited(this.#world, (done) => this.host.open(space, done));
  }

  put(space: string, notes: readonly Note[]): void {
    this.open(space).mutate('put', notes.map((note) => ({ ...note })), this.host.config.clock.now());
  }

  texts(space: string): readonly string[] {
    return this.open(space).query((tx) => tx.note.all().map(({ text }) => text));
  }
}
