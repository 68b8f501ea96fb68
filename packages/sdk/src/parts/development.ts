/** What `openReplica` loads in development. */
export { watchFrames } from '../drivers/page/frame-watch.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
