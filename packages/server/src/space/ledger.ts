/**
 * Remembers how many updates each replica has written in a space, and to which user the replica
 * belongs. A replica is one copy of the data at a client, such as a browser profile. It numbers its
 * updates, so the server can recognize an update that arrives again and does not execute it twice.
 *
 * The list grows all the time, because some programs start with a new replica at each run. The
 * server must keep every line, since an old update can arrive after years, from a file or a device
 * that was off. But clients need not know replicas that never write again. So for each user, only
 * the replicas that wrote last are "active". The others are "retired": clients that start without
 * data are not told about them. A retired replica that writes again becomes active.
 *
 * Which replicas are retired depends only on the counters of their last updates. So all servers
 * decide alike, also after a restart.
 */
import { invariant, isRival, markOf, profileOf } from '@oxbow/sdk/protocol';
import type { LedgerLine, Mark, ReplicaId, Update, UpdateId } from '@oxbow/sdk/protocol';
import { ANY_USER } from './erasure.js';
import { LIFTER } from './lift.js';

interface Line {
  /** The position of this line in the order in which lines were added, from 0. */
  readonly place: number;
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
}

/** What the ledger notes of an update. */
export type Stamped = Pick<Update, 'id' | 'lamport' | 'at'>;

type Lines = Map<ReplicaId, Line>;
/**
 * The user to whom a replica belongs. `null` stands for all users without a name. `undefined` is
 * the server itself, whose replica is never retired.
 */
type Owner = string | null | undefined;

export class Ledger {
  readonly #lines: Lines = new Map();
  /** For each browser profile, the user who first wrote with one of its tabs. */
  readonly #owners = new Map<ReplicaId, string | null>();
  readonly #activeByUser = new Map<Owner, Lines>();
  /** How many active replicas a user may have. */
  readonly #activeMax: number;
  /**
   * For each replica, the number of its last executed update, if that is not in the log of a
   * majority yet. It is always the same object: it is read for every message, and copying it would
   * take longer than executing an update.
   */
  readonly inFlight: Record<ReplicaId, number> = {};

  constructor(stored: readonly LedgerLine[], activeMax = Infinity) {
    this.#activeMax = activeMax;
    for (const line of stored) {
      const { replica, seq, user } = line;
      this.#add(replica, { user, executed: seq, chosen: seq, mark: markOf(line) });
    }
    for (const [user, active] of this.#activeByUser) {
      if (active.size <= activeMax) continue;
      this.#activeByUser.set(user, new Map([...active].sort(byCounter).slice(-activeMax)));
    }
  }

  /** The number of all replicas, active and retired. */
  get size(): number {
    return this.#lines.size;
  }

  get activeCount(): number {
    let count = 0;
    for (const active of this.#activeByUser.values()) count += active.size;
    return count;
  }

  /**
   * Returns how many active replicas this user has. All users without a name are counted as one.
   */
  activeCountOf(user: string | null): number {
    return this.#activeByUser.get(user)?.size ?? 0;
  }

  isRetired(replica: ReplicaId): boolean {
    const line = this.#lines.get(replica);
    if (line === undefined) return false;
    return this.#activeByUser.get(ownerOf(replica, line))?.has(replica) !== true;
  }

  has(replica: ReplicaId): boolean {
    return this.#lines.has(replica);
  }

  /** Returns true if any tab of this replica's browser profile has written. */
  knowsProfile(replica: ReplicaId): boolean {
    return this.#owners.has(profileOf(replica));
  }

  /** The user of this replica's browser profile. Undefined: none of its tabs has written. */
  ownerOf(replica: ReplicaId): string | null | undefined {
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
      this.#add(replica, { user, executed: seq, chosen: 0, mark });
      this.#maybeRetire(user);
    } else {
      line.executed = seq;
      line.mark = mark;
      if (line.user === ANY_USER) this.#own(replica, line, user);
      if (this.isRetired(replica)) {
        this.#activate(replica, line);
        this.#maybeRetire(line.user);
      }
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
    if (line === undefined) this.#add(replica, { ...before, user, mark: undefined });
    else if (line.executed >= seq || line.chosen < line.executed) return false;
    else Object.assign(line, before);
    return true;
  }

  #add(replica: ReplicaId, facts: Omit<Line, 'place'>): void {
    const line = { ...facts, place: this.#lines.size };
    this.#lines.set(replica, line);
    this.#activate(replica, line);
    const profile = profileOf(replica);
    if (!this.#owners.has(profile)) this.#owners.set(profile, line.user);
  }

  /**
   * This replica last wrote before the space was deleted. Makes it belong to the user who now
   * writes with it.
   */
  #own(replica: ReplicaId, line: Line, user: string | null): void {
    if (user === ANY_USER) return;
    this.#activeByUser.get(ANY_USER)?.delete(replica);
    line.user = user;
    const profile = profileOf(replica);
    if (this.#owners.get(profile) === ANY_USER) this.#owners.set(profile, user);
  }

  #activate(replica: ReplicaId, line: Line): void {
    const owner = ownerOf(replica, line);
    const active = this.#activeByUser.get(owner) ?? new Map<ReplicaId, Line>();
    this.#activeByUser.set(owner, active.set(replica, line));
  }

  /** If the user has too many active replicas, retires the one that wrote longest ago. */
  #maybeRetire(user: string | null): void {
    const active = this.#activeByUser.get(user);
    if (active === undefined || active.size <= this.#activeMax) return;
    let oldest: Entry | undefined;
    for (const one of active) if (oldest === undefined || byCounter(one, oldest) < 0) oldest = one;
    if (oldest !== undefined) active.delete(oldest[0]);
  }

  choose({ replica, seq }: UpdateId): void {
    const line = this.#lines.get(replica);
    invariant(line !== undefined && seq === line.chosen + 1, 'updates are chosen in sequence');
    line.chosen = seq;
    if (line.executed === seq) delete this.inFlight[replica];
  }

  /**
   * Returns the lines of all active replicas. They include updates that are executed and not in the
   * log of a majority yet.
   */
  activeLines(): LedgerLine[] {
    return [...this.#activeByUser.values()].flatMap((active) => Array.from(active, lineOf));
  }

  /**
   * Returns the lines of those of the given replicas that are retired. By default, of all retired
   * replicas. The lines are sent with a copy of the rows, and `size` is the size of the ledger at
   * the time of that copy. Replicas that first wrote later are left out, because the copy lacks
   * their updates.
   */
  retiredLines(size: number, replicas: Iterable<ReplicaId> = this.#lines.keys()): LedgerLine[] {
    return [...replicas].flatMap((replica) => {
      const line = this.#lines.get(replica);
      const isListed = line !== undefined && line.place < size && this.isRetired(replica);
      return isListed ? [lineOf([replica, line])] : [];
    });
  }
}

const ownerOf = (replica: ReplicaId, { user }: Line): Owner =>
  (replica === LIFTER ? undefined : user);

type Entry = readonly [replica: ReplicaId, line: Line];

const lineOf = ([replica, { user, executed, mark }]: Entry): LedgerLine =>
  ({ replica, user, ...(mark ?? { seq: executed }) });

/** Sorts replicas: those that wrote longer ago come first. */
function byCounter([replicaA, a]: Entry, [replicaB, b]: Entry): number {
  const apart = (a.mark?.lamport ?? 0) - (b.mark?.lamport ?? 0);
  return apart === 0 ? Number(replicaA > replicaB) - Number(replicaA < replicaB) : apart;
}
