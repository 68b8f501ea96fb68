/** What the app hears when its session has ended. */
import { errorMessage, OxbowError } from '../../protocol/index.js';

/** This follows each `login-required`, because some apps listen only for the general code. */
export const alsoUnavailable = ({ message, cause }: OxbowError): OxbowError => new OxbowError(
  'token-unavailable', `The token function failed (${errorMessage(cause)}). ${message}`, { cause },
);
