/**
 * Why data that should be saved, sent or received is stuck. docs/errors.md explains each `code`.
 */
export interface Stall {
  readonly code: string;
  readonly message: string;
}

/** True if the server refuses the space because the user lacks a right. */
export const lacksRight = (stall: Stall | undefined): boolean =>
  stall?.code === 'forbidden' || stall?.code === 'access-ended';
