/** What `openReplica` loads if the app declares `files`, and syncs with `peers()`. */
export { newPeerFiles } from '../features/files/with-peers.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
