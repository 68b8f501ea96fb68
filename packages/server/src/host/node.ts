/**
 * One running server: a `GroupHost` for each group that its engine opens, and the way from clients
 * to these groups. A single server is a node with one group.
 *
 *   clients ─┬───── one group: directly ─────┬─ GroupHost ── CommitLog, GroupStore ─┐
 *            └─ RouterHost ── forwarded ─────┼─ GroupHost ── CommitLog, GroupStore ─┴─ Engine
 *                             connections    └─ the groups of other nodes
 *
 * It touches neither network nor disk nor clock by itself, so the simulation runs it unchanged.
 */
import type { OxbowError, SpaceId } from '@oxbow/sdk/internal';
import { allDone } from '../clients/all-done.js';
import type { NodeLimits } from '../clients/limits.js';
import { EVERYBODY } from '../clients/renewal.js';
import type { ServerLink, ServerLinkEvents } from '../drivers/client-links/server-link.js';
import type { ReleaseNote } from '../drivers/disk/release-note.js';
import type { Gauges } from '../drivers/process/metric-list.js';
import {
  SYSTEM_GROUP, type Engine, type EngineHost, type OpenGroup, type ServingEngine,
} from '../engine/engine.js';
import type { Tickets } from '../files/tickets.js';
import { clientCalls } from '../group/client-calls.js';
import { NodeBudgets } from '../group/parts/budgets.js';
import type { Damage, NodeDamage } from '../group/parts/damage-list.js';
import { importSteps, type ImportAnswer, type ImportCommand } from '../group/tasks/import-task.js';
import type { Brought } from '../group/kept-updates.js';
import {
  REWIND_MS, rewindSteps, type RewindAnswer, type RewindCommand,
} from '../group/tasks/rewind-task.js';
import { shardingCode } from '../group/sharding-code.js';
import type { SpaceEntries } from '../space/store/state-store.js';
import { CommitExpiry } from './commit-expiry.js';
import { Compaction, type Rewrite } from './compaction.js';
import { GroupHost, type GroupHostParts, type HostState } from './loop/group-host.js';
import { LoadQueue, type LoadBounds } from './loop/load-queue.js';
import { NodeFiles, ticketsOf, type FileDrivers } from './node-files.js';
import { HeadWatches } from './questions/head-watches.js';
import type { NodeKeep, NodeKeepParts } from './node-keep.js';
import { NodeQuestions } from './questions/node-questions.js';
import { atLeader, searchHandlers, type HostOf } from './questions/question-handlers.js';
import type { Answered, FieldsOf, Handlers } from './questions/question-kinds.js';
import { RouterHost } from './forwarding/router-host.js';
import { SpaceSearch } from './questions/space-search.js';
import { RecoveryCommands, type SaveRecoveryEnd } from './recovery-commands.js';
import { totalOf, type RecoveryEnd, type RecoveryStatus } from '../group/parts/recovery-period.js';

export interface NodeParts extends Pick<
  GroupHostParts,
  'app' | 'dev' | 'clock' | 'verifier' | 'certifier' | 'logger' | 'meter' | 'asApp' | 'olderApps' |
  'resetsDevices'
> {
  readonly name: string;
  readonly limits: NodeLimits;
  /** The simulation has too few spaces to reach the real bounds. */
  readonly loadBounds?: LoadBounds;
  readonly hasDevAuth?: boolean;
  /** The stored end of a recovery's waiting period, and how to store the next one. */
  readonly recoveryEnd?: RecoveryEnd | undefined;
  readonly saveRecoveryEnd?: SaveRecoveryEnd | undefined;
  /** See `ReleaseGuard.note`. */
  readonly releaseNote?: (() => ReleaseNote | undefined) | undefined;
  /** Makes the node's state files smaller. Undefined if its engine has none. */
  readonly rewrite?: Rewrite | undefined;
  /** Undefined: the node has no place for files. */
  readonly files?: FileDrivers | undefined;
  /** Undefined: the node keeps no updates while their spaces cannot commit. */
  readonly keep?: ((node: NodeKeepParts) => NodeKeep) | undefined;
  /** Gets all commits of each group, in order. After a crash, it may get the last ones again. */
  readonly committed?: ((batches: readonly SpaceEntries[], group: number) => void) | undefined;
}

