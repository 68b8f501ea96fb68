/**
 * Answers "has this update run?" for one space. The ledger knows that for an update that has kept
 * its id. One with a new id is recognized by its first id: from the recent commits (reissued.ts),
 * from rows once those are gone (first-ids.ts), or under a stand-in (unproved-ids.ts). Nothing else
 * needs to know which of them has answered. See docs/internals/identity.md.
 */
import {
  ALREADY_DONE, TRANSACT, wasCommitted, type CommitEntry, type Outcome, type ReplicaId,
  type SeenUpdate, type SpaceId, type Update, type UpdateId,
} from '@oxbow/sdk/internal';
import type { Proof } from '../../transactions/message.js';
import type { FirstIds } from './first-ids.js';
import { ALREADY_RETRIED, replacedBy, replacementOf } from './follow-ups.js';
import type { Ledger } from './ledger.js';
import { Reissued, type ReissuedConfig } from './reissued.js';
import { standInFor, twinOf } from './unproved-ids.js';

export type Earlier =
  | { readonly kind: 'none' }
  | { readonly kind: 'committed'; readonly outcome: Outcome }
  /** Another copy may be committed, but the record of it is gone. */
  | { readonly kind: 'unsure' };

export interface RepeatsParts extends Omit<ReissuedConfig, 'executedSeq'> {
  readonly space: SpaceId;
  readonly ledger: Ledger;
  readonly firstIds: FirstIds;
  readonly reissuedSeq: (replica: ReplicaId) => number;
  /** The number of the oldest commit in `present`. */
  readonly firstKeptCsn: () => number;
  readonly commitOf: (id: UpdateId) => CommitEntry | undefined;
}

const NONE: Earlier = { kind: 'none' };
const UNSURE: Earlier = { kind: 'unsure' };
const RIVALLED: Earlier = { kind: 'committed', outcome: ALREADY_RETRIED };
const DONE: Earlier = { kind: 'committed', outcome: ALREADY_DONE };

export class Repeats {
  readonly #parts: Omit<RepeatsParts, 'stored'>;
  readonly #reissued: Reissued;
  /** For each replica with reissued updates, how far `hasAllUpTo` has found no gap. */
  readonly #gaplessSeqs = new Map<ReplicaId, number>();

