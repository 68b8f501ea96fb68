/**
 * Remembers how many updates each replica has written in a space, and to which user the replica
 * belongs. A replica is one copy of the data at a client, such as a browser profile. It numbers its
 * updates, so the server can recognize an update that arrives again and does not execute it twice.
 *
 * The list grows all the time, because some programs start with a new replica at each run, and some
 * users write once and never return. The server must keep every line, since an old update can
 * arrive after years, from a file or a device that was off. But clients need not know replicas that
 * never write again. So only the replicas that wrote last are "active", up to a limit for each user
 * and one for the whole space. The others are "retired", until they write again.
 *
 * Being retired only decides which clients are told about a replica (group/space-feed.ts). Whether
 * an update runs never depends on it, so the servers need not agree on it.
 */
import {
  invariant, isRival, markOf, profileOf, type LedgerLine, type Mark, type ReplicaId, type Update,
  type UpdateId,
} from '@oxbow/sdk/internal';
import { ANY_USER } from '../store/erasure.js';
import { SERVER_REPLICA } from '../running/migrate.js';

interface Line {
  user: string | null;
  // The number of the last update that was executed, and of the last one that is in the log of a
  // majority of the servers. Clients are told only of the second.
  executed: number;
  chosen: number;
  /**
   * Describes the last executed update, to tell it from another one with the same number. Undefined
   * if an older version of the server wrote this line.
   */
  mark: Mark | undefined;
  /**
   * 0 if the replica is retired. Otherwise it is higher for one that has written later. Lines above
   * `#sortedUpTo` wait in `#moved` for their new place among the active ones.
   */
  turn: number;
}

/** What the ledger notes of an update. */
export type Stamped = Pick<Update, 'id' | 'lamport' | 'at'>;

type Lines = Map<ReplicaId, Line>;

export interface LedgerBounds {
  /** How many replicas of one user are active. */
  readonly replicasActiveMax: number;
  /** How many replicas of all users are active. */
  readonly replicasPerSpaceMax: number;
  /** How many replicas of other users `listedTo` returns. */
  readonly replicasListedMax: number;
}

export class Ledger {
  readonly #lines: Lines = new Map();
  /** For each browser profile, the user who first wrote with one of its tabs. */
  readonly #owners = new Map<ReplicaId, string | null>();
  /** The replica that wrote last comes last. The server's own one is not among them. */
  readonly #active: Lines = new Map();
  /** The same for each user. `null` stands for all users without a name. */
  readonly #activeByUser = new Map<string | null, Lines>();
  /** Moving a line in both maps at each commit would cost 1 % of the server's time. */
  readonly #moved: Entry[] = [];
  #turn = 0;
  #sortedUpTo = 0;
  readonly #bounds: LedgerBounds;
  /**
   * For each replica, the number of its last executed update, if that is not in the log of a
   * majority yet. It is always the same object: it is read for every message, and copying it would
   * take longer than executing an update.
   */
  readonly inFlight: Record<ReplicaId, number> = {};

