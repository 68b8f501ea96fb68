/**
 * A space that a simulated client has open. Its methods compare what the client shows with the
 * commits that the servers chose.
 */
import { realHistory, type CommitEntry, type SpaceId } from '@oxbow/sdk/internal';
import { importBundle } from '../../../../packages/sdk/src/features/export/space-bundles.js';
import type { SpaceReplica } from '../../../../packages/sdk/src/replica/space/space.js';
import { whenCurrent, type ReadingMachine } from '../../../../packages/sdk/src/replica/links/reads.js';
import {
  checkArguments, checkDetail, checkEqualRows, checkJoined, checkLearned, checkNoDoubleBooking, migratedRows, rowsAfter,
  SessionChecker, Violation, type RowsByTable, type Truth,
} from '../checks/checkers.js';
import { deviceNamed, userNamed } from '../world/network.js';
import { checkNotForged } from '../checks/mesh.js';
import { checkViews, committedRows } from '../checks/oracle.js';
import type { Shown } from '../checks/order-history.js';
import type { Screen } from '../checks/shown.js';
import { truthOf, type Setting } from '../setting.js';
import { keepsFrames } from '../swarm.js';
import type { Process } from '../world/world.js';
import type { app, Version } from './app.js';
import { Typist } from './typist.js';

/** The client that has the space open. */
export interface Viewer {
  readonly name: string;
  readonly user: string;
  readonly version: Version;
  /**
   * Returns how many commits the client has in the space `other`. Returns undefined if that space
   * is not open, or gets its commits over another connection than the space `first`. If the client
   * has no such function, it is not checked whether it shows an update over several spaces in all
   * of them at once.
   */
  readonly csnOf?: (other: string, first: SpaceReplica<typeof app>) => number | undefined;
}

export class OpenSpace {
  readonly name: string;
  replica: SpaceReplica<typeof app>;
  /** Checks the reads of this client. It is replaced when the server was restored from a backup. */
  session: SessionChecker;
  truth: Truth;
  /** Only in a run with text. */
  readonly typist: Typist | undefined;
  readonly #setting: Setting;
  readonly #viewer: Viewer;
  /** The csn (commit number) up to which the commits of the client have been compared. */
  #checkedCsn = 0;
  /** The csn that the client had when the space was opened. */
  readonly #openedCsn: number;
  /** The csn up to which a bundle has brought commits since the last look, or 0. */
  #bundledCsn = 0;
  /** The profile at the last look. The commits that end a profile come over its connection. */
  #profile: SpaceReplica<typeof app>['profile'];

  constructor(name: string, replica: SpaceReplica<typeof app>, parts: { setting: Setting; viewer: Viewer }) {
    this.name = name;
    this.replica = replica;
    this.#setting = parts.setting;
    this.#viewer = parts.viewer;
    this.#openedCsn = replica.head.csn;
    this.#profile = replica.profile;
    this.truth = this.#truth;
    this.session = new SessionChecker(parts.viewer.name, this.truth);
    const { setting: { swarm, seeds, world }, viewer } = parts;
    this.typist = swarm.text && new Typist(viewer.name, this, seeds.fork(`typist ${viewer.name} ${name} ${world.events}`));
  }

