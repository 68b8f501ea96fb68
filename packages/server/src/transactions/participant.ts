/**
 * Takes part in transactions that were made in other groups. The leader of each group has one such
 * object. `transactions.ts` shows all steps.
 *
 * Between its vote and the decision, a space is held: it makes no commit. Only the home can end the
 * hold, because only the home knows whether the transaction is committed. No timeout ends it.
 * If all groups share a database, the lender (lender.ts) has the space during this time.
 */
import { digestOf, OxbowError, type Effect, type SpaceId } from '@oxbow/sdk/internal';
import { find } from './fetched-rows.js';
import type { HeldSpaces } from './held-spaces.js';
import type { Lender } from './lender.js';
import type { Prepared } from './log-records.js';
import { keyOf } from './message.js';
import type { Refusal, Said, TransactionId } from './message.js';
import type { Surroundings } from './surroundings.js';
import type { Unsettled } from './unsettled.js';

interface Hold {
  readonly prepared: Prepared;
  /** True if the hold is in the log of a majority. Only then may the space vote. */
  isChosen: boolean;
  /** When to vote again. */
  dueMs: number;
  /** Since when the space waits for the decision. */
  sinceMs: number;
}

/** A space that waits for the decision of another group, which does not answer. */
export interface StuckSpace {
  readonly space: SpaceId;
  /** The space in which the update was made. */
  readonly home: SpaceId;
}

export class Participant {
  readonly #around: Surroundings;
  readonly #held: HeldSpaces;
  readonly #unsettled: Unsettled;
  readonly #lender: Lender | undefined;
  readonly #holds = new Map<SpaceId, Hold>();
  /** Spaces that execute nothing for a short time, so that a transaction can prepare. */
  readonly #firm = new Map<SpaceId, { readonly key: string; readonly untilMs: number }>();
  /** For each space, the transaction that gets it in this way next. */
  readonly #next = new Map<SpaceId, Said<'read'>>();
  /**
   * The reads that have got a space in this way, and until when their homes may repeat them. A home
   * that hears no answers, such as a replaced leader, must not get the space again each time.
   */
  readonly #granted = new Map<string, number>();
  /**
   * Committed transactions whose holds end with an entry of the log that is not chosen yet, by
   * space and transaction.
   */
  readonly #ending = new Set<string>();

  constructor(around: Surroundings, held: HeldSpaces, unsettled: Unsettled, lender?: Lender) {
    this.#around = around;
    this.#held = held;
    this.#unsettled = unsettled;
    this.#lender = lender;
    // The former leader has voted for these transactions, or could have.
    for (const prepared of unsettled.holds) {
      held.hold(prepared.space, keyOf(prepared.transaction));
      this.#holds.set(prepared.space, { prepared, isChosen: true, dueMs: 0, sinceMs: Infinity });
    }
  }

  /** True if a space waits for the decision of another group. */
  get isBusy(): boolean {
    return this.#holds.size + this.#firm.size + this.#next.size > 0;
  }

