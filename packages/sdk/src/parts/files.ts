/** What `openReplica` loads if the app declares `files`. */
export { openFiles } from '../features/files/open-files.js';
// See host/on-demand.ts.
export {} from '../host/replica-host.js';