export interface NodeEvents {
  /** The main group has read its log. */
  ready(): void;
  /** Called once. Call `Engine.repair` if the node may start again, and stop it in any case. */
  failed(error: OxbowError): void;
}

export interface NodeReadiness {
  readonly ready: boolean;
  /** `unavailable`: it has started, and lacks its cluster or its database. */
  readonly state: HostState | 'unavailable';
  /** Why the node is not ready, as an error code, if the cause is outside the node. */
  readonly reason: string | undefined;
}

export class Node<E extends ServingEngine = Engine> {
  readonly engine: E;
  /** The memory and the quotas that all groups share. */
  readonly budgets: NodeBudgets;
  readonly files: NodeFiles | undefined;
  readonly keep: NodeKeep | undefined;
  readonly compaction: Compaction | undefined;
  readonly #parts: NodeParts;
  readonly #events: NodeEvents;
  readonly #hosts = new Map<number, GroupHost>();
  readonly #loadQueue: LoadQueue;
  readonly #tickets: Tickets | undefined;
  readonly #router: RouterHost;
  readonly #questions: NodeQuestions;
  readonly #recoveryCommands: RecoveryCommands;
  readonly #search: GroupHostParts['search'] = (search, done) => this.#spaces.search(search, done);
  readonly #spaces: SpaceSearch;
  readonly #watchHeads: GroupHostParts['watchHeads'] = (...given) => this.#heads.of(...given);
  readonly #heads: HeadWatches;
  readonly #expiry: CommitExpiry;
  /** Clients that the system group serves directly, until the cluster has its partitions. */
  readonly #early = new Set<ServerLink>();
  #hasSeveralGroups = false;
  /** See `OpenGroup.isMain`. */
  #main = SYSTEM_GROUP;

