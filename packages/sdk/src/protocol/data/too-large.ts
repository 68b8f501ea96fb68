import type { Outcome } from './update.js';

/** The outcome of an update whose commit would exceed `limits.entryCharsMax`. */
export const TOO_LARGE: Outcome = Object.freeze({
  kind: 'rejected',
  code: 'limit-exceeded',
  detail: Object.freeze({ message: 'The change is too large for one commit. Split it up.' }),
});
