/** The reason why data cannot be saved, sent or received. */
export interface Stall {
  /** One of the codes in docs/errors.md. */
  readonly code: string;
  /** A description of the problem. */
  readonly message: string;
}

/** True if the server refuses the space because the user lacks a right. */
export const lacksRight = (stall: Stall | undefined): boolean =>
  stall?.code === 'forbidden' || stall?.code === 'access-ended';
