/**
 * Commits updates over spaces of several groups: in all spaces, or in none. Each group has a log of
 * its own, so the leaders must agree. Each leader has this object.
 *
 * ```
 * home (home.ts)                                 other spaces (participant.ts)
 *
 * 1. Read      run the mutation
 *              read            ────────────────►
 *              run it again    ◄────────────────  rows
 * 2. Prepare   hold the home
 *              prepare         ────────────────►  are the rows still the same?
 *                                                 log `prepared`: hold the space
 *                              ◄────────────────  vote
 * 3. Decide    log the commit and `committed`
 *              free the home, tell the author
 * 4. Finish    outcome         ────────────────►  log the commit: it ends the hold
 *                              ◄────────────────  delivered
 *              log `delivered`
 * ```
 *
 * Nobody waits until `delivered` is in the log. So it is logged a little later, together with that
 * of other transactions.
 *
 * **Try again.** If a space refuses or does not answer, the home releases all spaces, waits for a
 * short random time, and begins with step 1. After some refusals, the other spaces execute nothing
 * while the mutation runs. So large updates succeed although others write all the time.
 *
 * **Failures.** Nothing is committed before step 3 is in the log, and everything after that. A
 * space that is held repeats its vote until it hears the outcome. A new leader continues with the
 * records in the log (unsettled.ts). It knows nothing of attempts without a decision, and releases
 * their spaces when these vote.
 *
 * **Loans.** If all groups share one database, nothing of this is logged. The other spaces are lent
 * to the home, which writes all commits at once in step 3 (lender.ts).
 *
 * What must hold:
 *
 * - A held space makes no commit, neither of a client nor of the server itself.
 * - Rows that the mutation has read are unchanged when it commits. At each space, this is true when
 *   it votes, and stays true while it is held.
 * - A transaction gets a timestamp that is not below those of its votes. So in each space, it is
 *   above all earlier commits and below all later ones.
 *
 * The idea is old: optimistic reads (Kung and Robinson, 1981) and a two-phase commit, in which each
 * side is a replicated group (Gray and Lamport, "Consensus on Transaction Commit", 2006).
 */
import { unreachable, type Effect, type SpaceId } from '@oxbow/sdk/internal';
import { HeldSpaces } from './held-spaces.js';
import { Home } from './home.js';
import type { Lender } from './lender.js';
import { spaceOfRecord, type LogEntry } from './log-records.js';
import { keyOf, type CommitMessage } from './message.js';
import { Participant, type StuckSpace } from './participant.js';
import type { Call, Surroundings } from './surroundings.js';
import type { Unsettled } from './unsettled.js';

export class Transactions {
  readonly #unsettled: Unsettled;
  readonly #lender: Lender | undefined;
  readonly #held: HeldSpaces;
  readonly #home: Home;
  readonly #participant: Participant;

  /**
   * `leadership` must be a name that no leader of any group has ever had. Otherwise votes for an
   * old attempt could count for a new one after the home has moved to another group.
   * `unsettled` is what all earlier entries of the log say. `lender` is set if all groups share
   * one database.
   */
  constructor(around: Surroundings, leadership: string, unsettled: Unsettled, lender?: Lender) {
    this.#unsettled = unsettled;
    this.#lender = lender;
    this.#held = new HeldSpaces(lender?.held);
    this.#participant = new Participant(around, this.#held, unsettled, lender);
    const borrows = lender !== undefined;
    this.#home = new Home(around, this.#held, unsettled, { leadership, borrows });
  }

  /** Commits an update that needs spaces of other groups. */
  begin(call: Call, now: number): void {
    this.#home.begin(call, now);
  }

  receive(message: CommitMessage, now: number): void {
    switch (message.kind) {
      case 'read': return this.#participant.read(message, now);
      case 'rows': return this.#home.rows(message, now);
      case 'prepare': return this.#participant.prepare(message);
      case 'refused': return this.#home.refused(message, now);
      case 'vote': return this.#home.vote(message);
      case 'outcome': return this.#participant.outcome(message);
      case 'forgotten': return this.#lender?.forgotten(message);
      case 'delivered': return this.#home.delivered(message);
      default: return unreachable(message);
    }
  }

  /** Call this for each chosen entry of the log, in order. */
  chosen(entry: LogEntry, now: number): void {
    if (entry.records.length === 0 && this.#unsettled.isEmpty) return;
    // A loan leaves nothing to settle.
    const ended = this.#lender === undefined ? this.#unsettled.apply(entry) : [];
    for (const hold of ended) this.#participant.ended(hold);
    for (const record of entry.records) {
      if (record.word === 'prepared') this.#participant.prepared(record, now);
      if (record.word === 'committed') this.#home.committed(record, now);
      if (record.word === 'delivered') this.#home.forget(record);
    }
  }

  /** Call this at the end of each turn, and at `dueMs`. */
  tick(now: number): void {
    this.#home.tick(now);
    this.#participant.tick(now);
    this.#lender?.tick(now);
  }

  /** When `tick` must be called next. Infinity: only at the end of the next turn. */
  get dueMs(): number {
    return Math.min(this.#home.dueMs, this.#participant.dueMs, this.#lender?.dueMs ?? Infinity);
  }

  get isBusy(): boolean {
    return this.#home.isBusy || this.#participant.isBusy || this.#lender?.isBusy === true;
  }

  /** True if the leader must make no commit in this space now. */
  isHeld(space: SpaceId): boolean {
    return this.#held.has(space);
  }

  get heldSpaces(): readonly SpaceId[] {
    return this.#held.all;
  }

  /**
   * Names the transaction for which an up-to-date read of this space must wait. The space may lack
   * the commit of an update whose author already knows that it was committed.
   */
  readWaitsFor(space: SpaceId): string | undefined {
    if (this.#lender !== undefined) return this.#lender.held.holderOf(space);
    const hold = this.#unsettled.holdOf(space);
    return hold && keyOf(hold.transaction);
  }

  /** What a transaction writes to the space, if another group may have committed it already. */
  votedEffects(space: SpaceId): readonly Effect[] | undefined {
    return (this.#lender ?? this.#participant).votedEffects(space);
  }

  /** See `Participant.stuck`. */
  stuck(now: number): readonly StuckSpace[] {
    return (this.#lender ?? this.#participant).stuck(now);
  }

  /** True if a transaction that is not settled has written to one of these spaces, or reads it. */
  isUsing(isMeant: (space: SpaceId) => boolean): boolean {
    return this.#held.some(isMeant) || this.#home.isDeciding(isMeant) ||
      this.#unsettled.records.some((record) => isMeant(spaceOfRecord(record)));
  }
}