  constructor(parts: NodeParts, openEngine: (host: EngineHost) => E, events: NodeEvents) {
    let hasFailed = false;
    const failed = (error: OxbowError): void => {
      if (hasFailed) return;
      hasFailed = true;
      events.failed(error);
    };
    this.#parts = parts;
    this.#events = events;
    this.#loadQueue = new LoadQueue((task) => parts.clock.soon(task), parts.loadBounds);
    this.budgets = new NodeBudgets(parts.limits, parts.recoveryEnd, parts.hasDevAuth);
    this.#tickets = ticketsOf(parts.app, parts.files);
    this.engine = openEngine({
      failed,
      damaged: (damage) => void this.budgets.damage.add(damage, parts.clock.now()),
      replicator: () => this.files?.replicator,
      serve: (group) => this.#serve(group),
      left: (group) => void this.#hosts.delete(group),
      leaderChosen: (group) => {
        this.#router.leaderChosen(group);
        this.#heads.followSoon();
      },
      spacesMoved: () => this.#spacesMoved(),
      forwarded: (node, bytes) => {
        this.#router.start();
        return this.#router.forwarded.frame(node, bytes);
      },
      told: (node, bytes) => this.#questions.told(node, bytes),
      cut: (node) => this.#router.forwarded.cut(node),
    });
    const { engine } = this;
    const hostOf = (group: number): GroupHost | undefined => this.#hosts.get(group);
    this.#router = new RouterHost({
      ...parts, failed, engine, hostOf, search: this.#search, watchHeads: this.#watchHeads,
    });
    this.#questions = new NodeQuestions({
      ...parts, tell: (node, bytes) => engine.tell(node, bytes), handlers: this.#handlers(hostOf),
    });
    this.#recoveryCommands = new RecoveryCommands({
      ...parts, questions: this.#questions, budgets: this.budgets,
      nodes: () => [...new Set([parts.name, ...engine.nodes ?? []])],
    });
    this.files = parts.files &&
      new NodeFiles({ ...parts, engine, questions: this.#questions }, parts.files, this.#tickets);
    const { certifier } = parts;
    this.keep = certifier &&
      parts.keep?.({ ...parts, certifier, engine, questions: this.#questions });
    this.#spaces = new SpaceSearch({
      engine, clock: parts.clock, questions: this.#questions,
      hasRule: parts.app.access !== undefined,
    });
    this.#expiry = new CommitExpiry({ ...parts, hosts: this.#hosts });
    const { rewrite } = parts;
    this.compaction = rewrite &&
      new Compaction({ ...parts, rewrite, questions: this.#questions, expiry: this.#expiry });
    this.#heads = new HeadWatches({
      engine, name: parts.name, clock: parts.clock, questions: this.#questions,
      limits: parts.limits, spaces: this.#spaces, hasRule: parts.app.access !== undefined,
      lacksPast: Object.keys(parts.app.reports ?? {}).length > 0 && parts.limits.historyMs === 0,
    });
  }

  start(): void {
    this.files?.collector.start();
    this.files?.replicator?.start();
    this.keep?.start();
    this.#expiry.start();
    this.engine.start();
  }

  /** Completes accepted updates and closes everything, even after a failure. */
  stop(done: () => void): void {
    this.files?.collector.stop();
    this.files?.routes?.stop();
    this.files?.replicator?.stop();
    this.keep?.stop();
    this.#router.stop();
    this.#heads.stop();
    this.#expiry.stop();
    this.#recoveryCommands.stop();
    this.#questions.stop();
    this.engine.stop(done);
  }

  /**
   * Lets all nodes check the open connections of a user again. `done` gets the nodes that have not
   * answered, or undefined if this node does not know the others.
   */
  reauthorize(user: string, done: (unanswered: readonly string[] | undefined) => void): void {
    const { nodes } = this.engine;
    const asked = [...new Set([this.#parts.name, ...nodes ?? []])].sort();
    const question = user === EVERYBODY
      ? { what: 'reauthorize-all' as const } : { what: 'reauthorize' as const, user };
    allDone<string, boolean>(
      asked,
      (node, next) => this.#questions.ask(node, question, (answer) => next(answer !== undefined)),
      (answered) => done(nodes && asked.filter((_, at) => answered[at] !== true)));
  }

  get damage(): readonly Damage[] {
    const now = this.#parts.clock.now();
    const { damage, setBack, releases } = this.budgets;
    return [damage, setBack, releases].flatMap((list) => list.at(now));
  }

  /** Asks all nodes what damage they have found. */
  damageOfAll(done: (nodes: readonly NodeDamage[]) => void): void {
    allDone<string, NodeDamage>(
      [...new Set([this.#parts.name, ...this.engine.nodes ?? []])],
      (node, next) =>
        this.#questions.ask(node, { what: 'damage' }, (found) => next({ node, found })),
      done);
  }

  /**
   * Collects the `releaseNote` of each node's disk. An empty list means that a majority has none,
   * and undefined that too few nodes have answered to tell.
   */
  releasesOfOthers(done: (notes: readonly ReleaseNote[] | undefined) => void): void {
    const { nodes = [], copying } = this.engine;
    // Nodes without disks share the description that is in their database.
    if (copying === undefined) return done([]);
    allDone<string, ReleaseNote | undefined | 'missed'>(
      nodes,
      (node, next) => this.#questions.askOrMiss(node, { what: 'release' }, next, () => next('missed')),
      (results) => {
        const answers = results.filter((result) => result !== 'missed');
        const notes = answers.filter((note) => note !== undefined);
        done(notes.length > 0 || 2 * answers.length > nodes.length ? notes : undefined);
      });
  }

  /** Asks all nodes how far the recovery of this history has come. */
  recovery(
    command: FieldsOf<'recovery'>, done: (status: RecoveryStatus, unanswered: string[]) => void,
  ): void {
    this.#recoveryCommands.give(command, done);
  }

  #recoveryHere({ history, ends }: FieldsOf<'recovery'>, done: Answered<'recovery'>): void {
    if (ends) {
      return this.#recoveryCommands.endHere(history, (isSaved) =>
        (isSaved ? this.#recoveryHere({ history, ends: false }, done) : done()));
    }
    const period = this.budgets.recoveryOf(history, this.#parts.clock.now());
    allDone<GroupHost, Partial<RecoveryStatus> | undefined>(
      [...this.#hosts.values()],
      (host, next) => host.request(({ group }, answer) => answer(group.replayOrder?.waiting), next),
      (groups) => done(totalOf([period, ...groups.map((one) => one ?? {})])));
  }

  /** What this node does with each kind of question (question-kinds.ts). */
  #handlers(hostOf: HostOf): Handlers {
    const reauthorize = (user: string, done: (answer: []) => void): void => allDone(
      [this.#router, ...this.#hosts.values(), ...this.keep ? [this.keep] : []],
      (host, next) => host.reauthorize(user, next), () => done([]));
    return {
      ...searchHandlers(hostOf),
      'files': atLeader(hostOf, ({ files }, { space, order }, done) => files.begin(space, order, done)),
      'sweep': ({ space }, done) =>
        (this.files ? this.files.sweepHere(space, done) : done({ files: [] })),
      'adopt': (_, done) => (this.files ? this.files.adoptHere(done) : done({ files: [] })),
      'import': atLeader(hostOf, ({ files }, { space, order }, done) =>
        files.beginImport(space, importSteps(order), done)),
      'rewind': atLeader(hostOf, ({ files }, { space, order }, done) =>
        files.beginImport(space, rewindSteps(order), done, REWIND_MS)),
      'keep': ({ order }, done) => {
        if (order.kind !== 'bring') return this.keep ? this.keep.answer(order, done) : done();
        // A leader takes the updates that others have kept, even if it keeps none itself.
        const host = hostOf(this.engine.groupOf(order.space));
        if (host === undefined) return done();
        host.request<Brought>(
          ({ kept }, answer) => kept.begin(order, answer), (brought) => done({ brought }));
      },
      'recovery': (command, done) => this.#recoveryHere(command, done),
      'compact': (command, done) => done(this.compaction?.answer(command)),
      'damage': (_, done) => done(this.damage),
      'release': (_, done) => done(this.#parts.releaseNote?.()),
      'reauthorize': ({ user }, done) => reauthorize(user, done),
      'reauthorize-all': (_, done) => reauthorize(EVERYBODY, done),
    };
  }

  /** Passes a command of `oxbow space import` to the leader of the space. */
  import(space: SpaceId, command: ImportCommand, done: (answer: ImportAnswer) => void): void {
    const { group, leader, none } = this.#leaderOf(space, 'imports');
    if (leader === undefined) return done(none);
    const question = { what: 'import', group, space, order: command } as const;
    this.#questions.ask(leader, question, (answer) => done(answer ?? none));
  }

  /** The same for `oxbow space rewind`. */
  rewind(space: SpaceId, command: RewindCommand, done: (answer: RewindAnswer) => void): void {
    const { group, leader, none } = this.#leaderOf(space, 'this command');
    if (leader === undefined) return done(none);
    const question = { what: 'rewind', group, space, order: command } as const;
    this.#questions.ask(leader, question, (answer) => done(answer ?? none));
  }

  #leaderOf(space: SpaceId, what: string) {
    const group = this.engine.groupOf(space);
    const message = `'${space}' has no leader that answers. All nodes must run a version that knows ${what}.`;
    const leader = this.engine.access === 'none' ? undefined : this.engine.leaderOf(group);
    return { group, leader, none: { code: 'not-leader', message } };
  }

  #serve(group: OpenGroup): GroupHost {
    const { id, log, store, logger, hasOthers, among, chosen, saved } = group;
    const { committed } = this.#parts;
    if (group.isMain === true) this.#main = id;
    this.#hasSeveralGroups ||= among !== undefined;
    const host = new GroupHost({
      ...this.#parts, ...among, log, store, logger, hasOthers, budgets: this.budgets,
      search: this.#search, watchHeads: this.#watchHeads, loadQueue: this.#loadQueue,
      tickets: this.#tickets, calls: clientCalls, sharding: among && shardingCode,
      onHistory: (history) => this.#recoveryCommands.awaitEnd(history),
      saved: (batches) => {
        saved?.(batches);
        this.files?.replicator?.saved(batches);
      },
      committed: (batches) => {
        chosen?.(batches);
        committed?.(batches, id);
        this.files?.collector.committed(batches);
      },
    }, {
      failed: group.failed,
      ready: () => {
        if (id === this.#main) this.#events.ready();
        group.ready?.();
      },
    });
    this.#hosts.set(id, host);
    return host;
  }

  /** Call this when a client has connected. */
  accept(link: ServerLink): ServerLinkEvents {
    return this.keep?.accept(link, () => this.#acceptUsual(link)) ?? this.#acceptUsual(link);
  }

  /**
   * Like `accept`, for the link of calls over HTTP. A follower of a cluster without partitions
   * sends devices to the leader, but HTTP clients drop their token when they are redirected to
   * another host. So it forwards this link.
   */
  acceptCaller(link: ServerLink): ServerLinkEvents {
    const { engine } = this;
    const leader = engine.access === 'direct' ? engine.leaderOf(SYSTEM_GROUP) : undefined;
    if (leader === undefined || leader === this.#parts.name) return this.#acceptUsual(link);
    this.#router.start();
    return this.#router.accept(link);
  }

  #acceptUsual(link: ServerLink): ServerLinkEvents {
    const { access } = this.engine;
    if (access === 'routed') return this.#router.accept(link);
    const system = this.#hosts.get(SYSTEM_GROUP);
    if (access === 'none' || system === undefined) return notYet(link);
    if (!this.#hasSeveralGroups) return system.accept(link);
    this.#early.add(link);
    const { received, closed } = system.accept(link);
    return {
      received,
      closed: (code) => {
        this.#early.delete(link);
        closed(code);
      },
    };
  }

  #spacesMoved(): void {
    // These clients connect again, and are then served by the router.
    for (const link of this.#early) link.close('server-starting');
    this.#early.clear();
    this.#router.spacesMoved();
    this.#heads.followSoon();
  }

  /**
   * A node is ready as long as it can serve clients or send them on, even if other nodes are down.
   * Restarting it would not help them.
   */
  readiness(): NodeReadiness {
    const state = this.#hosts.get(this.#main)?.state ?? 'new';
    const { ready, reason } = this.engine.readiness();
    return {
      state: state === 'ready' && !ready ? 'unavailable' : state,
      reason, ready: ready && state === 'ready',
    };
  }

  /** The figures of all groups together. */
  gauges(): Omit<Gauges, 'ready'> {
    const all = [...this.#hosts.values()].map((host) => host.gauges());
    type Figure = keyof (typeof all)[number];
    const sum = (name: Figure): number => all.reduce((total, gauges) => total + gauges[name], 0);
    const most = (name: Figure): number => Math.max(0, ...all.map((gauges) => gauges[name]));
    return {
      links: this.engine.access === 'routed' ? this.#router.links : sum('links'),
      spaces: sum('spaces'),
      spacesBytes: sum('spacesBytes'),
      spacesBytesMax: this.#parts.limits.spacesBytesMax,
      spaceFullest: most('spaceFullest'),
      userQuotaUsed: most('userQuotaUsed'),
      slotsInFlight: sum('slotsInFlight'),
      entriesInFlight: sum('entriesInFlight'),
      slotsUnapplied: sum('slotsUnapplied'),
      linksWaiting: sum('linksWaiting'),
      spacesStuck: sum('spacesStuck'),
      logBytesInFlight: sum('logBytesInFlight'),
    };
  }
}

/** Tells a client to come back later. */
export function notYet(link: ServerLink): ServerLinkEvents {
  link.close('server-starting');
  return { received: () => undefined, closed: () => undefined };
}
