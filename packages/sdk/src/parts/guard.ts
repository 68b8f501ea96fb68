/** What `openReplica` loads in development. */
export { watchFrames } from '../drivers/page/frame-watch.js';
export { Guard } from '../model/run/guard.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
