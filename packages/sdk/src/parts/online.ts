/** What `replica.read`, `transact` and `spaces` load at the first call. They need a server. */
export { listSpaces } from '../features/listing/list-spaces.js';
export { read, transact } from '../features/multi-space/across-spaces.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