  constructor(stored: readonly LedgerLine[], bounds: LedgerBounds) {
    this.#bounds = bounds;
    for (const line of stored) {
      const { replica, seq, user } = line;
      this.#add(replica, { user, executed: seq, chosen: seq, mark: markOf(line), turn: 0 });
    }
    for (const [replica, line] of newestOf(this.#lines, bounds)) this.#activate(replica, line);
  }

  /** The number of all replicas, active and retired. */
  get size(): number {
    return this.#lines.size;
  }

  /**
   * Returns how many active replicas this user has. All users without a name are counted as one.
   */
  activeCountOf(user: string | null): number {
    return this.#activeByUser.get(user)?.size ?? 0;
  }

  has(replica: ReplicaId): boolean {
    return this.#lines.has(replica);
  }

  /** Returns true if any tab of this replica's browser profile has written. */
  knowsProfile(replica: ReplicaId): boolean {
    return this.#owners.has(profileOf(replica));
  }

  /**
   * Returns the user who has written with this replica, or else with another tab of its browser
   * profile. Returns undefined if none of its tabs has written.
   */
  ownerOf(replica: ReplicaId): string | null | undefined {
    const line = this.#lines.get(replica);
    if (line !== undefined && line.user !== ANY_USER) return line.user;
    return this.#owners.get(profileOf(replica));
  }

  /**
   * Returns true if this replica belongs to another user. A browser profile with all its tabs
   * belongs for ever to the user who first wrote with it.
   */
  isAnothers(replica: ReplicaId, user: string | null): boolean {
    const line = this.#lines.get(replica);
    const owner = line === undefined ? this.#owners.get(profileOf(replica)) : line.user;
    return owner !== undefined && owner !== user && owner !== ANY_USER;
  }

  /** Returns true if this replica wrote before the space was deleted, and has not written since. */
  isFromBeforeDeletion(replica: ReplicaId): boolean {
    return this.#lines.get(replica)?.user === ANY_USER;
  }

  /** Returns a description of the last executed update of this replica. */
  newestOf(replica: ReplicaId): Mark | undefined {
    return this.#lines.get(replica)?.mark;
  }

  /**
   * Returns true if this update contradicts one that was already executed. Then two copies of the
   * same browser profile are writing under the same id.
   */
  isRival(update: Update): boolean {
    const mark = this.#lines.get(update.id.replica)?.mark;
    return mark !== undefined && isRival(update, mark);
  }

  executedSeq(replica: ReplicaId): number {
    return this.#lines.get(replica)?.executed ?? 0;
  }

  chosenSeq(replica: ReplicaId): number {
    return this.#lines.get(replica)?.chosen ?? 0;
  }

  execute({ id: { replica, seq }, lamport, at: madeAt }: Stamped, user: string | null): void {
    const line = this.#lines.get(replica);
    invariant(seq === (line?.executed ?? 0) + 1, 'a replica\'s updates are executed in sequence');
    const mark = { seq, lamport, madeAt };
    if (line === undefined) {
      const added = this.#add(replica, { user, executed: seq, chosen: 0, mark, turn: 0 });
      this.#activate(replica, added);
    } else {
      line.executed = seq;
      line.mark = mark;
      if (line.user === ANY_USER) this.#own(replica, line, user);
      this.#activate(replica, line);
    }
    this.inFlight[replica] = seq;
  }

  /**
   * For an import: the next update of the replica will be the one with this number. Returns false
   * if it has come that far already, or if one of its updates is not chosen yet.
   */
  skipTo({ replica, seq, user }: LedgerLine): boolean {
    const line = this.#lines.get(replica);
    const before = { executed: seq - 1, chosen: seq - 1 };
    if (line === undefined) this.#add(replica, { ...before, user, mark: undefined, turn: 0 });
    else if (line.executed >= seq || line.chosen < line.executed) return false;
    else Object.assign(line, before);
    return true;
  }

  #add(replica: ReplicaId, line: Line): Line {
    this.#lines.set(replica, line);
    this.#claimProfile(replica, line.user);
    return line;
  }

  /** A deletion forgets the user of a profile, who is known again as soon as any tab writes. */
  #claimProfile(replica: ReplicaId, user: string | null): void {
    const profile = profileOf(replica);
    const owner = this.#owners.get(profile);
    if (owner === undefined || owner === ANY_USER) this.#owners.set(profile, user);
  }

