/** What `replica.across` loads at its first call. */
import { listedSpaces } from '../features/across/listed-spaces.js';
import { provide } from '../host/on-demand.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';

export const part = provide('across', { listedSpaces });