  constructor({ stored, ...parts }: RepeatsParts) {
    const { present, ledger } = parts;
    this.#parts = parts;
    this.#reissued = new Reissued({
      stored, present, executedSeq: (replica) => ledger.executedSeq(replica),
    });
  }

  /** Call it for each executed commit. */
  note(entry: CommitEntry): void {
    this.#reissued.note(entry);
  }

  /** Looks for another copy of an update whose own id is new to the ledger. */
  find(update: Update, user: string | null): Earlier {
    const twin = twinOf(update);
    const outcome = this.#outcomeOf(update, user) ?? (twin && this.#outcomeOf(twin, user));
    if (outcome !== undefined) return { kind: 'committed', outcome };
    const isUnsure = this.#mayBeRepeat(update, user) || (twin && this.#mayBeRepeat(twin, user));
    if (isUnsure) return UNSURE;
    const isReplaced = this.#isReplaced(update, user) || (twin && this.#isReplaced(twin, user));
    if (isReplaced) return DONE;
    const ofOriginal = this.#outcomeOfOriginal(update, user);
    if (ofOriginal !== undefined && ofOriginal.kind !== 'rejected') {
      const isUnchanged = update.needs?.retries?.argsHash === undefined;
      return isUnchanged && ofOriginal.kind === 'applied' ? DONE : RIVALLED;
    }
    return this.#mayOriginalHaveRun(update, user) ? UNSURE : NONE;
  }

  /** True if the update that had this id first is committed. `at` is its time, if that is known. */
  has(first: UpdateId, at?: number): boolean {
    return this.#isUsed(first) || this.#reissued.has(first, at);
  }

  /** True only if this very update is known to be committed, and not just one with its id. */
  proves(seen: SeenUpdate): boolean {
    const { at, formerly } = seen;
    if (formerly !== undefined) {
      return [formerly, standInFor(formerly)]
        .some((first) => this.#reissued.hasUnder(seen, first, at));
    }
    return this.#hasUnderFirstId(seen)
      || [seen, standInFor(seen)].some((first) => this.#reissued.has(first, at));
  }

  /** Whether the update with this first id and this time has run. */
  proofOf(seen: SeenUpdate): Proof {
    if (this.proves(seen)) return 'proved';
    const isOfAnother = this.#parts.ledger.newestOf(seen.replica)?.seq === seen.seq
      || this.#reissued.knowsAnyWith(seen) || this.#reissued.has(standInFor(seen));
    return isOfAnother || !this.hasReached(seen) ? 'absent' : 'forgotten';
  }

  /**
   * True if this very update is committed, but under a new id or from a file. That says nothing
   * about the updates before it, because they may still come, and a copy may have used their
   * numbers.
   */
  provesOnlyItself(seen: SeenUpdate): boolean {
    if (seen.formerly !== undefined) return false;
    const isFromFile = this.#reissued.hasUnder(seen, seen, seen.at);
    return isFromFile || (!this.#hasUnderFirstId(seen) && this.proves(seen));
  }

  /** The outcomes of the updates that its owner has committed with this first id and a new one. */
  reissuedOutcomes(first: UpdateId, at?: number): readonly Outcome[] {
    const { ledger } = this.#parts;
    return [first, standInFor(first)].flatMap((id) =>
      this.#reissued.outcomesOf(id, (user) => !ledger.isAnothers(first.replica, user), at));
  }

  /** True if the update with this first id is committed, or a later one of its replica. */
  hasReached(first: UpdateId): boolean {
    return this.#isUsed(first) || [first, standInFor(first)]
      .some(({ replica, seq }) => seq <= this.#parts.reissuedSeq(replica));
  }

  /**
   * True only if the earlier updates of that replica are known to be committed too. Under new ids
   * they can come in any order, because a file may bring just the later ones.
   */
  hasAllUpTo(first: UpdateId): boolean {
    if (this.#isUsed(first)) return true;
    if (!this.hasReached(first)) return false;
    const { replica } = first;
    const isReissued = (id: UpdateId): boolean =>
      this.#reissued.has(id) || this.#reissued.has(standInFor(id));
    const executedSeq = this.#parts.ledger.executedSeq(replica);
    let seq = Math.max(executedSeq, this.#gaplessSeqs.get(replica) ?? 0);
    while (seq < first.seq && isReissued({ replica, seq: seq + 1 })) seq += 1;
    this.#gaplessSeqs.set(replica, seq);
    return seq >= first.seq;
  }

  /** True if another user has committed an update that had this id first. */
  isAnothers(first: UpdateId, user: string | null): boolean {
    return (this.#isUsed(first) && this.#parts.ledger.isAnothers(first.replica, user))
      || this.#reissued.isAnothers(first, user);
  }

  #outcomeOf(update: Update, user: string | null): Outcome | undefined {
    return this.#reissued.outcomeOf(update, user) ?? this.#parts.firstIds.outcomeOf(update, user);
  }

  /** True if a retry has taken effect in place of this update. */
  #isReplaced(update: Update, user: string | null): boolean {
    const retry = replacementOf(update);
    if (retry === undefined) return false;
    return this.#reissued.hasFollowUp(retry, user) || this.#parts.firstIds.hasFollowUp(retry, user);
  }

  /** For a retry, the outcome of the update that it should replace, if that has come back. */
  #outcomeOfOriginal(retry: Update, user: string | null): Outcome | undefined {
    const original = replacedBy(retry);
    if (original === undefined) return undefined;
    const twin = twinOf(original);
    return this.#outcomeOf(original, user) ?? (twin && this.#outcomeOf(twin, user));
  }

  /** A retry with other arguments has no `formerly`, but its lost original may be back as well. */
  #mayOriginalHaveRun(retry: Update, user: string | null): boolean {
    if (retry.formerly !== undefined || retry.context.isUnsure !== true) return false;
    const original = replacedBy(retry);
    return original !== undefined && this.#mayBeRepeat(original, user);
  }

  #mayBeRepeat(update: Update, user: string | null): boolean {
    if (this.#parts.firstIds.mayHaveForgotten(update, user, this.#parts.space)) return true;
    const { formerly: first } = update;
    if (first === undefined || !this.#isUsed(first)) return false;
    if (hasWorkId(update) || this.#isRuledOutBySender(update)) return false;
    return !this.#isUsedByAnotherUpdate(first, update, user);
  }

  #hasUnderFirstId(seen: SeenUpdate): boolean {
    const { replica, seq, at } = seen;
    const last = this.#parts.ledger.newestOf(replica);
    return (last?.seq === seq && last.madeAt === at)
      || this.#reissued.hasUnder(seen, seen, at) || this.#reissued.hasOriginal(seen, at);
  }

  #isUsed({ replica, seq }: UpdateId): boolean {
    return seq <= this.#parts.ledger.executedSeq(replica);
  }

  /**
   * The sender has looked among the commits that it had, and `Reissued` among those that are kept,
   * so there is no doubt unless some commits lie in between. A recovered update is the exception,
   * because a second restore may bring back its commit unseen by the sender.
   */
  #isRuledOutBySender({ context }: Update): boolean {
    const hasLooked = !wasCommitted(context.was) && context.isUnsure !== true;
    return hasLooked && context.csn + 1 >= this.#parts.firstKeptCsn();
  }

  /** A commit that is still kept would have been recognized if it were of this update. */
  #isUsedByAnotherUpdate(first: UpdateId, { at }: Update, user: string | null): boolean {
    const { ledger, commitOf } = this.#parts;
    const last = ledger.newestOf(first.replica);
    return (last?.seq === first.seq && last.madeAt !== at)
      || ledger.isAnothers(first.replica, user) || commitOf(first) !== undefined;
  }
}

/** The work of `transact` is recognized by an id of its own. */
const hasWorkId = ({ name }: Update): boolean => name === TRANSACT;
