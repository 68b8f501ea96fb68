/** What `openReplica` loads if the app declares `presence`. */
export { extend, newPresence } from '../features/presence/presence.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
