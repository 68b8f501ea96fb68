/** How long the leaders of a transaction wait for each other. */
export interface TransactionLimits {
  /** A question without an answer is sent again after this time. */
  readonly repeatMs: number;
  /** A transaction that lacks a vote after this time releases all spaces, and tries again. */
  readonly votesMs: number;
  /**
   * The longest pause after the first refusal. It doubles with each further one, up to 32 times.
   */
  readonly pauseMs: number;
  /** After so many refusals, the other spaces execute nothing while the mutation runs. */
  readonly firmAfter: number;
  /** They wait for the mutation at most this long. */
  readonly firmMs: number;
  /** After this time, the update goes back to its author, who sends it again later. */
  readonly giveUpMs: number;
  /** If a space has waited so long for a decision, operators are told. */
  readonly stuckMs: number;
  /** A loan is taken back after this time without an outcome or a pulse (lender.ts). */
  readonly loanMs: number;
  /** A fence without a new or renewed loan is deleted after this time. It exceeds `loanMs`. */
  readonly fenceIdleMs: number;
}

export const transactionLimits: TransactionLimits = {
  repeatMs: 200, votesMs: 2_000, pauseMs: 10, firmAfter: 3, firmMs: 500, giveUpMs: 10_000,
  stuckMs: 5_000, loanMs: 5_000, fenceIdleMs: 60_000,
};