  /** Makes a linearizable read, and records what it shows. */
  read(machine: ReadingMachine, process: Process, done?: () => void): void {
    const { name, replica } = this;
    const { orders, moments } = this.#setting;
    const answered = orders.get(name)?.read(process.name);
    // The read must also include what updates of other spaces did here.
    const moment = moments.asked(process.name);
    whenCurrent(machine, spaceId(name), process.bound(() => {
      const shown = shownIn(this.#setting, name, replica, process);
      answered?.(shown);
      moment.answered({ lists: new Map(), shown: new Map([[name, shown]]) });
      done?.();
    }));
  }

  /** Imports a bundle, and notes which commits it has brought. */
  readBundle(bytes: Uint8Array): void {
    const { name, replica } = this;
    const before = replica.head.csn;
    importBundle({ id: spaceId(name), replica }, bytes);
    if (replica.head.csn > before) this.#bundledCsn = replica.head.csn;
  }

  /** Checks all commits that the client has received since the last call. */
  look(): void {
    const { replica } = this;
    const { csn } = replica.head;
    this.noteHistory();
    const { name, user } = this.#viewer;
    const mayDrop = this.#setting.access?.isExcused(user, this.name) === true;
    if (this.#isDropped && !mayDrop) {
      throw new Violation('only `access-ended` and `forget` delete rows',
        `${this.name} at ${name}`);
    }
    // A space that has lost its rows begins anew, and may get an older copy first.
    if (mayDrop && csn < this.#checkedCsn) this.session = new SessionChecker(name, this.truth);
    if (csn !== this.#checkedCsn) {
      const entries = replica.entriesAfter(this.#checkedCsn, 100_000);
      this.#checkedCsn = csn;
      if (entries !== 'trimmed') for (const entry of entries) this.#learned(entry);
    }
    this.#bundledCsn = 0;
    this.#profile = replica.profile;
    this.typist?.look();
    this.#setting.shown.look(this.screen);
    this.session.read(csn, replica.tentative);
  }

  get screen(): Screen {
    const { name: space, replica } = this;
    const { entries } = truthOf(this.#setting, space).of(realHistory(replica.head.history));
    return { device: deviceNamed(this.#viewer.name), space, replica, commits: entries };
  }

  #learned(entry: CommitEntry): void {
    const { name: client, user, csnOf } = this.#viewer;
    checkLearned(this.truth, client, entry);
    checkNotForged(entry.body?.args, this.name, client);
    const { swarm, world: { now } } = this.#setting;
    // Peers and files pass on commits in the form that every reader may have.
    const isFromServer = swarm.mesh === undefined && swarm.programs.files.everyMs === 0;
    checkArguments(userNamed(user), entry, isFromServer);
    if (isFromServer) checkDetail(this.truth, userNamed(user), entry);
    if (csnOf === undefined || entry.csn <= this.#openedCsn || !keepsFrames(swarm)) return;
    // A peer may have the commits of only one of the spaces.
    if (swarm.mesh !== undefined) return;
    // A bundle always has the commits of only one space.
    if (entry.csn <= this.#bundledCsn) return;
    if (this.#profile !== this.replica.profile) return;
    checkJoined(this.truth, entry, { client, csnOf: (other) => csnOf(other, this.replica), now });
  }

  /**
   * Compares all rows that the client shows. That takes long, so it is not done at every `look`.
   */
  compareRows(): void {
    const { replica, truth } = this;
    const { name, user } = this.#viewer;
    const rows = committedRows(replica);
    const decided = rowsAfter(this.#isDropped ? [] : truth.entries.slice(0, replica.head.csn));
    checkEqualRows(rows, shownBy(this.#viewer, decided), `the committed view of ${name} is the server's order`);
    checkNoDoubleBooking(rows, `the committed view of ${name}`);
    checkViews(replica, { name, user }, truth);
  }

  /**
   * Forgets the earlier reads if the server was restored from a backup, because it may have lost
   * what they showed.
   */
  noteHistory(): void {
    const truth = this.#truth;
    if (truth === this.truth) return;
    this.truth = truth;
    this.session = new SessionChecker(this.#viewer.name, truth);
    this.#checkedCsn = 0;
  }

  /** True if the client has received all commits of this space. */
  get isUpToDate(): boolean {
    const truth = truthOf(this.#setting, this.name);
    const { csn, history } = this.replica.head;
    return csn === truth.entries.length && truth.of(history) === truth && !this.#isDropped;
  }

  get #isDropped(): boolean {
    return this.replica.insides.state.isDropped;
  }

  get state(): string {
    const { replica, truth, name } = this;
    const lost = replica.lost === undefined ? '' : `, lost ${replica.lost}`;
    return `${name}: csn ${replica.head.csn} of ${truth.entries.length}, ${replica.pending().length} pending${lost}`;
  }

  get #truth(): Truth {
    return shownIn(this.#setting, this.name, this.replica).history;
  }
}

/**
 * The commits that a replica has at the moment. An empty space names no history, so a read of it in
 * a group belongs to the history of the primary that has answered the `reader`.
 */
export function shownIn(
  setting: Setting, space: string, { head }: SpaceReplica<typeof app>, reader?: Process,
): Shown {
  const followed = reader && setting.serverless()?.historyFollowedBy(reader);
  return { history: truthOf(setting, space).of(head.history || (followed ?? '')), csn: head.csn };
}

/** Converts the server's rows to the version of the app that the client runs. */
export const shownBy = ({ version }: Viewer, rows: RowsByTable): RowsByTable =>
  (version === 2 ? migratedRows(rows) : rows);

export const spaceId = (name: string): SpaceId =>
  // reason: the simulation's spaces have valid names.
  name as SpaceId;

/** Reads the number of lost updates from the message of an error, which has no field for it. */
export const countIn = (message: string): number => Number(/ (\d+) of your updates/u.exec(message)?.[1] ?? 0);
