/** What `openReplica` loads if a mutation has `spaces`. */
export { joinSpaces } from '../features/multi-space/machine/joint-spaces.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
