/** What `replica.across` loads at its first call. */
export { listedSpaces } from '../features/across/listed-spaces.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
