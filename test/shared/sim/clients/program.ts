/**
 * One simulated replica in Node, with its own disk, clock and network. It writes at random, crashes
 * and starts again. Everything that the replica receives and shows is checked.
 */
import {
  limits, OxbowError, TRANSACT, updateKey, type AppDefinition, type SpaceId, type Update,
  type UpdateId,
} from '@oxbow/sdk/internal';
import { ReplicaHost } from '../../../../packages/sdk/src/host/replica-host.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import { lacksRight } from '../../../../packages/sdk/src/replica/primitives/stall.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { PartEntry } from '../../../../packages/sdk/src/features/multi-space/machine/joint-log.js';
import { joinSpaces } from '../../../../packages/sdk/src/features/multi-space/machine/joint-spaces.js';
import { checkClosedSpaces } from '../../../../packages/sdk/src/features/stored-spaces/closed-check.js';
import { Refresher } from '../../../../packages/sdk/src/features/stored-spaces/refresh.js';
import {
  areEqual, checkEqualRows, checkReceipt, checkRolledBack, firstIdOf, Violation,
  type RowsByTable, type ToldOfRestores,
} from '../checks/checkers.js';
import { checkDropped } from '../checks/dropped.js';
import { committedRows, tentativeRows, withoutRows } from '../checks/oracle.js';
import { OwnCommits } from '../checks/own-commits.js';
import type { Customer } from '../checks/service.js';
import { checkTogether } from '../checks/together.js';
import { hasFeature } from '../combined.js';
import { truthOf, type Setting } from '../setting.js';
import { forgetsNothing, learnsOutcomes, programsKeepAll, showsGone } from '../swarm.js';
import { deviceNamed, userOf } from '../world/network.js';
import type { Random } from '../world/random.js';
import { Process } from '../world/world.js';
import { AcrossView } from './across-view.js';
import { appOf, type app, type Member, type Version } from './app.js';
import { Cashier } from './cashier.js';
import { forgetSpace } from './forgetting.js';
import { LogTrims } from './log-trims.js';
import type { Nearby } from './nearby.js';
import { countIn, OpenSpace, shownBy, shownIn, spaceId, type Viewer } from './open-space.js';
import { ProgramDisk } from './program-disk.js';
import { withPresence } from './presences.js';
import { Slips } from './slips.js';
import { Undoer, type UndoingClient } from './undoer.js';
import { CANNOT_UNDO, drawMutation, drawPlain, unlessImpossible, type Drawn } from './workload.js';

/**
 * By how much the clock of a copied program differs from that of the original. Both may write
 * updates with the same sequence number. These updates can only be distinguished by their logical
 * and wall-clock times, so the two clocks must never show the same time.
 */
const COPY_SKEW_MS = 7 * 86_400_000;

export interface ProgramParts {
  readonly setting: Setting;
  readonly random: Random;
  /** The names of the spaces that the program may open. */
  readonly spaces: readonly string[];
  /** Called when this program is told that its own update of the space is committed. */
  readonly told: (space: string) => void;
  /** The original program, if this one runs on a copy of its disk. */
  readonly copyOf?: SimProgram;
  /** Set if programs can connect with each other directly. */
  readonly nearby?: Nearby | undefined;
}

interface ProgramSpace {
  readonly open: OpenSpace;
  /** The csn (commit number) of the space when the program opened it last. */
  readonly openedCsn: number;
  /** Ends the subscription to the space. */
  readonly stop: () => void;
}

interface Made {
  readonly space: string;
  readonly id: UpdateId;
  readonly at: number;
  readonly host: unknown;
  /** True if a crash took the update before it was saved. */
  isLostUnsaved: boolean;
}

export class SimProgram implements Viewer, Customer {
  /** When the user last imported a bundle, in virtual ms. */
  readBundleAtMs: number | undefined;
  readonly name: string;
  readonly process: Process;
  /**
   * The updates that were saved on this program's disk. The key is the update's id, the value its
   * space. Each of them must be committed in the end.
   */
  readonly saved = new Map<string, string>();
  version: Version = 1;
  mutations = 0;
  reads = 0;
  /** How to recognise each update in `saved` under a new id, by its present id and its space. */
  readonly #origins = new Map<string, { readonly first: string; readonly receipt: Receipt }>();
  /** The updates that this program has written, the newest last. Each start has a new host. */
  readonly #made: Made[] = [];
  /** The updates that the user of this program has undone. */
  readonly #undone = new Set<string>();
  /**
   * The updates by which this program has undone others. The log does not show this any more if the
   * space was deleted.
   */
  readonly #undos = new Set<string>();
  /** Updates that were retried or reissued twice, so that a copy could have the same ones. */
  readonly #repeated = new Set<string>();
  /** The conflicts that the user has dismissed, or whose updates the user has repeated. */
  readonly #acknowledged = new Set<string>();
  /**
   * How many updates were reported as lost because neither the restored server nor this replica has
   * them any more. The report says only how many there are.
   */
  #forgotten = 0;
  /** How often the store was deleted since the program was started last. */
  #deletions = 0;
  readonly #parts: ProgramParts;
  readonly #disk: ProgramDisk;
  readonly #cashier: Cashier;
  readonly #ownCommits: OwnCommits;
  readonly #logTrims: LogTrims;
  #host: ReplicaHost<typeof app> | undefined;
  #across: AcrossView | undefined;
  #undoer: Undoer | undefined;
  #slips: Slips | undefined;
  #isStarted = false;
  #spaces = new Map<string, ProgramSpace>();
  /** The spaces that the program has closed since its start. They must not go back in time. */
  readonly #closed = new Map<string, OpenSpace>();
  /** The spaces that are open or being opened. */
  #wanted = new Set<string>();

