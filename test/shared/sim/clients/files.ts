/**
 * Users carry files from one replica to another. There are two kinds. A file of unsynced updates is
 * read by another replica of the same person, which sends the updates to the server. A bundle shows
 * the rows of a space, and anybody can read it.
 *
 * A file may be read several times, long after it was written, by its own author, and even after
 * the server was restored from a backup.
 */
import { CarriedUpdate } from '../../../../packages/sdk/src/replica/carried-update.js';
import { FileOrder } from '../../../../packages/sdk/src/features/export/file-order.js';
import { mustFit, ownReceiptOf, takeSigned, takeUnsynced, unsyncedIn } from '../../../../packages/sdk/src/features/export/rescued-space.js';
import { forAnyReader } from '../../../../packages/sdk/src/features/export/space-bundles.js';
import { decodeUnsynced, encodeUnsynced, type UnsyncedSpace } from '../../../../packages/sdk/src/features/export/unsynced-file.js';
import { updatesIn, writeBundle } from '../../../../packages/sdk/src/protocol/exchange/bundle.js';
import type { Receipt } from '../../../../packages/sdk/src/replica/log/receipt.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import {
  decodeUpdate, isForeign, OxbowError, updateKey, type SpaceId, type Update,
} from '@oxbow/sdk/internal';
import { app } from './app.js';
import { checkCarried, type Truth } from '../checks/checkers.js';
import type { Nearby } from './nearby.js';
import type { SimProgram } from './program.js';
import { userOf } from '../world/network.js';
import type { Random } from '../world/random.js';
import type { Files } from '../swarm.js';
import type { World } from '../world/world.js';

interface Rescue {
  readonly user: string;
  readonly bytes: Uint8Array;
}

interface Bundle {
  readonly space: SpaceId;
  readonly bytes: Uint8Array;
}

/** The updates that a program has read from a file since it was started last. */
interface Taken {
  readonly space: string;
  readonly updates: readonly Update[];
  /** The receipt of the last update, which depends on the others. */
  readonly receipt: Receipt;
}

const FILES_MAX = 6;

export interface DrawerParts {
  readonly world: World;
  readonly random: Random;
  readonly files: Files;
  /** Set if the programs use peers. Their files also have signed updates of all authors. */
  readonly nearby: Nearby | undefined;
}

/** Has all files that were written in this run. The newest ones can still be read. */
export class Drawer {
  readonly #parts: DrawerParts;
  readonly #rescues: Rescue[] = [];
  readonly #bundles: Bundle[] = [];
  readonly #taken = new Map<SimProgram, Taken[]>();
  readonly #madeAt = new Map<string, number>();
  /**
   * Ids that two updates have. This happens if a crash loses an update before it was saved, and its
   * number is used again.
   */
  readonly #givenTwice = new Set<string>();

  constructor(parts: DrawerParts) {
    this.#parts = parts;
  }

  /** The user of this program writes a file, or reads one. */
  use(program: SimProgram): void {
    this.#pick(program);
    for (const replica of program.replicas.values()) {
      for (const { id, at } of replica.tentative) {
        const key = updateKey(id);
        if ((this.#madeAt.get(key) ?? at) !== at) this.#givenTwice.add(key);
        this.#madeAt.set(key, at);
      }
    }
  }

  #pick(program: SimProgram): void {
    const { random, files } = this.#parts;
    const isBundle = random.chance(files.bundles);
    if (random.chance(0.5)) {
      return isBundle ? this.#bundle(program) : program.withUnsettled(() => this.#rescue(program));
    }
    if (isBundle) {
      if (this.#bundles.length > 0) this.#look(program, random.pick(this.#bundles));
      return;
    }
    const own = this.#rescues.filter(({ user }) => user === userOf(program.process) || this.#parts.nearby);
    if (own.length > 0) this.#bring(program, random.pick(own));
  }

  /**
   * Reads each file of unsynced updates once more, at the end of the run. By now the updates are
   * committed, and they must not be applied again.
   */
  readAll(programs: readonly SimProgram[]): void {
    for (const file of this.#rescues) {
      const own = programs.filter(({ process }) => userOf(process) === file.user);
      this.#bring(this.#parts.random.pick(own), file);
    }
  }

  /**
   * Call this when the program has ended. Its receipts are gone, so they cannot be checked any
   * more.
   */
  forget(program: SimProgram): void {
    this.#taken.delete(program);
  }

  /** The same for the spaces that the program has closed. */
  forgetClosed(program: SimProgram): void {
    const open: ReadonlySet<string> = new Set(program.replicas.keys());
    this.#taken.set(program, (this.#taken.get(program) ?? []).filter(({ space }) => open.has(space)));
  }

  check(truths: ReadonlyMap<string, Truth>): void {
    for (const [program, all] of this.#taken) {
      for (const { space, updates, receipt } of all) {
        checkCarried(truths.get(space), {
          client: program.name, updates, receipt, hasReadBundle: program.readBundleAtMs !== undefined,
          hasPeers: this.#parts.nearby !== undefined,
        });
      }
    }
  }

  #rescue(program: SimProgram): void {
    const { nearby, world } = this.#parts;
    const user = userOf(program.process);
    const write = (signed: ReadonlyMap<SpaceId, UnsyncedSpace['signed']>): void => {
      const spaces = [...program.replicas]
        .flatMap(([space, replica]) => unsyncedIn(space, replica, signed.get(space)) ?? []);
      if (spaces.length === 0) return;
      const count = spaces.reduce((sum, { updates }) => sum + updates, 0);
      world.trace(`${program.name} writes a file of ${count} unsynced updates`);
      put(this.#rescues, { user, bytes: encodeUnsynced({ app: app.name, user, spaces }) });
    };
    if (nearby === undefined) write(new Map());
    else nearby.writeFile(program.name, [...program.replicas.keys()], write);
  }

  #bring(program: SimProgram, { user, bytes }: Rescue): void {
    const { spaces } = decodeUnsynced(bytes);
    program.withSpaces(spaces.map(({ space }) => space), () => this.#read(program, user, spaces));
  }

  #read(program: SimProgram, user: string, spaces: readonly UnsyncedSpace[]): void {
    const { nearby } = this.#parts;
    const isOwn = user === userOf(program.process);
    const order = this.#orderOf(program, spaces, isOwn);
    for (const one of spaces) {
      const replica = program.replicas.get(one.space);
      if (replica === undefined || this.#lacksDataForSigned(program, one, replica)) continue;
      const takeOwn = (): void => {
        if (isOwn) this.#take(program, one, replica, order);
      };
      if (nearby === undefined || one.signed === undefined) takeOwn();
      else {
        nearby.readFile(program.name, one.space, one.signed, (result) => {
          const isRead = this.#tries(program, 'signed updates', () => {
            if (result instanceof OxbowError) throw result;
            order.add(one.space, result.toAdopt.map(decodeUpdate));
            order.mustNotOvertake(one.space);
            takeSigned(result, replica);
          });
          if (isRead) takeOwn();
        });
      }
    }
  }