  /** When `tick` must be called next. */
  get dueMs(): number {
    let due = Infinity;
    for (const { dueMs } of this.#holds.values()) due = Math.min(due, dueMs);
    for (const { untilMs } of this.#firm.values()) due = Math.min(due, untilMs);
    return due;
  }

  /** Sends rows of a space to the home of the transaction, which runs the mutation with them. */
  read(message: Said<'read'>, now: number): void {
    const { transaction, space, app, wants, isFirm } = message;
    if (app !== this.#around.app) return this.#refuse(transaction, space, 'app-differs');
    if (isFirm && !this.#keepFirm(message, now)) {
      // If others wait, too, their homes ask again.
      if (!this.#next.has(space)) this.#next.set(space, message);
      return;
    }
    const found = ifKnown(() => find(this.#around.rowsOf(space), wants));
    if (found === undefined) return this.#refuse(transaction, space, 'app-differs');
    this.#around.send(transaction.home, { kind: 'rows', transaction, space, ...found });
  }

  /** Returns false if the read must wait, because another transaction holds the space. */
  #keepFirm({ transaction, space, wants }: Said<'read'>, now: number): boolean {
    const { firmMs, giveUpMs } = this.#around.limits;
    const key = keyOf(transaction);
    const question = JSON.stringify([space, key, wants]);
    if (this.#granted.has(question)) return true;
    if (!this.#held.isFreeFor(space, key)) return false;
    if (this.#holds.has(space)) return true;
    this.#held.hold(space, key);
    this.#firm.set(space, { key, untilMs: now + firmMs });
    this.#granted.set(question, now + giveUpMs);
    return true;
  }

  #endFirm(space: SpaceId, key: string): void {
    if (this.#firm.get(space)?.key !== key) return;
    this.#firm.delete(space);
    this.#held.free(space, key);
  }

  /** The mutation has run. Holds the space if the rows that it has read are still the same. */
  prepare(message: Said<'prepare'>): void {
    const { transaction, space, app, homeCsn, seen } = message;
    const key = keyOf(transaction);
    const known = this.#holds.get(space);
    if (known !== undefined && keyOf(known.prepared.transaction) === key) return this.#vote(known);
    if (this.#lender?.held.holderOf(space) === key) return;
    if (app !== this.#around.app) return this.#refuse(transaction, space, 'app-differs');
    if (!this.#held.isFreeFor(space, key)) return this.#refuse(transaction, space, 'held');
    const digest = ifKnown(() => digestOf(this.#around.rowsOf(space), seen));
    if (digest === undefined) return this.#refuse(transaction, space, 'app-differs');
    if (digest !== seen.digest) return this.#refuse(transaction, space, 'changed');
    const effects = this.#around.completed(space, message.effects, message);
    const why = this.#around.whyNot(space, effects, message);
    if (why !== undefined) return this.#refuse(transaction, space, why);
    this.#endFirm(space, key);
    const prepared: Prepared = {
      word: 'prepared', transaction, space, csn: this.#around.nextCsn(space), homeCsn,
      timestamp: this.#around.timestamp(0), effects,
    };
    if (this.#lender !== undefined) return this.#lender.lend(prepared);
    this.#held.hold(space, key);
    this.#holds.set(space, { prepared, isChosen: false, dueMs: Infinity, sinceMs: Infinity });
    this.#around.propose(prepared);
  }

  #refuse(transaction: TransactionId, space: SpaceId, why: Refusal): void {
    this.#around.send(transaction.home, { kind: 'refused', transaction, space, why });
  }

  /** Called when the hold is in the log of a majority. */
  prepared({ transaction, space }: Prepared, now: number): void {
    const hold = this.#holds.get(space);
    if (hold === undefined || keyOf(hold.prepared.transaction) !== keyOf(transaction)) return;
    hold.isChosen = true;
    hold.dueMs = now + this.#around.limits.repeatMs;
    this.#vote(hold);
  }

  #vote({ isChosen, prepared: { transaction, space, csn, timestamp } }: Hold): void {
    if (!isChosen) return;
    this.#around.send(transaction.home, { kind: 'vote', transaction, space, csn, timestamp });
  }

  /** The home has decided. */
  outcome(message: Said<'outcome'>): void {
    const { transaction, space, csn, timestamp } = message;
    const key = keyOf(transaction);
    const hold = this.#holds.get(space);
    if (hold === undefined || keyOf(hold.prepared.transaction) !== key) {
      this.#endFirm(space, key);
      const next = this.#next.get(space);
      if (next !== undefined && keyOf(next.transaction) === key) this.#next.delete(space);
      if (this.#lender !== undefined) this.#lender.outcome(message);
      else if (csn !== undefined) this.#confirm(transaction, space);
      return;
    }
    this.#holds.delete(space);
    this.#held.free(space, key);
    if (csn !== undefined) this.#ending.add(`${space} ${key}`);
    // If the numbers differ, the space has its commit already. A repeated `prepare` has come after
    // that, and has held the space once more.
    if (csn === hold.prepared.csn) this.#around.commitPart(hold.prepared, timestamp);
    else this.#around.propose({ word: 'dropped', transaction, space, timestamp });
  }

  /**
   * The transaction is committed, and this leader does not hold the space for it. So the space has
   * its commit, unless another leader has taken over and this one does not know it yet.
   */
  #confirm(transaction: TransactionId, space: SpaceId): void {
    this.#around.prove(() => {
      const chosen = this.#unsettled.holdOf(space)?.transaction;
      // The end of the hold is not chosen yet. `ended` will confirm.
      if (chosen !== undefined && keyOf(chosen) === keyOf(transaction)) return;
      this.#around.send(transaction.home, { kind: 'delivered', transaction, space });
    });
  }

  /** Called when the end of the hold is in the log of a majority. */
  ended({ transaction, space }: Prepared): void {
    if (!this.#ending.delete(`${space} ${keyOf(transaction)}`)) return;
    this.#around.send(transaction.home, { kind: 'delivered', transaction, space });
  }

  /** See `Transactions.votedEffects`. */
  votedEffects(space: SpaceId): readonly Effect[] | undefined {
    return this.#holds.get(space)?.prepared.effects;
  }

  /** Usually empty: other groups decide within milliseconds. */
  stuck(now: number): readonly StuckSpace[] {
    return [...this.#holds.values()]
      .filter(({ sinceMs }) => now - sinceMs > this.#around.limits.stuckMs)
      .map(({ prepared: { space, transaction: { home } } }) => ({ space, home }));
  }

  tick(now: number): void {
    for (const hold of this.#holds.values()) {
      hold.sinceMs = Math.min(hold.sinceMs, now);
      if (now < hold.dueMs) continue;
      hold.dueMs = now + this.#around.limits.repeatMs;
      this.#vote(hold);
    }
    for (const [space, { key, untilMs }] of this.#firm) {
      if (now >= untilMs) this.#endFirm(space, key);
    }
    for (const [question, untilMs] of this.#granted) {
      if (now < untilMs) break;
      this.#granted.delete(question);
    }
    for (const [space, message] of this.#next) {
      if (!this.#held.isFreeFor(space, keyOf(message.transaction))) continue;
      this.#next.delete(space);
      // Otherwise the home asks again, and that opens the space.
      if (this.#around.isOpen(space)) this.read(message, now);
    }
  }
}

/**
 * Returns undefined if the mutation reads an index that this server does not know. An app may get
 * new indexes without a new version number, and the servers are updated one after the other.
 */
function ifKnown<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof OxbowError && error.code === 'bad-query') return undefined;
    throw error;
  }
}