  constructor(name: string, parts: ProgramParts) {
    this.name = name;
    this.#parts = parts;
    const { setting: { world, swarm: { programs } }, random, copyOf } = parts;
    const skewMs = programs.skewMs === 0 ? 0 : random.int(-programs.skewMs, programs.skewMs);
    this.process = new Process(world, name, copyOf === undefined ? skewMs : skewMs + COPY_SKEW_MS);
    const disk = { random: random.fork('disk'), faults: { ...programs.disk, broken: programs.store.broken } };
    this.#disk = copyOf === undefined
      ? new ProgramDisk(world, this.process, disk)
      : copyOf.#disk.copyFor(this.process, disk.random);
    this.#disk.onRenewed = () => this.#forgotReleasedSpaces();
    this.#ownCommits = new OwnCommits(parts.setting);
    this.#logTrims = new LogTrims(parts.setting, name);
    this.#cashier = new Cashier({ setting: parts.setting, process: this.process, random: random.fork('cashier') });
  }

  /** The app in the version that the program runs now. */
  get app(): AppDefinition {
    return appOf(this.#parts.setting.swarm, this.version);
  }

  get host(): ReplicaHost<typeof app> | undefined {
    return this.#host;
  }

  get disk(): ProgramDisk {
    return this.#disk;
  }

  get openSpaces(): readonly string[] {
    return [...this.#spaces.keys()];
  }

  get user(): string {
    return userOf(this.process);
  }

  /**
   * A space whose replica has got a new id has its own connection. Then its commits do not arrive
   * together with those of the others, so this returns undefined. The same holds for a space that
   * the link may have no right to.
   */
  readonly csnOf = (
    other: string, { profile }: SpaceReplica<typeof app>,
  ): number | undefined => {
    const replica = this.#spaces.get(other)?.open.replica;
    return replica?.profile === profile && !this.#parts.setting.rights.wasLimited(this.user, other)
      ? replica.head.csn : undefined;
  };

  has(space: string): boolean {
    return this.#parts.spaces.includes(space);
  }

  start(): void {
    const { setting: { world, network, addresses, swarm, serverless }, random, nearby } = this.#parts;
    this.process.start();
    const { upgradeAtMs, newer } = swarm.app;
    this.version = world.now >= upgradeAtMs && random.chance(newer) ? 2 : 1;
    this.#spaces = new Map();
    this.#closed.clear();
    this.#disk.unreadable = swarm.sharing?.unreadable ?? 0;
    const unopened = random.fork(`unopened-${world.now}`);
    this.#wanted = new Set(this.#parts.spaces.filter(() => !unopened.chance(swarm.sharing?.unopened ?? 0)));
    if (this.#wanted.size === 0) this.#wanted.add(unopened.pick(this.#parts.spaces));
    const ids = random.fork(`ids-${world.now}`);
    const inGroup = serverless()?.configFor(this.process, this.version);
    const app = inGroup?.app ?? appOf(swarm, this.version);
    const transport = network.transport(this.process, addresses);
    const host = new ReplicaHost({
      app,
      storage: this.#disk,
      transports: inGroup?.transports ?? [nearby?.watch(this.name, transport) ?? transport],
      clock: this.process.clock,
      entropy: { id: () => nearby?.newId(this.process) ?? ids.uuid(), seed: () => ids.uint32() },
      user: nearby && userOf(this.process),
      extend: (extended) => {
        nearby?.arrived(this.process, extended);
        nearby?.snapshots?.uses(this.name, this.#disk);
        if (swarm.presence) withPresence(this.process, extended);
        this.#logTrims.extend(extended, true);
        this.#parts.setting.shown.watch(deviceNamed(this.name), extended.machine);
      },
      dev: true,
      // If no update writes to several spaces, run without the code for that, as most apps do.
      joinSpaces: swarm.money.gifts > 0 || swarm.uploads?.shiftEveryMs ? joinSpaces : undefined,
      onDropped: (open) => checkDropped(open, this.name),
      fallbackToMemory: false,
      onReport: (error) => {
        // A check may fail inside a listener. The replica catches that error and reports it here.
        // Throw it, so that the run fails.
        if (error.code === 'invariant' || error.cause instanceof Violation) throw error;
        world.trace(`${this.name} reports ${error.code}`);
        serverless()?.reported(this.process, error);
        if (error.code === 'recovery-unverified') this.#parts.setting.shown.unverified(deviceNamed(this.name), error.message.split("'")[1] ?? '');
        if (error.code === 'updates-rolled-back') {
          this.#forgotten += countIn(error.message);
          this.#parts.setting.shown.counted(deviceNamed(this.name), countIn(error.message));
        }
      },
    });
    this.#host = host;
    if (hasFeature(swarm, 'undo stack')) {
      const client: UndoingClient = {
        name: this.name,
        spaces: () => [...this.#spaces.values()].map(({ open }) => open).filter(({ name }) => this.#rightTo(name) !== 'w'),
        write: (open, call) => this.#mutate(open, call),
        undo: (open, id) => this.#takeBack(open, id),
      };
      this.#undoer = new Undoer(client, swarm, random.fork(`undoer-${world.now}`));
      this.#slips = new Slips(client, swarm, random.fork(`slips-${world.now}`));
    }
    this.#isStarted = false;
    host.start(this.process.bound((result) => {
      if (!result.ok) throw result.error;
      this.#isStarted = true;
      serverless()?.started(this.process, host);
      if (swarm.members !== undefined) this.#across = new AcrossView(this.name, host);
      if ((swarm.members ?? swarm.features) !== undefined) checkClosedSpaces(host, new Refresher(host));
      for (const space of this.#wanted) this.#open(host, space);
    }));
  }

  /** Opens those of these spaces that are not open, and then calls `done`. */
  withSpaces(names: readonly string[], done: () => void): void {
    const host = this.#host;
    const missing = names.find((name) => this.has(name) && !this.#spaces.has(name));
    if (missing === undefined || this.#parts.setting.swarm.sharing === undefined) return done();
    if (host === undefined || !this.#isStarted) return;
    this.#wanted.add(missing);
    this.#open(host, missing, () => this.withSpaces(names, done));
  }

  /** Opens all spaces that may have unsettled updates, as an export does, and then calls `done`. */
  withUnsettled(done: () => void): void {
    if (this.#parts.setting.swarm.sharing === undefined) return done();
    if (this.#isStarted) this.#host?.spacesWithUpdates(this.process.bound((spaces) => this.withSpaces(spaces, done)));
  }

  /** Closes one of the spaces, or opens it if it is closed. */
  openOrClose(): void {
    const { setting, random, spaces } = this.#parts;
    const name = random.pick(spaces);
    const space = this.#spaces.get(name);
    if (space === undefined) return this.withSpaces([name], () => undefined);
    this.#trace(`closes ${name}`);
    space.stop();
    this.#spaces.delete(name);
    this.#wanted.delete(name);
    // The replica may not have noticed yet that its store is gone.
    if (this.#deletions === 0) this.#closed.set(name, space.open);
    this.#across?.closed(name);
    this.#undoer?.closed(name);
    const { members } = setting.swarm;
    const isForgotten = members !== undefined && random.chance(members.forgets);
    if (isForgotten) this.#dismissAll(space.open);
    this.#host?.closeSpace(spaceId(name));
    if (!isForgotten || this.#host === undefined) return;
    this.#closed.delete(name);
    this.#ownCommits.forgotten(name);
    forgetSpace(setting, this.process, this.#host, name);
  }

  #dismissAll({ replica }: OpenSpace): void {
    for (const { id } of replica.conflicts()) {
      this.#acknowledged.add(updateKey(id));
      replica.dismiss(id);
    }
  }

  invite(home: string, site: string, member: Member): void {
    this.withSpaces([home], () => {
      const open = this.#spaces.get(home)?.open;
      const args = { ...member, site, wish: this.#parts.random.uint32() };
      if (open === undefined) return;
      this.#wrote(open, open.replica.mutate('invite', args, this.process.clock.now()));
    });
  }

  /** Opens the spaces that this program has left out so far. */
  openRest(): void {
    for (const space of this.#parts.spaces) this.withSpaces([space], () => undefined);
  }

  crash(): void {
    const { setting: { swarm, network, authors, shown, serverless }, random } = this.#parts;
    const { programs } = swarm;
    authors.crashed(this.name, programsKeepAll(swarm));
    shown.crashed(this.name);
    this.process.crash();
    this.#disk.crash();
    this.#deletions = 0;
    // If the store was deleted, and the program has crashed before it could write a new one, its
    // updates are lost.
    if (!this.#disk.isWhole) this.#forgot();
    if (programs.store.evicted > 0 && random.chance(programs.store.evicted) && this.#mayLoseStore) this.#evict();
    if (random.chance(programs.powerLoss) && this.#mayLoseStore) this.#losePower();
    serverless()?.gone(this.process);
    this.#host = undefined;
    this.#across = undefined;
    this.#spaces = new Map();
    network.cutWhere((client) => client === this.name, 'client crashed');
    this.#parts.nearby?.gone(this.name);
  }

  /**
   * The machine loses power, which may take back the last writes to the disk. After the restart,
   * the updates that are still there are added to `saved` again.
   */
  #losePower(): void {
    this.#trace('loses power');
    this.#disk.losePower();
    this.#forgot();
  }

  get #mayLoseStore(): boolean {
    return this.#parts.setting.serverless()?.mayLoseStore(this.name) ?? true;
  }

  #forgot(): void {
    this.saved.clear();
    this.#parts.setting.shown.forgot(this.name);
    this.#parts.setting.undos.forgot(this.process);
    this.#parts.setting.serverless()?.forgot(this.name);
  }

  /**
   * Deletes everything on the disk. The program will get the committed rows from the server again.
   */
  #evict(): void {
    this.#trace('is evicted');
    this.#disk.delete();
    this.#forgot();
  }

  setFull(isFull: boolean): void {
    this.#trace(isFull ? 'has no room left' : 'has room');
    this.#disk.isFull = isFull;
  }

  /** Deletes the store while the program runs and has everything in memory. */
  deleteStore(): void {
    if (this.#spaces.size === 0 || this.#deletions >= limits.storeRenewalsMax || !this.#mayLoseStore) return;
    // Do not do this while a space is still being opened: its updates are not in memory yet, so
    // nobody could save them again.
    if ([...this.saved.values()].some((space) => !this.#spaces.has(space))) return;
    this.#deletions++;
    this.#closed.clear();
    this.#trace('has its store deleted');
    this.#disk.delete();
    this.#forgotReleasedSpaces();
  }

  /**
   * The new store is written from memory, so the own commits and conflicts of all other spaces are
   * gone. That includes a space that was closed before the replica could notice the deletion.
   */
  #forgotReleasedSpaces(): void {
    for (const space of this.#parts.spaces) {
      if (this.#host?.machine.space(spaceId(space)) !== undefined) continue;
      this.#parts.setting.shown.forgot(this.name, space);
      // An update without a commit must have kept its space in memory, so it stays in `saved`.
      const truth = truthOf(this.#parts.setting, space);
      for (const key of this.savedIn(space).keys()) {
        if (truth.everHeld(key)) this.saved.delete(key);
      }
    }
  }

  /** Ends the faults of this program: it runs, is online, and its disk works. */
  heal(): void {
    this.#disk.isSound = true;
    if (!this.process.isAlive) this.start();
    this.goOnline();
    // Try to connect at once: the network is back, and the server may run a newer version of the
    // app.
    this.#host?.hurry();
  }

  goOffline(): void {
    this.#host?.goOffline();
  }

  goOnline(): void {
    this.#host?.goOnline();
  }

  /** Makes some random mutations in one of the open spaces. */
  write(): void {
    const { random, setting: { swarm } } = this.#parts;
    if (this.#spaces.size === 0) return;
    const space = random.pick([...this.#spaces.values()]);
    // An app offers no way to write in a space that its user cannot see.
    if (this.#rightTo(space.open.name) === 'w') return;
    for (let i = random.int(1, swarm.burst + 1); i > 0; i--) this.writeIn(space.open.name, false);
    if (swarm.app.pins > 0) this.#lookBack(space);
    this.#undoer?.act();
    this.#slips?.act();
    this.look();
  }

  get isDiskStalled(): boolean {
    return this.#disk.isStalled;
  }

  writeIn(space: string, isPlain: boolean): Receipt {
    const { random, setting: { swarm } } = this.#parts;
    const open = this.#spaces.get(space)?.open;
    if (open === undefined) throw new Error(`${this.name} has not opened ${space}`);
    return this.#mutate(open, isPlain ? drawPlain(random, open.replica)
      : open.typist?.draw() ?? drawMutation(random, open.replica, swarm));
  }

  #mutate(open: OpenSpace, { name, args }: Drawn): Receipt {
    this.mutations++;
    const receipt = open.replica.mutate(name, args, this.process.clock.now());
    this.#wrote(open, receipt);
    return receipt;
  }

  #wrote(open: OpenSpace, receipt: Receipt): void {
    const { name, session, replica } = open;
    this.#parts.nearby?.wrote(this.process, name, receipt, replica);
    session.wrote(receipt);
    this.#parts.setting.shown.wrote(open.screen, receipt);
    if (this.#host !== undefined) this.#parts.setting.authors.wrote(this.name, name, receipt, this.#host.machine);
    this.#parts.setting.orders.get(name)?.wrote(this.name, receipt);
    this.#follow(open, receipt);
    this.#made.push({ space: name, id: receipt.id, at: receipt.at, host: this.#host, isLostUnsaved: false });
  }

  /** The user undoes an earlier update, or dismisses a conflict, or repeats the rejected update. */
  #lookBack(space: ProgramSpace): void {
    const { random, setting: { swarm } } = this.#parts;
    const { name, replica } = space.open;
    const made = this.#made.filter((one) => one.space === name).slice(-20);
    if (made.length > 0 && random.chance(swarm.app.pins / 2)) this.#undo(space, random.pick(made));
    const conflicts = replica.conflicts();
    if (conflicts.length === 0 || !random.chance(0.2)) return;
    const { id, outcome, version, name: mutation } = random.pick(conflicts);
    // The update was written with a newer version of the app. Only that version can repeat it.
    if (version > this.version && outcome.kind === 'rolled-back') return;
    this.#acknowledged.add(updateKey(id));
    // A restored server has lost this update. It may come back from a file, so if there are files
    // in this run, the user does not repeat it. Otherwise it would be done twice.
    const mayRetry = outcome.kind === 'rolled-back' && swarm.programs.files.everyMs === 0;
    if (!mayRetry || random.chance(0.5) || mutation === TRANSACT) return replica.dismiss(id);
    this.#wrote(space.open, replica.retry(id, undefined, this.process.clock.now()));
  }

  /** Errors: those of `SpaceReplica.undo`. */
  #takeBack(open: OpenSpace, id: UpdateId): Receipt {
    const { replica } = open;
    const { nextSeq } = replica.insides.state;
    const receipt = replica.undo(id, this.process.clock.now());
    this.#undone.add(updateKey(id));
    // If this update was undone before, `undo` has written no new update.
    if (replica.insides.state.nextSeq === nextSeq) return receipt;
    if (replica.undo(id, this.process.clock.now()) !== receipt) {
      throw new Violation('an update is undone once', `${updateKey(id)} at ${this.name}`);
    }
    this.#undos.add(updateKey(receipt.id));
    this.#wrote(open, receipt);
    return receipt;
  }

  #undo(space: ProgramSpace, made: Made): void {
    try {
      this.#takeBack(space.open, made.id);
    } catch (error) {
      if (!(error instanceof OxbowError) || !CANNOT_UNDO.has(error.code)) throw error;
      // The mutation may be unknown here because a newer version of the app has called it.
      if (error.code !== 'mutation-unknown') this.#mustBeUndoable(space, made);
    }
  }

  /**
   * Checks for the last updates of this program that the user could undo them. It does not really
   * undo them.
   */
  #checkUndos(space: ProgramSpace): void {
    const { name, replica } = space.open;
    const pending = new Set(replica.pending().map(({ id }) => updateKey(id)));
    const { undos } = replica.insides.state;
    for (const made of this.#made.slice(-20)) {
      const { space: where, id } = made;
      if (where !== name || pending.has(updateKey(id)) || undos.get(id) !== undefined) continue;
      // The inverse of a reissued update is stored under its new id, which `checkUndo` finds.
      if (!unlessImpossible(() => replica.checkUndo(id))) this.#mustBeUndoable(space, made);
    }
  }

  /**
   * Call this when an update cannot be undone. That is an error if the update was applied and its
   * mutation has an inverse, unless one of the exceptions below explains it.
   */
  #mustBeUndoable({ open: { name, replica, truth }, openedCsn }: ProgramSpace, { id, at, isLostUnsaved }: Made): void {
    const { swarm, access } = this.#parts.setting;
    // The undos leave the device with the rows.
    if (access?.isExcused(this.user, name) === true) return;
    if (!forgetsNothing(swarm) || swarm.restore !== undefined || truth.wasErased) return;
    const key = updateKey(id);
    const entry = truth.entries[(truth.csnByUpdate.get(key) ?? Infinity) - 1];
    if (entry === undefined || entry.csn > replica.head.csn || this.#undone.has(key)) return;
    const { body, outcome } = entry;
    // After a crash, two updates can have this id, and the commit is that of only one of them.
    if (isLostUnsaved || body?.at !== at) return;
    if (outcome.kind === 'rejected' || (body.name !== 'add' && body.name !== 'book')) return;
    // If a snapshot skips a commit, the update keeps the inverse that it had while it was pending.
    // That needs loaded rows, the outcome that was shown, and no earlier copy of the update.
    const mayGetRowsFirst = body.context.csn === 0;
    const mayGetBase = swarm.keptEntries < 1_000 || swarm.keptMs !== undefined || mayGetRowsFirst;
    const isReissued = truth.entries.some((one) => one.body?.formerly && firstIdOf(one) === firstIdOf(entry));
    const isForeseen = body.name === 'add' && body.context.csn > 0 && !isReissued && !body.needs;
    if (mayGetBase && !(isForeseen && learnsOutcomes(swarm))) return;
    // The update may belong to version 2 of the app, and may have been settled while the program
    // ran version 1, which does not know the mutation.
    if ((body.app ?? 1) > 1 && swarm.app.newer < 1) return;
    // Version 1 also cannot read rows that were migrated to version 2.
    const isOlders = this.version === 1 || entry.csn <= openedCsn;
    // After a snapshot with such rows, it cannot tell whether the commit came before the migration.
    const olderCsn = this.version === 1 ? replica.head.csn : openedCsn;
    if (isOlders && (mayGetBase ? olderCsn : entry.csn) >= truth.migratedCsn) return;
    throw new Violation('an applied update can be undone', `${key} at ${this.name}`);
  }

  /**
   * Checks that a rejected or changed update stays in the list of conflicts until the user has
   * dismissed it or has repeated the update.
   */
  #checkConflicts({ name, replica, truth }: OpenSpace): void {
    if (!forgetsNothing(this.#parts.setting.swarm)) return;
    const listed = new Set(replica.conflicts().map(({ id }) => updateKey(id)));
    for (const key of this.savedIn(name).keys()) {
      const entry = truth.entries[(truth.csnByUpdate.get(key) ?? Infinity) - 1];
      if (entry === undefined || entry.csn > replica.head.csn) continue;
      // An update of `transact` is never listed: its caller gets the outcome.
      if (entry.body?.name === TRANSACT) continue;
      if (entry.outcome.kind === 'applied' || this.#acknowledged.has(key) || listed.has(key)) continue;
      // These updates need not be in the list: updates that the user has undone, undos whose update
      // was rejected, and undos that the user has repeated.
      // The commit does not name the first id if the space was deleted.
      const ids = [key, firstIdOf(entry), this.#origins.get(`${key} ${name}`)?.first ?? key];
      const isUndone = ids.some((id) => this.#undone.has(id)) || truth.isUndone(entry.id);
      if (isUndone || ids.some((id) => this.#undos.has(id)) || entry.body?.needs?.undoes !== undefined) continue;
      throw new Violation('a conflict stays until it is acknowledged', `${key} is not in the list of ${this.name}`);
    }
  }

  /**
   * Reads a space at random. The result must include every commit that any client has heard of
   * before.
   */
  read(): void {
    const open = [...this.#spaces.keys()];
    if (open.length > 0) this.readIn(this.#parts.random.pick(open));
  }

  readIn(name: string): void {
    if (this.#host !== undefined) this.#spaces.get(name)?.open.read(this.#host.machine, this.process, () => this.reads++);
  }

  /** Swaps the money of two spaces. */
  swap(): void {
    const host = this.#hostOfAll;
    if (host !== undefined) this.#cashier.swap(host);
  }

  /** Counts the money of all spaces. */
  count(): void {
    const host = this.#hostOfAll;
    if (host !== undefined) this.#cashier.count(host);
  }

  /** Repeats all swaps whose outcome the program does not know. */
  repeatSwaps(): void {
    const host = this.#hostOfAll;
    if (host !== undefined) this.#cashier.repeat(host);
  }

  /** The replica of this program if it has all spaces open, and otherwise undefined. */
  get #hostOfAll(): ReplicaHost<typeof app> | undefined {
    const { spaces } = this.#parts.setting.swarm;
    return this.#spaces.size === spaces.length ? this.#host : undefined;
  }

  look(): void {
    for (const space of this.#spaces.values()) this.#look(space);
    this.#across?.check();
  }

  #look(space: ProgramSpace): void {
    space.open.look();
    this.#ownCommits.look(space.open);
    this.#checkIdentity(space.open);
    this.#parts.nearby?.look(this.name, space.open);
    if (!this.#parts.random.chance(0.1)) return;
    this.#checkConflicts(space.open);
    this.#checkUndos(space);
    space.open.compareRows();
    const { gifts } = this.#parts.setting.swarm.money;
    if (gifts > 0 && this.#host !== undefined) checkTogether(this.name, this.#host.machine);
  }

  #checkIdentity({ name, replica: { lost } }: OpenSpace): void {
    const { swarm } = this.#parts.setting;
    if (swarm.members === undefined || lost === undefined || !forgetsNothing(swarm)) return;
    // Own updates get new ids if they build on a carried one that the server gives back.
    if (swarm.mesh !== undefined) return;
    throw new Violation('no replica is taken for a copy', `${this.name} in ${name}: ${lost}`);
  }

  /**
   * True if all updates of this program have an outcome, and the program has received all commits.
   * That is not expected in a space to which its user lacks a right, but in all others.
   */
  get isSettled(): boolean {
    const { setting: { swarm }, spaces } = this.#parts;
    if (this.#spaces.size < this.#wanted.size || !this.#cashier.isIdle) return false;
    if (this.#unreadable.some((open) => this.#awaitsRefusal(open))) return false;
    return spaces.filter((space) => this.#rightTo(space) === 'all').every((space) => {
      const open = this.#spaces.get(space)?.open;
      // The replica sends the updates of a space even if the app does not open it.
      if (open === undefined) return (this.#host?.machine.space(spaceId(space))?.unsettledCount ?? 0) === 0;
      const waiting = showsGone(swarm) ? open.replica.awaitedCount : open.replica.pending().length;
      return waiting === 0 && open.isUpToDate;
    });
  }

  #rightTo(space: string): string {
    return this.#parts.setting.rights.of(this.user, space);
  }

  /**
   * Call this when all updates are settled that can be. A space that the user may not read must not
   * go on showing what the user's committed updates were expected to write there.
   */
  checkUnreadable(): void {
    for (const { name, replica } of this.#unreadable) {
      checkEqualRows(tentativeRows(replica), committedRows(replica),
        `a space that cannot be read shows no guesses (${this.name}, ${name})`);
    }
  }

  /** The open spaces that the user may not read, or none while any update is pending. */
  get #unreadable(): readonly OpenSpace[] {
    const replicas = [...this.#host?.machine.spaces.values() ?? []];
    if (replicas.some(({ replica }) => replica.pending().length > 0)) return [];
    const spaces = [...this.#spaces.values()].map(({ open }) => open);
    return spaces.filter(({ name }) => ['w', 'none'].includes(this.#rightTo(name)));
  }

  /**
   * A peer may bring the commit of an update before any server has refused its other space. Until
   * then, the replica cannot tell a part that never comes from one that is late.
   */
  #awaitsRefusal({ name, replica }: OpenSpace): boolean {
    const machine = this.#host?.machine;
    const isRefused = lacksRight(machine?.spaces.get(spaceId(name))?.forbidden)
      || machine?.extension('peers')?.isForbidden(spaceId(name)) === true;
    return !isRefused && !areEqual(tentativeRows(replica), committedRows(replica));
  }

  /**
   * Call this when no client has work left. The rows of the program must be equal to `rows`, which
   * are the rows after all commits.
   */
  checkTheEnd(space: string, rows: RowsByTable): void {
    const replica = this.#spaces.get(space)?.open.replica;
    if (replica === undefined) throw new Error(`${this.name} has not opened ${space}`);
    const shown = shownBy(this, rows);
    checkEqualRows(committedRows(replica), shown, `all replicas converge (${this.name}, committed)`);
    // Another author's update may still wait, here or in another space from which it writes here.
    const waiting = replica.insides.state.layers.log.all
      .filter((entry) => !(entry instanceof PartEntry ? entry.whole : entry).removed)
      .flatMap(({ execution }) => execution.effects);
    checkEqualRows(withoutRows(tentativeRows(replica), waiting), withoutRows(shown, waiting),
      `all replicas converge (${this.name}, tentative)`);
    const told = this.#toldOfRestores(replica);
    checkRolledBack(truthOf(this.#parts.setting, space), this.savedIn(space), told);
    this.#ownCommits.check(space, this.savedIn(space), told.keys);
  }

  /** What the program has told its user about updates that a restored server has lost. */
  #toldOfRestores(replica: SpaceReplica<typeof app>): ToldOfRestores {
    const listed = replica.conflicts().filter(({ outcome }) => outcome.kind === 'rolled-back');
    return {
      keys: new Set([...listed.map(({ id }) => updateKey(id)), ...this.#acknowledged]),
      counted: this.#forgotten,
    };
  }

  /** The replicas of the open spaces. */
  get replicas(): ReadonlyMap<SpaceId, SpaceReplica<typeof app>> {
    return new Map([...this.#spaces].map(([name, { open }]) => [spaceId(name), open.replica]));
  }

  openSpace(name: string): OpenSpace | undefined {
    return this.#spaces.get(name)?.open;
  }

  savedIn(space: string): ReadonlyMap<string, string> {
    return new Map([...this.saved].filter(([, where]) => where === space).map(([key]) => [key, this.name]));
  }

  get state(): string {
    const spaces = [...this.#spaces.values()].map(({ open }) => `${open.state}, right ${this.#rightTo(open.name)}`);
    return `${this.name} ${this.process.isAlive ? '' : 'down '}[${spaces.join('; ')}]`;
  }

  #open(host: ReplicaHost<typeof app>, name: string, done?: () => void): void {
    host.open(name, this.process.bound((result) => {
      if (!result.ok && result.error.code === 'store-failed' && this.#disk.unreadable > 0) return this.#open(host, name, done);
      if (!result.ok) throw result.error;
      if (this.#spaces.has(name)) return done?.();
      const replica = result.value;
      const open = new OpenSpace(name, replica, { setting: this.#parts.setting, viewer: this });
      const former = this.#closed.get(name);
      // An earlier `forget` may have ended since the space was closed.
      const mayBeGone = this.#parts.setting.access?.isExcused(this.user, name) === true;
      if (former?.truth === open.truth && !mayBeGone) open.session = former.session;
      const stop = replica.subscribe(this.process.bound(() => this.#look(space)));
      const space: ProgramSpace = { open, openedCsn: replica.head.csn, stop };
      this.#spaces.set(name, space);
      this.#across?.opened(name, replica);
      for (const pending of replica.pending()) {
        if (pending.own && pending.receipt !== undefined) this.#follow(open, pending.receipt);
      }
      this.#checkNothingSavedIsGone(open);
      this.#noteLostUnsaved(open);
      this.#look(space);
      done?.();
    }));
  }

  /**
   * Call this after a restart. Checks that each update that was saved before is pending or
   * committed.
   */
  #checkNothingSavedIsGone({ name, replica }: OpenSpace): void {
    const truth = truthOf(this.#parts.setting, name);
    const pending = new Set(replica.pending().map(({ id }) => updateKey(id)));
    for (const key of this.savedIn(name).keys()) {
      if (pending.has(key)) continue;
      // While the space was closed or being opened, the update may have got a new id unnoticed.
      const { first = key, receipt } = this.#origins.get(`${key} ${name}`) ?? {};
      const isRenamed = truth.issuedAnew(first) !== undefined ||
        (receipt !== undefined && truth.tooOld(receipt).length > 0) ||
        replica.tentative.some(({ formerly }) => formerly && updateKey(formerly) === first);
      const { sharing, restore } = this.#parts.setting.swarm;
      if ((sharing ?? restore) !== undefined && isRenamed && this.saved.delete(key)) continue;
      // An import on another device or a lost store renames it in any world. A copy may use the
      // same number for another update, so the call must match too.
      const isIt = (call: Pick<Update, 'formerly' | 'name' | 'at'> | undefined): boolean =>
        call?.formerly !== undefined && updateKey(call.formerly) === first && call.name === receipt?.name && call.at === receipt.at;
      if ((replica.tentative.some(isIt) || truth.entries.some(({ body }) => isIt(body))) && this.saved.delete(key)) continue;
      // `checkRolledBack` checks updates that a restored server has forgotten.
      if (truth.everHeld(key)) continue;
      throw new Violation('no saved update is lost', `${key} is gone from ${this.name} after its restart`);
    }
  }

  /**
   * Notes the updates of which a restart has left nothing. One of them may still be committed, for
   * example from a file, but the program has neither a receipt nor an inverse for it.
   */
  #noteLostUnsaved({ name, replica, truth }: OpenSpace): void {
    const pending = new Set(replica.tentative.flatMap(({ id, formerly = id }) =>
      [updateKey(id), updateKey(formerly)]));
    // A later update may have taken the id of a lost one.
    const lastById = new Map(this.#made.filter(({ space }) => space === name)
      .map((made) => [updateKey(made.id), made]));
    for (const [key, made] of lastById) {
      if (made.host === this.#host || pending.has(key) || this.#origins.has(`${key} ${name}`)) continue;
      const isSettledHere = (truth.csnByUpdate.get(key) ?? Infinity) <= replica.head.csn;
      if (!isSettledHere) made.isLostUnsaved = true;
    }
  }

  /**
   * Adds the update to `saved` as soon as it is saved. If the update gets a new id, that replaces
   * the old one.
   */
  #follow({ name: space, replica }: OpenSpace, receipt: Receipt): void {
    const { setting } = this.#parts;
    const first = updateKey(replica.insides.state.held(receipt.id)?.firstId ?? receipt.id);
    const key = updateKey(receipt.id);
    // An update that was saved before a restart may be `shared` already when its space opens.
    let isSaved = this.saved.get(key) === space;
    let noted = isSaved ? key : undefined;
    const note = (): void => {
      if (noted !== undefined && noted !== updateKey(receipt.id)) this.saved.delete(noted);
      // An update may be sent before it is saved, because the disk is full or because it came from
      // a file. If the program then crashes, it may have forgotten the update. So it counts as
      // saved only after the receipt has said so.
      isSaved = receipt.stage === 'saved' || (isSaved && receipt.stage !== 'local');
      if (isSaved) {
        noted = updateKey(receipt.id);
        this.saved.set(noted, space);
        this.#origins.set(`${noted} ${space}`, { first, receipt });
      }
      if (replica.insides.state.held(receipt.id)?.update.context.isUnsure === true) {
        this.#repeated.add(`${updateKey(receipt.id)} ${space}`);
      }
      if (receipt.stage !== 'committed') return;
      const truth = truthOf(setting, space);
      checkReceipt(truth, receipt, {
        app: this.app,
        hasPeers: setting.swarm.mesh !== undefined,
        isFromBundle: this.readBundleAtMs === setting.world.now,
        history: replica.head.history,
      });
      if (receipt.outcome.kind === 'unknown') {
        const seenCsn = truth.get(updateKey(receipt.id))?.body?.context.csn ?? Infinity;
        const mayBeGone = truth.wasErased || seenCsn < truth.csnWithoutOutcomes;
        if (learnsOutcomes(setting.swarm) && !mayBeGone && !this.#mayBeOfCopy(receipt, space)) {
          throw new Violation('an author learns the outcome of each update', `${updateKey(receipt.id)} at ${this.name}`);
        }
        setting.orders.get(space)?.forgotten(receipt);
        return;
      }
      setting.orders.get(space)?.settled(receipt, shownIn(setting, space, replica).history);
      this.#parts.told(space);
    };
    note();
    receipt.onChange(this.process.bound(note));
  }

  /**
   * A full download that ends with a repeated update doesn't prove that the numbers up to it are
   * this program's, and the program cannot know that it has no copy (docs/internals/identity.md).
   */
  #mayBeOfCopy({ id: { replica, seq } }: Receipt, space: string): boolean {
    return truthOf(this.#parts.setting, space).entries.some(({ id }) =>
      id.replica === replica && id.seq >= seq && this.#repeated.has(`${updateKey(id)} ${space}`));
  }

  #trace(what: string): void {
    this.#parts.setting.world.trace(`${this.name} ${what}`);
  }
}
