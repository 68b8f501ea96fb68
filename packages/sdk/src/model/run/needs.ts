/**
 * Decides what happens to an update when another one that it was built on is rejected. For most
 * mutations it is enough to run the check again. For some it is not: a payment makes no sense
 * without its booking. The author of such a mutation chooses another policy, and then each update
 * lists the updates that it needs. The undo of a pending update also needs that update to keep the
 * outcome for which its inverse was made.
 *
 * The server knows the outcomes of the needed updates when it executes an update, so its decision
 * is final. Replicas make the same decision in advance. In Bayou, an update is protected only by
 * its check (Terry et al., SOSP'95 §4.3).
 */
import { byReplica, updateKey } from '../../protocol/index.js';
import { refusalsMax } from '../../protocol/data/limits.js';
import { NEEDS_CODES } from '../../protocol/data/needs-codes.js';
import { isSameOutcome } from '../../protocol/wire/returning.js';
import type {
  CommitEntry, LedgerLine, Needs, Outcome, ReplicaId, UpdateId,
} from '../../protocol/index.js';
import { ROW_NOT_INSERTED } from './inserted-rows.js';

/**
 * What has become of an update that another one needs. `stands`: it was not rejected. `refused`: it
 * was rejected. `unknown`: its outcome is final, but this side no longer remembers it. `changed`:
 * the other one undoes it, but was made for another outcome.
 */
export type Standing = 'stands' | 'refused' | 'unknown' | 'changed';

export const APPLIED: Outcome = Object.freeze({ kind: 'applied' });

/** True for the rejection of an undo that was made for another result than its update has got. */
export const isOutdatedUndo = (outcome?: { kind: string; code?: string }): boolean =>
  outcome?.code === NEEDS_CODES.changed || outcome?.code === ROW_NOT_INSERTED;

/** What the outcome of the update `id` means for another update, which has these `needs`. */
export function standingWith(id: UpdateId, outcome: Outcome, needs?: Needs): Standing {
  if (outcome.kind === 'rejected') return 'refused';
  const isUndone = needs?.undoes && updateKey(needs.undoes) === updateKey(id);
  return isUndone && !isSameOutcome(outcome, needs.undoneAs ?? APPLIED) ? 'changed' : 'stands';
}

/**
 * Returns the rejection of an update if one of the updates that it needs does not stand, and
 * otherwise undefined.
 */
export function refusalByNeeds(
  needs: Needs | undefined, standingOf: (id: UpdateId) => Standing,
): Outcome | undefined {
  if (needs === undefined) return undefined;
  for (const id of neededBy(needs)) {
    const standing = standingOf(id);
    if (standing !== 'stands') return refusal(needs, standing, id);
  }
  return undefined;
}

/** The detail leaves out the space of a predecessor, whose name not all readers may know. */
export function refusal(
  { policy }: Needs, standing: Exclude<Standing, 'stands'>, { replica, seq }: UpdateId,
): Outcome {
  const code = NEEDS_CODES[standing === 'refused' ? policy : standing];
  return { kind: 'rejected', code, detail: { replica, seq } };
}

export function* neededBy({ seqs }: Needs): Generator<UpdateId, void, undefined> {
  for (const [replica, of] of byReplica(seqs)) {
    for (const seq of of) yield { replica, seq };
  }
}

/** The same dependencies, and this update. */
export function needing(needs: Needs, { replica, seq }: UpdateId): Needs {
  const all = new Set(needs.seqs[replica]).add(seq);
  return { ...needs, seqs: { ...needs.seqs, [replica]: [...all].sort((a, b) => a - b) } };
}

interface RefusalsConfig {
  /**
   * The last settled update of each replica at the moment when the `Refusals` object is created.
   */
  readonly ledger: readonly LedgerLine[];
  /**
   * Returns the commits from before the `Refusals` object was created, as far as the log still has
   * them.
   */
  readonly older: () => Iterable<CommitEntry>;
  /** Returns the number of that replica's last update whose outcome is final now. */
  readonly settledSeq: (replica: ReplicaId) => number;
  /** True if the settled updates of that replica belong to another user than `user`. */
  readonly isAnothers: (replica: ReplicaId, user: string | null) => boolean;
}

/**
 * Remembers which updates were not applied as asked. Outcomes from before this object was created
 * are looked up in the log when `standingOf` is called for the first time.
 */
export class Refusals {
  readonly #older: () => Iterable<CommitEntry>;
  readonly #settledSeq: RefusalsConfig['settledSeq'];
  readonly #isAnothers: RefusalsConfig['isAnothers'];
  /** For each replica: the outcomes of updates up to this sequence number are not known. */
  readonly #floors = new Map<ReplicaId, number>();
  /** The updates that were not applied as asked, in the order of their commits. */
  readonly #refused = new Map<string, readonly [UpdateId, Outcome]>();
  #hasLooked = false;

  constructor({ ledger, older, settledSeq, isAnothers }: RefusalsConfig) {
    this.#settledSeq = settledSeq;
    this.#isAnothers = isAnothers;
    for (const { replica, seq } of ledger) this.#floors.set(replica, seq);
    this.#older = older;
  }

  note({ id, user, outcome, body }: Pick<CommitEntry, 'id' | 'user' | 'outcome' | 'body'>): void {
    if (outcome.kind === 'applied') {
      if (this.#refused.size > 0) this.#refused.delete(updateKey(id));
      return;
    }
    // The detail of a rejection may be large.
    const kept = outcome.kind === 'rejected' ? { kind: outcome.kind, code: '' } : outcome;
    this.#add(id, kept);
    // Other updates may need this one and know it only by its first id (`formerly`). So this id
    // gets the outcome, too, with two exceptions. It may belong to another user. And it may be
    // settled already: after a browser profile was copied, two updates can have the same id, and
    // each has its own outcome.
    const { formerly } = body ?? {};
    if (formerly === undefined || this.#isAnothers(formerly.replica, user)) return;
    if (formerly.seq > this.#settledSeq(formerly.replica)) this.#add(formerly, kept);
  }

  /** Call it only for updates whose outcome is final. `needs`: see `standingWith`. */
  standingOf(id: UpdateId, needs?: Needs): Standing {
    if (!this.#hasLooked) this.#look();
    const outcome = this.#refused.get(updateKey(id))?.[1];
    if (!outcome && id.seq <= (this.#floors.get(id.replica) ?? 0)) return 'unknown';
    return standingWith(id, outcome ?? APPLIED, needs);
  }

  #look(): void {
    this.#hasLooked = true;
    const later = [...this.#refused.values()];
    this.#refused.clear();
    for (const entry of this.#older()) {
      const { replica, seq } = entry.id;
      if (seq <= (this.#floors.get(replica) ?? 0)) this.#floors.set(replica, seq - 1);
      this.note(entry);
    }
    for (const one of later) this.#add(...one);
  }

  #add(id: UpdateId, outcome: Outcome): void {
    this.#refused.set(updateKey(id), [id, outcome]);
    if (this.#refused.size <= refusalsMax) return;
    const oldest = this.#refused.values().next().value?.[0];
    if (oldest === undefined) return;
    this.#refused.delete(updateKey(oldest));
    const floor = this.#floors.get(oldest.replica) ?? 0;
    this.#floors.set(oldest.replica, Math.max(floor, oldest.seq));
  }
}
