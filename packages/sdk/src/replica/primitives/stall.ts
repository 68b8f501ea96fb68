/**
 * Why data that should be saved, sent or received is stuck. docs/errors.md explains each `code`.
 */
export interface Stall {
  readonly code: string;
  readonly message: string;
}