  /** The real import finds the spaces that fail before it takes any that follow others. */
  #orderOf(program: SimProgram, spaces: readonly UnsyncedSpace[], isOwn: boolean): FileOrder {
    const order = new FileOrder(spaces);
    for (const one of spaces) {
      const replica = program.replicas.get(one.space);
      if (replica === undefined) continue;
      if (isOwn) order.add(one.space, updatesIn(one.bundle));
      try {
        if (this.#lacksDataForSigned(program, one, replica)) throw new OxbowError('bundle-gap', 'Not loaded.');
        if (isOwn) mustFit(one, replica);
      } catch (error) {
        if (!(error instanceof OxbowError)) throw error;
        order.noteFailure(one.space, error);
      }
    }
    return order;
  }

  /** The user would wait until the server has sent what the file builds on. */
  #lacksDataForSigned({ name }: SimProgram, { signed }: UnsyncedSpace, replica: SpaceReplica<typeof app>): boolean {
    const { nearby } = this.#parts;
    if (nearby === undefined || signed === undefined) return false;
    const { history, csn } = replica.summary();
    const hasCommits = isForeign(history, signed.history) || csn >= signed.csn;
    return !hasCommits || !nearby.hasServerKeys(name);
  }

  #take(program: SimProgram, one: UnsyncedSpace, replica: SpaceReplica<typeof app>, order: FileOrder): void {
    const isTaken = this.#tries(program, `${one.updates} unsynced updates`, () => {
      order.mustNotOvertake(one.space);
      if (order.followsOthers(one.space)) mustFit(one, replica);
      takeUnsynced(one, replica);
    });
    if (!isTaken) return;
    const taken = this.#taken.get(program) ?? [];
    this.#taken.set(program, taken);
    const updates = updatesIn(one.bundle);
    const last = updates.at(-1);
    if (last === undefined || updates.some((update) => this.#isMistakable(update, replica))) return;
    const carried = new CarriedUpdate(last, replica);
    const receipt = ownReceiptOf(carried, (id) => replica.receipt(id)) ?? carried;
    // Register a listener, as an app does that waits for the commit.
    if (receipt.stage !== 'committed') receipt.onChange(() => undefined);
    taken.push({ space: one.space, updates, receipt });
  }

  /**
   * True if two updates have this id, and this replica has given one of them a new id. Then it
   * cannot tell which of the two the file has (docs/internals/guarantees.md).
   */
  #isMistakable({ id }: Update, { insides }: SpaceReplica<typeof app>): boolean {
    return this.#givenTwice.has(updateKey(id)) && id.seq <= (insides.state.ids.anew[id.replica] ?? 0);
  }

  #bundle(program: SimProgram): void {
    const open = [...program.replicas];
    if (open.length === 0) return;
    const [space, replica] = this.#parts.random.pick(open);
    this.#tries(program, 'nothing, and writes a bundle', () => {
      put(this.#bundles, { space, bytes: new TextEncoder().encode(writeBundle(space, forAnyReader(replica))) });
    });
  }

  #look(program: SimProgram, { space, bytes }: Bundle): void {
    const open = program.openSpace(space);
    if (open === undefined) return;
    program.readBundleAtMs = this.#parts.world.now;
    this.#tries(program, 'a bundle', () => open.readBundle(bytes));
  }

  /**
   * Reads a file, and returns whether this was possible. It may fail because the replica lacks
   * earlier updates, or because the server was restored and has begun another history.
   */
  #tries(program: SimProgram, what: string, read: () => void): boolean {
    const { world } = this.#parts;
    try {
      read();
      world.trace(`${program.name} reads ${what}`);
      return true;
    } catch (error) {
      if (!(error instanceof OxbowError)) throw error;
      // It may also fail if two updates have the same id: the replica has one of them, and the file
      // has the other one.
      const isOfTwins = error.code === 'bad-update' && this.#givenTwice.size > 0;
      if (!isOfTwins && !REFUSALS.has(error.code)) throw error;
      world.trace(`${program.name} cannot read ${what}: ${error.code}`);
      return false;
    }
  }
}

const REFUSALS = new Set(['bundle-gap', 'bundle-unavailable']);

function put<T>(files: T[], file: T): void {
  files.push(file);
  if (files.length > FILES_MAX) files.shift();
}
