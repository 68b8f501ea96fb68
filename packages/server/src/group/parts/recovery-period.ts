/**
 * What the groups of a node share during a recovery: its waiting period, the hold on new work, and
 * the counts. When the period ends, the hold drains: the lost commits that have waited go first.
 */
import {
  wasCommitted, type CommitEntry, type FormerPlace, type RecoveryInfo,
} from '@oxbow/sdk/internal';
import { TOO_LATE } from '../../space/decision.js';
import { begunMs, holdsNewWork } from '../../space/ledger/history-ids.js';
import { remarkIn } from '../../space/review.js';

/** The end of a waiting period that is over, as a node stores it. */
export interface RecoveryEnd {
  readonly history: string;
  readonly at: number;
}

/** A device whose update waits asks again within this time. */
const ASKING_MS = 6_000;
/** How long the hold may drain on the whole node, because devices reveal their spaces in turn. */
const NODE_DRAIN_MS = 20_000;
/** How long it may drain in a space in which lost commits keep asking. */
const SPACE_DRAIN_MS = 600_000;
const DRAINING_MAX = 100_000;

/**
 * 1. Only a lost commit prolongs the hold, because all other work waits for the hold itself.
 * 2. Only a hold that is on can be prolonged, so one that has ended stays ended.
 */
export class RecoveryPeriod {
  readonly history: string;
  /** In milliseconds since 1970. */
  endsAt: number;
  readonly holdsNewWork: boolean;
  /** When a lost commit has last come back. */
  progressAt = 0;
  returned = 0;
  rejected = 0;
  changed = 0;
  unverified = 0;
  readonly differences: Difference[] = [];
  /** When a lost commit has last asked for its turn under the hold, anywhere and by space. */
  #askedAt = 0;
  readonly #askedAtIn = new Map<string, number>();

  /** The id has the beginning, so all nodes agree on the end, and a restart does not move it. */
  constructor(history: string, now: number, waitMs: number) {
    this.history = history;
    this.endsAt = Math.min(begunMs(history) ?? now, now) + waitMs;
    this.holdsNewWork = holdsNewWork(history);
  }

  /** Call it when a lost commit asks for its turn in a space to which it writes. */
  prolongHold(space: string, now: number): void {
    if (!this.holds(space, now)) return;
    this.#askedAt = now;
    const hasRoom = this.#askedAtIn.size < DRAINING_MAX;
    if (now >= this.endsAt && hasRoom) this.#askedAtIn.set(space, now);
  }

  /** True while new work has to wait in this space. */
  holds(space: string, now: number): boolean {
    if (!this.holdsAnywhere(now)) return false;
    return now < this.endsAt + NODE_DRAIN_MS || now < (this.#askedAtIn.get(space) ?? 0) + ASKING_MS;
  }

  holdsAnywhere(now: number): boolean {
    const drainedAt = Math.min(this.#askedAt + ASKING_MS, this.endsAt + SPACE_DRAIN_MS);
    return this.holdsNewWork && now < Math.max(this.endsAt, drainedAt);
  }

  /** What the clients of a space are told. Returns undefined once the recovery is over for them. */
  infoFor(space: string, now: number): RecoveryInfo | undefined {
    if (now >= this.endsAt && !this.holds(space, now)) return undefined;
    return { endsAt: Math.trunc(this.endsAt), holdsNewWork: this.holdsNewWork };
  }

  /** Counts the commit of a lost update, and returns a description unless it is as before. */
  count(
    space: string, entry: CommitEntry, was: FormerPlace | undefined, now: number,
  ): Difference | undefined {
    const { outcome, user, body } = entry;
    const remark = remarkIn(entry) ?? (was?.outcome === undefined ? 'unverified' : undefined);
    // Other work counts only if it has come too late, which even work without a place can.
    const isLate = remark === 'order'
      || (outcome.kind === 'rejected' && outcome.code === TOO_LATE.code);
    if (!wasCommitted(was) && !isLate) return undefined;
    this.progressAt = now;
    if (outcome.kind === 'rejected') this.rejected += 1;
    else {
      this.returned += 1;
      if (remark === 'unverified') this.unverified += 1;
      if (remark === undefined || remark === 'unverified') return undefined;
      this.changed += 1;
    }
    const how = outcome.kind === 'rejected' ? { rejected: outcome.code } : { changed: String(remark) };
    const difference = { space, user, mutation: body?.name ?? '', madeAt: body?.at ?? 0, ...how };
    if (this.differences.length < LISTED_MAX) this.differences.push(difference);
    return difference;
  }
}

/** A lost update that has not come back as it was. */
export interface Difference {
  readonly space: string;
  readonly user: string | null;
  readonly mutation: string;
  readonly madeAt: number;
  /** Either the code of its rejection, or what `Conflict.changed` says. */
  readonly rejected?: string;
  readonly changed?: string;
}

export interface AwaitedWork {
  readonly space: string;
  /** As the waiting device names them. Null if that device does not know. */
  readonly user: string | null;
}

/** How far a recovery has come. The counts begin at 0 when a node starts. */
export interface RecoveryStatus {
  /** When the waiting period ends, in milliseconds since 1970. Undefined: there is no recovery. */
  readonly endsAt: number | undefined;
  readonly returned: number;
  readonly rejected: number;
  /** How many of the returned updates have ended differently, or could not be compared. */
  readonly changed: number;
  readonly unverified: number;
  /** The first of the changed and rejected updates. The log has all of them. */
  readonly differences: readonly Difference[];
  readonly waiting: number;
  readonly awaited: readonly AwaitedWork[];
  /** The spaces in which most updates wait. */
  readonly spaces: readonly (readonly [space: string, waiting: number])[];
}

const SPACES_MAX = 20;
const LISTED_MAX = 100;

export function totalOf(parts: readonly Partial<RecoveryStatus>[]): RecoveryStatus {
  const sum = (name: 'returned' | 'rejected' | 'waiting' | 'changed' | 'unverified'): number =>
    parts.reduce((total, part) => total + (part[name] ?? 0), 0);
  const ends = parts.flatMap(({ endsAt }) => endsAt ?? []);
  const spaces = parts.flatMap((part) => part.spaces ?? []).sort(([, a], [, b]) => b - a);
  const awaited = new Map(parts.flatMap((part) => part.awaited ?? [])
    .map((one) => [JSON.stringify(one), one]));
  return {
    endsAt: ends.length === 0 ? undefined : Math.max(...ends), spaces: spaces.slice(0, SPACES_MAX),
    returned: sum('returned'), rejected: sum('rejected'), waiting: sum('waiting'),
    changed: sum('changed'), unverified: sum('unverified'),
    differences: parts.flatMap((part) => part.differences ?? []).slice(0, LISTED_MAX),
    awaited: [...awaited.values()].slice(0, LISTED_MAX),
  };
}
