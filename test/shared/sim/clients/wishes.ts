/**
 * Each call of a mutation has an argument `wish` that makes its arguments unique. So the checkers
 * can see whether a call is applied twice, whatever ids it has had.
 */

export const wishOf = (args: unknown): unknown =>
  // reason: the workload gives every mutation a wish (workload.ts).
  (args as { readonly wish?: unknown }).wish;

/** An undo needs another wish than the update with these arguments, which it undoes. */
export const undoWishOf = (args: unknown): string => `${String(wishOf(args))}-undo`;