  /**
   * This replica last wrote before the space was deleted. Makes it belong to the user who now
   * writes with it.
   */
  #own(replica: ReplicaId, line: Line, user: string | null): void {
    if (user === ANY_USER) return;
    this.#retire(replica, line);
    line.user = user;
    this.#claimProfile(replica, user);
  }

  /** Makes this the replica that wrote last, and retires the oldest one if there are too many. */
  #activate(replica: ReplicaId, line: Line): void {
    if (replica === SERVER_REPLICA) return;
    if (line.turn > 0) {
      if (line.turn <= this.#sortedUpTo) this.#moved.push([replica, line]);
      line.turn = ++this.#turn;
      return;
    }
    this.#sort();
    line.turn = this.#sortedUpTo = ++this.#turn;
    let ofUser = this.#activeByUser.get(line.user);
    if (ofUser === undefined) this.#activeByUser.set(line.user, ofUser = new Map());
    ofUser.set(replica, line);
    this.#active.set(replica, line);
    if (ofUser.size > this.#bounds.replicasActiveMax) this.#retireFirstOf(ofUser);
    if (this.#active.size > this.#bounds.replicasPerSpaceMax) this.#retireFirstOf(this.#active);
  }

  /** Brings the active replicas into the order in which they wrote last. */
  #sort(): void {
    for (const [replica, line] of this.#moved.splice(0).sort(([, a], [, b]) => a.turn - b.turn)) {
      putLast(this.#active, replica, line);
      putLast(this.#activeByUser.get(line.user), replica, line);
    }
    this.#sortedUpTo = this.#turn;
  }

  #retireFirstOf([oldest]: Lines): void {
    if (oldest !== undefined) this.#retire(...oldest);
  }

  #retire(replica: ReplicaId, line: Line): void {
    const { user } = line;
    this.#sort();
    line.turn = 0;
    this.#active.delete(replica);
    const ofUser = this.#activeByUser.get(user);
    ofUser?.delete(replica);
    if (ofUser?.size === 0) this.#activeByUser.delete(user);
  }

  choose({ replica, seq }: UpdateId): void {
    const line = this.#lines.get(replica);
    invariant(line !== undefined && seq === line.chosen + 1, 'updates are chosen in sequence');
    line.chosen = seq;
    if (line.executed === seq) delete this.inFlight[replica];
  }

  /** All replicas, active and retired. */
  all(): Iterable<ReplicaId> {
    return this.#lines.keys();
  }

  active(): readonly ReplicaId[] {
    this.#sort();
    return [SERVER_REPLICA, ...this.#active.keys()];
  }

  /**
   * The active replicas of this user, and the few that wrote last of all users. Users without a
   * name get only the latter, because they may be many people.
   */
  listedTo(user: string | null): readonly ReplicaId[] {
    this.#sort();
    const newest = [...this.#active.keys()].slice(-this.#bounds.replicasListedMax);
    const own = user === null ? undefined : this.#activeByUser.get(user);
    return [SERVER_REPLICA, ...newest, ...own?.keys() ?? []];
  }

  /** The line includes an update that is executed and not in the log of a majority yet. */
  lineOf(replica: ReplicaId): LedgerLine | undefined {
    const line = this.#lines.get(replica);
    return line && { replica, user: line.user, ...(line.mark ?? { seq: line.executed }) };
  }
}

/**
 * The ledger as it was when a copy of the rows was made. Copying all lines would take too long, so
 * this keeps only the former state of those that have changed since (copy-on-write).
 */
export class LedgerCopy {
  readonly #ledger: Ledger;
  /** Undefined: the replica had not written yet. */
  readonly #former = new Map<ReplicaId, LedgerLine | undefined>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Call this before each update is executed, for as long as the copy is used. */
  keep(replica: ReplicaId): void {
    if (!this.#former.has(replica)) this.#former.set(replica, this.#ledger.lineOf(replica));
  }

  hasWrittenSince(replica: ReplicaId): boolean {
    return this.#former.has(replica);
  }

  /** One line for each of these replicas that had written. Default: for all. */
  lines(replicas?: Iterable<ReplicaId>): LedgerLine[] {
    return [...replicas === undefined ? this.#ledger.all() : new Set(replicas)].flatMap((replica) =>
      (this.#former.has(replica) ? this.#former.get(replica) : this.#ledger.lineOf(replica)) ?? []);
  }
}

type Entry = readonly [replica: ReplicaId, line: Line];

function putLast(lines: Lines | undefined, replica: ReplicaId, line: Line): void {
  lines?.delete(replica);
  lines?.set(replica, line);
}

/**
 * The lines that are active when a space is opened, the oldest first. The order of their last
 * commits is not stored, so their Lamport counters stand in for it.
 */
function newestOf(lines: Lines, bounds: LedgerBounds): readonly Entry[] {
  const newest: Entry[] = [];
  const counts = new Map<string | null, number>();
  for (const [replica, line] of [...lines].sort(byCounter).reverse()) {
    if (newest.length === bounds.replicasPerSpaceMax) break;
    const count = counts.get(line.user) ?? 0;
    if (replica === SERVER_REPLICA || count === bounds.replicasActiveMax) continue;
    counts.set(line.user, count + 1);
    newest.push([replica, line]);
  }
  return newest.reverse();
}

/** Sorts replicas: those that wrote longer ago come first. */
function byCounter([replicaA, a]: Entry, [replicaB, b]: Entry): number {
  const apart = (a.mark?.lamport ?? 0) - (b.mark?.lamport ?? 0);
  return apart === 0 ? Number(replicaA > replicaB) - Number(replicaA < replicaB) : apart;
}
